"""Replicated state: writes, reads, memory and restarts, compared with Redis

Kith nodes hold sessions of 512 bytes, and Redis 7 is a primary with replicas. Both replicate over TLS.
The comparison is not exact: Kith signs each write and accepts it at any node, while Redis trusts one primary. Redis
parses commands, while Kith is called directly except in the GET and SET rows.

For the rates per core, Redis gets its commands in pipelines of 16. The overhead is the memory beyond a session's key
and body. Only the node that is restarted has a journal.

Details:

The nodes are processes on loopback without a gateway, but a call crosses between threads as it does under the gateway.
Redis is tuned only in its favor: no sync delay, diskless load, no compression. A session has a 32-byte key, 512 random
bytes and a TTL of 8 hours. Figures are medians of at least three rounds, and CPU is the scheduler's account of all
threads. All processes share the machine's cores, so CPU per write is steadier than latency.

- originate, apply: sessions per CPU second at the writing node and at the other two, with 256 writes in flight at `ack:
  one`. Redis: SET in pipelines of 16, with two replicas.
- overhead: memory per session beyond key and body. Redis: used_memory without replication buffers.
- join: from process start to ready. Redis: a diskless replica.
- restart: a lone node with a journal, from process start to ready. That includes half a second in which it looks for an
  existing cluster. Redis: from an RDB file.
- highest rate: five nodes with 128 writes in flight among them, each until all nodes have it. Redis: SET and WAIT 1
  with one replica, on 128 connections.
- readable everywhere: the same nodes at a rate that both sides sustain (state_rates.py), every fiftieth write a
  revocation, until the last node reads it. Redis: SET or DEL and WAIT 1, counted from when the write was due.
- redis protocol: CPU per request of a lone node, under redis-benchmark with 50 connections on another core.
- read: a random lookup among a million sessions in memory. Redis: GET in pipelines of 16.

The second chart varies the sessions from 10,000 to 1,000,000 and the nodes from 2 to 10. There Redis has a replica for
each other node and waits for all.
"""
import os
import re
import statistics

from harness.cluster import Cluster
from harness.cpu import cpu_ns
from harness.process import Failure, run_tool, wait_until
from state_nodes import KEY, SIZE, Fleet, StateNode
from state_rates import highest_rates, sustained
from state_redis import Redis, RedisFleet

PEER, ONE_REPLICA = "Redis", "Redis, one replica"
ROUNDS = 3
TITLES = {
    "overhead_bytes_per_session": "Memory overhead per session",
    "highest_replicated_writes_per_s": "Highest rate of writes to five nodes",
    "sustained_writes_per_s": "Rate that both sustain, for the next three rows",
    "write_to_readable_everywhere_p50_ms": "Write readable on five nodes, p50",
    "write_to_readable_everywhere_p99_ms": "Write readable on five nodes, p99",
    "revocation_p99_ms": "Revocation known on five nodes, p99",
    "originate_per_core_per_s": "Writes made per core",
    "apply_per_core_per_s": "Writes applied per core",
    "read_per_core_per_s": "Reads per core",
    "join_1m_sessions_s": "Join with 1,000,000 sessions",
    "restart_1m_sessions_s": "Restart with 1,000,000 sessions",
    "redis_protocol_get_cpu_p1": "CPU per GET",
    "redis_protocol_set_cpu_p1": "CPU per SET",
    "redis_protocol_get_cpu_p16": "CPU per pipelined GET",
    "redis_protocol_set_cpu_p16": "CPU per pipelined SET",
}


class Full:
    steps, window = (10_000, 100_000, 300_000, 1_000_000), 50_000
    burst, spread_seconds = 30_000, 5
    grow_nodes, grow_seconds = (2, 3, 5, 10), 3
    restarts = (10_000, 100_000, 1_000_000)
    requests = {1: 100_000, 16: 300_000}
    keys = (10_000, 100_000, 1_000_000)


class Small:
    steps, window = (2_000, 6_000, 20_000), 2_000
    burst, spread_seconds = 2_000, 2
    grow_nodes, grow_seconds = (2, 3), 2
    restarts = (2_000, 20_000)
    requests = {1: 10_000, 16: 40_000}
    keys = (2_000, 20_000)


def percentile(values, part):
    ordered = sorted(values)
    return ordered[min(len(ordered) - 1, int(part * len(ordered)))]


def row(name, unit, ours, peer, better="lower", goal=None, peer_name=PEER, **more):
    return {"name": name, "unit": unit, "ours": round(ours, 4), "peer_name": peer_name, "peer": round(peer, 4),
            "better": better, "goal": goal, **more}


