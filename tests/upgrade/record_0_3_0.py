#!/usr/bin/env python3
"""Writes the archive of release 0.3.0 anew, but for its configurations. The argument is that release's program.

It needs root, for a network namespace in which port 8080 is free, and Debian's pebble and dnsmasq-base.
"""

import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "tools"))

import folders_0_3_0  # noqa: E402
from archives import repack  # noqa: E402
from recording import confine, program_of, record_folder, record_state  # noqa: E402
from scene_0_3_0 import Scene  # noqa: E402
from use_0_3_0 import use  # noqa: E402


def main() -> None:
    program = program_of("8335f0d5")
    confine()
    record_state(program, Scene, use)
    for scene_class in (folders_0_3_0.Alone, folders_0_3_0.Unjournaled):
        record_folder(program, scene_class)
    repack("0.3.0")


if __name__ == "__main__":
    main()
