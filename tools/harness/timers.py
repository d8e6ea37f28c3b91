"""How long the nodes of a test wait for a silent member.

The product takes it for hung after 1.4 seconds, and a busy machine can hold up a healthy node for that long. So the
nodes of tests/integration and tests/e2e wait for minutes. They still notice a killed node at once, by its closed port.
Heavy tests, the soak, the other suites, the benchmarks and `./dev drill` have the product's timers.
"""

from typing import Any, TypeVar

Marked = TypeVar("Marked")
VARIABLE = "KITH_TEST_SILENCE_SECONDS"
# Longer than any test waits, so that one which needs the mark fails without it, and does not pass slowly.
PATIENCE_SECONDS = 300


def real_timers(test: Marked) -> Marked:
    """Marks a test or a class in which nodes have to find out that a member is paused or cut off."""
    setattr(test, "has_real_timers", True)
    return test


def is_marked(test: Any) -> bool:
    return hasattr(test, "has_real_timers")
