"""Administrative state

Three nodes hold 100,000 API keys, each node in its own SQLite database. A write includes the commit on all three, and a
sync to disk on the first.

Details:

The nodes are those of the journeys Models and Grow. There is no peer: the goals are absolute.

- write: from sending `POST /auth-keys` to one node until the other two have returned the key.
- join: from starting a node with an empty database until it is ready, which it is only with every key.
- bytes_per_key: how much more memory that node holds than an empty one, for each key.
- disk_bytes_per_key: the size of its database after it has stopped, likewise.
"""

import http.client
import json
import pathlib
import time
from typing import Any

from harness.admin import API, exported_key
from harness.journey_files import JourneyNode, grow, models, wait_for_members
from harness.process import Failure, wait_until

IMPORT_PART = 25_000
TITLES = {
    "admin_write_readable_everywhere_p99_ms": "Write readable everywhere, p99",
    "join_100k_keys_s": "Join with 100,000 keys",
    "join_1m_keys_s": "Join with 1,000,000 keys",
    "bytes_per_key": "Memory per key",
    "disk_bytes_per_key": "Disk space per key",
}


def row(name: str, unit: str, ours: float, limit: float | None) -> dict[str, Any]:
    no_peer = {"peer_name": "none", "peer": 0, "goal": None}
    return {"name": name, "unit": unit, "ours": round(ours, 3), "better": "lower", "limit": limit, **no_peer}


def fill(node: JourneyNode, first: int, end: int) -> None:
    for start in range(first, end, IMPORT_PART):
        numbers = range(start, min(start + IMPORT_PART, end))
        node.api.call("POST", "/import", b"".join(exported_key(number) for number in numbers))


def wait_saved(nodes: list[JourneyNode]) -> None:
    def is_settled() -> bool:
        states = [node.api.get("/storage") for node in nodes]
        return all(state["unsaved_rows"] == 0 and state["kinds"] == states[0]["kinds"] for state in states)

    wait_until(is_settled, 300, "all nodes have saved the same rows", every=0.1)


def write_latencies_ms(nodes: list[JourneyNode], count: int) -> list[float]:
    connections = [http.client.HTTPConnection("127.0.0.1", node.api.port, timeout=30) for node in nodes]
    headers = {"X-API-Key": str(nodes[0].api.key)}

    def send(at: int, method: str, path: str, body: str | None = None) -> tuple[int, bytes]:
        connection = connections[at % len(nodes)]
        connection.request(method, API + path, body and body.encode(), headers)
        response = connection.getresponse()
        return response.status, response.read()

    latencies = []
    for turn in range(count):
        began = time.perf_counter()
        status, body = send(turn, "POST", "/auth-keys", json.dumps({"name": f"written-{turn}"}))
        if status != 201:
            raise Failure(f"a write got {status}: {body!r}")
        for other in range(1, len(nodes)):
            while send(turn + other, "GET", f"/auth-keys/{json.loads(body)['id']}")[0] != 200:
                if time.perf_counter() - began > 30:
                    raise Failure("a key did not arrive")
        latencies.append((time.perf_counter() - began) * 1000)
    for connection in connections:
        connection.close()
    return sorted(latencies)


def join(bench: Any, nodes: list[JourneyNode], keys: int) -> tuple[JourneyNode, float]:
    joiner = nodes[0].newcomer(f"joiner-{keys}")
    began = time.perf_counter()
    joiner.start(600)
    seconds = time.perf_counter() - began
    if joiner.api.digests() != nodes[0].api.digests():
        raise Failure("a node was ready without every key")
    bench.point("Time to join", "s", "keys", "kith", keys, seconds)
    bench.say(f"{keys:,} keys: joined in {seconds:.2f} s")
    wait_saved(nodes + [joiner])
    return joiner, seconds


def measure(bench: Any) -> list[dict[str, Any]]:
    sizes = [10_000, 20_000] if bench.small else [100_000, 300_000, 1_000_000]
    nodes = grow(models(bench.run, bench.program("kith")).start(), 2)
    empty_bytes = nodes[1].process.resident_bytes()
    fill(nodes[0], 0, sizes[0])
    wait_saved(nodes)

    joiner, first_join = join(bench, nodes, sizes[0])
    memory = joiner.process.resident_bytes() - empty_bytes
    wait_for_members(nodes + [joiner])
    latencies = write_latencies_ms(nodes + [joiner], 200 if bench.small else 2000)
    bench.say(f"writes: median {latencies[len(latencies) // 2]:.2f} ms")
    database = pathlib.Path(joiner.folder, joiner.api.get("/storage")["path"])
    joiner.process.stop()
    disk = database.stat().st_size

    for stored, keys in zip(sizes, sizes[1:]):
        fill(nodes[0], stored, keys)
        wait_saved(nodes)
        joiner, last_join = join(bench, nodes, keys)
        joiner.process.stop()
    return [
        row("admin_write_readable_everywhere_p99_ms", "ms", latencies[len(latencies) * 99 // 100], 25),
        row("join_100k_keys_s", "s", first_join, 5),
        row("join_1m_keys_s", "s", last_join, 50),
        row("bytes_per_key", "bytes", memory / sizes[0], 600),
        row("disk_bytes_per_key", "bytes", disk / (sizes[0] + len(latencies)), 600),
    ]
