"""Nodes of bench_state.py: kith's clusters without a gateway (state_node.cpp)."""
import array
import time

from harness.bare_node import BareNode, settle
from harness.cpu import cpu_ns
from harness.process import Failure

SIZE = 512  # bytes of a session's body
KEY = 32    # and of its key
REVOKE_AFTER = 300  # writes, in state_node.cpp
IN_FLIGHT = 128  # writes; redis_load.cpp has as many connections


class StateNode(BareNode):
    def __init__(self, bench, name, seeds=(), journal=None):
        super().__init__(bench.run, bench.program("kith-bench-state"), name, seeds, journal)

    def cpu(self):
        return cpu_ns(self.process.pid)

    def create(self, first, count, rate=0, level="one", at_once=256, revoke_every=0):
        self.tell("create", first, count, SIZE, rate, level, at_once, revoke_every)


class Fleet:
    """Nodes of one cluster; all know one another."""

    def __init__(self, bench, prefix, count):
        self.bench, self.prefix = bench, prefix
        first = StateNode(bench, f"{prefix}0").start()
        first.wait_ready()
        self.nodes = [first]
        self.next, self.held = 0, 0  # the number of the next session; how many there are
        self.joined = 0
        self.overtime = 0.0  # seconds by which the last spread() took longer than its rate allows
        for index in range(1, count):
            self.nodes.append(StateNode(bench, f"{prefix}{index}", [first]).start())
        self.settle()

    def settle(self):
        settle(self.nodes)

    def everywhere(self, sessions):
        for node in self.nodes:
            node.wait(lambda status: status["sessions"] >= sessions, f"{sessions} sessions", every=0.01)

    def fill(self, count):
        """Sessions made at the first node, as many as it takes; CPU of each node per session, ns."""
        before = [node.cpu() for node in self.nodes]
        self.nodes[0].create(self.next, count)
        self.expect_done(self.nodes[0].answer())
        self.next += count
        self.held += count
        self.everywhere(self.held)
        return [(node.cpu() - was) / count for node, was in zip(self.nodes, before)]

    def join(self):
        """(seconds until ready, what it has allocated beside its ring) of a node that comes and goes."""
        self.joined += 1
        node = StateNode(self.bench, f"{self.prefix}j{self.joined}", self.nodes[:1]).start()
        status = node.wait_ready()
        if status["sessions"] < self.held:
            raise Failure(f"{node.name} was ready with {status['sessions']} of {self.held} sessions")
        heap = node.ask("memory")["heap"] - status["ring"]
        node.stop()
        self.settle()
        return status["ready_after"], heap

    def burst(self, count):
        """Writes a second, when all nodes make them without a pause and each waits until all have it."""
        each = count // len(self.nodes)
        for index, node in enumerate(self.nodes):
            node.create(self.next + index * each, each, level="all", at_once=(IN_FLIGHT + index) // len(self.nodes))
        seconds = self._wait_done()
        self.next += len(self.nodes) * each
        self.held += len(self.nodes) * each
        return len(self.nodes) * each / seconds

    def _wait_done(self, at_level=True):
        """The seconds that the slowest node took."""
        answers = [node.answer() for node in self.nodes]
        for answer in answers:
            self.expect_done(answer, at_level)
        return max(answer["ns"] for answer in answers) / 1e9

    def spread(self, rate, seconds, revoke_every=0):
        """Writes at all nodes, `rate` a second together: ([ms until readable at all others], [... revoked])."""
        ids = [node.status() for node in self.nodes]
        numbers = {}  # of who follows, by whom
        for at, node in enumerate(self.nodes):
            for of, status in enumerate(ids):
                if of != at:
                    numbers[at, of] = node.ask("follow", status["id"], status["incarnation"])["number"]
        each = int(rate * seconds / len(self.nodes))
        for index, node in enumerate(self.nodes):
            node.create(self.next + index * each, each, rate // len(self.nodes), revoke_every=revoke_every)
        self.overtime = self._wait_done(at_level=False) - each / (rate // len(self.nodes))
        self.next += len(self.nodes) * each
        revoked = sum(number % revoke_every == 0 for number in range(REVOKE_AFTER + 1, each)) if revoke_every else 0
        self.held += len(self.nodes) * (each - revoked)
        self.everywhere(self.held)
        time.sleep(0.5)  # for the last revocations
        writes = [self._take(node, "writes", 4) for node in self.nodes]
        steps = [self._take(node, "steps", 3) for node in self.nodes]
        found = [], []
        for of, mine in enumerate(writes):
            last = dict.fromkeys((write[0] for write in mine), 0)
            for at, seen in enumerate(steps):
                if at != of:
                    self._merge(last, [(prefix, when) for number, prefix, when in seen if number == numbers[at, of]])
            for seq, called, _, revoked in mine:
                found[revoked].append((last[seq] - called) / 1e6)
        return found

    def _take(self, node, what, words):
        file = self.bench.run.dir / f"{node.name}.{what}"
        node.ask(what, file)
        numbers = array.array("q", file.read_bytes())
        file.unlink()
        return sorted(zip(*(numbers[at::words] for at in range(words))))

    def _merge(self, last, steps):
        """steps: (prefix, when), ascending."""
        at = 0
        for seq in sorted(last):
            while at < len(steps) and steps[at][0] < seq:
                at += 1
            if at == len(steps):
                raise Failure(f"{self.prefix}: write {seq} was not seen everywhere")
            last[seq] = max(last[seq], steps[at][1])

    def expect_done(self, answer, at_level=True):
        if answer["failed"] or (at_level and answer["not_at_level"]):
            raise Failure(f"{self.prefix}: writes failed or were not acknowledged: {answer}")
        if answer["put_off"] or answer["not_at_level"]:
            self.bench.say(f"{self.prefix}: a node did not keep up with the rate: {answer}")

    def stop(self):
        for node in reversed(self.nodes):
            node.process.kill()
