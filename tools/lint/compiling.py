"""The compiler's flags for each C++ file, from a build folder that was configured without batches."""

import json
import os
import pathlib
import shlex


def relative(path: str) -> str:
    """From the current folder for what is inside it, through links; absolute for the rest."""
    return os.path.realpath(path).removeprefix(os.getcwd() + os.sep)


def flags_by_file(build: pathlib.Path) -> dict[str, list[str]]:
    """Each file's compiler and flags, without its input and output. Generated files and libraries are left out."""
    flags = {}
    for entry in json.loads((build / "compile_commands.json").read_text()):
        name, words = relative(entry["file"]), shlex.split(entry["command"])
        if name.endswith(".cpp") and not name.startswith(("/", "build/")):
            flags[name] = words[: words.index("-o")]
    return flags
