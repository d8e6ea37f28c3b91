"""Hooks of pytest that give the rest of a class a new scene after one of its tests has failed.

A test that fails halfway may leave a node stopped or a row changed, and a setUpClass that loses a race would fail
every test of its class. Either would turn one failure into many, and hide which one was the cause.
"""

import collections
from typing import Any

# A class that fails more often is broken, and a start for each of its tests would only take time.
MOST_RENEWALS = 3

_failed: set[str] = set()
_renewals: collections.Counter[type] = collections.Counter()
_first_attributes: dict[type, dict[str, Any]] = {}


def _restore_attributes(case: type) -> None:
    """Scenes keep their peers in attributes of the class, and tests change a node's settings there."""
    first, present = _first_attributes[case], dict(vars(case))
    for name in present.keys() - first.keys():
        delattr(case, name)
    for name, value in first.items():
        if present.get(name) is not value:
            setattr(case, name, value)


def pytest_runtest_setup(item: Any) -> None:
    _first_attributes.setdefault(item.cls, dict(vars(item.cls)))


def pytest_runtest_logreport(report: Any) -> None:
    if report.failed:
        _failed.add(report.nodeid)


def pytest_runtest_teardown(item: Any, nextitem: Any) -> None:
    is_followed = nextitem is not None and nextitem.parent is item.parent
    if item.nodeid not in _failed or not is_followed or _renewals[item.cls] == MOST_RENEWALS:
        return
    _renewals[item.cls] += 1
    try:
        # pytest has no public way to end a class early. It sets the class up again for the next test.
        item.session._setupstate.teardown_exact(item.parent.parent)
    finally:
        _restore_attributes(item.cls)
