"""What a failed test needs of its run's environment, to run again in the same way (tools/dev/retry.py)."""

import os
import re

from .loopback import OUTER

DECISIVE = re.compile(r"KITH_\w+|GTEST_FILTER|[A-Z]+SAN_OPTIONS")


def variables_of_the_run() -> list[str]:
    """Lists them as arguments of `env`. The namespace that a run has left ends with the run."""
    return [f"{name}={value}" for name, value in os.environ.items() if DECISIVE.fullmatch(name) and name != OUTER]
