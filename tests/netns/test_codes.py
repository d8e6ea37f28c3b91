"""Single-use codes at five real nodes, each on a host of its own, while the network splits and nodes are killed."""
import collections
import os
import random
import time

from harness.bare_node import BareNode, settle
from harness.netns import Lan
from harness.process import wait_until
from harness.testing import ProcessTest, program

SPLITS = 50 if os.environ.get("KITH_SOAK") else 3
WAVES, CODES = 4, 50  # in each split: the first waves meet nodes that do not know of it yet
PATIENCE = 500  # ms
RETRY = 10  # seconds in which a winner wins again
WON = ("first", "again")


class Codes(ProcessTest):
    def test_a_code_presented_on_both_sides_of_a_split_is_honoured_once(self):
        lan = self.enterContext(Lan("abcde"))
        nodes = [BareNode(self.run_, program("kith-bench-state"), name, lan=lan) for name in lan.hosts]
        for node in nodes:
            node.seeds = nodes
            node.start()
        self.said = collections.defaultdict(list)  # code -> [(client, answer, seconds since its first presentation)]
        self.began = {}
        for split in range(SPLITS):
            settle(nodes)
            waves = [self.mint(random.choice(nodes)) for _ in range(WAVES)]
            names, few = random.sample(lan.hosts, len(nodes)), random.randint(1, 2)
            lan.split(names[:few], names[few:])
            dies = random.choice(nodes) if split % 2 else None
            up = list(nodes)
            for number, codes in enumerate(waves):
                self.present(up, codes, dies if number == 1 else None)
            everything = sum(waves, [])
            self.present(up, everything)
            lan.heal()
            if dies:
                dies.start()
            settle(nodes)
            wait_until(lambda: self.present(nodes, everything) <= {*WON, "used"}, 60,
                       lambda: f"a decision on each code: {self.present(nodes, everything)}")
        for code in self.said:
            self.check(self.said[code])
        answers = collections.Counter(answer for said in self.said.values() for _, answer, _ in said)
        self.assertGreater(answers["first"], len(self.said) / 2)
        self.assertGreater(answers["unavailable"], 0, "who is cut off denies")
        print(f"           {len(self.said)} codes, {SPLITS} splits, {SPLITS // 2} nodes killed: {dict(answers)}")

    @staticmethod
    def mint(node):
        """Codes of which another node has a copy."""
        def attempt():
            codes = node.ask("mint", CODES, 300_000)["answers"]
            return None if any(code.startswith(("!", "failed")) for code in codes) else codes
        return wait_until(attempt, 60, f"codes of {node.name}")

    def present(self, nodes, codes, dies=None):
        """All codes at all nodes at once, each node for a client of its own; the kinds of answers. Who dies meanwhile is
        taken out of `nodes`."""
        for code in codes:
            self.began.setdefault(code, time.monotonic())
        for node in nodes:
            node.tell("redeem", PATIENCE, *(f"{code} {node.name}" for code in codes))
        if dies:
            dies.kill()
            nodes.remove(dies)
        kinds = set()
        for node in nodes:
            for code, answer in zip(codes, node.answer()["answers"]):
                self.said[code].append((node.name, answer, time.monotonic() - self.began[code]))
                kinds.add(answer)
        return kinds

    def check(self, said):
        winners = {client for client, answer, _ in said if answer in WON}
        self.assertLessEqual(len(winners), 1, said)
        self.assertLessEqual(sum(answer == "first" for _, answer, _ in said), 1, said)
        self.assertNotIn("used", [answer for client, answer, age in said if client in winners and age < RETRY], said)
