"""The parts of the rotation, and when each last passed. Run in the top folder.

    rotation.py show                 lists the parts for people
    rotation.py matrix               lists them as JSON, each with its build, for the nightly workflow
    rotation.py choose WORD          prints "PART K/N" for each part that `./dev test WORD` runs
    rotation.py begin PART           prints the subject of a run that begins now, or fails if this machine cannot run it
    rotation.py passed PART SUBJECT MINUTES   records a pass
    rotation.py subject PART         prints the subject of the part's last pass, if it has one
    rotation.py tools-have-passed    exits with 0 if the tools are as they were when their tests last passed

A subject is what has passed: a commit, with "+edits" if the tree differed, or for `tools` a hash of their files.
The record is a file of the repository, so that the rotation goes on at a new machine and the gate is the same at all.
"""

import dataclasses
import datetime
import functools
import json
import pathlib
import signal
import subprocess
import sys
from typing import NamedTuple

from lint.files import all_files, changed_since
from lint.memory import digest, file_hash

RECORD = pathlib.Path("tests/rotation.txt")
HEAD = "# When each part of the rotation last passed, on what, and in how many minutes. ./dev test writes this file.\n"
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
    Check("gcc-sanitized", 5, "sanitized", "the process tests with the sanitizers of g++"),
    Check("analyzer", 6, "files", "Clang's static analyzer"),
)


@functools.cache
def has_namespaces() -> bool:
    return subprocess.run(["unshare", "--net", "true"], capture_output=True).returncode == 0


class Part(NamedTuple):
    check: Check
    share: int

    @property
    def name(self) -> str:
        return f"{self.check.name}-{self.share}" if self.check.shares > 1 else self.check.name

    @property
    def can_run(self) -> bool:
        return not (self.check.needs_root or self.name == "soak-6") or has_namespaces()  # that share splits the network


class Pass(NamedTuple):
    time: str
    subject: str
    minutes: str


PARTS = [Part(check, share) for check in CHECKS for share in range(1, check.shares + 1)]
NEVER = Pass("", "", "")


def passes() -> dict[str, Pass]:
    rows = [line.split() for line in RECORD.read_text().splitlines() if line.strip() and line[0] != "#"]
    if any(len(row) != len(Pass._fields) + 1 for row in rows):
        sys.exit(
            f"dev: {RECORD} has a line that is not PART TIME SUBJECT MINUTES. After a conflict, keep the later pass."
        )
    return {name: Pass(*fields) for name, *fields in rows}


def record(name: str, subject: str, minutes: str) -> None:
    known = passes() | {name: Pass(f"{datetime.datetime.now(datetime.UTC):%FT%TZ}", subject, minutes)}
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
        sys.exit(f"dev: {word} is no room (src/LAYER/ROOM), no part (./dev test parts lists them) and no path of tests")
    return named


def show() -> None:
    known = passes()
    print(f"{'Part':<15} {'Last pass':<10} {'Minutes':>7}  What it runs")
    for part in PARTS:
        last = known.get(part.name, NEVER)
        what = part.check.what + " (needs root)" * part.check.needs_root if part.share == 1 else ""
        print(f"{part.name:<15} {last.time[:10] or 'never':<10} {last.minutes:>7}  {what}".rstrip())
    print(f"\n./dev test next runs {most_overdue().name}. A name without its number runs each of its shares.")


def hash_of_tools() -> str:
    names = [name for name in all_files() if any(f"{name}/".startswith(f"{top}/") for top in TOOLS)]
    return digest([[name, file_hash(name)] for name in names])[:12]


def present_commit() -> str:
    changed = changed_since("HEAD")
    if changed is None:
        return "unknown"
    commit = subprocess.check_output(["git", "rev-parse", "--short=12", "HEAD"], text=True).strip()
    return f"{commit}+edits" if changed - {str(RECORD)} else commit


def main(arguments: list[str]) -> None:
    match arguments:
        case ["show"]:
            show()
        case ["matrix"]:
            print(json.dumps([{"part": part.name, "build": part.check.build} for part in PARTS]))
        case ["choose", word]:
            print(*(f"{part.name} {part.share}/{part.check.shares}" for part in choose(word)), sep="\n")
        case ["begin", name]:
            if not choose(name)[0].can_run:
                sys.exit(f"dev: {name} needs root, with the right to make namespaces")
            print(hash_of_tools() if name == "tools" else present_commit())
        case ["passed", name, subject, minutes]:
            record(name, subject, minutes)
        case ["subject", name]:
            print(passes().get(name, NEVER).subject)
        case ["tools-have-passed"]:
            sys.exit(passes().get("tools", NEVER).subject != hash_of_tools())
        case _:
            sys.exit(__doc__)


if __name__ == "__main__":
    signal.signal(signal.SIGPIPE, signal.SIG_DFL)  # for `./dev test parts | head`
    main(sys.argv[1:])
