"""OpenID provider: CPU for a token, and memory for refresh tokens

One node issues client credentials tokens, with its access and audit logs on. The peers are one bare RSA-2048 signature,
and npm's oidc-provider with its store in memory. The last two rows compare the node with itself, without the refresh
tokens and without the clients, which ask for RS256 tokens. The refresh tokens belong to one user. That is the best
case, because a user's grants share their claims in memory.

Details:

The node has the file of the journey Company, with further clients and a user whose password is quick to check.
The load has 16 keep-alive connections. CPU is the scheduler's account of all threads. Figures are medians of the
rounds, taken in turns with the peer.

- introspection: of an opaque token.
- refresh tokens: the resident memory of the node with 100,000 grants, each with a user's profile and email.
- proxied p99: a proxied request while 256 connections ask for RS256 tokens, against the same without them.
"""

import base64
import concurrent.futures
import hashlib
import json
import pathlib
import re
import statistics
import time
from typing import Any

from harness import journey_files, oidc, peers
from harness.browser import Browser
from harness.cluster import PASSWORD
from harness.cpu import cpu_ns
from harness.process import Failure, Process, run_tool, wait_until
from harness.upstream import Upstream

HERE = pathlib.Path(__file__).resolve().parent
SECRET = "the-secret-of-this-benchmark"
Row = dict[str, Any]
TITLES = {
    "token_rs256_cpu_us": "CPU per RS256 token",
    "token_es256_cpu_us": "CPU per ES256 token",
    "introspection_cpu_us": "CPU per introspection",
    "refresh_tokens_rss_mib": "Memory with 100,000 refresh tokens",
    "proxied_p99_during_signatures_ms": "Proxy latency beside 256 token clients, p99",
}


class Server:
    def __init__(self, bench: Any, process: Process, port: int, host: str = "127.0.0.1"):
        self.bench, self.process, self.origin = bench, process, f"http://{host}:{port}"

    def post(self, path: str, client: str, **form: str) -> oidc.Json:
        headers = {"Authorization": oidc.basic(client, SECRET)}
        return oidc.succeeded(Browser(self.origin).request("POST", path, body=form, headers=headers))

    def load(self, seconds: int, path: str, client: str, form: dict[str, str], connections: int = 16) -> int:
        """How many requests were served. All must succeed."""
        script = self.bench.run.path(
            "load.lua",
            f'wrk.method = "POST"\nwrk.body = "{oidc.form(form)}"\n'
            'wrk.headers["Content-Type"] = "application/x-www-form-urlencoded"\n'
            f'wrk.headers["Authorization"] = "{oidc.basic(client, SECRET)}"\n',
        )
        told = run_tool(["wrk", "-t1", f"-c{connections}", f"-d{seconds}s", "-s", script, self.origin + path])
        served = re.search(r"(\d+) requests in", told)
        if "Non-2xx" in told or not served or served[1] == "0":
            raise Failure(f"{self.origin}{path}: {told}")
        return int(served[1])

    def cpu_us(self, seconds: int, path: str, client: str, form: dict[str, str]) -> float:
        before = cpu_ns(self.process.pid)
        served = self.load(seconds, path, client, form)
        return float((cpu_ns(self.process.pid) - before) / served / 1000)

    def token_cpu_us(self, seconds: int, client: str) -> float:
        form = token_form(client)
        token = self.post("/oauth2/token", client, **form)["access_token"]
        if oidc.header_of(token)["alg"] != client.upper():
            raise Failure(f"{self.origin} does not sign with {client}")
        return self.cpu_us(seconds, "/oauth2/token", client, form)

    def introspection_cpu_us(self, seconds: int) -> float:
        token = self.post("/oauth2/token", "opaque", **token_form("opaque"))["access_token"]
        used = self.cpu_us(seconds, "/oauth2/introspect", "opaque", {"token": token})
        if not self.post("/oauth2/introspect", "opaque", token=token)["active"]:
            raise Failure(f"{self.origin} has lost the token")
        return used


def token_form(client: str) -> dict[str, str]:
    return {"grant_type": "client_credentials", "scope": "api", "resource": f"urn:{client}"}


def cheapest_hash() -> str:
    """The password grant is only the quickest way to many grants."""
    salt = bytes(16)
    key = hashlib.scrypt(PASSWORD.encode(), salt=salt, n=1024, r=1, p=1, dklen=32)
    return "$scrypt$ln=10,r=1,p=1$" + "$".join(base64.b64encode(part).decode().rstrip("=") for part in (salt, key))


