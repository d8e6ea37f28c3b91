"""For tests of configuration keys. A key is named by its steps, such as ("apps", 0, "name")."""

import copy
import functools
import json
import operator
import subprocess
from collections.abc import Iterable, Sequence
from typing import Any

from .process import Run
from .testing import program

Change = tuple[Sequence[str | int], Any]


def run_changed(
    run: Run, config: Any, command: Sequence[str], changes: Iterable[Change] = ()
) -> subprocess.CompletedProcess[str]:
    """Runs kith on the configuration, with the value at each of the steps replaced, or removed if it is None."""
    config = copy.deepcopy(config)
    for steps, value in changes:
        parent = functools.reduce(operator.getitem, steps[:-1], config)
        parent[steps[-1]] = value
        if value is None:
            del parent[steps[-1]]
    path = run.path("kith.yaml", json.dumps(config, indent=1), 0o600)
    return subprocess.run([program(), *command, "-c", path], capture_output=True, text=True, timeout=60)
