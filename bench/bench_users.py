"""Users: disabling one on all nodes, and what 100,000 of them cost

Three nodes hold 100,000 users of a directory, each with 20 groups. The time for disabling one runs until each node has
refused the user's cookie, so it includes three requests. The proxied request is compared with a cluster that has no
other user.

Details:

The directory is a slapd with 1,000 groups. A fourth node, which serves the users as an LDAP provider, makes the records
and then leaves.

- disable_to_refused_everywhere: from before the request to the admin API, with the nodes asked in turn. The peer is
  those three requests alone.
- bytes_per_user: by how much the resident memory of a node grows with the records, in the node where it grows most.
- directory_checks: 20 users send requests to all nodes in turn, and each node counts the checks that it makes.
- proxied_request: a logged-in user's requests through one core, as in the gateway's benchmark, beside a cluster that
  has no other user and nobody disabled. Figures are medians of the rounds.
"""

import http.client
import json
import pathlib
import random
import re
import statistics
import time
import urllib.request
from typing import Any

from bench_gateway import Load
from bench_signals import status
from gateway_proxies import KEEP, LOAD_CORE, ORIGIN, PROXY_CORE, Proxy
from harness import ldap
from harness.admin import API, MASTER_KEY
from harness.browser import Browser
from harness.cluster import PASSWORD, Cluster, Node
from harness.ldap import BASE
from harness.process import Failure, wait_until
from harness.web_servers import nginx

Json = dict[str, Any]
GROUPS, GROUPS_OF_A_USER, ACTIVE_USERS, INTERVAL_SECONDS = 1000, 20, 20, 2
TITLES = {
    "disable_to_refused_everywhere_p99_ms": "Disabled user refused everywhere, p99",
    "bytes_per_user": "Memory per user",
    "directory_checks_per_user_and_interval": "Directory checks per user and interval",
    "proxied_request_cpu_us": "CPU per proxied request",
}


def directory(count: int) -> ldap.Entries:
    chance, password = random.Random(1), [ldap.ssha(PASSWORD)]
    words = ("finance", "sales", "platform", "support", "research", "berlin", "austin", "readers", "editors", "owners")
    groups = ["-".join([*chance.sample(words, 2), str(number)]) for number in range(GROUPS)]
    entries: ldap.Entries = {BASE: {"objectClass": ["top", "domain"], "dc": ["example"]}}
    for number in range(count):
        uid = f"user{number}"
        entries[f"uid={uid},{BASE}"] = {
            "objectClass": ["inetOrgPerson"],
            "uid": [uid],
            "cn": [f"User Number {number}"],
            "sn": ["Number"],
            "mail": [f"{uid}@example.test"],
            "userPassword": password,
            "businessCategory": chance.sample(groups, GROUPS_OF_A_USER),
        }
    return entries


