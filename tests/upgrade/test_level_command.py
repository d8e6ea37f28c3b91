"""`kith upgrade level` changes the level where it is set, and `kith upgrade check` says what to expect."""

import json
import pathlib
import re

from docs import warning_codes
from harness.levels import newest_level
from harness.testing import program
from leveled import LevelTest

SOURCE = pathlib.Path(__file__).resolve().parents[2] / "src"
REVISIONS = {"compatibility": "0.5", "configuration": {"source": "cluster"}}


class LevelCommandTest(LevelTest):
    def nodes(self, layout="node", **extra):
        self.made = self.provider(layout)
        for node in self.made.nodes:
            node.extra = extra
        return self.made.nodes

    def store_a_revision(self, node):
        text = re.sub(r"(?m)^version: .*", "version: stored", self.does(node, "config", "get").stdout)
        self.does(node, "config", "apply", self.run_.path("next.yaml", text))


class WhereItIsSet(LevelCommandTest):
    def test_a_file_keeps_its_comments_its_mode_and_its_link(self):
        [node] = self.nodes(compatibility="0.4")
        before = "# Raised from 0.4 one day.\n" + node.start().config_file.read_text()
        real = self.run_.path("real.yaml", before, 0o640)
        node.config_file.unlink()
        node.config_file.symlink_to(real)
        self.assertIn(f"sets level {newest_level()}", self.does(node, "upgrade", "level").stdout)
        self.assertEqual(self.level(node), (newest_level(), "file"))
        self.assertEqual(real.read_text(), before.replace('"0.4"', f'"{newest_level()}"'))
        self.assertEqual((real.stat().st_mode & 0o777, node.config_file.is_symlink()), (0o640, True))
        self.assertIn("already", self.does(node, "upgrade", "level").stdout)
        self.does(node, "upgrade", "level", "0.4")
        self.assertEqual((self.level(node), real.read_text()), (("0.4", "file"), before))

    def test_a_node_without_a_setting_gets_the_line_and_names_the_members_that_are_left(self):
        a, b, _ = self.nodes("cluster")
        self.assertEqual([self.level(node.start()) for node in (a, b)], [("0.3", "decided")] * 2)
        self.assertIn("b (0.3). Run the same command there", self.does(a, "upgrade", "level").stdout)
        self.assertEqual([self.level(a), self.level(b)], [(newest_level(), "file"), ("0.3", "decided")])

    def test_the_file_of_an_installation_is_rewritten(self):
        [node] = self.nodes()
        node.write_config()
        installed = node.config_file.with_name("compatibility-level")
        installed.write_text("0.5\n")
        before = node.start().config_file.read_text()
        self.does(node, "upgrade", "level")
        self.assertEqual(self.level(node), (newest_level(), "installation"))
        self.assertEqual((installed.read_text(), node.config_file.read_text()), (newest_level() + "\n", before))

    def test_a_variable_and_an_included_file_are_named_and_nothing_changes(self):
        [node] = self.nodes()
        node.process.env["KITH_COMPATIBILITY"] = "0.5"
        before = node.start().config_file.read_text()
        refused = self.kith(node, "upgrade", "level")
        self.assertEqual((refused.returncode, node.config_file.read_text()), (1, before))
        self.assertIn(f"Set KITH_COMPATIBILITY={newest_level()}", refused.stderr)

        node.extra = {"include": [str(self.run_.path("level.yaml", 'compatibility: "0.5"\n'))]}
        node.write_config()
        self.does(node, "reload")
        refused = self.kith(node, "upgrade", "level")
        self.assertEqual((refused.returncode, self.level(node)), (1, ("0.5", "file")))
        self.assertIn("a file that is included", refused.stderr)

    def test_a_file_that_the_node_refuses_is_as_before(self):
        [node] = self.nodes(compatibility="0.5")
        node.start().extra["workers"] = "many"
        node.write_config()
        before = node.config_file.read_text()
        refused = self.kith(node, "upgrade", "level")
        self.assertEqual((refused.returncode, "workers" in refused.stderr), (1, True), refused.stderr)
        self.assertEqual((self.level(node), node.config_file.read_text()), (("0.5", "file"), before))

    def test_a_revision_reaches_all_nodes_and_changes_nothing_else(self):
        a, b, c = self.nodes("cluster", **REVISIONS)
        self.made.start()
        self.store_a_revision(a)
        self.assertIn(f"sets level {newest_level()} for ", self.does(b, "upgrade", "level").stdout)
        self.assertEqual([self.level(node) for node in (a, b, c)], [(newest_level(), "version")] * 3)
        changed = json.loads(self.does(c, "config", "diff", "-o", "json").stdout)["differences"]
        self.assertEqual([one["key"] for one in changed], ["compatibility"])
        self.assertNotIn("warning", self.does(c, "upgrade", "level", "0.5").stderr)
        self.assertEqual([self.level(node) for node in (a, b, c)], [("0.5", "version")] * 3)

    def test_a_lower_level_also_reaches_the_files_that_a_revision_hides(self):
        a, b, _ = self.nodes("cluster", **REVISIONS | {"compatibility": newest_level()})
        self.made.start()
        self.store_a_revision(a)
        self.assertIn("run the same command at each other node", self.does(a, "upgrade", "level", "0.5").stdout)
        self.assertIn("already", self.does(b, "upgrade", "level", "0.5").stdout)
        for node in (a, b):
            self.assertRegex(node.config_file.read_text(), r'compatibility"?: "0.5"')