def start_kith(bench: Any, upstream: str) -> journey_files.JourneyNode:
    def client(name: str, **more: Any) -> oidc.Json:
        usual: oidc.Json = {"grantTypes": ["client_credentials"], "customScopes": {"scopes": [{"name": "api"}]}}
        usual["credentials"] = {"secrets": [SECRET]}
        return oidc.client_app(name, **{**usual, "allowedAudiences": [f"urn:{name}"], **more})

    apps = [client(name, accessToken={"type": "jwt", "signingAlgorithm": name}) for name in ("rs256", "es256")]
    apps.append(client("opaque"))
    apps.append(client("users", grantTypes=["password", "refresh_token"], idToken={"signingAlgorithm": "ES256"}))
    alice = {**oidc.users()[0], "passwordHash": cheapest_hash()}
    connectors = [{"name": "local", "type": "local", "enabled": True, "loginPath": "/local", "users": [alice]}]
    node = journey_files.company(bench.run, bench.program("kith"), upstream)
    node.edit("allow: everyone", "allow: everyone, idps: [staff]")
    return node.add({"connectors": connectors, "apps": apps}).start().invite("bob")


def start_peer(bench: Any) -> Server:
    peers.npm_install(HERE.parent / "tests" / "e2e")
    port = bench.run.ports.next()
    command = ["node", HERE / "peers" / "oidc_provider.mjs", port, SECRET]
    server = Server(bench, bench.run.process("oidc-provider", command, env={"NODE_ENV": "production"}).start(), port)

    def serves() -> bool:
        try:
            return bool(server.post("/oauth2/token", "opaque", **token_form("opaque")))
        except OSError:
            return False

    wait_until(serves, 30, server.process.tail, every=0.1)
    return server


def bare_signature_us(seconds: int) -> float:
    told = run_tool(["openssl", "speed", "-mr", "-seconds", seconds, "rsa2048"])
    (line,) = [line for line in told.splitlines() if line.startswith("+F2:")]
    return 1e6 / float(line.split(":")[3])


def proxied_p99_ms(kith: Server, headers: dict[str, str], seconds: int) -> float:
    browser, times, end = Browser(kith.origin), [], time.monotonic() + seconds
    while (began := time.monotonic()) < end:
        if browser.get("/echo", headers=headers).status != 200:
            raise Failure("a proxied request failed")
        times.append(time.monotonic() - began)
        time.sleep(0.002)
    return 1000 * sorted(times)[len(times) * 99 // 100]


def refresh_tokens_mib(kith: Server, count: int) -> float:
    scope = "openid profile email offline_access"
    form = {"grant_type": "password", "username": "alice", "password": PASSWORD, "scope": scope}
    first, made = kith.post("/oauth2/token", "users", **form)["refresh_token"], 0
    while made < count:
        made += kith.load(1, "/oauth2/token", "users", form, connections=4)
    kith.post("/oauth2/token", "users", grant_type="refresh_token", refresh_token=first)
    kith.bench.say(f"{made} refresh tokens, and the first still works")
    return float(kith.process.resident_bytes() / 2**20)


def row(name: str, unit: str, ours: float, peer_name: str, peer: float, **goal: Any) -> Row:
    values = {"name": name, "unit": unit, "ours": round(ours, 2), "peer_name": peer_name, "peer": round(peer, 2)}
    return {**values, "better": "lower", "goal": None, **goal}


def measure(bench: Any) -> list[Row]:
    rounds, seconds, grants = (1, 1, 1000) if bench.small else (5, 3, 100_000)
    upstream = Upstream(bench.run.ports.next())
    node, peer = start_kith(bench, upstream.url), start_peer(bench)
    kith, headers = Server(bench, node.process, node.http_port, "localhost"), node.sign_in(user="bob")
    if not bench.small:  # until Node's compiler has done its work
        peer.token_cpu_us(10, "es256")
        peer.introspection_cpu_us(5)
    turns = []
    for number in range(rounds):
        turn = [kith.token_cpu_us(seconds, "rs256"), bare_signature_us(seconds)]
        turn += [server.token_cpu_us(seconds, "es256") for server in (kith, peer)]
        turn += [server.introspection_cpu_us(seconds) for server in (kith, peer)]
        order = "RS256, ES256 and introspection, each before its peer"
        bench.say(f"round {number + 1}: {json.dumps([round(value) for value in turn])} µs ({order})")
        turns.append(turn)
    medians = [float(statistics.median(values)) for values in zip(*turns)]
    rs256, bare, es256, peer_es256, introspection, peer_introspection = medians
    peer.process.stop()

    quiet = proxied_p99_ms(kith, headers, seconds)
    with concurrent.futures.ThreadPoolExecutor() as beside:
        burst = beside.submit(kith.load, seconds + 1, "/oauth2/token", "rs256", token_form("rs256"), 256)
        busy = proxied_p99_ms(kith, headers, seconds)
        burst.result()
    upstream.close()
    empty = kith.process.resident_bytes() / 2**20
    return [
        row("token_rs256_cpu_us", "µs", rs256, "openssl speed", bare, goal=1.25),
        row("token_es256_cpu_us", "µs", es256, "oidc-provider", peer_es256, goal=0.2),
        row("introspection_cpu_us", "µs", introspection, "oidc-provider", peer_introspection, goal=0.2),
        row("refresh_tokens_rss_mib", "MiB", refresh_tokens_mib(kith, grants), "without them", empty, limit=110),
        row("proxied_p99_during_signatures_ms", "ms", busy, "without them", quiet, limit=25),
    ]
