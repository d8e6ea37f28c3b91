"""A failed test leaves nothing to the rest of its class."""

from harness.renewal import pytest_runtest_logreport, pytest_runtest_setup, pytest_runtest_teardown

__all__ = ["pytest_runtest_logreport", "pytest_runtest_setup", "pytest_runtest_teardown"]
