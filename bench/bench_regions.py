"""Regions: what a second region adds to a request, and how soon it has a disable

Two regions of three nodes run in network namespaces, with a round trip of 80 ms between them. The peer is one such
region alone. One client sends each request to both in turn. The times include the client, the application and the
model's provider, which are in Python. The benchmark needs root.

Details:

- local_request: a logged-in user's request through the proxy.
- limited_call: a model call under a strict rate limit and a strict budget, which both regions share.
- first_limited_call: the first call of a key at a node, which has to claim a part of both limits from the voters.
- reconnected_to_refused: a user is disabled in one region during a cut. The time runs from
  the first "member joined" in any log after the healing, until all nodes of the other region refuse the user's cookie.
- healed_to_refused: the same from the return of the link, so it includes the nodes' next attempt to connect.
"""

import datetime
import http.client
import json
import statistics
import time
from collections.abc import Callable
from typing import Any

from bench_users import Json, row
from harness import netns
from harness.cluster import local_users
from harness.distant_regions import CALL, CHAT, ROUND_TRIP_MS, DistantRegions
from harness.process import Failure, wait_until
from harness.settle import control

TITLES = {
    "local_request_p99_ms": "Proxied request, p99",
    "limited_call_p99_ms": "Model call under shared strict limits, p99",
    "first_limited_call_p50_ms": "A key's first such call at a node, p50",
    "reconnected_to_refused_max_ms": "Disabled user refused after the nodes reconnect, worst",
    "healed_to_refused_max_ms": "Disabled user refused after the link returns, worst",
}


class Client:
    """It has a connection to each node of Europe. Those stay in their namespace when the thread leaves it."""

    def __init__(self, regions: DistantRegions, unused_keys: int) -> None:
        self.cookie = regions.log_in(regions.europe[0], "alice").cookies.header("localhost", "/")
        self.keys = [regions.limited_key(f"team-{number}", 1_000_000) for number in range(unused_keys + 1)]
        self.connections = [http.client.HTTPConnection(node.host, node.http_port, 30) for node in regions.europe]
        for number, connection in enumerate(self.connections):
            regions.callback(connection.close)
            self.request(number)

    def _milliseconds(self, number: int, method: str, path: str, body: bytes | None, headers: Json) -> float:
        connection = self.connections[number % len(self.connections)]
        began = time.perf_counter()
        connection.request(method, path, body, {"Host": "localhost:8080", **headers})
        response = connection.getresponse()
        text = response.read()
        if response.status != 200:
            raise Failure(f"{method} {path}: {response.status} {text[:300]!r}")
        return (time.perf_counter() - began) * 1000

    def request(self, number: int) -> float:
        return self._milliseconds(number, "GET", "/echo", None, {"Cookie": self.cookie})

    def call(self, number: int, key: int = -1) -> float:
        headers = {"Authorization": f"Bearer {self.keys[key]}", "Content-Type": "application/json"}
        return self._milliseconds(number, "POST", CHAT, json.dumps(CALL).encode(), headers)

    def first_call(self, number: int) -> float:
        time.sleep(0.05)
        return self.call(number, number // len(self.connections))


def in_turns(clients: list[Client], send: Callable[[Client, int], float], count: int, percent: int) -> list[float]:
    """That percentile for each client."""
    times: dict[Client, list[float]] = {client: [] for client in clients}
    for number in range(count):
        for client in clients if number % 2 else reversed(clients):
            times[client].append(send(client, number))
    return [round(statistics.quantiles(each, n=100)[percent - 1], 3) for each in times.values()]


def disable_during_a_cut(regions: DistantRegions, number: int) -> tuple[float, float]:
    """Milliseconds until the user is out: from the reconnection, and from the healing."""
    home, user = regions.europe[0], f"leaver{number}"
    regions.log_in(home, user)
    browsers = [regions.log_in(node, user) for node in regions.america]
    regions.wan.cut()

    def are_apart() -> bool:
        return all(len(control(node, "/members")["clusters"][1]["members"]) == 3 for node in regions.nodes)

    wait_until(are_apart, 60, "the regions miss each other", every=0.3)
    regions.api(home, "POST", f"/users/{user}/disable")
    if any(browser.get("/echo").status != 200 for browser in browsers):
        raise Failure("the user is out before the link is back")
    healed = time.time()
    regions.wan.heal()
    for browser in browsers:
        wait_until(lambda: browser.get("/echo").status in (302, 303, 401), 60, "the user is out", every=0.01)
    refused = time.time()
    regions.wait_for_voters()
    lines = (json.loads(line) for node in regions.nodes for line in node.find_log("member joined"))
    joins = (datetime.datetime.fromisoformat(line["time"]).timestamp() for line in lines)
    return (refused - min(join for join in joins if join >= healed)) * 1000, (refused - healed) * 1000


def measure(bench: Any) -> list[Json]:
    if why := netns.why_not():
        raise Failure(why)
    count, keys, cuts = (150, 2, 1) if bench.small else (8000, 20, 5)
    names = ["alice", *(f"leaver{number}" for number in range(cuts))]
    with DistantRegions(bench.program("kith")) as two:
        two.cluster.connectors[0]["users"] = local_users(names)
        two.cluster.level = bench.level
        two.start()
        bench.say("cutting and healing the link")
        delays = [disable_during_a_cut(two, number) for number in range(cuts)]
        clients = [Client(two, keys)]
        with DistantRegions(bench.program("kith"), far=()) as one:
            one.cluster.level = bench.level
            one.start()
            clients.append(Client(one, keys))
            bench.say(f"sending {count:,} requests and calls to each")
            first_calls = in_turns(clients, Client.first_call, 3 * keys, 50)
            requests = in_turns(clients, Client.request, count, 99)
            in_turns(clients, Client.call, count // 5, 99)  # until the nodes claim ahead
            calls = in_turns(clients, Client.call, count, 99)
    reconnected, healed = (round(max(column)) for column in zip(*delays))
    return [
        row("local_request_p99_ms", "ms", requests[0], "one region", requests[1], goal=1.2),
        row("limited_call_p99_ms", "ms", calls[0], "one region", calls[1], goal=1.2),
        row("first_limited_call_p50_ms", "ms", first_calls[0], "one region", first_calls[1], limit=ROUND_TRIP_MS),
        row("reconnected_to_refused_max_ms", "ms", reconnected, "none", 0, limit=1000),
        row("healed_to_refused_max_ms", "ms", healed, "none", 0),
    ]
