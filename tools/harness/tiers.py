"""Which tier a test with real processes belongs to.

Tests outside tests/e2e run in every `./dev test`, unless they are marked or their class is in tests/long.txt.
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
    """Marks a test or a class for `./dev test slow`, which CI runs too. All of tests/e2e belongs there without a mark.

    For tests that drive other people's programs, and single ones that take long.
    """
    return _marker("slow", why)


def heavy(why: str) -> Callable[[Marked], Marked]:
    """Marks a test or a class for `./dev test all`, where it runs on the packages' program with nothing beside it.

    For tests of load, memory and timing, very long ones, and those whose peer comes from conda-forge.
    """
    return _marker("heavy", why)


@functools.cache
def long_classes() -> frozenset[tuple[pathlib.Path, str]]:
    rows = [line.split() for line in (TESTS / "long.txt").read_text().splitlines() if line and line[0] != "#"]
    return frozenset((TESTS / f"{file}.py", name) for file, *names in rows for name in names)


def tier_of(file: pathlib.Path, case: type, method: str) -> str:
    """The tier "heavy" or "slow", or "" for the first."""
    for tier in "heavy", "slow":
        if any(hasattr(marked, f"{tier}_because") for marked in (case, getattr(case, method))):
            return tier
    return "slow" if file.parent.name == "e2e" or (file.resolve(), case.__name__) in long_classes() else ""
