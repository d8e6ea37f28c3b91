"""--results FILE: each test's verdict, time and reason to fail, in the form that tools/dev/summary.py adds up."""

import json
import pathlib
import sys
from typing import Any

import pytest

from harness.again import variables_of_the_run

# A test has the worst verdict of its set-up, its call and its clean-up.
VERDICTS = {"passed": "ok", "skipped": "skip", "failed": "FAILED"}
WORSE = list(VERDICTS.values()).index


def reason_of(report: pytest.TestReport | pytest.CollectReport) -> str:
    crash = getattr(report.longrepr, "reprcrash", None)  # only an exception has one
    return str(crash.message) if crash else report.longreprtext.rpartition("\n")[2]


class Results:
    def __init__(self, config: pytest.Config) -> None:
        self._config = config
        self._variables = variables_of_the_run()
        self._results: dict[str, dict[str, Any]] = {}

    def _add(self, report: pytest.TestReport | pytest.CollectReport, seconds: float) -> None:
        name = report.nodeid.partition("@")[0]  # xdist appends the group
        result = self._results.setdefault(name, {"name": name, "verdict": "ok", "seconds": 0})
        result["verdict"] = max(result["verdict"], VERDICTS[report.outcome], key=WORSE)
        result["seconds"] += seconds
        if report.failed:
            result.setdefault("reason", reason_of(report))
            log = report.longreprtext + "".join(f"\n--- {title} ---\n{text}" for title, text in report.sections)
            result["log"] = f"{result.get('log', '')}{log}\n"
            if isinstance(report, pytest.TestReport):  # a file that cannot be imported has lost no race
                # The clean-up of a class is charged to its last test, whichever test has made it fail.
                result["again"] = self._command_for(name.rpartition("::")[0] if report.when == "teardown" else name)
            # At once, since a run takes minutes and CI may not wait for its end.
            terminal = self._config.pluginmanager.get_plugin("terminalreporter")
            terminal.write_line(f"\nFAILED {name}\n{log}")
            terminal.flush()

    def _command_for(self, name: str) -> list[str]:
        options = [f"--bin={self._config.getoption('bin')}", "-m", self._config.getoption("markexpr")]
        if (timeout := self._config.getoption("timeout")) is not None:
            options.append(f"--timeout={timeout:g}")
        return ["env", *self._variables, sys.executable, "-m", "pytest", "-q", *options, name]

    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        self._add(report, report.duration)

    def pytest_collectreport(self, report: pytest.CollectReport) -> None:
        if not report.passed:
            self._add(report, 0)

    def pytest_sessionfinish(self, session: pytest.Session) -> None:
        results = list(self._results.values())
        # A worker that dies ends the run. If its test then passes alone, the others must not count as passed with it.
        if (missing := session.testscollected - sum("::" in name for name in self._results)) > 0:
            results.append({"name": f"the run ended before {missing} of its tests", "verdict": "FAILED", "seconds": 0})
        self._config.getoption("results").write_text(json.dumps(results))


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.getgroup("kith").addoption(
        "--results",
        type=pathlib.Path,
        metavar="FILE",
        help="write each test's verdict and time there, and print failures at once",
    )


def pytest_configure(config: pytest.Config) -> None:
    if config.getoption("results") and not hasattr(config, "workerinput"):
        config.pluginmanager.register(Results(config))
