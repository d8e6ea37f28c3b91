#!/usr/bin/env python3
"""Runs the tests with real processes: run.py --bin build/release [--tier TIER] [--jobs N] [-k WORD] FOLDER...

Each file FOLDER/test_*.py holds unittest classes. A line per test; the last line is "N passed, N failed, N skipped".
With --jobs so many tests run at a time, each in a process of its own with ports of its own: they wait for most of
their time. Tests that are marked @heavy run afterwards, one by one. npm folders below FOLDER are installed first;
then the tests get a network namespace with loopback alone, as root. A FOLDER may also be one of its files.
"""
import argparse
import collections
import concurrent.futures
import importlib.util
import json
import os
import pathlib
import re
import sys
import time
import traceback
import unittest

HERE = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent / "tools"))

from harness import loopback, peers, process, tiers, workers  # noqa: E402

# No test expects this exit status, so a report cannot pass for a refusal.
# Clang alone looks for uses after return by default, which costs each thread megabytes; the C++ tests do look for them.
SANITIZERS = {"ASAN_OPTIONS": "exitcode=86:detect_stack_use_after_return=0",
              "UBSAN_OPTIONS": "exitcode=86:print_stacktrace=1"}


class Report(unittest.TestResult):
    """Prints a line per test and keeps it in `results`, as {"name", "verdict", "seconds"}."""

    def __init__(self):
        super().__init__()
        self.results = []
        self._began = time.monotonic()

    def startTest(self, test):
        super().startTest(test)
        self._began = time.monotonic()

    def addSuccess(self, test):
        self._say("ok", test)

    def addFailure(self, test, err):
        self._fail(test, self._text(test, err))

    addExpectedFailure = addFailure

    def addError(self, test, err):
        if isinstance(err[1], SystemExit) and err[1].code == 143:  # a SIGTERM, which unittest takes for the test's own error
            self.stop()
        self.addFailure(test, err)

    def addSubTest(self, test, subtest, err):
        if err:
            self._fail(test, f"{subtest}\n{self._text(test, err)}")

    def addSkip(self, test, reason):
        self._say("skip", test, f": {reason}")

    def addUnexpectedSuccess(self, test):
        self._fail(test, "unexpected success")

    def _text(self, test, err):
        if isinstance(test, unittest.TestCase):
            return self._exc_info_to_string(err, test)
        return "".join(traceback.format_exception(*err))

    def _fail(self, test, text):
        tails = getattr(getattr(test, "run_", None), "tails", None)
        self._say("FAILED", test, "\n" + text.rstrip().replace("\n", "\n        ") + ("\n" + tails() if tails else ""))

    def _say(self, verdict, test, more=""):
        name = getattr(test, "_testMethodName", str(test)).removeprefix("test_").replace("_", " ")
        name = f"{type(test).__name__}: {name}"
        seconds = time.monotonic() - self._began
        self.results.append({"name": name, "verdict": verdict, "seconds": seconds})
        # In one piece, for other processes write between the lines.
        sys.stdout.write(f"    {verdict:<6} {name} ({seconds:.1f} s){more}\n")
        sys.stdout.flush()


def files_of(folder, room):
    paths = [folder] if folder.is_file() else sorted(folder.glob("test_*.py"))
    if not room:
        return paths
    rows = [line.split() for line in (HERE / "rooms.txt").read_text().splitlines()]
    listed = {f"test_{name}" for row in rows if row[:1] == [room] for name in row[1:]}
    return [path for path in paths if path.stem in listed or f"{path.stem}_".startswith(f"test_{room}_")]


def left_out(folder, build):
    """The files of the modes that the build was configured without (KITH_MODES)."""
    cache = build / "CMakeCache.txt"
    built = re.search(r"^KITH_MODES:\w+=(.+)$", cache.read_text() if cache.exists() else "", re.MULTILINE)
    modes = [path.name for path in (HERE.parent / "src" / "modes").iterdir()]
    return [path for mode in modes if built and mode not in built[1].split(";") for path in files_of(folder, mode)]


def load(folder, word, room, build):
    """The chosen tests of the folder, as a list for each class."""
    for path in sorted(set(files_of(folder, room)) - set(left_out(folder, build))):
        if sys.path[0] != str(path.parent):
            sys.path.insert(0, str(path.parent))
        spec = importlib.util.spec_from_file_location(f"{path.parent.name}_{path.stem}", path)
        module = importlib.util.module_from_spec(spec)
        sys.modules[spec.name] = module
        spec.loader.exec_module(module)
        for case in unittest.defaultTestLoader.loadTestsFromModule(module):
            yield [one for one in case if not word or word in f"{path.stem}.{one.id()}"]


