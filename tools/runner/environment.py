"""What a process test starts with: the program, a network with loopback alone, ports, keys, a seed and npm folders."""

import os
import pathlib
import random

import pytest

from harness import loopback, peers, process, rsa_keys
from harness.rooms import is_in_room_folder

from .choice import shares_nodes

ROOT = pathlib.Path(__file__).resolve().parents[2]
# No test expects this exit status, so a report cannot pass for a refusal.
# Clang alone looks for uses after return by default, which costs each thread megabytes; the C++ tests do look for them.
# Recording the whole stack of each allocation takes a tenth of a node's time. It finds nothing more.
SANITIZERS = {
    "ASAN_OPTIONS": "exitcode=86:detect_stack_use_after_return=0:handle_sigill=1:malloc_context_size=3",
    "UBSAN_OPTIONS": "exitcode=86:print_stacktrace=1",
}


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.getgroup("kith").addoption(
        "--bin",
        type=pathlib.Path,
        default=ROOT / "build" / "quick",
        metavar="FOLDER",
        help="the folder of the program kith (default: build/quick)",
    )


def pytest_configure(config: pytest.Config) -> None:
    if hasattr(config, "workerinput"):  # it has inherited the rest
        worker = config.workerinput
        process.Ports.take_part(int(worker["workerid"].removeprefix("gw")), worker["workercount"])
        return
    os.environ["KITH_BIN"] = str(folder := config.getoption("bin").resolve())
    if config.getoption("help") or config.getoption("collectonly"):
        return
    if not (folder / "kith").is_file():
        raise pytest.UsageError(f"there is no program {folder}/kith: build it, or name its folder with --bin")
    os.environ["PATH"] += ":/usr/sbin:/sbin"  # Debian's servers, which a user's PATH lacks
    for name, value in SANITIZERS.items():
        os.environ[name] = ":".join(filter(None, [value, os.environ.get(name)]))
    loopback.confine_or_say_so()


def pytest_collection_finish(session: pytest.Session) -> None:
    if session.config.getoption("collectonly"):
        return
    suites = {item.path.parents[1] if is_in_room_folder(item.path) else item.path.parent for item in session.items}
    folders = {npm for suite in suites for npm in peers.npm_folders(suite)}
    # Workers wait for each other's installs, and in the order of a set each begins with another folder.
    for folder in folders:
        try:
            peers.npm_install(folder)
        except process.Failure as problem:
            os.write(2, f"{problem}\nthe tests that need {folder} will fail\n".encode())


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_setup(item: pytest.Function) -> None:
    # A test draws the same on every machine, and again when it runs alone. The soak is there to try something new.
    random.seed(None if os.environ.get("KITH_SOAK") else item.nodeid.partition("@")[0])


@pytest.hookimpl(trylast=True)
def pytest_runtest_teardown(item: pytest.Function, nextitem: pytest.Function | None) -> None:
    if nextitem is None or nextitem.cls is not item.cls or not shares_nodes(item.cls):
        rsa_keys.release_all()