class Stage:
    """The nodes a, b and c of one cluster, of which a has one core. Its node d is started only to fill them."""

    def __init__(self, bench: Any, kith: pathlib.Path, prefix: str, slapd: ldap.Slapd, origin: int) -> None:
        self.bench, self.prefix = bench, prefix
        self.recheck: Json = {}
        self.ldap_port = bench.run.ports.next()
        self.admin_ports = {name: bench.run.ports.next() for name in "abcd"}
        connector = {"name": "corp", "type": "ldap", "url": slapd.url, "baseDN": BASE, "timeout": "60s"}
        connector.update(serviceAccountUsername=f"cn=root,{BASE}", serviceAccountPassword="root")
        groups = {"attributeMapping": {"groups": "businessCategory"}, "groups": {"enabled": False}}
        self.cluster = Cluster(
            bench.run,
            kith,
            names="abcd",
            upstream=f"http://127.0.0.1:{origin}",
            connectors=[{**connector, **groups}],
            customize=self.customize,
            prefix=prefix,
            level=bench.level if kith == bench.program("kith") else None,
        )
        self.nodes: list[Node] = self.cluster.nodes[:3]
        self.nodes[0].process.argv[:0] = ["taskset", "-c", str(PROXY_CORE)]
        self.start()

    def customize(self, config: Json, node: Node) -> None:
        config["server"] = {"master_key": MASTER_KEY}
        config["admin"] = {"address": f"127.0.0.1:{self.admin_ports[node.name]}"}
        config["logger"]["level"] = "error"
        del config["clusters"][0]["discovery"]["static"]["nodes"][3]  # or the others would wait for d
        config["connectors"][0].update(self.recheck)
        if node.name == "d":
            accounts = [{"dn": f"cn=app,ou=services,{BASE}", "password": "a secret of the benchmark"}]
            uri = f"ldap://127.0.0.1:{self.ldap_port}"
            config["ldapProvider"] = {"uri": uri, "baseDN": BASE, "connector": "corp", "serviceAccounts": accounts}
            config["ldapProvider"]["refreshInterval"] = "20s"

    def start(self) -> None:
        for node in self.nodes:
            node.start(ready=False)
        for node in self.nodes:
            node.wait_status("up", 120)

    def stop(self) -> None:
        for node in self.nodes:
            node.stop()

    def metric(self, node: Node, name: str) -> float:
        """The sum over all labels."""
        with urllib.request.urlopen(f"http://127.0.0.1:{self.admin_ports[node.name]}/metrics", timeout=60) as answer:
            return sum(map(float, re.findall(rf"^kith_{name}(?:{{.*}})? (\S+)$", answer.read().decode(), re.M)))

    def fill(self, count: int) -> float:
        """Bytes for each user."""
        before = [node.process.resident_bytes() for node in self.nodes]
        self.cluster.d.start()
        for node in self.nodes:
            wait_until(lambda: self.metric(node, "users") == count, 900, f"{node} has all users", 0.5)
        self.cluster.d.stop()
        return float(max(node.process.resident_bytes() - was for node, was in zip(self.nodes, before)) / count)

    def log_in(self, number: int) -> str:
        """The cookie."""
        browser = Browser(self.cluster.origin).route(self.nodes[number % 3].address)
        if browser.login("/page", f"user{number}", PASSWORD).status != 200:
            raise Failure(f"user{number} cannot log in")
        browser.close()
        return str(browser.cookies.header("localhost", "/"))

    def sample(self, number: int, askers: list[http.client.HTTPConnection]) -> tuple[float, float]:
        """In milliseconds: until all nodes refuse, and for one refused request at each."""
        cookie = self.log_in(number)
        if any(status(asker, cookie) != 200 for asker in askers):
            raise Failure("a session is not live on all nodes before its user is disabled")
        admin = http.client.HTTPConnection("127.0.0.1", self.admin_ports["abc"[number % 3]], timeout=60)
        key = {"Authorization": f"Bearer {MASTER_KEY}"}
        admin.request("GET", f"{API}/users/user{number}", headers=key)
        user = json.load(admin.getresponse())
        if len(user["groups"]) != GROUPS_OF_A_USER:
            raise Failure(f"a record lacks groups: {user}")
        began = time.perf_counter()
        admin.request("POST", f"{API}/users/{user['id']}/disable", headers=key)
        waiting = askers
        while waiting and time.perf_counter() < began + 10:
            waiting = [asker for asker in waiting if status(asker, cookie) != 401]
        refused = time.perf_counter()
        answer = json.load(admin.getresponse())
        admin.close()
        if waiting or not answer.get("confirmed"):
            raise Failure(f"the disable got {answer}, and {len(waiting)} nodes still serve the user")
        alone = time.perf_counter()
        for asker in askers:
            status(asker, cookie)
        return 1000 * (refused - began), 1000 * (time.perf_counter() - alone)

    def disable_p99_ms(self, samples: int) -> tuple[float, float]:
        askers = [http.client.HTTPConnection(*node.address) for node in self.nodes]
        taken = [self.sample(ACTIVE_USERS + number, askers) for number in range(samples)]
        for asker in askers:
            asker.close()
        disable, requests = (round(sorted(column)[samples * 99 // 100], 2) for column in zip(*taken))
        return disable, requests

    def checks_per_user_and_interval(self, intervals: int) -> float:
        self.stop()
        self.recheck = {"recheck": {"interval": f"{INTERVAL_SECONDS}s"}}
        self.start()
        cookies = [self.log_in(number) for number in range(ACTIVE_USERS)]
        askers = [http.client.HTTPConnection(*node.address) for node in self.nodes]
        began = time.monotonic()
        while time.monotonic() < began + intervals * INTERVAL_SECONDS:
            if any(status(asker, cookie) != 200 for cookie in cookies for asker in askers):
                raise Failure("an active user was refused")
            time.sleep(0.02)
        checks = sum(self.metric(node, "user_checks_total") for node in self.nodes)
        for asker in askers:
            asker.close()
        if checks < ACTIVE_USERS * intervals / 2:
            raise Failure(f"only {checks} checks were made")
        return round(checks / ACTIVE_USERS / intervals, 2)

    def proxy(self) -> Proxy:
        node = self.nodes[0]
        return Proxy(self.prefix, [node.process], node.http_port, cookie=self.log_in(0))


def cpu_us(stages: list[Stage], rounds: int, seconds: int) -> list[float]:
    proxies = [stage.proxy() for stage in stages]
    figures = [[Load(proxy, seconds).cpu_us for proxy in proxies] for _ in range(rounds + 1)]
    return [round(statistics.median(column), 2) for column in zip(*figures[1:])]  # the first round warms up


def row(name: str, unit: str, ours: float, peer_name: str, peer: float, **aim: float) -> Json:
    figures = {"ours": ours, "peer_name": peer_name, "peer": peer}
    return {"name": name, "unit": unit, "better": "lower", "goal": None, **figures, **aim}


def measure(bench: Any) -> list[Json]:
    count, samples, intervals, rounds, seconds = (500, 10, 3, 1, 1) if bench.small else (100_000, 1000, 15, 9, 2)
    origin = bench.run.ports.next()
    site = KEEP + ORIGIN.format(port=origin, dir=bench.run.dir, kib="x" * 1024)
    bench.run.process("origin", ["taskset", "-c", LOAD_CORE, *nginx(bench.run, "origin", site, log="crit")]).start()
    slapd = ldap.Slapd(bench.run, "slapd", directory(count), database="index entryUUID eq").start()
    full = Stage(bench, bench.program("kith"), "full-", slapd, origin)
    bench.say(f"recording {count:,} users")
    bytes_per_user = round(full.fill(count))
    bench.say(f"disabling {samples:,} of them")
    disable, requests = full.disable_p99_ms(samples)
    empty = Stage(bench, bench.program("kith"), "empty-", slapd, origin)
    ours, theirs = cpu_us([full, empty], rounds, seconds)
    empty.stop()
    checks = full.checks_per_user_and_interval(intervals)
    return [
        row("disable_to_refused_everywhere_p99_ms", "ms", disable, "three requests", requests, limit=20),
        row("bytes_per_user", "bytes", bytes_per_user, "the goal", 1000, limit=1000),
        row("directory_checks_per_user_and_interval", "checks", checks, "the goal", 1, limit=1),
        row("proxied_request_cpu_us", "µs", ours, "no other user", theirs, goal=1.03),
    ]
