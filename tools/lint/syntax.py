"""Checks the syntax of each file that the builds compile in a batch, alone: python3 -m lint.syntax BUILD_FOLDER."""

import concurrent.futures
import os
import pathlib
import subprocess
import sys

from .compiling import flags_by_file


def check(name: str, flags: list[str]) -> bool:
    # No tier builds the fuzzers, and their compiler refuses some of what g++ takes, such as views of ranges.
    compiler = ["clang++", *flags[1:], "-w"] if name.startswith("src/") else flags
    command = ["ccache", *compiler, "-fsyntax-only", "-c", name]
    done = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    print(done.stdout, end="", flush=True)
    return done.returncode == 0


def main(build: pathlib.Path) -> int:
    batched = {
        name: flags
        for name, flags in flags_by_file(build).items()
        if name.startswith(("src/", "sim/")) or name.endswith(("_test.cpp", "_scenarios.cpp"))
    }
    with concurrent.futures.ThreadPoolExecutor(len(os.sched_getaffinity(0))) as pool:
        failed = list(pool.map(check, batched, batched.values())).count(False)
    print(f"    {len(batched)} files, {failed} with errors")
    return 1 if failed or not batched else 0


if __name__ == "__main__":
    sys.exit(main(pathlib.Path(sys.argv[1])))
