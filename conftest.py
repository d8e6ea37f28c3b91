"""Loads the plugins with which pytest runs the process tests."""

pytest_plugins = [
    "runner.choice",
    "runner.contract",
    "runner.environment",
    "runner.imports",
    "runner.interrupts",
    "runner.renewal",
    "runner.results",
    "runner.timers",
    "runner.unittest_support",
]
