"""Lists the cases of a ctest run for summary.py: count_gtest.py BUILD CTEST_JUNIT GTEST_XML_DIR RESULTS_JSON.

ctest sees programs, GoogleTest sees cases. A program that wrote no report (it crashed, or it is no
GoogleTest program) counts as one case, by ctest's verdict. Exit status 1 when anything failed.
"""

import json
import pathlib
import re
import sys
import xml.etree.ElementTree as xml

from harness.again import variables_of_the_run
from harness.process import SANITIZER_REPORT

from summary import Result


def elements(report: pathlib.Path) -> list[xml.Element]:
    try:
        return list(xml.parse(report).iter("testcase"))
    except (OSError, xml.ParseError):
        return []  # cut short by a crash


def verdict(case: xml.Element) -> str:
    if case.find("failure") is not None or case.find("error") is not None:
        return "FAILED"
    return "skip" if case.get("result") == "skipped" else "ok"


def result_of(case: xml.Element) -> Result:
    result: Result = {
        "name": f"{case.get('classname')}.{case.get('name')}",
        "verdict": verdict(case),
        "seconds": float(case.get("time", 0)),
    }
    if failure := case.findtext("failure"):
        result["log"] = failure
        result["reason"], _, trace = failure.partition("Google Test trace:")
        if replay := re.search("replay with: .*", trace):  # of tests/scenario/seeds.h
            result["replay"] = replay[0]
    return result


def last_words(output: str) -> str:
    """Returns the case in which the program ended, and a sanitizer's summary or else the last lines of its output."""
    last_case = re.findall(r"^\[ RUN +\] .*", output, re.M)[-1:] if "[  PASSED  ]" not in output else []
    words = re.findall(r"^SUMMARY: .*", output, re.M) or output.strip().splitlines()[-3:]
    return "\n".join(dict.fromkeys(last_case + words))


def command_for(build: pathlib.Path, program: str, case: str) -> list[str]:
    """Returns the command that runs the case alone, or the whole program if it has failed outside of its cases."""
    chosen, variables = re.escape(program), variables_of_the_run()
    if case != program:
        # Under a filter, the case is in another of the program's shards.
        chosen = re.escape(re.sub(r"-\d+$", "", program)) + "(-[0-9]+)?"
        variables.append(f"GTEST_FILTER={case}")
    ctest = ["ctest", "--test-dir", str(build), "--output-on-failure", "-R", f"^{chosen}$"]
    return ["env", *variables, "PYTHONPATH=tools", "python3", "-m", "harness.loopback", *ctest]


def cases_of(program: xml.Element, build: pathlib.Path, reports: pathlib.Path) -> list[Result]:
    name, ok = program.get("name", ""), program.get("status") == "run"
    output = program.findtext("system-out", "")
    report = elements(reports / f"{name.split('.')[-1]}.xml")
    cases = [result_of(case) for case in report if case.get("status") != "notrun"]
    seconds = float(program.get("time", 0))
    is_explained = any(case["verdict"] == "FAILED" for case in cases) and not SANITIZER_REPORT.search(output)
    # It may also fail outside of its cases: a sanitizer, a leak, a time limit.
    if not ok and not is_explained:
        reason = last_words(output)
        cases.append({"name": name, "verdict": "FAILED", "seconds": seconds, "reason": reason, "log": output})
    elif not cases:
        cases.append({"name": name, "verdict": "ok", "seconds": seconds})
    print(f"    {'ok    ' if ok else 'FAILED'} {name:<34} {len(cases):5d} cases {seconds:7.1f} s")
    for case in cases:
        if "log" in case:
            case["again"] = command_for(build, name, case["name"])
    return cases


def main(build: pathlib.Path, junit: pathlib.Path, reports: pathlib.Path, out: pathlib.Path) -> int:
    cases = [case for program in elements(junit) for case in cases_of(program, build, reports)]
    if not cases:
        cases.append({"name": "no test program ran", "verdict": "FAILED", "seconds": 0})
    out.write_text(json.dumps(cases))
    return 1 if any(case["verdict"] == "FAILED" for case in cases) else 0


if __name__ == "__main__":
    sys.exit(main(*map(pathlib.Path, sys.argv[1:])))
