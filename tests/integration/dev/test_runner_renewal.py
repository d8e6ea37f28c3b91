"""After a failed test, the rest of its class gets a new scene."""

import os
import re
import subprocess
import textwrap

from harness.testing import ProcessTest, program
from harness.tiers import TESTS
from runner.renewal import MOST_RENEWALS

ROOT = TESTS.parent
HEAD = """
import pathlib, unittest

def note(word):
    with open(pathlib.Path(__file__).with_name("notes"), "a") as notes:
        print(word, file=notes)

class Scene(unittest.TestCase):
    starts = []

    @classmethod
    def setUpClass(cls):
        note("made")
        cls.addClassCleanup(note, "closed")
        cls.starts.append(cls)
        cls.rows = []
        cls.prepare()

    @classmethod
    def prepare(cls):
        pass
"""


class Renewal(ProcessTest):
    def play(self, tests, *options):
        """Returns the names of the tests that failed, and what became of the scenes."""
        self.run_.path("test_small.py", HEAD + textwrap.dedent(tests))
        notes = self.run_.path("notes", "")
        command = ["pytest-3", "-c", ROOT / "pytest.ini", "-p", "conftest", "-p", "no:cacheprovider", "--rootdir=."]
        command += ["--bin", program().parent, *options, "test_small.py"]
        environment = {name: value for name, value in os.environ.items() if not name.startswith("PYTEST_")}
        environment["PYTHONPATH"] = f"{ROOT}:{ROOT / 'tools'}"
        done = subprocess.run(command, cwd=self.run_.dir, env=environment, capture_output=True, text=True, timeout=300)
        self.assertEqual(done.returncode, 1, done.stdout + done.stderr)
        return re.findall(r"^(?:FAILED|ERROR) \S+?::test_(\w+)", done.stdout, re.MULTILINE), notes.read_text().split()

    def test_what_a_failed_test_leaves_does_not_reach_the_next_ones_which_share_again(self):
        tests = """
            class Rows(Scene):
                level = "first"
                def test_a(self):
                    self.rows.append("left")
                    Rows.level = Rows.peer = "left"
                    self.fail()
                def test_b(self): self.assertEqual((self.level, hasattr(self, "peer")), ("first", False))
                def test_c(self): self.assertEqual(self.rows, [])
            """
        for workers in "0", "1":
            with self.subTest(workers=workers):
                self.assertEqual(self.play(tests, "-n", workers), (["a"], ["made", "closed"] * 2))

    def test_a_start_that_fails_once_fails_one_test(self):
        tests = """
            class Start(Scene):
                @classmethod
                def prepare(cls): assert len(cls.starts) > 1
                def test_a(self): note("a")
                def test_b(self): note("b")
            """
        self.assertEqual(self.play(tests), (["a"], ["made", "closed", "made", "b", "closed"]))

    def test_a_broken_class_is_not_started_for_each_of_its_tests(self):
        tests = """
            class Broken(Scene):
                test_a = test_b = test_c = test_d = test_e = test_f = lambda self: self.fail()
            """
        self.assertEqual(self.play(tests), (list("abcdef"), ["made", "closed"] * (1 + MOST_RENEWALS)))