# ---------------------------------------------------------------- three nodes that fill up

def fill_up(bench, plan):
    """Both grow in turns; at each step they are looked at."""
    fleets = {"kith": Fleet(bench, "fill", 3), PEER: RedisFleet(bench, "redis-fill", 3)}
    ours, peer = fleets.values()
    _, empty = ours.join()
    cpu = {"kith": [], PEER: []}  # (sessions so far, where they are made, elsewhere)
    found = {}
    try:
        for index, step in enumerate(plan.steps):
            before = plan.steps[index - 1] if index else 0
            while ours.held < step:
                count = min(plan.window, step - ours.held)
                for who, fleet in fleets.items():
                    made, *applied = fleet.fill(count)
                    if count >= min(plan.window, step - before) / 2:  # few say little
                        cpu[who].append((fleet.held, made, statistics.mean(applied)))
            last = index == len(plan.steps) - 1
            look(bench, fleets, step, before, cpu, empty, ROUNDS if last else 1, found)
    finally:
        for fleet in fleets.values():
            fleet.stop()
    return found


def look(bench, fleets, step, before, cpu, empty, rounds, found):
    ours, peer = fleets.values()
    for who in fleets:
        windows = [(made, applied) for held, made, applied in cpu[who] if held > before]
        found[who, "originate"], found[who, "apply"] = (statistics.median(each) for each in zip(*windows))
        bench.point("CPU of a write, where it is made", "µs", "sessions", who, step, found[who, "originate"] / 1e3)
        bench.point("CPU of a write, at each other node", "µs", "sessions", who, step, found[who, "apply"] / 1e3)
    reads = [ours.nodes[1].ask("read", 0, ours.held, 20_000)["cpu_ns"] / 20_000 for _ in range(ROUNDS)]
    found["kith", "read"] = statistics.median(reads)
    bench.point("CPU of a read", "ns", "sessions", "kith", step, found["kith", "read"])
    joins = {"kith": [], PEER: []}
    for _ in range(rounds):
        seconds, heap = ours.join()
        joins["kith"].append(seconds)
        joins[PEER].append(peer.join())
    found["kith", "bytes"] = (heap - empty) / ours.held - KEY - SIZE
    found[PEER, "bytes"] = peer.overhead(KEY + SIZE)
    for who in fleets:
        found[who, "join"] = statistics.median(joins[who])
        bench.point("joining", "s", "sessions", who, step, found[who, "join"])
        bench.point("memory over key and body", "B/session", "sessions", who, step, found[who, "bytes"])
        bench.say(f"{step:>9,} sessions  {who:<6} originate {found[who, 'originate'] / 1e3:.1f} us, apply "
                  f"{found[who, 'apply'] / 1e3:.1f} us, {found[who, 'bytes']:.0f} B over key and body, join "
                  f"{found[who, 'join']:.2f} s" + (f", read {statistics.median(reads):.0f} ns" if who == "kith" else ""))
    for who, fleet in fleets.items():
        created, _ = fleet.spread(1000, 2)
        for part in (0.5, 0.99):
            bench.point(f"readable on 3 nodes, p{100 * part:.0f}, 1,000/s", "ms", "sessions", who, step,
                        percentile(created, part))


# ---------------------------------------------------------------- how long until all have it

def spreads(bench, plan):
    """Each side's highest rate, the rate that both sustain, and each side's three latencies at that rate."""
    fleets = {"kith": Fleet(bench, "spread", 5), PEER: RedisFleet(bench, "redis-spread", 2)}
    highest = highest_rates(bench, fleets, plan.burst, ROUNDS)
    rate, rounds = sustained(bench, fleets, highest, plan.spread_seconds, ROUNDS, revoke_every=50)
    found = {}
    for who, fleet in fleets.items():
        fleet.stop()
        values = [(percentile(made, 0.5), percentile(made, 0.99), percentile(ended, 0.99)) for made, ended in rounds[who]]
        found[who] = tuple(map(statistics.median, zip(*values)))
    return highest, rate, found


def spreads_by_nodes(bench, plan):
    for count in plan.grow_nodes:
        fleets = {"kith": Fleet(bench, f"kith-of{count}-", count), PEER: RedisFleet(bench, f"redis-of{count}-", count)}
        highest = highest_rates(bench, fleets, plan.burst, 1)
        rate, rounds = sustained(bench, fleets, highest, plan.grow_seconds, 1)
        for who, fleet in fleets.items():
            fleet.stop()
            (created, _), = rounds[who]
            bench.point("writes that reach all nodes", "1/s", "nodes", who, count, highest[who])
            for part in (50, 99):
                bench.point(f"readable everywhere, p{part}, sustained rate", "ms", "nodes", who, count,
                            percentile(created, part / 100))
        bench.point("writes that reach all nodes", "1/s", "nodes", "sustained rate", count, rate)


