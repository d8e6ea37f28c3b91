"""Five nodes under load that are killed at random, up to two of them down at a time: what was acknowledged with the level
`one` stays, and what was removed stays away. With the level `journal`, also when all are killed at once."""
import os
import random
import threading
import time

from harness import resp
from harness.process import wait_until
from harness.testing import ProcessTest
from harness.tiers import heavy
from redis_scene import start

KILLS, FULL_STOPS = (1000, 500) if os.environ.get("KITH_SOAK") else (20, 4)
LOOK_AFTER = 100  # kills
SPREAD = 0.05     # seconds, for what one more node has to come to all


class Writer(threading.Thread):
    """Sets keys at any node, and removes some later. `may_be`: what each key may hold now, by what was answered."""

    def __init__(self, nodes, number):
        super().__init__(daemon=True)
        self.nodes, self.number = nodes, number
        self.may_be, self.acknowledged = {}, 0
        self._old, self._count = [], 0
        self.go, self.rests, self.ended = threading.Event(), threading.Event(), False

    def run(self):
        while not self.ended:
            if not self.go.is_set():
                self.rests.set()
                self.go.wait()
                self.rests.clear()
            try:
                with resp.Client(random.choice(self.nodes).redis, timeout=10) as client:
                    for _ in range(100):
                        if not self.go.is_set():
                            break
                        self.write(client)
                        time.sleep(0.002)
            except OSError:  # it was killed, or is not there yet
                time.sleep(0.01)

    def write(self, client):
        if self._old and random.random() < 0.2 and time.monotonic() - self._old[0][1] > 4 * SPREAD:
            key, _ = self._old.pop(0)
            self.may_be[key].add(None)
            done = client.call("DEL", key) == 1
            after = None
        else:
            self._count += 1
            key, after = f"{self.number}-{self._count}", str(self._count).encode()
            self.may_be[key] = {None, after}
            done = client.call("SET", key, after) == "OK"
            if done:
                self._old.append((key, time.monotonic()))
        if done:
            self.may_be[key] = {after}
            self.acknowledged += 1

    def pause(self):
        self.go.clear()
        self.rests.wait()

    def forget(self):
        self.may_be.clear()
        self._old.clear()


@heavy("takes long")
class Kills(ProcessTest):
    def test_nothing_that_was_acknowledged_is_lost_whoever_is_killed(self):
        acknowledged = self.under_load("one", self.kill_some, KILLS)
        print(f"           {KILLS} nodes killed, {acknowledged} acknowledged writes, none lost")

    def test_the_journals_have_what_was_acknowledged_when_all_are_killed_at_once(self):
        acknowledged = self.under_load("journal", self.kill_all, FULL_STOPS)
        print(f"           {FULL_STOPS} full stops, {acknowledged} acknowledged writes, none lost")

    def under_load(self, ack, kill, times):
        """How many writes were acknowledged, and found."""
        cluster = start(self.run_, "abcde", ack=ack)
        nodes = cluster.nodes
        writers = [Writer(nodes, number) for number in range(4)]
        for writer in writers:
            writer.start()
        for done in range(0, times, LOOK_AFTER):
            for writer in writers:
                writer.go.set()
            kill(cluster, min(LOOK_AFTER, times - done))
            for writer in writers:
                writer.pause()
            time.sleep(10 * SPREAD)
            self.look(nodes, writers)
        for writer in writers:
            writer.ended = True
            writer.go.set()
        acknowledged = sum(writer.acknowledged for writer in writers)
        self.assertGreater(acknowledged, 0)
        return acknowledged

    @staticmethod
    def kill_all(cluster, count):
        for _ in range(count):
            time.sleep(random.uniform(SPREAD, 0.3))
            cluster.kill()
            cluster.start()

    @staticmethod
    def kill_some(cluster, count):
        down = []
        for _ in range(count):
            time.sleep(random.uniform(SPREAD, 0.3))
            node = random.choice([node for node in cluster.nodes if node not in down])
            node.kill()
            down.append(node)
            if len(down) == 2 or random.random() < 0.5:
                down.pop(0).start()
        for node in down:
            node.start()

    def look(self, nodes, writers):
        for node in nodes:  # what comes late is not lost
            wait_until(lambda: not self.first_wrong(node, writers), 10,
                       lambda: f"{node} has what was acknowledged: {self.first_wrong(node, writers)}", every=0.2)
        with resp.Client(nodes[0].redis) as client:
            client.ok("FLUSHALL")
        time.sleep(SPREAD)  # a write that did not know of it might be older
        for writer in writers:
            writer.forget()

    @staticmethod
    def first_wrong(node, writers):
        """A key that holds there what it cannot, in words; "" when there is none."""
        with resp.Client(node.redis) as client:
            for writer in writers:
                keys = list(writer.may_be)
                for at in range(0, len(keys), 500):
                    part = keys[at:at + 500]
                    for key, value in zip(part, client.call("MGET", *part)):
                        if value not in writer.may_be[key]:
                            return f"{key} holds {value}, not one of {writer.may_be[key]}"
        return ""
