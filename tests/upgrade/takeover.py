"""The ways in which state passes from one version to the other. Each goes before a KeptState in a TestCase."""

import contextlib
import json
import os
import shutil
import sqlite3

from harness.process import wait_until
from harness.testing import program
from kept_0_2_0 import as_far_as
from scene_0_2_0 import join


class FromTheFiles:
    @classmethod
    def take_over(cls, scene):
        return scene.resume(program())


class TodayJoins:
    @classmethod
    def take_over(cls, scene):
        first, left = scene.resume(scene.released_program())
        return join(first, program()), left


class TheReleaseJoins:
    @classmethod
    def take_over(cls, scene):
        first, left = scene.resume(program())
        return join(first, scene.released_program()), left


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
        node = scene.node(scene.released_program()).start()
        left = cls.use(node)
        node.login("bob")  # it waits for the journal, which then has all that came before
        wait_until(lambda: has_saved_its_spending(node), 60, "the spending is saved", every=0.2)
        node.process.kill()
        return node.start(program()), left


class AHotRestart:
    @classmethod
    def take_over(cls, scene):
        installed, incoming = scene.run.path("kith"), scene.run.path("kith.new")
        shutil.copy(scene.released_program(), installed)
        node, left = scene.resume(installed)
        shutil.copy(program(), incoming)
        incoming.replace(installed)
        node.ask("restart")
        assert os.readlink(f"/proc/{node.process.pid}/exe") == str(installed)
        wait_until(node.is_up, 60, node.process.tail)
        return node, left


def without_charges(report):
    """Earlier releases also show the members of `billed` that are kept for budgets (docs/formats/prices.md)."""
    if isinstance(report, list):
        return [without_charges(each) for each in report]
    if not isinstance(report, dict):
        return report
    shown = {name: without_charges(value) for name, value in report.items()}
    source, _, details = (shown.get("cost_source") or "").partition(" ")
    if details and "plain" in json.loads(details):  # release 0.2.0 shows them within the source
        shown["cost_source"] = source
    if isinstance(shown.get("billed"), str):
        rest = {
            name: value for name, value in json.loads(shown["billed"]).items() if name not in ("charged", "budgets")
        }
        shown["billed"] = None if "plain" in rest else json.dumps(rest, separators=(",", ":"))
    return shown


class ADowngrade:
    @classmethod
    def take_over(cls, scene):
        node = scene.node(program()).start()
        left = cls.use(node)
        assert node.process.stop() == 0, node.process.tail()
        return node.start(scene.released_program()), left

    @staticmethod
    def comparable(known, found):
        """Here it is the release that answers, without the fields that were added since."""
        found = without_charges(found)
        return found, as_far_as(found, known)
