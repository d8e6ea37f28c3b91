"""The parts of the rotation, and when each last passed. Run in the top folder.

    rotation.py show                 lists the parts for people
    rotation.py matrix               lists them as JSON, each with its build, for the nightly workflow
    rotation.py choose WORD          prints "PART K/N" for each part that `./dev test WORD` runs
    rotation.py passed PART COMMIT   records a pass
    rotation.py commit PART          prints the commit of the part's last pass, if it has one
    rotation.py tools-have-passed    exits with 0 if the tools are as they were when their tests last passed

The record is a file of the repository, so that the rotation goes on at a new machine and the gate is the same at all.
"""

import dataclasses
import datetime
import json
import os
import pathlib
import sys
from typing import NamedTuple

from lint.files import changed_since

RECORD = pathlib.Path("tests/rotation.txt")
HEAD = "# When each part of the rotation last passed, and at which commit. ./dev test writes this file.\n"
TOOLS = "tools dev .ci cmake conftest.py pytest.ini .clang-tidy .clang-format tests/integration/dev".split()


@dataclasses.dataclass(frozen=True)
class Check:
    """A function part_NAME of rotation.sh. One that takes more than 30 minutes on two cores needs more shares."""

    name: str
    shares: int
    build: str
    what: str
    needs_root: bool = False


CHECKS = (
    Check("slow", 2, "quick", "the process tests that are marked as slow, and the drill's fixed stories"),
    Check("browsers", 1, "quick", "tests/e2e: browsers, identity providers, load balancers and clients"),
    Check("upgrade", 1, "quick", "the recorded states, and a rolling upgrade from the last release"),
    Check("tools", 1, "quick", "the tests of ./dev, the linters and the harness"),
    Check("sanitizers", 1, "debug", "the C++ tests and ten seeds of each scenario, with ASan and UBSan"),
    Check("tidy", 1, "files", "clang-tidy on all files that are not exempt"),
    Check("drill", 1, "quick", "the story of each known fault, and ten minutes of random stories"),
    Check("seeds", 3, "release", "the scenarios with 100 to 1,000 seeds"),
    Check("sanitized", 6, "debug", "the process tests with ASan and UBSan"),
    Check("gcc", 1, "gcc", "an optimized build by g++ without a warning, and the gate's process tests on it"),
    Check("tsan", 1, "tsan", "the C++ tests of the rooms that use threads, with ThreadSanitizer"),
    Check("netns", 3, "tuned", "partitions, full disks and a year's events, in network namespaces", needs_root=True),
    Check("heavy", 8, "tuned", "the tests of load, memory and timing, and those with large peers, one at a time"),
    Check("optimized", 2, "tuned", "the other process tests on the packages' program"),
    Check("packages", 1, "tuned", "the packages in bare Debian roots, lintian, and arm64 under QEMU", needs_root=True),
    Check("engines", 2, "tuned", "the release under Docker, systemd and Kubernetes", needs_root=True),
    Check("soak", 6, "tuned", "reloads, restarts, slow clients, kills and splits, in their long forms"),
    Check("gcc-sanitizers", 1, "sanitized", "the C++ tests with the sanitizers of g++"),
    Check("analyzer", 6, "files", "Clang's static analyzer"),
)


class Part(NamedTuple):
    check: Check
    share: int

    @property
    def name(self) -> str:
        return f"{self.check.name}-{self.share}" if self.check.shares > 1 else self.check.name

    @property
    def can_run(self) -> bool:
        return os.geteuid() == 0 or not (self.check.needs_root or self.name == "soak-6")  # it splits the network


class Pass(NamedTuple):
    time: str
    commit: str


PARTS = [Part(check, share) for check in CHECKS for share in range(1, check.shares + 1)]
NEVER = Pass("", "")


def passes() -> dict[str, Pass]:
    rows = [line.split() for line in RECORD.read_text().splitlines() if line.strip() and line[0] != "#"]
    if any(len(row) != len(Pass._fields) + 1 for row in rows):
        sys.exit(f"dev: {RECORD} has a line that is not PART TIME COMMIT. After a conflict, keep the later pass.")
    return {name: Pass(time, commit) for name, time, commit in rows}


def record(name: str, commit: str) -> None:
    known = passes() | {name: Pass(f"{datetime.datetime.now(datetime.UTC):%FT%TZ}", commit)}
    rows = [f"{part.name:<15} {' '.join(known[part.name])}\n" for part in PARTS if part.name in known]
    RECORD.write_text(HEAD + "".join(rows))


def most_overdue() -> Part:
    """Of those that have never passed, each check's first share comes before any second."""
    known = passes()
    return min(
        (part for part in PARTS if part.can_run), key=lambda part: (known.get(part.name, NEVER).time, part.share)
    )


def choose(word: str) -> list[Part]:
    named = [most_overdue()] if word == "next" else [p for p in PARTS if word in ("all", p.name, p.check.name)]
    if not named:
        sys.exit(f"dev: {word} is no room in a layer of src/, and no part (./dev test parts lists them)")
    if refused := [part.name for part in named if not part.can_run]:
        print(f"dev: left out, for want of root: {' '.join(refused)}", file=sys.stderr)
    return [part for part in named if part.can_run] or sys.exit(1)


def show() -> None:
    known = passes()
    for part in PARTS:
        last = known.get(part.name, NEVER)
        print(f"{part.name:<15} {last.time[:10] or 'never':<10}  {part.check.what if part.share == 1 else ''}".rstrip())
    print(f"\n./dev test next runs {most_overdue().name}. A name without its number runs each of its shares.")


def tools_have_passed() -> bool:
    changed = changed_since(passes().get("tools", NEVER).commit)
    return changed is not None and not any(pathlib.Path(name).is_relative_to(top) for name in changed for top in TOOLS)


def main(arguments: list[str]) -> None:
    match arguments:
        case ["show"]:
            show()
        case ["matrix"]:
            print(json.dumps([{"part": part.name, "build": part.check.build} for part in PARTS]))
        case ["choose", word]:
            print(*(f"{part.name} {part.share}/{part.check.shares}" for part in choose(word)), sep="\n")
        case ["passed", name, commit]:
            record(name, commit)
        case ["commit", name]:
            print(passes().get(name, NEVER).commit)
        case ["tools-have-passed"]:
            sys.exit(not tools_have_passed())
        case _:
            sys.exit(__doc__)


if __name__ == "__main__":
    main(sys.argv[1:])
