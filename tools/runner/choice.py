"""Which tests run, in which order, and which stay together on one worker."""

import pathlib
import random
import re
import unittest

import pytest

from harness import tiers
from harness.rooms import is_of_room
from harness.shares import Share

ROOT = pathlib.Path(__file__).resolve().parents[2]
HEAVY_TIMEOUT_SECONDS = 3600


def pytest_addoption(parser: pytest.Parser) -> None:
    group = parser.getgroup("kith")
    group.addoption("--room", help="only the files of this room (its folder, and tests/rooms.txt)")
    group.addoption("--share", type=Share, metavar="K/N", help="only the Kth of N shares of the tests")
    group.addoption("--shuffle", type=int, metavar="SEED", help="a random order, also within each class")


def pytest_report_header(config: pytest.Config) -> list[str]:
    seed = config.getoption("shuffle")
    return [] if seed is None else [f"shuffled by the seed {seed}"]


def missing_modes(build: pathlib.Path) -> list[str]:
    """The modes that the build was configured without (KITH_MODES)."""
    cache = build / "CMakeCache.txt"
    built = re.search(r"^KITH_MODES:\w+=(.+)$", cache.read_text() if cache.exists() else "", re.MULTILINE)
    return [path.name for path in (ROOT / "src" / "modes").iterdir() if built and path.name not in built[1].split(";")]


def pytest_ignore_collect(collection_path: pathlib.Path, config: pytest.Config) -> bool | None:
    if not collection_path.match("test_*.py"):
        return None
    room = config.getoption("room")
    if room and not is_of_room(collection_path, room, tiers.TESTS):
        return True
    missing = missing_modes(config.getoption("bin"))
    return any(is_of_room(collection_path, mode, tiers.TESTS) for mode in missing) or None


def shares_nodes(case: type[unittest.TestCase]) -> bool:
    return any("setUpClass" in vars(base) for base in case.__mro__ if base is not unittest.TestCase)


def mark_tier(item: pytest.Function) -> None:
    tier = tiers.tier_of(item.path, item.cls, item.name)
    if tier:
        item.add_marker(tier)
    if tier == "heavy" and item.config.getoption("timeout") is None:
        item.add_marker(pytest.mark.timeout(HEAVY_TIMEOUT_SECONDS))


# First, because -m reads the tiers' marks and xdist reads the groups. Each worker has to arrive at the same order.
@pytest.hookimpl(tryfirst=True)
def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Function]) -> None:
    by_name: dict[str, list[pytest.Function]] = {}
    for item in items:
        mark_tier(item)
        name = item.nodeid
        if shares_nodes(item.cls):
            name = name.rpartition("::")[0]
            item.add_marker(pytest.mark.xdist_group(name))
        by_name.setdefault(name, []).append(item)
    if share := config.getoption("share"):
        by_name = {name: group for name, group in by_name.items() if share.has(name)}
    groups = list(by_name.values())
    if (seed := config.getoption("shuffle")) is not None:
        random.Random(seed).shuffle(groups)
        # Each class has its own generator, so that a seed gives it the same order when it runs alone.
        for name, group in by_name.items():
            random.Random(f"{seed} {name}").shuffle(group)
    elif hasattr(config, "workerinput"):
        groups.sort(key=len, reverse=True)  # so that no worker begins a large class when the others have ended
    items[:] = [item for group in groups for item in group]
