"""Which parts ./dev test runs and what it records in tests/rotation.txt, in a small clone with stand-ins for them."""

import json
import pathlib
import re
import subprocess
import unittest

from harness.process import run_tool
from harness.testing import ProcessTest

ROOT = pathlib.Path(__file__).resolve().parents[3]
HEAD = """set -euo pipefail
root="$PWD"
for name in packages tests rotation; do source "tools/dev/$name.sh"; done
unset "${narrowing_variables[@]}"
need_packages() { :; }
for name in $(compgen -A function part_); do eval "$name() { echo \\"ran \\$step \\$share\\"; }"; done
"""


class Rotation(ProcessTest):
    def setUp(self):
        super().setUp()
        self.record = self.write("tests/rotation.txt", "")
        for name in "dev", "harness", "lint":
            self.write("tools/one.py", "").with_name(name).symlink_to(ROOT / "tools" / name)
        self.write(".gitignore", "/build/\n")
        self.git("init")
        self.commit()

    def write(self, name, text):
        path = self.run_.dir / name
        path.parent.mkdir(exist_ok=True)
        path.write_text(text)
        return path

    def git(self, *words):
        return run_tool(["git", "-C", self.run_.dir, "-c", "user.name=Test", "-c", "user.email=t@example.com", *words])

    def commit(self):
        self.git("add", ".")
        self.git("commit", "-m", "a change")

    def dev(self, commands):
        return subprocess.run(["bash", "-c", HEAD + commands], cwd=self.run_.dir, capture_output=True, text=True)

    def ran(self, commands, status=0):
        done = self.dev(commands)
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return re.findall(r"^ran (.*)", done.stdout, re.M)

    def recorded(self):
        return [line.split()[0] for line in self.record.read_text().splitlines() if line[0] != "#"]

    def parts(self):
        return [entry["part"] for entry in json.loads(self.dev("rotation matrix").stdout)]

    def test_next_takes_what_has_never_passed_and_then_what_passed_longest_ago(self):
        self.assertEqual(self.ran("cmd_test next; cmd_test next"), ["slow-1 1/2", "browsers 1/1"])
        self.assertEqual(self.recorded(), ["slow-1", "browsers"])
        years = {"tsan": 2001, "slow-2": 2002}
        self.record.write_text(
            "".join(f"{name} {years.get(name, 2003)}-01-01T00:00:00Z abc 1\n" for name in self.parts())
        )
        self.assertEqual(self.ran("cmd_test next; cmd_test next"), ["tsan 1/1", "slow-2 2/2"])

    def test_a_part_that_fails_is_not_recorded_and_does_not_end_the_others(self):
        failing = 'part_seeds() { echo "ran $share"; [[ $share != 2/3 ]]; }'
        self.assertEqual(self.ran(f"{failing}; cmd_test seeds", status=1), ["1/3", "2/3", "3/3"])
        self.assertEqual(self.recorded(), ["seeds-1", "seeds-3"])

    def test_a_narrowed_run_and_one_that_skips_everything_are_not_recorded(self):
        skipped = json.dumps([{"name": "one", "verdict": "skip", "seconds": 0}])
        self.ran("PYTEST_ADDOPTS='-k one' cmd_test slow-1")
        self.ran(f"""part_tsan() {{ echo '{skipped}' >"$results/tsan.tests.json"; }}; cmd_test tsan""", status=1)
        self.assertEqual(self.recorded(), [])

    def without_namespaces(self):
        self.write("build/unshare", "#!/bin/sh\nexit 1\n").chmod(0o755)
        return 'PATH="$root/build:$PATH"'

    def test_all_runs_each_part_of_the_nightly_workflow(self):
        # A whole run of each would start Python five times.
        ran = self.ran('run_part() { step="$1" "part_${1%-[0-9]*}"; }; cmd_test all')
        self.assertEqual([line.split()[0] for line in ran], self.parts())

    def test_a_part_that_the_machine_cannot_run_fails_by_name_and_is_never_the_next(self):
        done = self.dev(f"{self.without_namespaces()}; cmd_test engines")
        self.assertEqual(done.returncode, 1)
        self.assertIn("engines-1 needs root", done.stderr)
        self.assertRegex(done.stdout, r"have not passed: engines-1 engines-2\n$")
        self.record.write_text("".join(f"{name} 2001 abc 1\n" for name in self.parts() if name != "packages"))
        self.assertEqual(self.ran(f"{self.without_namespaces()}; cmd_test next"), ["slow-1 1/2"])

    def test_a_pass_names_a_commit_only_if_the_tree_was_that_commit(self):
        commit = self.git("rev-parse", "--short=12", "HEAD").strip()
        self.ran("cmd_test tsan; cmd_test tidy")
        self.assertEqual(self.dev("rotation subject tidy").stdout, f"{commit}\n")
        self.write("src.cpp", "")
        self.ran("cmd_test tidy")
        self.assertEqual(self.dev("rotation subject tidy").stdout, f"{commit}+edits\n")

    def test_a_wrong_name_and_a_damaged_record_are_refused_with_the_remedy(self):
        self.assertIn("./dev test parts lists them", self.dev("cmd_test slow-9").stderr)
        self.record.write_text("<<<<<<< HEAD\n")
        self.assertIn("keep the later pass", self.dev("cmd_test next").stderr)

    def test_the_tools_have_passed_until_one_of_their_files_changes(self):
        def have_passed():
            return self.dev("rotation tools-have-passed").returncode == 0

        self.assertFalse(have_passed())
        self.ran("cmd_test tools")
        self.write("README.md", "")
        self.commit()
        self.assertTrue(have_passed())
        new = self.write("tools/new.py", "")
        self.assertFalse(have_passed())
        new.unlink()
        self.write("tools/one.py", "edited = True\n")
        self.commit()
        self.assertFalse(have_passed())


class Names(unittest.TestCase):
    def test_no_part_has_the_name_of_a_room(self):
        parts = set(re.findall(r"^part_([\w-]+)\(", (ROOT / "tools/dev/rotation.sh").read_text(), re.M))
        self.assertEqual(parts & {path.name for path in ROOT.glob("src/*/*")}, set())