# ---------------------------------------------------------------- restarts

def restarts(bench, plan):
    found = {}
    for sessions in plan.restarts:
        rounds = ROUNDS if sessions == plan.restarts[-1] else 1
        took = {"kith": restart_kith(bench, sessions, rounds), **restart_redis(bench, sessions, rounds)}
        for who, seconds in took.items():
            found[who] = statistics.median(seconds)
            bench.point("restart", "s", "sessions", who, sessions, found[who])
            bench.say(f"{sessions:>9,} sessions  {who:<12} restart {found[who]:.2f} s")
    return found


def restart_kith(bench, sessions, rounds):
    folder = bench.run.dir / f"journal{sessions}"
    folder.mkdir()
    node = StateNode(bench, f"restart{sessions}", journal=folder).start()
    node.wait_ready()
    node.create(0, sessions, level="local")
    node.answer()
    node.wait(lambda status: status["written"] >= sessions, "its journal is written")
    found = []
    for _ in range(rounds):
        node.stop()
        status = node.start().wait_ready()
        if status["sessions"] != sessions:
            raise Failure(f"{status['sessions']} of {sessions} sessions came back")
        found.append(status["ready_after"])
    node.process.kill()
    run_tool(["rm", "-r", folder])
    return found


def restart_redis(bench, sessions, rounds):
    folder = bench.run.dir / f"redis{sessions}"
    found = {"Redis (AOF)": [], "Redis (RDB)": []}
    first = Redis(bench, f"redis-aof{sessions}", directory=folder, persisted="aof").start()
    first.wait_holds(0)
    first.load("fill", 0, sessions, SIZE, 16)
    wait_until(lambda: first.info("persistence")["aof_rewrite_in_progress"] == "0", 120, "the AOF is rewritten")
    second = Redis(bench, f"redis-rdb{sessions}", directory=folder, persisted="rdb")
    for kind, one in (("AOF", first), ("RDB", second)):
        for _ in range(rounds):
            if one.process.alive():
                one.process.stop()
            found[f"Redis ({kind})"].append(one.start().wait_holds(sessions))
        if kind == "AOF":
            one.ask("SAVE")
        one.stop()
    run_tool(["rm", "-r", folder])
    return found


# ---------------------------------------------------------------- the Redis protocol

