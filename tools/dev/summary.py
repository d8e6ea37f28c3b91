"""The end of ./dev test: summary.py FOLDER SECONDS BUDGET_MINUTES.

FOLDER/steps.txt has a line "STEP SECONDS EXIT_STATUS" for each step, and FOLDER/STEP.*.json the results of its tests.
SECONDS is the time of the whole run, in which steps overlap.
"""

import collections
import json
import os
import pathlib
import sys
from typing import NotRequired, TypedDict

SLOWEST = 20
# A CI service may show only the end of the output, so the list of failures has to stay short.
EXPLAINED, REASON_LINES, REASON_COLUMNS = 5, 6, 300


class Result(TypedDict):
    name: str
    verdict: str  # "ok", "FAILED", "skip", or "flaky" for a failed test that retry.py has seen pass
    seconds: float
    reason: NotRequired[str]  # why it failed, with the gist in the first lines
    replay: NotRequired[str]  # the line that names the command for a scenario's failing seed
    log: NotRequired[str]  # all that a failed test has printed
    again: NotRequired[list[str]]  # the command that runs a failed test alone


def results_of(folder: pathlib.Path, step: str, status: int) -> list[Result]:
    results: list[Result] = []
    for path in sorted(folder.glob(f"{step}.*.json")):
        results += json.loads(path.read_text())
    # A step without tests is one check. One that ended early has failed, even if each of its failed tests is flaky.
    if not results or (status and all(result["verdict"] != "FAILED" for result in results)):
        results.append({"name": "the step as a whole", "verdict": "FAILED" if status else "ok", "seconds": 0})
    for result in results:
        result["name"] = f"{step}: {result['name']}"
    return results


def counts(results: list[Result]) -> str:
    count = collections.Counter(result["verdict"] for result in results)
    return f"{count['ok'] + count['flaky']} passed, {count['FAILED']} failed, {count['skip']} skipped"


def with_verdict(verdict: str, results: list[Result]) -> list[Result]:
    return [result for result in results if result["verdict"] == verdict]


def minutes(seconds: int) -> str:
    return f"{seconds // 60:3d} min {seconds % 60:2d} s"


def explanation(result: Result) -> list[str]:
    reason = [line[:REASON_COLUMNS] for line in result.get("reason", "").splitlines() if line.strip()]
    return reason[:REASON_LINES] + result.get("replay", "").splitlines()


def print_failures(title: str, failed: list[Result]) -> None:
    print(f"\n{title}:")
    for result in failed[:-EXPLAINED]:
        print(f"    {result['name']}")
    for result in failed[-EXPLAINED:]:
        print(f"    {result['name']}", *explanation(result), sep="\n        ")


def main(folder: pathlib.Path, total: int, budget_minutes: int) -> int:
    everything: list[Result] = []
    lines = []
    for row in (folder / "steps.txt").read_text().splitlines():
        step, seconds, status = row.split()
        results = results_of(folder, step, int(status))
        everything += results
        note = f" ({len(flaky)} flaky)" if (flaky := with_verdict("flaky", results)) else ""
        lines.append(f"    {step:<14} {minutes(int(seconds))}   {counts(results)}{note}")
    print("\nThe slowest tests:")
    for result in sorted(everything, key=lambda result: -result["seconds"])[:SLOWEST]:
        if result["seconds"]:
            print(f"    {result['seconds']:6.1f} s  {result['name']}")
    print("\nThe steps, some of which overlap:", *lines, f"    {'together':<14} {minutes(total)}", sep="\n")
    if budget_minutes and total > 60 * budget_minutes:
        print(f"    warning: with warm caches this should take at most {budget_minutes} min")
    if flaky := with_verdict("flaky", everything):
        print_failures(f"Flaky ({len(flaky)}), which count as passed and have to be mended", flaky)
        if os.environ.get("GITHUB_ACTIONS"):  # nobody opens the log of a run that has passed
            print(*(f"::warning title=Flaky test::{result['name']}" for result in flaky), sep="\n")
    if failed := with_verdict("FAILED", everything):
        print_failures("Failed", failed)
    print(f"\n{counts(everything)}")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main(pathlib.Path(sys.argv[1]), int(sys.argv[2]), int(sys.argv[3])))
