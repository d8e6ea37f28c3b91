"""Nodes without a journal, with the configurations of 0.3.0 at level 0.4: 0.4.0/alone and bereft."""

import contextlib
import sqlite3

import folders_0_3_0
import scene_0_4_0
from archives import Fixture
from harness.admin import MASTER_KEY
from harness.process import wait_until
from scene_0_2_0 import join
from use_0_2_0 import succeeded


class Node(scene_0_4_0.Roster, folders_0_3_0.Node):
    def has_quorum(self):
        """None is awaited, since the member may be gone for good."""
        return True

    def copied_calls(self):
        count = 0
        for file in self.folder.glob("data/*.usage-copies/*.usage"):
            with contextlib.closing(sqlite3.connect(f"file:{file}?mode=ro", uri=True)) as copy:
                with contextlib.suppress(sqlite3.OperationalError):  # it has no tables yet
                    count += copy.execute("SELECT count(*) FROM requests").fetchone()[0]
        return count


class AtLevel04(scene_0_4_0.WithOneHash):
    """For a scene of folders_0_3_0."""

    level = "0.4"

    def node(self, program, **options):
        self.environment["KITH_COMPATIBILITY"] = self.level
        return Node(self, program, **options)


class Alone(AtLevel04, folders_0_3_0.Alone):
    fixture, configuration = Fixture("0.4.0/alone"), folders_0_3_0.Alone.configuration


class Bereft(AtLevel04, folders_0_3_0.Unjournaled):
    """The `cluster` block. Its second member has served a call and has crashed."""

    fixture, configuration = Fixture("0.4.0/bereft"), folders_0_3_0.Unjournaled.configuration

    def prepare(self, program):
        node = self.node(program).start()
        self.second = join(node, program)
        node.admin.call("PUT", "/providers/lab", {"type": "stand-in"})
        succeeded(self.second.call_model(MASTER_KEY, model="lab/stand-in"))
        return node, {"roster": node.roster(), "cluster id": node.status()["cluster_id"]}

    def use(self, node):
        left = super().use(node)
        wait_until(node.copied_calls, 60, "the usage is copied", every=0.5)
        self.second.process.kill()
        return left
