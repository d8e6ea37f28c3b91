"""order.py PROFILE PROGRAM ORDER: lists the functions that the next link puts side by side.

The kernel maps 64 KiB or more around each page of code that runs. With those functions spread among the others,
nearly all of the program would be resident in an idle node. So the list has three parts: what an idle node
runs, what the rest of the training runs, and between them what each request runs, on as few pages as can be.
What only an idle node with a database runs comes before them all. The counts of the idle nodes are beside PROFILE
(training.py).
"""

import pathlib
import re
import subprocess
import sys

# Destructors, copies, moves, default constructors, thunks and static initializers: a profile has no counts of those
# that the compiler writes.
UNCOUNTED = re.compile(r"_GLOBAL__sub|__cxx_global|^_ZThn|(D[012]|C[12])Ev|CI[12]|(C[12]|aS)E(RK|O)S")
BUSY_CALLS = 2000  # the training makes more requests of each usual kind


def output_of(*command: str | pathlib.Path) -> str:
    return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True).stdout


def plain_name(name: str) -> str:
    """A local function has its file before its name in a profile, and a part of a coroutine has a suffix in the
    program. A constructor has two names, of which they may keep different ones."""
    return re.sub(r"C1(?=[EIB])", "C2", re.split("[:;]", name)[-1].split(".")[0])


def calls_in(profile: pathlib.Path) -> dict[str, int]:
    told = output_of("llvm-profdata-19", "show", "--all-functions", "--value-cutoff=1", profile)
    calls: dict[str, int] = {}
    for name, count in re.findall(r"^  (\S+):\n.*\n.*\n +Function count: (\d+)", told, re.M):
        calls[plain_name(name)] = calls.get(plain_name(name), 0) + int(count)
    if not calls:
        sys.exit(f"{profile} has no counts")
    return calls


def main(profile: str, program: str, order_file: str) -> None:
    path = pathlib.Path(profile)
    trained = calls_in(path)
    idle, with_database = (calls_in(path.with_name(f"idle-{name}.profraw")) for name in ("protect", "models"))
    ranked = []
    for symbol in set(output_of("llvm-nm-19", "--defined-only", "--just-symbol-name", program).split()):
        name = plain_name(symbol)
        is_busy = trained.get(name, 0) >= BUSY_CALLS
        if name in idle or UNCOUNTED.search(symbol):
            ranked.append((1 if is_busy else 0, symbol))
        elif name in with_database:
            ranked.append((2 if is_busy else -1, symbol))
        elif name in trained:
            ranked.append((3 if is_busy else 4, symbol))
    text = "".join(f"{symbol}\n" for _, symbol in sorted(ranked))
    order = pathlib.Path(order_file)
    if order.read_text() != text:  # or it would be linked again
        order.write_text(text)


if __name__ == "__main__":
    main(*sys.argv[1:])
