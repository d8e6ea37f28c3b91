"""clang-tidy, made cheap.

Nearly all of its time goes into the headers of libraries, so the files are checked in the large units of the build.
A clean result is remembered (memory.py).
"""

import concurrent.futures
import os
import pathlib
import re
import subprocess

from .compiling import flags_by_file, joined, relative, units_of
from .memory import Memory, file_hash, text_record

# Debian's default, version 14, cannot parse the ranges of its own C++ library. Version 22 is the first that skips the
# declarations of system headers, which were a third of the time.
CLANG_TIDY = "clang-tidy-22"
DIAGNOSTIC = re.compile(r"^(?=\S+:\d+:\d+: (?:warning|error): |error: )", re.M)
COMPILER_ERROR = "[clang-diagnostic-error]"
# Enums such as rows::Kind hold any byte by design, and the members of tables stand in the order of reading.
ANALYZER_CHECKS = (
    "-*,clang-analyzer-*,-clang-analyzer-optin.core.EnumCastOutOfRange,-clang-analyzer-optin.performance.Padding"
)
# Tables of keys open the namespace config, which other files must not see.
KEY_TABLE = re.compile(r"/(keys|check)(_[a-z_]+)?\.cpp$")
# Each of these defines main() or a fuzz target.
PROGRAM = re.compile(r"^(fuzz|bench|examples)/.*\.cpp$|/main\.cpp$")


def batches(names: list[str], units: dict[str, tuple[str, ...]]) -> list[list[str]]:
    """A header joins a unit with a source of its folder. What is in no unit goes with the rest of its folder."""
    beside = {os.path.dirname(name): units[name] for name in names if name in units and not KEY_TABLE.search(name)}
    groups: dict[str | tuple[str, ...], list[str]] = {}
    for name in sorted(names, key=lambda name: (name.endswith(".cpp"), bool(KEY_TABLE.search(name)), name)):
        folder = os.path.dirname(name)
        if name.endswith(".cpp"):
            group = units.get(name) or (name if PROGRAM.search(name) else folder)
        else:
            group = units.get(name.removesuffix(".h") + ".cpp", beside.get(folder, folder))
        groups.setdefault(group, []).append(name)
    return sorted(groups.values(), key=len, reverse=True)


class Tidy:
    def __init__(self, build: pathlib.Path, analyzer: bool) -> None:
        self._flags = flags_by_file(build)
        self._units = units_of(build)
        self._options = ["--quiet", "--config-file=.clang-tidy", "--header-filter=.*"]
        self._options += [f"--checks={ANALYZER_CHECKS}"] if analyzer else []
        program = os.path.realpath(f"/usr/bin/{CLANG_TIDY}")
        self._setup = [self._options, [file_hash(path) for path in (program, ".clang-tidy", __file__)]]

    def run(self, names: list[str]) -> list[str]:
        """The findings in these files, each with its notes."""
        with concurrent.futures.ThreadPoolExecutor(len(os.sched_getaffinity(0))) as pool:
            return [finding for findings in pool.map(self._check, batches(names, self._units)) for finding in findings]

    def has_passed_text(self, name: str) -> bool:
        """Tells whether the file has passed with its present text, whatever has become of the headers that it reads."""
        return text_record(self._setup, name).exists()

    def _flags_of(self, batch: list[str]) -> list[str]:
        """A header, or a file that this build leaves out, takes the flags of the nearest file that it has."""
        known = [name for name in batch if name in self._flags]
        known = known or [max(self._flags, key=lambda name: len(os.path.commonpath([name, batch[0]])))]
        flags = self._flags[known[0]][1:] + [flag for name in known for flag in self._flags[name] if flag[:2] == "-D"]
        return [flag for flag in flags if not flag.startswith("-W")]

    def _check(self, batch: list[str]) -> list[str]:
        flags = self._flags_of(batch)
        memory = Memory("clang-tidy", self._setup, batch, flags)
        if not memory.has_passed():
            findings, read = self._check_apart(batch, flags)
            if findings:
                return findings
            memory.keep(read)
        for name in batch:
            text_record(self._setup, name).touch()
        return []

    def _check_apart(self, batch: list[str], flags: list[str]) -> tuple[list[str], set[str]]:
        """Private names of two files may clash, so a batch that does not compile is checked in halves."""
        findings, read = self._invoke(batch, flags)
        sources = [name for name in batch if name.endswith(".cpp")]
        if len(sources) < 2 or not any(COMPILER_ERROR in finding for finding in findings):
            return findings, read
        cut = batch.index(sources[len(sources) // 2])
        first, second = self._check_apart(batch[:cut], flags), self._check_apart(batch[cut:], flags)
        return first[0] + second[0], first[1] | second[1]

    def _invoke(self, batch: list[str], flags: list[str]) -> tuple[list[str], set[str]]:
        """(the findings in the batch's own files and any compiler errors, the files that were read)"""
        with joined(batch) as source:
            command = [CLANG_TIDY, *self._options, source.path, "--", *flags, "-w", source.option]
            done = subprocess.run(command, capture_output=True, text=True)
            read = source.files_read()
        diagnostics = DIAGNOSTIC.split(done.stdout)[1:]
        findings = [text for text in diagnostics if COMPILER_ERROR in text or relative(text.split(":")[0]) in batch]
        if not findings and (done.returncode < 0 or (done.returncode and not diagnostics) or not read >= set(batch)):
            findings = [f"{batch[0]}: {CLANG_TIDY} ended with {done.returncode}\n{done.stdout}{done.stderr}"]
        return findings, read
