"""The newest compatibility level, as the program knows it."""

import functools
import json

from .process import run_tool
from .testing import program


@functools.cache
def newest_level() -> str:
    schema = json.loads(run_tool([program(), "config", "schema"]))
    return str(schema["properties"]["compatibility"]["anyOf"][0]["enum"][-1])