class Served:
    """What redis-benchmark asks: its port, and whose CPU that costs, the one asked first."""

    def __init__(self, who, port, processes):
        self.who, self.port, self.processes = who, port, processes

    def cost(self, operation, pipeline, requests, *more):
        """CPU µs for each request, of each process. The load has a core of its own: how many requests a server finds
        at once, and so what each costs, would depend on who runs when."""
        cores = sorted(os.sched_getaffinity(0))
        for process in self.processes:
            for task in os.listdir(f"/proc/{process.pid}/task"):
                os.sched_setaffinity(int(task), cores[1:] or cores)
        os.sched_setaffinity(0, cores[:1])
        try:
            return self._cost(operation, pipeline, requests, *more)
        finally:
            os.sched_setaffinity(0, cores)

    def _cost(self, operation, pipeline, requests, *more):
        def run(count):
            told = run_tool(["redis-benchmark", "-p", self.port, "-t", operation, "-P", pipeline, "-n", count, "-c", 50,
                             "-q", *more], timeout=300)
            if "requests per second" not in told or "rror" in told:
                raise Failure(f"redis-benchmark at {self.who}: {told}")
        run(requests // 10)
        before = [cpu_ns(process.pid) for process in self.processes]
        run(requests)
        return [(cpu_ns(process.pid) - was) / requests / 1e3 for process, was in zip(self.processes, before)]


def kith_endpoint(bench, names, prefix):
    ports = {}

    def customize(config, node):
        ports[node.name] = ports.get(node.name) or bench.run.ports.next()
        config["session"]["store"] = {"type": "local"}
        config["http"].pop("routing")
        config["http"]["accessLog"] = {"disabled": True}
        config["control"] = {"disabled": True}
        config["health"] = {"heartbeat": {"disabled": True}}
        config["caches"] = [{"name": "shared", "type": "cluster", "cluster": {"name": "main", "maxMemoryMiB": 1024},
                             "endpoint": {"address": f"127.0.0.1:{ports[node.name]}"}}]
    cluster = Cluster(bench.run, bench.program("kith"), names=names, customize=customize, prefix=prefix,
                      level=bench.level).start()
    return Served("kith", ports[names[0]], [node.process for node in cluster.nodes]), cluster.stop


def redis_endpoint(bench, prefix, count):
    fleet = RedisFleet(bench, prefix, count)
    return Served(PEER, fleet.primary.port, [one.process for one in (fleet.primary, *fleet.replicas)]), fleet.stop


def endpoint(bench, plan):
    found = {}
    served = [kith_endpoint(bench, ("a",), "alone-"), redis_endpoint(bench, "redis-alone", 1)]
    for turn in range(ROUNDS):
        for pipeline, requests in plan.requests.items():
            for operation in ("set", "get"):
                for one, _ in served:
                    cost = one.cost(operation, pipeline, requests)[0]
                    found.setdefault((one.who, operation, pipeline), []).append(cost)
                    bench.say(f"round {turn + 1}  {one.who:<6} {operation} at pipeline {pipeline:>2}: {cost:.2f} us")
    for keys in plan.keys:
        for operation, requests in (("set", keys), ("get", plan.requests[16])):
            for one, _ in served:
                costs = [one.cost(operation, 16, requests, "-r", keys)[0]
                         for _ in range(ROUNDS if operation == "get" else 1)]
                found[one.who, operation, "scattered"] = costs  # of the most keys, in the end
                bench.point(f"Redis protocol: {operation.upper()}, pipeline 16", "µs", "random keys", one.who, keys,
                            statistics.median(costs))
    grown = [kith_endpoint(bench, ("a", "b", "c"), "three-"), redis_endpoint(bench, "redis-three", 3)]
    for nodes, together in ((1, served), (3, grown)):
        for one, stop in together:
            asked, *others = one.cost("set", 16, plan.requests[16])
            title = "Redis protocol: SET, pipeline 16, in a cluster"
            bench.point(title, "µs", "nodes", one.who, nodes, asked)
            bench.point(title, "µs", "nodes", f"{one.who}, all", nodes, asked + sum(others))
            bench.say(f"{nodes} nodes  {one.who:<6} set at pipeline 16: {asked:.2f} us, all nodes "
                      f"{asked + sum(others):.2f} us")
            stop()
    return {what: statistics.median(values) for what, values in found.items()}


def measure(bench):
    version = re.search(r"v=([\d.]+)", run_tool(["redis-server", "--version"]))
    if not version or not version[1].startswith("7."):
        raise Failure("this benchmark is about Redis 7")
    plan = Small if bench.small else Full
    if bench.small:
        bench.say(f"small: {plan.steps[-1]:,} sessions at most, whatever a row is called")
    fill, (highest, rate, spread) = fill_up(bench, plan), spreads(bench, plan)
    spreads_by_nodes(bench, plan)
    restart, asked = restarts(bench, plan), endpoint(bench, plan)

    def both(what):
        return fill["kith", what], fill[PEER, what]
    rows = [row("overhead_bytes_per_session", "B", *both("bytes"), limit=96),
            row("highest_replicated_writes_per_s", "1/s", highest["kith"], highest[PEER], better="higher",
                peer_name=ONE_REPLICA),
            row("sustained_writes_per_s", "1/s", rate, 0, better="higher", peer_name="none")]
    for at, (name, limit) in enumerate((("write_to_readable_everywhere_p50_ms", 0.7),
                                        ("write_to_readable_everywhere_p99_ms", 5), ("revocation_p99_ms", 10))):
        rows.append(row(name, "ms", spread["kith"][at], spread[PEER][at], limit=limit, peer_name=ONE_REPLICA))
    for what in ("originate", "apply"):
        rows.append(row(f"{what}_per_core_per_s", "1/s", *(1e9 / ns for ns in both(what)), better="higher"))
    rows += [row("read_per_core_per_s", "1/s", 1e9 / fill["kith", "read"], 1e6 / asked[PEER, "get", "scattered"],
                 better="higher"),
             row("join_1m_sessions_s", "s", *both("join"), limit=8),
             row("restart_1m_sessions_s", "s", restart["kith"], restart["Redis (RDB)"], limit=2.5,
                 peer_name="Redis, RDB")]
    for pipeline in (1, 16):
        for operation in ("get", "set"):
            rows.append(row(f"redis_protocol_{operation}_cpu_p{pipeline}", "µs", asked["kith", operation, pipeline],
                            asked[PEER, operation, pipeline], goal=1.0))
    return rows
