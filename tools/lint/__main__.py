"""Lints the tree in the current folder. Exit status 1 when there is a finding."""

import argparse
import concurrent.futures
import json
import os
import pathlib
import subprocess
import sys
import time
from typing import Callable

from harness.peers import npm_install
from harness.shares import Share

from . import prose
from .files import EXEMPT, all_files, changed_since, ending, exempt_files
from .tidy import Tidy

HERE = pathlib.Path(__file__).resolve().parent
BUILD = pathlib.Path("build/files")
NPM_BIN = HERE / "node_modules" / ".bin"
SCRIPTS = (".js", ".mjs", ".cjs", ".jsx", ".ts", ".tsx")
# By path: Debian's versions count, whatever else is on the PATH.
BLACK = ["/usr/bin/black", "-q", "--line-length=120"]
# E203 and W503 contradict black.
FLAKE8 = ["/usr/bin/flake8", "--max-line-length=120", "--extend-ignore=E203,W503", "--jobs=1"]
MYPY = ["/usr/bin/mypy", f"--config-file={HERE / 'mypy.ini'}", "--no-error-summary"]

# Returns what it found, or "".
Check = Callable[[], str]


def command(words: list[str], names: list[str]) -> Check:
    def check() -> str:
        if not names:
            return ""
        done = subprocess.run([*words, *names], stdin=subprocess.DEVNULL, capture_output=True, text=True)
        return (done.stdout + done.stderr or f"exit status {done.returncode}\n") if done.returncode else ""

    return check


def formatters(names: list[str], fix: bool) -> dict[str, Check]:
    clang_format = ["/usr/bin/clang-format", *(["-i"] if fix else ["--dry-run", "-Werror", "--ferror-limit=3"])]
    prettier = [str(NPM_BIN / "prettier"), "--print-width=120", "--write" if fix else "--check"]
    return {
        "clang-format": command(clang_format, ending(names, ".h", ".cpp")),
        "black": command(BLACK if fix else [*BLACK, "--check", "--diff"], ending(names, ".py")),
        "prettier": command(prettier, ending(names, *SCRIPTS, ".css")),
    }


def linters(names: list[str], everything: list[str]) -> dict[str, Check]:
    shell = [name for name in names if name in ("dev", ".ci/run") or name.endswith(".sh")]
    typed = [name for name in ending(names, ".py") if not name.startswith("tests/")]
    eslint = [str(NPM_BIN / "eslint"), "--max-warnings=0", "--config", str(HERE / "eslint.config.js")]
    checks = {
        "mypy": command(MYPY, typed),
        "eslint": command(eslint, ending(names, *SCRIPTS)),
        "flake8": command(FLAKE8, ending(names, ".py")),
        "shellcheck": command(["shellcheck", "--external-sources"], shell),
        "prose": lambda: prose.check(everything),
        "compilers": command(["bash"], [name for name in everything if name == "tools/dev/lint.sh"]),
    }
    for project in ending(names, "/tsconfig.json"):
        if not project.startswith("tests/"):
            checks[f"tsc {project}"] = command([str(NPM_BIN / "tsc"), "--noEmit", "--project"], [project])
    return checks


def stale_exemptions() -> str:
    gone = sorted(name for name in exempt_files() if not os.path.exists(name))
    return "".join(f"{EXEMPT}: {name} is gone. Remove its line, or change it if the file has moved.\n" for name in gone)


def run(name: str, check: Check) -> str:
    """The check's name and the first line of what it found, or ""."""
    began = time.monotonic()
    found = check()
    print(
        f"{found}    {'FAILED' if found else 'ok':<6} {name} ({time.monotonic() - began:.1f} s)\n", end="", flush=True
    )
    return f"{name}: {found.strip().partition(os.linesep)[0]}" if found else ""


def run_tidy(sources: list[str], chosen: argparse.Namespace) -> str:
    """An edit of a header can cause a finding in a file that has not changed. Only --all looks for those."""
    tidy, due = Tidy(BUILD, chosen.analyzer), sources
    if chosen.share:
        due = [name for name in due if chosen.share.has(os.path.dirname(name))]
    if not chosen.all and not chosen.analyzer:
        for commit in [one for one in chosen.passed if one]:
            if (changed := changed_since(commit)) is None:
                print(f"    note: {commit} is not in this clone's history, so its pass spares clang-tidy nothing")
            else:
                due = [name for name in due if name in changed]
        due = [name for name in due if not tidy.has_passed_text(name)]
    print(f"    clang-tidy checks {len(due)} of {len(sources)} files", flush=True)
    return "".join(tidy.run(due))


def options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="./dev lint", description=__doc__)
    depth = parser.add_mutually_exclusive_group()
    depth.add_argument("--quick", action="store_true", help="everything but clang-tidy")
    depth.add_argument("--all", action="store_true", help="clang-tidy also checks the files that have not changed")
    depth.add_argument("--analyzer", action="store_true", help="only clang's static analyzer, which is slow")
    parser.add_argument("--share", type=Share, metavar="K/N", help="clang-tidy checks only the Kth of N shares")
    parser.add_argument(
        "--passed", action="append", default=[], metavar="COMMIT", help="clang-tidy has passed the files of this commit"
    )
    parser.add_argument("--fix", action="store_true", help="let the formatters rewrite the files")
    parser.add_argument("--results", type=pathlib.Path, help="list the checks that fail there, for ./dev test")
    parser.add_argument("paths", nargs="*", type=pathlib.Path, help="only these files and folders")
    return parser.parse_args()


def main() -> int:
    chosen = options()
    for path in chosen.paths:
        if not path.exists():
            sys.exit(f"no such file or folder: {path}")
    everything, exempt = all_files(), exempt_files()
    paths = [os.path.relpath(path) for path in chosen.paths] or ["."]
    everything = [name for name in everything if any(pathlib.Path(name).is_relative_to(path) for path in paths)]
    names = [name for name in everything if name not in exempt]
    for name in sorted(exempt.intersection(paths)):
        print(f"    skip   {name}: {EXEMPT} lists it")
    outcomes: list[str] = []
    if not chosen.analyzer:
        if ending(names, *SCRIPTS, ".css", "/tsconfig.json"):
            npm_install(HERE)
        for project in ending(names, "/tsconfig.json"):
            if pathlib.Path(project).with_name("package-lock.json").exists():
                npm_install(pathlib.Path(project).parent)
        # Formatters first, for they may rewrite what the linters read.
        for checks in formatters(names, chosen.fix), {**linters(names, everything), "exempt files": stale_exemptions}:
            with concurrent.futures.ThreadPoolExecutor(len(os.sched_getaffinity(0))) as pool:
                outcomes += pool.map(run, checks, checks.values())
    if not chosen.quick:
        outcomes.append(run("clang-tidy", lambda: run_tidy(ending(names, ".h", ".cpp"), chosen)))
    failed = [{"name": outcome, "verdict": "FAILED", "seconds": 0} for outcome in outcomes if outcome]
    if chosen.results:
        chosen.results.write_text(json.dumps(failed))
    if failed:
        print(f"    {len(failed)} of {len(outcomes)} checks have failed. --fix mends what the formatters have found.")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
