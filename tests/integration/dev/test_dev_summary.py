"""What the end of ./dev test says of a failure, with scripts in place of the programs of GoogleTest."""

import json
import pathlib
import subprocess
import sys

from harness.process import run_tool
from harness.testing import ProcessTest

DEV = pathlib.Path(__file__).resolve().parents[3] / "tools/dev"
REPLAY = "replay with: ./dev sim --small 4711 'Some.Story'"
STEPS = [f"{number} ms a crashes" for number in range(100)]
MESSAGE = ["story.cpp:7", "Value of: is_revoked(key)", "  Actual: false", "Expected: true", "a accepts key-1", *STEPS]
FAILURE = "\n".join([*MESSAGE, "", "Google Test trace:", f"seeds.h:78: {REPLAY}"])
REPORT = f"""<testsuites><testsuite>
<testcase classname="Some" name="Good" status="run"/>
<testcase classname="Some" name="Story" status="run"><failure><![CDATA[{FAILURE}]]></failure></testcase>
</testsuite></testsuites>"""


class Summary(ProcessTest):
    def failures(self) -> list[str]:
        self.run_.path("steps.txt", "part 1 1\n")
        done = subprocess.run(
            [sys.executable, DEV / "summary.py", self.run_.dir, "1", "0"], stdout=subprocess.PIPE, text=True
        )
        self.assertEqual(done.returncode, 1)
        return done.stdout.partition("\nFailed:\n")[2].partition("\n\n")[0].splitlines()

    def failures_after(self, output: str) -> list[str]:
        self.run_.path("output", output)
        self.run_.path("CTestTestfile.cmake", 'add_test(scenario.some sh -c "cat output; exit 1")\n')
        count = f"PYTHONPATH={DEV.parent} {sys.executable} {DEV}/count_gtest.py . ctest.xml . part.tests.json"
        run_tool(["sh", "-c", f"cd {self.run_.dir}; ctest --output-junit ctest.xml; ! {count}"])
        return self.failures()

    def test_a_failed_case_has_its_first_lines_and_the_command_that_replays_it(self) -> None:
        self.run_.path("some.xml", REPORT)
        explanation = [f"        {line}" for line in (*MESSAGE[:6], REPLAY)]
        self.assertEqual(self.failures_after("anything"), ["    part: Some.Story", *explanation])

    def test_a_program_that_crashed_has_its_last_case_and_its_last_words(self) -> None:
        began = "[ RUN      ] Some.Good\n[       OK ] Some.Good\n[ RUN      ] Some.Story\n"
        for output, words in (
            ("SUMMARY: AddressSanitizer: use-after-free\n1\n2\n3\n", ["SUMMARY: AddressSanitizer: use-after-free"]),
            ("1\n2\n3\ncheck failed\n", ["2", "3", "check failed"]),
        ):
            with self.subTest(output):
                found = [line.strip() for line in self.failures_after(began + output)]
                self.assertEqual(found, ["part: scenario.some", "[ RUN      ] Some.Story", *words])

    def test_of_many_failures_all_are_named_and_the_last_five_are_explained(self) -> None:
        results = [{"name": name, "verdict": "FAILED", "seconds": 0, "reason": "x" * 999} for name in "abcdefg"]
        self.run_.path("part.tests.json", json.dumps(results))
        explained = [line for name in "cdefg" for line in (f"part: {name}", "x" * 300)]
        self.assertEqual([line.strip() for line in self.failures()], ["part: a", "part: b", *explained])