class WhatToExpect(LevelCommandTest):
    def test_a_rollback_names_each_limit_that_the_release_ignores(self):
        [node] = self.nodes(compatibility="0.5", llm={"enabled": True})
        self.install(node, program()).start()
        self.does(node, "admin", "auth-keys", "create", "name=plain")
        self.does(node, "admin", "auth-keys", "create", "name=nightly", "budget:=5")
        loss = "release 0.4.0 ignores the budgets of keys, and their limits on parallel calls and for models: nightly\n"
        self.assertIn(loss, self.does(node, "upgrade", "level", "0.4").stderr)
        script = f'#!/bin/sh\n[ "$1" = version ] && echo "kith 0.4.0" || exec "{program()}" "$@"\n'
        refused = self.kith(self.install(node, self.run_.path("earlier", script, 0o700)), "restart")
        self.assertEqual((refused.returncode, loss in refused.stderr), (1, True), refused.stderr)

    def test_the_check_foretells_the_warnings_that_are_new_and_can_arise(self):
        [node] = self.nodes(compatibility="0.4", llm={"enabled": True})
        node.write_config()

        def foretold(release):
            report = json.loads(self.kith(node, "upgrade", "check", "--json", "--from", release).stdout)
            return {one["code"] for one in report["new_warnings"]}

        self.assertLessEqual({"llm_prices_missing", "proxy_untrusted"}, foretold("0.4.0"))
        self.assertEqual({"nodes_missing", "mcp_tool_unpinnable"} & foretold("0.4.0"), set())
        self.assertNotIn("proxy_untrusted", foretold("0.5.0"))
        self.assertIn("- llm_prices_missing, after", self.kith(node, "upgrade", "check", "--from", "0.4.0").stdout)

    def test_each_warning_that_is_foretold_exists(self):
        source = "".join(path.read_text() for path in SOURCE.rglob("*.cpp"))
        named = re.findall(r'\{"(\w+)", Release::\w+, \w+,', source)
        self.assertLessEqual({"proxy_untrusted", "mcp_tool_unpinnable"}, set(named))
        self.assertLessEqual(set(named), {kind.code for kind in warning_codes.declared(SOURCE)})

    def test_the_check_keeps_the_gains_apart_from_the_ways_to_undo_them(self):
        [node] = self.nodes(compatibility="0.4")
        node.write_config()
        said = self.kith(node, "upgrade", "check", "--from", "0.5.0").stdout
        gains, _, remedies = said.partition("Only if you rely on the former behavior")
        [number] = re.findall(r"(?m)^(\d+)\. singleLogout\.freshLogin: After a logout", gains)
        self.assertRegex(remedies, rf"(?m)^{number}\. .* set singleLogout\.freshLogin to false")
        self.assertNotIn("freshLogin to false", gains)
