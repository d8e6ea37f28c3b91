"""Whether a test with real processes runs in every `./dev test`, or in a part of the rotation.

Tests outside tests/e2e do the first, unless they are marked or their class is in tests/long.txt. Those of the tools, in
tests/integration/dev, do so only while the tools have changed.
"""

import functools
import pathlib
from typing import Any, Callable, TypeVar

Marked = TypeVar("Marked")
TESTS = pathlib.Path(__file__).resolve().parents[2] / "tests"


def _marker(tier: str, why: str) -> Callable[[Marked], Marked]:
    if not isinstance(why, str):
        raise TypeError(f'write @{tier}("why")')

    def mark(test: Any) -> Any:
        setattr(test, f"{tier}_because", why)
        return test

    return mark


def slow(why: str) -> Callable[[Marked], Marked]:
    """Marks a test or a class for `./dev test slow`. All of tests/e2e is slow without a mark, and runs in `browsers`.

    For tests that drive other people's programs, and single ones that take long.
    """
    return _marker("slow", why)


def heavy(why: str) -> Callable[[Marked], Marked]:
    """Marks a test or a class for `./dev test heavy`, where it runs on the packages' program with nothing beside it.

    For tests of load, memory and timing, very long ones, and those whose peer comes from conda-forge.
    """
    return _marker("heavy", why)


@functools.cache
def long_classes() -> frozenset[tuple[pathlib.Path, str]]:
    rows = [line.split() for line in (TESTS / "long.txt").read_text().splitlines() if line and line[0] != "#"]
    return frozenset((TESTS / f"{file}.py", name) for file, *names in rows for name in names)


def tier_of(file: pathlib.Path, case: type, method: str) -> str:
    """Returns the mark "heavy", "previous", "slow" or "tools", or "" for a test that always runs."""
    for tier in "heavy", "previous", "slow":
        if any(hasattr(marked, f"{tier}_because") for marked in (case, getattr(case, method))):
            return tier
    if file.parent.name == "e2e" or (file.resolve(), case.__name__) in long_classes():
        return "slow"
    return "tools" if file.parent.name == "dev" else ""
