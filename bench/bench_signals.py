"""Signals: from a security event at one node to the refusal of its session on all

One of three nodes gets a signed session-revoked event. The time runs until each node has refused the user's cookie, so
it includes three requests. The first row's peer is those requests alone, and the second row's peer is the first row.

Details:

The nodes hold 100,000 sessions, and then 1,000,000. Each sample pushes the event for one user, and at once asks the
three nodes in turn. The time starts before the push; the first row's peer is those three requests alone. The other
sessions are real logins of one further user, at a provider whose token response is static.
"""

import http.client
import json
import re
import time
import urllib.parse
from typing import Any

from harness import web_servers
from harness.browser import Browser
from harness.cluster import Cluster, Node
from harness.mock_provider import MockProvider
from harness.process import Failure, run_tool, wait_until
from harness.upstream import Upstream

Json = dict[str, Any]
ORIGIN = "http://localhost:8080"
REVOKED: Json = {"https://schemas.openid.net/secevent/caep/event-type/session-revoked": {}}
GOAL_MS = 20
TITLES = {
    "signal_to_refused_everywhere_p99_ms": "Refusal among 100,000 sessions, p99",
    "signal_to_refused_everywhere_p99_ms_10x_sessions": "Refusal among 1,000,000 sessions, p99",
}


class Stage:
    def __init__(self, bench: Any, provider: MockProvider, upstream: Upstream) -> None:
        self.bench, self.sessions, self.users = bench, 0, 0
        self.corp, self.filler = provider.realm("corp"), provider.realm("filler")
        self.token_port = bench.run.ports.next()
        self.filler.metadata["token_endpoint"] = f"http://127.0.0.1:{self.token_port}/token"
        connectors = [
            realm.connector(name, ORIGIN, userinfo="off")
            for name, realm in (("corp", self.corp), ("filler", self.filler))
        ]
        self.cluster = Cluster(
            bench.run,
            bench.program("kith"),
            upstream=upstream.url,
            connectors=connectors,
            customize=self.customize,
            level=bench.level,
        )
        self.cluster.start()

    def customize(self, config: Json, _: Node) -> None:
        receiver = {"name": "idp", "issuer": self.corp.issuer, "connectors": ["corp"], "audience": "kith"}
        config["signals"] = {"receivers": [{**receiver, "jwksURL": f"{self.corp.url}/keys"}]}
        config["logger"]["level"] = "error"
        config["session"]["store"]["cluster"]["maxMemoryMiB"] = 4096
        policy = {"location": "/filler", "authentication": {"idps": ["filler"]}, "authorization": {"allowAll": True}}
        config["apps"][0]["policies"].insert(0, policy)

    def fill(self, count: int) -> None:
        """A login's cookie is its only state, so one callback can be repeated while the provider takes its code."""
        node = self.cluster.nodes[0]
        browser = Browser(ORIGIN).route(node.address)
        asked = dict(urllib.parse.parse_qsl(urllib.parse.urlsplit(browser.get("/filler").header("Location")).query))
        token = self.filler.token(nonce=asked["nonce"], exp=int(time.time()) + 3600)
        response = json.dumps({"token_type": "Bearer", "access_token": "a", "id_token": token})
        static = f"keepalive_requests 10000000; default_type application/json; return 200 '{response}';"
        site = f"server {{ listen 127.0.0.1:{self.token_port}; {static} }}"
        nginx = self.bench.run.process(f"tokens-{count}", web_servers.nginx(self.bench.run, "tokens", site)).start()
        target = f"/callback/filler?code=c&state={asked['state']}"
        wait_until(lambda: browser.copy().get(target).status == 303, 20, "a login with the static token", 0.2)
        more = count - self.sessions - 1
        headers = ["-H", ":authority: localhost:8080", "-H", f"Cookie: {browser.cookies.header('localhost', '/')}"]
        told = run_tool(
            ["h2load", "--h1", "-c16", f"-n{more}", *headers, f"http://127.0.0.1:{node.http_port}{target}"],
            timeout=1700,
        )
        if not re.search(rf"\b{more} 3xx", told):
            raise Failure(f"not all logins succeeded: {told}")
        nginx.stop()
        browser.close()
        self.sessions = count

    def sample(
        self, pusher: http.client.HTTPConnection, askers: list[http.client.HTTPConnection]
    ) -> tuple[float, float]:
        """In milliseconds: until all nodes refuse, and for one refused request at each."""
        self.users += 1
        self.corp.user = f"user-{self.users}"
        browser = Browser(ORIGIN).route(self.cluster.nodes[self.users % 3].address)
        browser.open("/echo")
        browser.close()
        cookie = browser.cookies.header("localhost", "/")
        if any(status(asker, cookie) != 200 for asker in askers):
            raise Failure("a session is not live on all nodes before its signal")
        subject = {"format": "iss_sub", "iss": self.corp.issuer, "sub": self.corp.user}
        token = self.corp.token({"typ": "secevent+jwt"}, sub=None, exp=None, sub_id=subject, events=REVOKED)
        began = time.perf_counter()
        pusher.request("POST", "/.kith/signals/idp", token.encode(), {"Content-Type": "application/secevent+jwt"})
        waiting = askers
        while waiting and time.perf_counter() < began + 10:
            waiting = [asker for asker in waiting if status(asker, cookie) != 401]
        refused = time.perf_counter()
        answer = pusher.getresponse()
        if waiting or (answer.status, answer.read()) != (202, b""):
            raise Failure(f"the signal got {answer.status}, and {len(waiting)} nodes still serve its session")
        alone = time.perf_counter()
        for asker in askers:
            status(asker, cookie)
        return 1000 * (refused - began), 1000 * (time.perf_counter() - alone)

    def p99_ms(self, samples: int) -> tuple[float, float]:
        pushers, askers = ([http.client.HTTPConnection(*node.address) for node in self.cluster.nodes] for _ in range(2))
        for pusher in pushers:  # each worker fetches the transmitter's keys once
            self.sample(pusher, askers)
        taken = [self.sample(pushers[i % 3], askers) for i in range(samples)]
        for connection in pushers + askers:
            connection.close()
        signal, requests = (round(sorted(column)[samples * 99 // 100], 2) for column in zip(*taken))
        return signal, requests


def status(connection: http.client.HTTPConnection, cookie: str) -> int:
    connection.request("GET", "/echo", headers={"Host": "localhost:8080", "Cookie": cookie})
    try:
        answer = connection.getresponse()
        answer.read()
    except (ConnectionError, http.client.IncompleteRead):  # a request in flight is cut when its session ends
        connection.close()
        return 0
    return answer.status


def measure(bench: Any) -> list[Json]:
    sessions, samples = (100, 20) if bench.small else (100_000, 1000)
    provider, upstream = MockProvider(bench.run.ports.next()), Upstream(bench.run.ports.next())
    try:
        stage, measured = Stage(bench, provider, upstream), []
        for count in (sessions, 10 * sessions):
            bench.say(f"logging in until there are {count:,} sessions")
            stage.fill(count)
            measured.append(stage.p99_ms(samples))
    finally:
        provider.close()
        upstream.close()
    (signal, requests), (signal_at_ten_times, _) = measured
    name, row = "signal_to_refused_everywhere_p99_ms", {"unit": "ms", "better": "lower", "goal": None, "limit": GOAL_MS}
    return [
        {**row, "name": name, "ours": signal, "peer_name": "three requests", "peer": requests},
        {**row, "name": f"{name}_10x_sessions", "ours": signal_at_ten_times, "peer_name": "a tenth", "peer": signal},
    ]
