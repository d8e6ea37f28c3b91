"""A configuration in several files."""

import json
import subprocess

from harness.cluster import new_psk
from harness.policies import public, send
from harness.process import wait_until
from harness.testing import ProcessTest, program


def app(name, upstream="http://127.0.0.1:9"):
    keys = {"name": name, "type": "proxy", "routePatterns": [f"{name}.test"], "upstream": upstream}
    return f"apps:\n  - {json.dumps({**keys, 'policies': [public('/')]})}\n"


class Include(ProcessTest):
    def setUp(self):
        super().setUp()
        self.apps = self.run_.dir / "apps"
        self.apps.mkdir()
        self.file = self.run_.path(
            "kith.yaml", "include: [apps/*.yaml, ./apps/a.yaml]\nlogger: {level: warn}\n" + app("main")
        )

    def kith(self, *words):
        return subprocess.run([program(), *words, "-c", self.file], capture_output=True, text=True, timeout=60)

    def test_lists_are_joined_by_name_and_maps_are_merged_however_a_file_was_saved(self):
        (self.apps / "b.yaml").write_text(app("b") + "logger: {jsonOutput: true}\n", "utf-16", newline="\r\n")
        (self.apps / "a.yaml").write_text(app("a"), "utf-8-sig")
        for name, text in {"empty.yaml": "# nothing yet\n", ".#a.yaml": "{", "a.yaml~": "{"}.items():
            (self.apps / name).write_text(text)
        shown = json.loads(self.kith("config", "show", "-o", "json").stdout)
        self.assertEqual([one["name"] for one in shown["apps"]], ["main", "a", "b"])
        self.assertEqual((shown["logger"]["level"], shown["logger"]["jsonOutput"]), ("warn", True))

    def test_an_error_names_its_own_file_and_line(self):
        (self.apps / "a.yaml").write_text(app("a"))
        for text, error in {
            app("b").replace("upstream", "upstrem"): r"2:\d+: error: apps\[2\].*upstrem",
            "\n\nlogger: {level: info}": r"3:\d+: error: logger.level: is already set in .*kith.yaml, line 2",
            "name: b\ntype: proxy": "1:1: error: .*a list below `apps:`",
            "include: [kith.yaml]": "1:1: error: include: only the main file",
            "apps:\n\t- name: b": "2:.*tab",
        }.items():
            (self.apps / "b.yaml").write_text(text)
            self.assertRegex(self.kith("validate").stdout, "apps/b.yaml:" + error)
        for missing in ("aps/*.yaml", "apps/c.yaml"):
            self.file.write_text(f"include: [{missing}]")
            self.assertIn("kith.yaml:1:11: error: include:", self.kith("validate").stdout)

    def start(self, more, **env):
        more["include"] = [f"{self.apps}/*.yaml"]
        self.node = self.make_cluster(names=("a",), customize=lambda config, _: config.update(more)).a
        self.node.process.env.update(env)
        self.file = self.node.start().config_file
        (self.apps / "wiki.yaml").write_text(app("wiki", self.make_upstream().url))

    def is_wiki_served(self):
        return send(self.node.address, "GET", "/echo", {"Host": "wiki.test"}).status == 200

    def test_a_node_that_watches_its_file_sees_files_come_and_go(self):
        self.start({}, KITH_RELOAD_CONFIG="true")
        wait_until(self.is_wiki_served, 30, "the new app")
        (self.apps / "wiki.yaml").unlink()
        wait_until(lambda: not self.is_wiki_served(), 30, "the app is gone")

    def test_a_version_holds_all_files_or_is_refused(self):
        self.start({"configuration": {"source": "cluster"}}, KITH_MASTER_KEY=new_psk())
        done = self.kith("config", "apply", self.file)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertTrue(self.is_wiki_served())
        self.assertIn("wiki.test", self.kith("config", "get").stdout)
        (self.apps / "wiki.yaml").write_text("{")
        self.assertIn("its files have not been read", self.kith("config", "apply", self.file).stderr)
        self.assertTrue(self.is_wiki_served())
