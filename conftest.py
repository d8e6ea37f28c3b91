"""Loads the plugins with which pytest runs the process tests."""

pytest_plugins = [
    "harness.renewal",
    "runner.choice",
    "runner.contract",
    "runner.environment",
    "runner.imports",
    "runner.interrupts",
    "runner.results",
    "runner.unittest_support",
]
