"""What one decision of a Rego policy costs: in Kith, and in an OPA server. For the benchmark of the MCP gateway.

Both parse the input from JSON, evaluate the policy and write the result as JSON. The server also speaks HTTP, which is
what a gateway that asks it has to pay for; the CPU of its client is not counted.
"""

import http.client
import json
import pathlib
import resource
import statistics
import subprocess
import unittest
from typing import Any, Optional

from harness.cpu import cpu_ns
from harness.peers import conda_package
from harness.process import Failure, Run, wait_until

OPA = "opa=1.17.0"


def _children_cpu_seconds() -> float:
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def _kith_decides(run: Run, kith: pathlib.Path, policy: pathlib.Path, document: Any, count: int) -> tuple[float, Any]:
    """The CPU seconds of the whole process, and its last result."""
    inputs = run.path("inputs", (json.dumps(document) + "\n") * count)
    before = _children_cpu_seconds()
    output = subprocess.check_output([kith, "policy", "test", policy, "--input", inputs], timeout=120)
    return _children_cpu_seconds() - before, json.loads(output.splitlines()[-1])


def _opa_cpu_us(run: Run, policy: pathlib.Path, document: Any, expected: Any, count: int, rounds: int) -> float:
    port = run.ports.next()
    options = ["--server", "--addr", f"127.0.0.1:{port}", "--skip-version-check", "--log-level", "error"]
    server = run.process("opa", [conda_package(OPA) / "opa", "run", *options, policy])
    server.start()
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=10)
    body = json.dumps({"input": document}).encode()

    def decide() -> Any:
        try:
            connection.request("POST", "/v1/data/orchestrator/result", body, {"Content-Type": "application/json"})
            return json.loads(connection.getresponse().read())
        except OSError:
            connection.close()
            return None

    wait_until(lambda: decide() is not None, 30, server.tail)
    figures = []
    for _ in range(rounds):
        before = cpu_ns(server.pid)
        if any(decide() != expected for _ in range(count)):
            raise Failure(f"OPA decides {decide()}, and Kith {expected}")
        figures.append((cpu_ns(server.pid) - before) / 1e3 / count)
    connection.close()
    return statistics.median(figures)


def policy_cpu_us(
    kith: pathlib.Path, policy: pathlib.Path, document: Any, small: bool = False
) -> tuple[float, Optional[float]]:
    """Microseconds of CPU for a decision on the input `document`: ours, and OPA's (None without micromamba)."""
    count, rounds = (1000, 1) if small else (40_000, 5)
    with Run() as run:
        figures = []
        for _ in range(rounds):
            start, result = _kith_decides(run, kith, policy, document, 1)
            figures.append(1e6 * (_kith_decides(run, kith, policy, document, count + 1)[0] - start) / count)
        try:
            return statistics.median(figures), _opa_cpu_us(run, policy, document, result, count // 20, rounds)
        except unittest.SkipTest:
            return statistics.median(figures), None
