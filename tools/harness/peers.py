"""Programs that tests talk to and that Debian does not have: npm folders, and packages of conda-forge."""

import contextlib
import fcntl
import hashlib
import os
import pathlib
import re
import shutil
import subprocess
import sys
import unittest
from typing import Iterator

from .loopback import installing
from .process import Failure, run_tool

NPM = pathlib.Path(__file__).resolve().parents[1] / "dev" / "npm.mjs"


def cache_folder(name: str) -> pathlib.Path:
    """A folder of the user's cache, which all clones share."""
    folder = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache") / "kith" / name
    folder.mkdir(parents=True, exist_ok=True)
    return folder


@contextlib.contextmanager
def exclusively(path: pathlib.Path) -> Iterator[None]:
    """Other processes wait here until the block ends. The path is of a file or folder that exists."""
    descriptor = os.open(path, os.O_RDONLY)
    try:
        fcntl.flock(descriptor, fcntl.LOCK_EX)
        yield
    finally:
        os.close(descriptor)


def conda_package(*specs: str) -> pathlib.Path:
    """The bin folder of an environment with these packages of conda-forge, such as "etcd=3.5.21".

    It is installed on first use, into the user's cache. Without micromamba the calling test is skipped.
    """
    environments = cache_folder("conda")
    prefix = environments / re.sub(r"[^\w.]+", "-", "+".join(specs))
    complete = prefix / ".complete"
    with exclusively(environments):
        if not complete.exists():
            if not shutil.which("micromamba"):
                raise unittest.SkipTest(f"needs micromamba, to install {' '.join(specs)} from conda-forge")
            shutil.rmtree(prefix, ignore_errors=True)
            channel = ["--override-channels", "-c", "conda-forge"]
            with installing():
                run_tool(["micromamba", "create", "-y", "-q", "-p", prefix, *channel, *specs], timeout=1200)
            complete.touch()
    return prefix / "bin"


def npm_folders(top: pathlib.Path) -> Iterator[pathlib.Path]:
    """The folders at and below `top` that have a package-lock.json."""
    for folder, folders, files in os.walk(top):
        folders[:] = sorted(name for name in folders if name != "node_modules")
        if "package-lock.json" in files:
            yield pathlib.Path(folder)


def npm_install(folder: pathlib.Path) -> None:
    """`npm ci`, unless node_modules was made from this very lock file."""
    wanted = hashlib.sha256((folder / "package-lock.json").read_bytes()).hexdigest()
    stamp = folder / "node_modules" / ".lock-sha256"
    with exclusively(folder):
        if stamp.exists() and stamp.read_text() == wanted:
            return
        if not shutil.which("node"):
            raise Failure(f"Node.js and npm are needed to install {folder}")
        with installing():
            command = ["node", str(NPM), str(folder), "--omit-lockfile-registry-resolved"]
            done = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=900)
        if done.returncode:
            raise Failure(done.stderr.strip())
        stamp.parent.mkdir(exist_ok=True)
        stamp.write_text(wanted)


if __name__ == "__main__":
    try:
        is_alone = sys.argv[1:2] == ["--alone"]  # without the folders below
        for top in map(pathlib.Path, sys.argv[2 if is_alone else 1 :]):
            for each in [top] if is_alone else npm_folders(top):
                npm_install(each)
    except Failure as problem:
        sys.exit(str(problem))