def split(classes, heavy):
    """The pieces of work: the tests of a class that shares something stay together, any other test is one."""
    pieces = []
    for tests in classes:
        tests = [test for test in tests if tiers.is_heavy(test) == heavy]
        if tests and type(tests[0]).setUpClass.__func__ is not unittest.TestCase.setUpClass.__func__:
            pieces.append(tests)
        else:
            pieces += [[test] for test in tests]
    return pieces


def run_piece(tests):
    """(the id of its first test, its seconds, its results)"""
    report, began = Report(), time.monotonic()
    unittest.TestSuite(tests).run(report)
    if report.shouldStop:
        raise SystemExit(143)
    return tests[0].id(), time.monotonic() - began, report.results


def run_all(pieces, jobs):
    """Yields what run_piece returns for each."""
    if jobs == 1 or len(pieces) < 2:
        yield from map(run_piece, pieces)
    else:
        yield from workers.in_workers(run_piece, pieces, jobs)


class Durations:
    """How long each piece took the last time on this machine, so that the longest can start first."""

    def __init__(self):
        try:
            self._file = peers.cache_folder("tests") / "durations.json"
        except OSError:
            self._file = None  # no home to write to: the order is guessed each time
        try:
            self.seconds = json.loads(self._file.read_text()) if self._file else {}
        except (OSError, ValueError):
            self.seconds = {}

    def longest_first(self, pieces):
        return sorted(pieces, key=lambda tests: -self.seconds.get(tests[0].id(), 3 * len(tests)))

    def save(self):
        if self._file:
            self._file.write_text(json.dumps(self.seconds))


def install_npm(folder):
    try:
        peers.npm_install(folder)
    except process.Failure as problem:
        print(f"{problem}\nthe tests that need {folder} will fail", flush=True)


def options():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--bin", type=pathlib.Path, default=HERE.parent / "build" / "release")
    parser.add_argument("--tier", choices=("default", "heavy", "all"), default="all",
                        help="default: without the tests that are marked @heavy; heavy: only those")
    parser.add_argument("--room", help="only the files of this room (rooms.txt); it may have none")
    parser.add_argument("--results", type=pathlib.Path, help="file for each test's verdict and time, as JSON")
    parser.add_argument("--counts", type=pathlib.Path, help="file for 'PASSED FAILED'")
    parser.add_argument("--jobs", type=int, default=1, help="tests that run at a time")
    parser.add_argument("-k", metavar="WORD", help="only tests whose name contains it")
    parser.add_argument("folders", nargs="+", type=pathlib.Path)
    return parser.parse_args()


def run_chosen(chosen):
    """Yields each test's result."""
    classes, npm_folders = [], set()
    for folder in chosen.folders:
        found = [tests for tests in load(folder.resolve(), chosen.k, chosen.room, chosen.bin) if tests]
        classes += found
        npm_folders.update(peers.npm_folders(folder.parent if folder.is_file() else folder) if found else [])
    with concurrent.futures.ThreadPoolExecutor() as pool:
        list(pool.map(install_npm, npm_folders))
    loopback.confine_or_say_so()
    durations = Durations()
    light = split(classes, heavy=False) if chosen.tier != "heavy" else []
    heavy = split(classes, heavy=True) if chosen.tier != "default" else []
    for pieces, jobs in (durations.longest_first(light) if chosen.jobs > 1 else light, chosen.jobs), (heavy, 1):
        for name, seconds, results in run_all(pieces, jobs):
            durations.seconds[name] = round(seconds, 1)
            yield from results
    if not chosen.k:  # a part of a class says little about the whole
        durations.save()


def main():
    chosen = options()
    os.environ["KITH_BIN"] = str(chosen.bin.resolve())
    for name, value in SANITIZERS.items():
        os.environ[name] = ":".join(filter(None, [value, os.environ.get(name)]))
    process.terminate_as_exit()
    results = []
    try:
        for result in run_chosen(chosen):
            results.append(result)
    except BaseException:
        results.append({"name": "the run ended early", "verdict": "FAILED", "seconds": 0})
        raise
    finally:
        if not results and not chosen.room:
            results.append({"name": "no test was chosen", "verdict": "FAILED", "seconds": 0})
            print("    FAILED no test was chosen")
        count = collections.Counter(result["verdict"] for result in results)
        if chosen.results:
            chosen.results.write_text(json.dumps(results))
        if chosen.counts:
            chosen.counts.write_text(f"{count['ok']} {count['FAILED']}\n")
        print(f"{count['ok']} passed, {count['FAILED']} failed, {count['skip']} skipped", flush=True)
    return 1 if count["FAILED"] else 0


if __name__ == "__main__":
    sys.exit(main())
