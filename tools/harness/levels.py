"""The newest compatibility level, as the program knows it."""

import functools
import json
import pathlib

from .process import run_tool
from .testing import program


@functools.cache
def newest_level(kith: pathlib.Path | None = None) -> str:
    schema = json.loads(run_tool([kith or program(), "config", "schema"]))
    return str(schema["properties"]["compatibility"]["anyOf"][0]["enum"][-1])
