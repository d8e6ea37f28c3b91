"""Which failures ./dev test runs again and what it then reports, with small tests under the real pytest and CTest."""

import os
import pathlib
import subprocess
import textwrap

from harness.process import run_tool
from harness.testing import ProcessTest, program

ROOT = pathlib.Path(__file__).resolve().parents[3]
HEAD = """set -euo pipefail
root="$PWD" python=/usr/bin/python3 priority=()
for name in packages tests; do source "tools/dev/$name.sh"; done
need_packages() { :; }
"""
PYTHON = """
import os, pathlib, signal, unittest

def run_number(name):
    with open(pathlib.Path(__file__).with_name(name), "a") as runs:
        runs.write("x")
        return runs.tell()

class Small(unittest.TestCase):
    def fail_in(self, *numbers, words="lost a race"):
        number = run_number(self._testMethodName)
        self.assertNotIn(number, numbers, f"{words} in run {number}")

    def test_good(self):
        self.fail_in()
"""
CPP = """#include <gtest/gtest.h>
#include <fstream>
int run_number(const char* name) { return static_cast<int>((std::ofstream(name, std::ios::app) << 'x').tellp()); }
TEST(Small, Good) { run_number("good"); }
TEST(Small, Racy) { EXPECT_GT(run_number("racy"), std::stoi(std::getenv("KITH_FAILURES"))) << "lost a race"; }
"""
SHARD = """add_test(unit.small-{0} bash -c "exec -a small-{0} ./small")
set_tests_properties(unit.small-{0} PROPERTIES ENVIRONMENT "GTEST_TOTAL_SHARDS=2;GTEST_SHARD_INDEX={0}")
"""


class Retries(ProcessTest):
    def setUp(self):
        super().setUp()
        self.build = self.run_.dir / "build/quick"
        self.build.mkdir(parents=True)
        (self.build / "kith").symlink_to(program())
        for name in "tools", "conftest.py", "pytest.ini":
            (self.run_.dir / name).symlink_to(ROOT / name)

    def dev(self, step):
        environment = {name: value for name, value in os.environ.items() if not name.startswith("PYTEST_")}
        done = subprocess.run(
            ["bash", "-c", f"{HEAD}step_small() {{ {step}; }}; run_tests small 0 run_step small"],
            cwd=self.run_.dir,
            env={**environment, "KITH_JOBS": "1"},
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
        )
        self.output = done.stdout
        return done.returncode, done.stdout.splitlines()[-1]

    def with_tests(self, tests, afterwards="true"):
        self.run_.path("test_small.py", PYTHON + textwrap.indent(textwrap.dedent(tests), "    "))
        return self.dev(f'run_processes quick "not heavy" test_small.py && {afterwards}')

    def runs(self, *names, folder=""):
        return [len((self.run_.dir / folder / name).read_text()) for name in names]

    def test_a_test_that_fails_once_passes_as_flaky_with_its_first_log(self):
        self.assertEqual(self.with_tests("def test_a(self): self.fail_in(1)"), (0, "2 passed, 0 failed, 0 skipped"))
        self.assertEqual(self.runs("test_a", "test_good"), [3, 1])
        self.assertIn("lost a race in run 1", self.output.partition("FLAKY test_small.py::Small::test_a")[2])
        self.assertRegex(self.output, r"\(1 flaky\)(.|\n)*\nFlaky \(1\).*\n +small: test_small.py::Small::test_a\n")

    def test_three_failures_run_again_and_each_has_to_pass_both_runs(self):
        tests = """
            def test_a(self): self.fail_in(1)
            def test_b(self): self.fail_in(1, 2)
            def test_c(self): self.fail_in(1, 3)
            """
        self.assertEqual(self.with_tests(tests), (1, "2 passed, 2 failed, 0 skipped"))
        self.assertEqual(self.runs("test_a", "test_b", "test_c"), [3, 2, 3])

    def test_four_failures_do_not_run_again(self):
        tests = "\n".join(f"def test_{name}(self): self.fail_in(1)" for name in "abcd")
        self.assertEqual(self.with_tests(tests), (1, "1 passed, 4 failed, 0 skipped"))
        self.assertEqual(self.runs("test_a", "test_b", "test_c", "test_d"), [1, 1, 1, 1])

    def test_neither_a_sanitizers_report_nor_a_skip_makes_a_test_flaky(self):
        tests = """
            def test_a(self): self.fail_in(1, words="ERROR: AddressSanitizer: heap-use-after-free")
            def test_b(self): self.fail_in(1), self.skipTest("why")
            """
        self.assertEqual(self.with_tests(tests), (1, "1 passed, 2 failed, 0 skipped"))
        self.assertEqual(self.runs("test_a", "test_b"), [1, 2])

    def test_a_clean_up_that_fails_because_of_an_earlier_test_is_not_flaky(self):
        tests = """
            @classmethod
            def setUpClass(cls):
                cls.divisors = [1]
                cls.addClassCleanup(lambda: 1 / cls.divisors[-1])
            def test_a(self): self.divisors.append(0)
            """
        self.assertEqual(self.with_tests(tests), (1, "1 passed, 1 failed, 0 skipped"))

    def test_a_flaky_test_does_not_cover_another_failure_of_its_step(self):
        outcome = self.with_tests("def test_a(self): self.fail_in(1)", afterwards="false")
        self.assertEqual(outcome, (1, "2 passed, 1 failed, 0 skipped"))

    def test_a_case_in_a_shard_runs_again_alone_with_the_variables_of_its_step(self):
        source = self.run_.path("small.cpp", CPP)
        run_tool(["clang++-19", source, "-lgtest_main", "-lgtest", "-o", self.build / "small"], timeout=300)
        (self.build / "CTestTestfile.cmake").write_text(SHARD.format(0) + SHARD.format(1))
        self.assertEqual(self.dev("KITH_FAILURES=1 run_ctest unit quick"), (0, "2 passed, 0 failed, 0 skipped"))
        self.assertEqual(self.runs("racy", "good", folder=self.build), [3, 1])
        self.assertIn("lost a race", self.output.partition("FLAKY Small.Racy")[2])
        self.assertEqual(self.dev("KITH_FAILURES=99 run_ctest unit quick"), (1, "1 passed, 1 failed, 0 skipped"))
