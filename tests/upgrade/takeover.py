"""The ways in which state passes from a release to today's program. Each goes before a KeptState in a TestCase."""

import contextlib
import os
import shutil
import sqlite3

from harness.process import wait_until
from harness.testing import program
from previous import previous_program
from scene_0_2_0 import join


class FromTheFiles:
    @classmethod
    def take_over(cls, scene):
        return scene.resume(program())


class TodayJoins:
    @classmethod
    def take_over(cls, scene):
        first, left = scene.resume(previous_program())
        return join(first, program()), left


class TheReleaseJoins:
    @classmethod
    def take_over(cls, scene):
        first, left = scene.resume(program())
        return join(first, previous_program()), left


def has_saved_its_spending(node):
    """Whether the file has all that was spent, and no claim ahead, which a crash would turn into spending."""
    with contextlib.closing(sqlite3.connect(f"file:{node.folder}/data/kith.db.limits?mode=ro", uri=True)) as file:
        slots = file.execute("SELECT used, claimed FROM slots WHERE ends_ms % 1000 = 0").fetchall()
    [budget] = [one for one in node.admin.get("/budgets/status") if one["id"] == "/team/monthly"]
    return all(used == claimed for used, claimed in slots) and round(budget["spent"] * 1e9) in dict(slots)


class AfterACrash:
    """The databases then have write-ahead logs, which the fixture has not."""

    @classmethod
    def take_over(cls, scene):
        node = scene.node(previous_program()).start()
        left = cls.use(node)
        node.login("bob")  # it waits for the journal, which then has all that came before
        wait_until(lambda: has_saved_its_spending(node), 60, "the spending is saved", every=0.2)
        node.process.kill()
        return node.start(program()), left


class AHotRestart:
    @classmethod
    def take_over(cls, scene):
        installed, incoming = scene.run.path("kith"), scene.run.path("kith.new")
        shutil.copy(previous_program(), installed)
        node, left = scene.resume(installed)
        shutil.copy(program(), incoming)
        incoming.replace(installed)
        node.ask("restart")
        assert os.readlink(f"/proc/{node.process.pid}/exe") == str(installed)
        wait_until(node.is_up, 60, node.process.tail)
        return node, left
