"""Runs each of a few failed tests twice more, alone: retry.py FOLDER, with the results that summary.py reads.

Among thousands of tests with real processes, one loses a race now and then. If both runs pass, the test's verdict
becomes "flaky". A sanitizer's report is no lost race, so a test that has one stays failed.
"""

import json
import pathlib
import re
import shlex
import signal
import subprocess
import sys
import time

from harness.process import SANITIZER_REPORT

from summary import Result

MOST_FAILURES, RUNS = 3, 2
# pytest exits with 0 for a skipped test too.
HAS_PASSED = re.compile(r"^\d+ passed|^100% tests passed", re.M)


def passes_alone(result: Result) -> bool:
    for number in range(1, RUNS + 1):
        done = subprocess.run(
            result["again"],
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            errors="replace",
        )
        if done.returncode or not HAS_PASSED.search(done.stdout):
            print(f"{done.stdout}\n    further run {number} of {RUNS} has failed too: {shlex.join(result['again'])}")
            return False
        print(f"    further run {number} of {RUNS} has passed", flush=True)
    return True


def retry(result: Result) -> None:
    if SANITIZER_REPORT.search(result["log"]):
        print(f"==> not run again, since a sanitizer has reported: {result['name']}")
        return
    print(f"==> again, alone: {result['name']}", flush=True)
    if passes_alone(result):
        result["verdict"] = "flaky"
        print(f"FLAKY {result['name']}, with this log of its first run:\n{result['log']}")


def main(folder: pathlib.Path) -> None:
    files: dict[pathlib.Path, list[Result]] = {path: json.loads(path.read_text()) for path in folder.glob("*.json")}
    failed = [result for results in files.values() for result in results if "again" in result]
    if len(failed) > MOST_FAILURES:
        print(f"==> {len(failed)} tests have failed. Only up to {MOST_FAILURES} are run again.")
    elif failed:
        began = time.monotonic()
        for result in failed:
            retry(result)
        for path, results in files.items():
            path.write_text(json.dumps(results))
        print(f"==> the further runs took {time.monotonic() - began:.0f} s")


if __name__ == "__main__":
    signal.signal(signal.SIGINT, signal.SIG_DFL)  # the running test gets Ctrl-C too, and cleans up
    main(pathlib.Path(sys.argv[1]))
