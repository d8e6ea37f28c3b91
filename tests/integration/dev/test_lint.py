"""./dev lint finds what is planted in a small tree of its own, and leaves exempt files alone."""

import json
import os
import pathlib
import shutil
import subprocess
import sys

from harness.process import run_tool
from harness.testing import ProcessTest

ROOT = pathlib.Path(__file__).resolve().parents[3]
CLEAN_CPP = '#include "half.h"\n\ndouble half(Number value) { return value / 2; }\n'
INTEGER_DIVISION = "#pragma once\nusing Number = int;\n"


class Lint(ProcessTest):
    def setUp(self):
        super().setUp()
        self.tree = self.run_.dir / "tree"
        self.write("tools/lint/exempt.txt", "")
        self.write("src/half.h", "#pragma once\nusing Number = double;\n")
        self.write("src/half.cpp", CLEAN_CPP)
        for name in (".clang-format", ".clang-tidy"):
            shutil.copy(ROOT / name, self.tree)

    def write(self, name, text):
        path = self.tree / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)

    def lint(self, *arguments, **environment):
        commands = [
            {"file": str(path), "command": f"c++ -std=c++20 -o x.o -c {path}"} for path in self.tree.glob("src/*.cpp")
        ]
        self.write("build/files/compile_commands.json", json.dumps(commands))
        environment = {"PYTHONPATH": str(ROOT / "tools"), "XDG_CACHE_HOME": str(self.run_.dir), **environment}
        done = subprocess.run(
            [sys.executable, "-m", "lint", *arguments],
            cwd=self.tree,
            env={**os.environ, **environment},
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            timeout=300,
        )
        return done.returncode, done.stdout

    def assert_clean(self, *arguments, **environment):
        status, output = self.lint(*arguments, **environment)
        self.assertEqual(status, 0, output)

    def assert_found(self, findings, *arguments):
        status, output = self.lint(*arguments)
        self.assertEqual(status, 1, output)
        for finding in findings:
            self.assertIn(finding, output)

    def test_a_finding_in_a_cpp_file_fails_unless_the_file_is_exempt(self):
        self.write("src/half.h", INTEGER_DIVISION)
        self.write("src/spaces.cpp", "int   spaces = 3;\n")
        self.assert_found(["bugprone-integer-division", "FAILED clang-format"])
        self.write("tools/lint/exempt.txt", "src/half.cpp\nsrc/spaces.cpp\n")
        self.assert_clean()

    def test_the_results_name_each_check_that_fails_with_its_first_finding(self):
        results = self.run_.dir / "results.json"
        self.assert_clean("--quick", "--results", str(results))
        self.assertEqual(json.loads(results.read_text()), [])
        self.write("src/spaces.cpp", "int   spaces = 3;\n")
        self.assert_found([], "--quick", "--results", str(results))
        [result] = json.loads(results.read_text())
        self.assertEqual(result["verdict"], "FAILED")
        self.assertRegex(result["name"], r"^clang-format: src/spaces.cpp:1:4: error: .*$")

    def commit(self):
        git = ["git", "-C", self.tree, "-c", "user.name=Test", "-c", "user.email=test@example.com"]
        for words in ["init"], ["add", "src"], ["commit", "-m", "sources"]:
            run_tool([*git, *words])
        return run_tool([*git, "rev-parse", "HEAD"]).strip()

    def test_a_clean_result_of_all_files_holds_in_another_clone_until_an_included_file_changes(self):
        self.assert_clean("--all")
        self.tree = self.tree.rename(self.run_.dir / "clone")
        self.assert_clean("--all", PATH="/nonexistent")  # where clang-tidy cannot be run
        self.write("src/half.h", INTEGER_DIVISION)
        self.assert_found(["bugprone-integer-division"], "--all")

    def test_clang_tidy_checks_a_file_again_only_when_its_own_text_has_changed(self):
        self.assertIn("checks 2 of 2 files", self.lint()[1])
        self.assertIn("checks 0 of 2 files", self.lint()[1])
        self.write("src/half.h", INTEGER_DIVISION)
        status, output = self.lint()
        self.assertEqual((status, "checks 1 of 2 files" in output), (0, True), output)
        self.write("src/half.cpp", CLEAN_CPP.replace("value", "number"))
        for _ in range(2):  # a failure is not remembered
            self.assert_found(["checks 1 of 2 files", "bugprone-integer-division"])

    def test_without_a_record_clang_tidy_checks_what_differs_from_the_commits_that_have_passed(self):
        self.write("src/half.h", INTEGER_DIVISION)
        release = self.commit()
        self.assert_clean("--passed", release, "--passed", "")
        self.assert_found(["bugprone-integer-division"], "--passed", release, "--all")
        self.assert_found(["not in this clone's history", "checks 2 of 2 files"], "--passed", f"{release}+edits")
        self.write("src/new.cpp", "double third(int value) { return value / 3; }\n")
        self.assert_found(["checks 1 of 3 files", "src/new.cpp:1:"], "--passed", release)
        self.assert_clean("--passed", release, "--passed", self.commit())

    def test_a_folder_is_in_one_share(self):
        self.write("src/half.h", INTEGER_DIVISION)
        self.assertCountEqual([self.lint("--share", share)[0] for share in ("1/2", "2/2")], [0, 1])

    def test_private_names_of_two_files_may_be_the_same(self):
        for name in "ab":
            self.write(f"src/{name}.cpp", "namespace {\nconstexpr int kLimit = 1;\n}\n")
        self.assert_clean()

    def test_the_analyzer_looks_into_a_batch(self):
        self.write("src/zero.cpp", "int zero(int value) {\n  int none = 0;\n  return value / none;\n}\n")
        self.assert_found(["clang-analyzer-core.DivideZero"], "--analyzer")

    def test_findings_in_a_python_file_fail(self):
        self.write("tools/planted.py", "import os\ncount: int = 'three'\n")
        self.assert_found(["FAILED black", "F401", "Incompatible types"], "--quick")

    def test_findings_in_scripts_fail(self):
        self.write("planted.js", "const unused = 1\n")
        self.write("planted.sh", "#!/bin/sh\nrm $1\n")
        self.write("web/planted.ts", 'export const count: number = "three";\n')
        self.write("web/tsconfig.json", '{"compilerOptions": {"lib": ["es5"], "types": []}}')
        self.assert_found(["FAILED prettier", "no-unused-vars", "SC2086", "TS2322"], "--quick")

    def test_an_exempt_file_that_is_gone_has_to_leave_the_list(self):
        self.write("tools/lint/exempt.txt", "src/gone.cpp\n")
        self.assert_found(["src/gone.cpp is gone"], "--quick")
