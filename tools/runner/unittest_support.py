"""What unittest reports and pytest 7 would miss: subtests, and the clean-ups of a class. Also the nodes' logs."""

import inspect
import unittest
from typing import Any, Iterator

import pytest
from harness.process import Run


@pytest.fixture(autouse=True, scope="class")
def class_cleanups(request: pytest.FixtureRequest) -> Iterator[None]:
    """A sanitizer's report on a shared node is the error of such a clean-up. This fixture ends after tearDownClass."""
    yield
    case = request.cls
    errors = list(getattr(case, "tearDown_exceptions", []))
    case.doClassCleanups()  # pytest leaves them undone when setUpClass has timed out
    errors += case.tearDown_exceptions
    if errors:
        raise BaseExceptionGroup(f"the clean-up of {case.__name__} failed", [error[1] for error in errors])


@pytest.hookimpl(tryfirst=True)
def pytest_pycollect_makeitem(collector: pytest.Module, name: str, obj: Any) -> None:
    """Refuses what looks like a test, but would be left out or would pass without running."""
    if inspect.isclass(obj) and issubclass(obj, unittest.TestCase):
        awaits = issubclass(obj, unittest.IsolatedAsyncioTestCase)
        for method in unittest.defaultTestLoader.getTestCaseNames(obj):
            test = getattr(obj, method)
            if inspect.isgeneratorfunction(test) or (inspect.iscoroutinefunction(test) and not awaits):
                raise collector.CollectError(f"{name}.{method} would never run: write it without async and yield")
    elif name.startswith(("test_", "Test")) and getattr(obj, "__module__", None) == collector.module.__name__:
        raise collector.CollectError(f"{name} would never run: a test is a method of a unittest.TestCase")


def pytest_itemcollected(item: Any) -> None:
    """The item is unittest's result object. With addSubTest, all subtests run, and a failure names its subtest."""

    def add_subtest(test: unittest.TestCase, subtest: unittest.TestCase, error: Any) -> None:
        if error:
            error[1].add_note(f"in the subtest {subtest}")
            add_error(test, error)
            # After a timeout there is no timer left for the other subtests.
            item.failfast = isinstance(error[1], pytest.fail.Exception)

    def add_error(test: unittest.TestCase, error: Any) -> None:
        if not hasattr(item, "has_failed"):
            item.has_failed = True
            item._excinfo = []  # a failure outranks a skipped subtest
            # The logs are read now, for the test's clean-up deletes them.
            if tails := "".join(run.tails() for run in Run.open):
                item.add_report_section("call", "logs", tails)
        type(item).addError(item, test, error)

    def add_skip(test: unittest.TestCase, reason: str) -> None:
        # pytest would report a second outcome in place of an error in the clean-up of the class.
        if not item._excinfo:
            type(item).addSkip(item, test, reason)

    item.addSubTest, item.failfast = add_subtest, False
    item.addError = item.addFailure = item.addExpectedFailure = add_error
    item.addSkip = add_skip
