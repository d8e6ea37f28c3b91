"""The files of the tree, and those among them that are linted. Paths are relative to the current folder."""

import os
import pathlib
import subprocess
from typing import Iterable

EXEMPT = pathlib.Path("tools/lint/exempt.txt")
GENERATED = {"build", "node_modules", "dist", "__pycache__", ".cache", ".git"}


def all_files() -> list[str]:
    """Committed or not, but for what git ignores."""
    if pathlib.Path(".git").exists():
        names = subprocess.check_output(["git", "ls-files", "-z", "-co", "--exclude-standard"], text=True).split("\0")
    else:
        names = []
        for folder, folders, files in os.walk("."):
            folders[:] = set(folders) - GENERATED
            names += [os.path.normpath(os.path.join(folder, name)) for name in files]
    return sorted({name for name in names if os.path.isfile(name)})


def changed_since(commit: str) -> set[str] | None:
    """Lists the files that differ from that commit, or returns None if it is no ancestor that this clone has."""
    ancestry = ["git", "merge-base", "--is-ancestor", commit, "HEAD"]
    if not pathlib.Path(".git").exists() or subprocess.run(ancestry, capture_output=True).returncode:
        return None
    listings = ["diff", "-z", "--name-only", "--no-renames", commit, "--"], [
        "ls-files",
        "-z",
        "-o",
        "--exclude-standard",
    ]
    return {
        name for words in listings for name in subprocess.check_output(["git", *words], text=True).split("\0") if name
    }


def exempt_files() -> set[str]:
    return {line for line in EXEMPT.read_text().splitlines() if line and not line.startswith("#")}


def ending(names: Iterable[str], *suffixes: str) -> list[str]:
    return [name for name in names if name.endswith(suffixes)]
