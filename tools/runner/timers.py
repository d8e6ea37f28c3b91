"""Nodes are patient with a silent member, unless their test asks for the product's timers (harness/timers.py)."""

import os
import unittest

import pytest

from harness import timers
from harness.tiers import TESTS

from .choice import shares_nodes

PATIENT_SUITES = {TESTS / "integration", TESTS / "e2e"}


def is_patient(item: pytest.Function) -> bool:
    """Shared nodes have the same timers whichever of their tests comes first."""
    if item.get_closest_marker("heavy") or os.environ.get("KITH_SOAK"):  # these have the machine to themselves
        return False
    names = unittest.defaultTestLoader.getTestCaseNames(item.cls) if shares_nodes(item.cls) else [item.name]
    tests = [item.cls, *(getattr(item.cls, name) for name in names)]
    return not PATIENT_SUITES.isdisjoint(item.path.parents) and not any(map(timers.is_marked, tests))


# In the environment it reaches every node, also one that `kith start` or a shell of the manual starts.
@pytest.hookimpl(tryfirst=True)
def pytest_runtest_setup(item: pytest.Function) -> None:
    if is_patient(item):
        os.environ[timers.VARIABLE] = str(timers.PATIENCE_SECONDS)
    else:
        os.environ.pop(timers.VARIABLE, None)
