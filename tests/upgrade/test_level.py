"""The compatibility level of running nodes, and `kith upgrade check`, with the data that the releases left."""

import json
import shutil
import signal

from archives import unpacked
from harness.process import wait_until
from harness.testing import program
from leveled import LevelTest


class WithRecordedData(LevelTest):
    def empty(self, node):
        node.key_file.unlink(missing_ok=True)
        for path in (self.run_.dir / "data").glob(f"{node.name}.db*"):
            shutil.rmtree(path) if path.is_dir() else path.unlink()

    def check(self, node, *words):
        done = self.kith(node, "upgrade", "check", "--json", *words)
        return done.returncode, json.loads(done.stdout)

    def test_level_0_2_outlasts_restarts_new_nodes_and_a_restore(self):
        a, b, c = self.provider("cluster").nodes
        self.give_data_of_0_2_0(a)
        self.assertEqual(self.level(a.start()), ("0.2", "decided"))
        self.assertEqual(self.level(b.start()), ("0.2", "decided"), "as soon as it is ready")
        a.stop()
        b.stop()
        self.empty(a)
        self.assertEqual([self.level(b.start()), self.level(a.start())], [("0.2", "decided")] * 2)
        self.assertIn("0.2 (decided, since the installation comes from release 0.2.0)", self.kith(a, "status").stdout)

        backup = self.run_.dir / "backup"
        self.does(a, "backup", backup)
        for node in (a, b):
            node.stop()
            self.empty(node)
        self.assertEqual([self.level(c.start()), self.level(a.start())], [("0.3", "decided")] * 2)
        self.does(c, "restore", backup)
        self.assertEqual(self.level(c), ("0.2", "decided"))
        wait_until(lambda: self.level(a) == ("0.2", "decided"), 60, "the member takes the restored level")

    def test_a_node_of_0_3_0_never_falls_and_members_that_differ_are_named(self):
        a, b, _ = self.provider("cluster").nodes
        self.give_data_of_0_2_0(a)
        a.start()
        folder = self.run_.dir / "data/b.db.state"
        folder.mkdir(0o700)
        shutil.copyfile(unpacked("0.3.0/unjournaled/data/kith-first.db.state/roots"), folder / "roots")
        b.start()
        wait_until(lambda: self.warns_of_levels(a) and self.warns_of_levels(b), 60, "both warn")
        self.assertEqual([self.level(a), self.level(b)], [("0.2", "decided"), ("0.3", "decided")])

        a.extra = {"compatibility": 0.3}
        a.write_config()
        self.assertIn("changed: compatibility", self.does(a, "reload").stdout)
        self.assertEqual(self.level(a), ("0.3", "file"))
        wait_until(lambda: not self.warns_of_levels(b), 60, "the warning ends")
        a.extra = {}
        a.write_config()
        self.does(a, "reload")
        self.assertEqual(self.level(a), ("0.2", "decided"))

    def test_the_check_lists_what_concerns_the_data_and_changes_nothing(self):
        [node] = self.provider("node").nodes
        self.give_data_of_0_2_0(node)
        node.write_config()
        before = self.files()
        status, report = self.check(node)
        self.assertEqual((status, report["from"], report["from_source"]), (3, "0.2.0", "data"))
        self.assertEqual(report["compatibility"]["level"], "0.2")
        self.assertTrue(all(change["level"] is None and change["remedy"] for change in report["changes"]))
        self.assertIn("/team/monthly", " ".join(change["message"] for change in report["changes"]))
        validated = json.loads(self.does(node, "validate", "-o", "json").stdout)
        self.assertTrue(validated["higher_levels"])
        self.assertLessEqual(*({json.dumps(one) for one in each["higher_levels"]} for each in (validated, report)))
        self.assertLessEqual({"kith run", "kith admin export"}, {one["path"] for one in report["higher_levels"]})
        self.assertEqual(self.files(), before)

        node.start()
        status, running = self.check(node)
        self.assertEqual(
            (status, running["from"], running["from_source"], running["changes"]), (0, "0.6.0", "node", [])
        )
        status, named = self.check(node, "--from", "0.6.0")
        self.assertEqual((status, named["from"], named["to"]), (0, "0.6.0", "0.6.0"))
        named = self.check(node, "--from", "0.4.0")[1]
        self.assertEqual(named["from"], "0.4.0")
        self.assertLessEqual({change["release"] for change in named["changes"]}, {"0.5.0", "0.6.0"})
        self.assertEqual(self.check(node, "--from", "0.2.0")[1]["changes"], report["changes"])
        node.stop()
        stopped = self.check(node)[1]
        self.assertEqual((stopped["from"], stopped["from_source"]), ("0.4.0", "data"), "the oldest that it can be")
        node.extra = {"workers": "many"}
        node.write_config()
        self.assertEqual(self.check(node)[0], 1)

    def test_an_installation_that_stores_nothing_is_told_to_set_the_level(self):
        [node] = self.provider("node", has_database=False).nodes
        node.write_config()
        self.assertIn("KITH_COMPATIBILITY=0.2", self.kith(node, "upgrade", "check", "--from", "0.2.0").stdout)
        self.assertEqual(self.check(node, "--from", "0.3.0")[0], 0)
        node.process.env["KITH_COMPATIBILITY"] = "0.2"
        self.assertNotIn("=0.2", self.kith(node, "upgrade", "check", "--from", "0.2.0").stdout)
        self.assertFalse((self.run_.dir / "data").exists())

    def test_a_restart_into_0_2_0_marks_the_journal_as_outdated(self):
        [node] = self.provider("node").nodes
        self.install(node, program()).start()
        self.install(node, self.run_.path("earlier", '#!/bin/sh\necho "kith 0.1.0"\n', 0o700))
        self.run_.path(f"data/{node.name}.db.state/cluster-notes", "no journal")
        node.process.signal(signal.SIGUSR2)
        self.assertEqual(node.process.wait_exit(60), 0)
        self.assertFalse(node.find_log("before the next upgrade"))
        self.assertTrue((self.run_.dir / f"data/{node.name}.db.state/local/outdated").exists())

    def test_a_lower_level_takes_no_member_out_of_its_cluster_unasked(self):
        a, b, _ = self.provider("cluster").nodes
        for node in (a, b):
            node.extra = {"compatibility": "0.4", "features": {}}
            node.write_config()
            node.start()
        a.extra["compatibility"] = "0.3"
        a.write_config()
        refusals = [self.kith(a, "reload")]
        a.stop()
        refusals += [self.kith(a, "validate"), self.kith(a, "run")]
        for refused in refusals:
            self.assertEqual(refused.returncode, 1, refused.args)
            self.assertIn("it would run alone", refused.stdout + refused.stderr)

        for stays in (False, True):
            a.extra["features"] = {"experimental.clusters": stays}
            a.write_config()
            self.does(a, "validate")
        self.assertEqual(self.level(a.start()), ("0.3", "file"))
        wait_until(lambda: self.warns_of_levels(b), 60, "the member is back, with its lower level")

    def test_a_rollback_that_lowers_the_level_says_so(self):
        [node] = self.provider("node").nodes
        node.extra = {"configuration": {"source": "cluster"}}
        raised = json.loads(node.start().config_file.read_text()) | {"compatibility": "0.5"}
        applied = self.does(node, "config", "apply", self.run_.path("raised.yaml", json.dumps(raised)))
        self.assertEqual((self.level(node), "lowers" in applied.stderr), (("0.5", "version"), False))
        for flags in (["--dry-run"], []):
            said = self.does(node, "config", "rollback", *flags).stderr
            self.assertIn("warning: this lowers the compatibility level from 0.5 to 0.3", said)
        self.assertEqual(self.level(node), ("0.3", "decided"))

    def test_going_back_from_level_0_4_needs_force(self):
        [node] = self.provider("node").nodes
        node.process.env["KITH_COMPATIBILITY"] = "0.4"
        self.install(node, program()).start()
        self.assertEqual(self.level(node), ("0.4", "variable"))
        script = f'#!/bin/sh\n[ "$1" = version ] && echo "kith 0.3.0" || exec "{program()}" "$@"\n'
        self.install(node, self.run_.path("earlier", script, 0o700))
        refused = self.kith(node, "restart")
        self.assertEqual((refused.returncode, "restart --force" in refused.stderr), (1, True), refused.stderr)
        node.process.signal(signal.SIGUSR2)
        wait_until(lambda: len(node.find_log("not restarted")) == 2, 60, "the signal is refused too")
        self.assertIn("warning: release 0.3.0 behaves as level 0.3", self.does(node, "restart", "--force").stderr)
