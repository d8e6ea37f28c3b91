"""Remembers which programs of scenarios have passed. They read no clock, file or network, so they would pass again.

    passes.py recall BUILD EXPRESSION FILE   of the scenarios that match, prints the expression for those still to run;
                                             FILE.cached.json gets the results of the others
    passes.py keep FILE                      remembers the programs that passed in FILE.json

A result holds for the bytes of the program and its libraries, its share of the cases, and the variables that choose
seeds, cases and the sanitizers' options. It is kept in the user's cache, for all clones.
"""

import functools
import hashlib
import json
import os
import pathlib
import re
import subprocess
import sys
import tempfile

from harness.peers import cache_folder

from summary import Result

VARIABLES = re.compile(r"(KITH_SIM|GTEST)_(?!OUTPUT$)|[A-Z]+SAN_OPTIONS$")


@functools.cache
def contents(path: str) -> str:
    with open(path, "rb") as file:
        return hashlib.file_digest(file, "sha256").hexdigest()


def key_of(program: str, name: str, properties: list[dict[str, object]]) -> str:
    libraries = re.findall(r"=> (/\S+)", subprocess.run(["ldd", program], capture_output=True, text=True).stdout)
    variables = sorted(item for item in os.environ.items() if VARIABLES.match(item[0]))
    share = [one["value"] for one in properties if one["name"] == "ENVIRONMENT"]
    hashes = [contents(path) for path in (program, *libraries)]
    return hashlib.sha256(json.dumps([name, hashes, variables, share]).encode()).hexdigest()


def recall(build: str, expression: str, file: str) -> None:
    listing = ["ctest", "--test-dir", build, "--show-only=json-v1", "-L", "scenario", "-R", expression]
    cached: list[Result] = []
    keys = {}
    for test in json.loads(subprocess.check_output(listing))["tests"]:
        name = test["name"]
        key = key_of(f"{build}/tests/{re.sub(r'^scenario[.]|-[0-9]+$', '', name)}", name, test["properties"])
        try:
            cases = json.loads((cache_folder("passes") / key).read_text())
        except (OSError, ValueError):
            keys[name] = key
            continue
        print(f"    cached {name:<34} {len(cases):5d} cases", file=sys.stderr)
        cached += [{"name": case["name"], "verdict": case["verdict"], "seconds": 0, "cached": True} for case in cases]
    pathlib.Path(f"{file}.cached.json").write_text(json.dumps(cached))
    pathlib.Path(f"{file}.keys").write_text(json.dumps(keys))
    if keys or not cached:
        print(f"^({'|'.join(keys)})$")


def keep(file: str) -> None:
    results = json.loads(pathlib.Path(f"{file}.json").read_text())
    for name, key in json.loads(pathlib.Path(f"{file}.keys").read_text()).items():
        cases = [result for result in results if result.get("program") == name]
        if cases and all(case["verdict"] != "FAILED" for case in cases):
            try:
                with tempfile.NamedTemporaryFile("w", dir=cache_folder("passes"), delete=False) as new:
                    json.dump(cases, new)
                os.replace(new.name, cache_folder("passes") / key)
            except OSError as problem:
                print(f"    note: the pass of {name} is not remembered: {problem}")


if __name__ == "__main__":
    if sys.argv[1] == "recall":
        recall(*sys.argv[2:])
    else:
        keep(*sys.argv[2:])
