#!/usr/bin/env python3
"""Runs a release's own process tests against today's programs, at that release's compatibility level.

The tests, their harness and their runner come from the history. A test that fails has to be listed with its reason in
differences/RELEASE.txt, or this fails too.
"""

import argparse
import json
import os
import pathlib
import shutil
import subprocess
import sys
from typing import Any

HERE = pathlib.Path(__file__).resolve().parent
ROOT = HERE.parents[1]
sys.path.insert(0, str(ROOT / "tools"))

from harness import loopback, peers  # noqa: E402

COMMITS = {"0.2.0": "65ed2af8", "0.3.0": "8335f0d5", "0.4.0": "9d47d724", "0.5.0": "4004e84a"}
# Later releases know the levels: their tests expect the default one, and set another where they need it.
LEVELS = {"0.2.0": "0.2"}
# These run none of today's programs, only the release's own tools. ./dev does not install its linters.
OF_ITS_TOOLS = ("test_lint.py", "test_dev_*.py", "test_docs_prose.py", "test_drill_model.py", "test_runner.py")
KINDS = ("corrected", "returned", "reworded", "added")
Results = list[dict[str, Any]]


def read_differences(text: str) -> dict[str, str]:
    """The reason of each test. A line `KIND: REASON` has the names of its tests below it, indented."""
    reasons: dict[str, str] = {}
    reason = ""
    for line in text.splitlines():
        if not line.strip() or line.startswith("#"):
            continue
        if line.startswith(" ") and reason:
            reasons[line.strip()] = reason
            continue
        kind, _, words = line.partition(": ")
        if kind not in KINDS or not words.strip():
            raise ValueError(f"expected a reason that begins with one of {', '.join(KINDS)}: {line}")
        reason = line
    return reasons


def judge(results: Results, reasons: dict[str, str]) -> Results:
    """One result for each test, in which a listed difference counts as skipped."""
    judged: Results = []
    failed = set()
    for result in results:
        if result["verdict"] != "FAILED":
            judged.append(result)
        elif result["name"] not in failed:  # each subtest that fails has a result
            failed.add(result["name"])
            is_listed = result["name"] in reasons
            judged.append({**result, "verdict": "skip", "listed": True} if is_listed else result)
    return judged


def unpack(release: str) -> pathlib.Path:
    folder = ROOT / "build" / "released-tests" / release
    complete = folder / ".complete"
    if not complete.exists():
        shutil.rmtree(folder, ignore_errors=True)
        folder.mkdir(parents=True)
        archive = subprocess.run(["git", "-C", ROOT, "archive", COMMITS[release]], stdout=subprocess.PIPE)
        if archive.returncode != 0:
            sys.exit(f"this clone lacks the commit {COMMITS[release]}: run git fetch --unshallow")
        subprocess.run(["tar", "-x", "-C", folder], input=archive.stdout, check=True)
        complete.touch()
    for pattern in [*OF_ITS_TOOLS, *(f"dev/{name}" for name in OF_ITS_TOOLS)]:  # in that folder since 0.6.0
        for file in (folder / "tests" / "integration").glob(pattern):
            file.unlink()
    for each in peers.npm_folders(folder / "tests" / "integration"):
        peers.npm_install(each)
    return folder


def runner_of(folder: pathlib.Path, programs: pathlib.Path, jobs: int) -> list[str]:
    """The command for all of a release's tests but the heavy ones. Since 0.4.0 they run with pytest."""
    if (folder / "tests" / "run.py").exists():
        return [sys.executable, "tests/run.py", "--tier", "default", "--bin", str(programs), "--jobs", str(jobs)]
    # The first python3 on the path may lack Debian's pytest.
    command = ["/usr/bin/python3", "-m", "pytest", "-q", "--no-summary", "-m", "not heavy", f"--bin={programs}"]
    return [*command, "-n", str(jobs if jobs > 1 else 0)]


def run(folder: pathlib.Path, release: str, command: list[str]) -> Results:
    file = folder / "results.json"
    file.unlink(missing_ok=True)
    environment = {name: value for name, value in os.environ.items() if not name.startswith(("KITH_", "PYTHONPATH"))}
    if release in LEVELS:
        environment["KITH_COMPATIBILITY"] = LEVELS[release]
    subprocess.run([*command, f"--results={file}", "tests/integration"], cwd=folder, env=environment)
    if not file.exists():
        return [{"name": "the runner left no results", "verdict": "FAILED", "seconds": 0}]
    return list(json.loads(file.read_text()))


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("release", choices=COMMITS)
    parser.add_argument("--bin", type=pathlib.Path, required=True, help="the folder of today's programs")
    jobs = int(os.environ.get("KITH_JOBS") or min(2 * (os.cpu_count() or 1), 12))
    parser.add_argument("--jobs", type=int, default=jobs, help="tests that run at a time")
    parser.add_argument("--results", type=pathlib.Path, help="file for each test's verdict and time, as JSON")
    parser.add_argument("-k", metavar="WORD", action="append", help="only tests whose name has it; may be repeated")
    chosen = parser.parse_args()
    reasons = read_differences((HERE / "differences" / f"{chosen.release}.txt").read_text())
    folder = unpack(chosen.release)
    loopback.confine_or_say_so()

    command = runner_of(folder, chosen.bin.resolve(), chosen.jobs)
    results: Results = []
    for selection in [["-k", word] for word in chosen.k] if chosen.k else [[]]:
        results += run(folder, chosen.release, command + selection)
    judged = judge(results, reasons)
    if chosen.results:
        chosen.results.write_text(json.dumps([{**one, "name": f"{chosen.release} {one['name']}"} for one in judged]))

    passed = [one["name"] for one in judged if one["verdict"] == "ok"]
    listed = [one["name"] for one in judged if one.get("listed")]
    unlisted = [one["name"] for one in judged if one["verdict"] == "FAILED"]
    for name in sorted(reasons.keys() & set(passed) - set(listed)):
        print(f"    listed, and passes: {name}")
    for name in unlisted:
        print(f"    NOT LISTED: {name}")
    print(f"release {chosen.release}: {len(passed)} passed, {len(listed)} differ as listed, {len(unlisted)} failed")
    return 1 if unlisted else 0


if __name__ == "__main__":
    sys.exit(main())
