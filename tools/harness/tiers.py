"""Which tier a test with real processes belongs to. Unmarked tests run in every `./dev test`."""

from typing import Any, Callable, TypeVar
from unittest import TestCase

Marked = TypeVar("Marked")


def heavy(why: str) -> Callable[[Marked], Marked]:
    """Marks a test or a class for `./dev test all`, where it runs on the packages' program with nothing beside it.

    For tests of load, memory and timing, long ones, and those whose peer comes from conda-forge.
    """
    if not isinstance(why, str):
        raise TypeError('write @heavy("why")')

    def mark(test: Any) -> Any:
        test.heavy_because = why
        return test

    return mark


def is_heavy(test: TestCase) -> bool:
    return hasattr(test, "heavy_because") or hasattr(getattr(test, test._testMethodName), "heavy_because")
