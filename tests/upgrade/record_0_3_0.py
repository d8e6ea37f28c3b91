#!/usr/bin/env python3
"""Writes all of 0.3.0/ but its configurations anew. KITH_0_3_0_BIN has to be the program of release 0.3.0.

It needs root, for a network namespace in which port 8080 is free, and Debian's pebble and dnsmasq-base.
"""

import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "tools"))

import folders_0_3_0  # noqa: E402
import scene_0_2_0  # noqa: E402
from recording import confine, program_of, record_folder, record_state, record_surface  # noqa: E402
from scene_0_3_0 import Scene  # noqa: E402
from surface_0_3_0 import OF_A_NODE, OF_THE_PROGRAM  # noqa: E402
from use_0_3_0 import use  # noqa: E402


def main() -> None:
    program = program_of(Scene)
    confine()
    record_state(program, Scene, use)
    record_surface(program, Scene, use, OF_THE_PROGRAM + OF_A_NODE, [scene_0_2_0.Scene])
    for scene_class in (folders_0_3_0.Alone, folders_0_3_0.Unjournaled):
        record_folder(program, scene_class)


if __name__ == "__main__":
    main()
