"""order.py PROFILE PROGRAM ORDER: lists the functions that the next link puts side by side.

The kernel maps 64 KiB or more around each page of code that runs. With those functions spread among the others,
nearly all of the program would be resident in an idle node.
"""

import pathlib
import re
import subprocess
import sys

# Destructors, copies, moves and static initializers: a profile has no counts of those that the compiler writes.
UNCOUNTED = re.compile(r"_GLOBAL__sub|__cxx_global|D[012]Ev|(C[12]|aS)E(RK|O)S")


def words_of(*command: str) -> list[str]:
    return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True).stdout.split()


def main(profile: str, program: str, order_file: str) -> None:
    # A local function has its file before its name there, and a part of a coroutine has a suffix here.
    called = {re.sub(r".*[:;]", "", name) for name in words_of("llvm-profdata-19", "show", "--covered", profile)}
    symbols = sorted(set(words_of("llvm-nm-19", "--defined-only", "--just-symbol-name", program)))
    text = "".join(f"{name}\n" for name in symbols if name.split(".")[0] in called or UNCOUNTED.search(name))
    order = pathlib.Path(order_file)
    if order.read_text() != text:  # or it would be linked again
        order.write_text(text)


if __name__ == "__main__":
    main(*sys.argv[1:])
