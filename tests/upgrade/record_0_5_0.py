#!/usr/bin/env python3
"""Records the state of release 0.5.0 anew. Its argument is that release's program.

It needs root, for a network namespace in which port 8080 is free, and Debian's oathtool, pebble and dnsmasq-base.
"""

import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "tools"))

import folders_0_5_0  # noqa: E402
from archives import repack  # noqa: E402
from recording import confine, program_of, record_folder, record_journey, record_state  # noqa: E402
from scene_0_5_0 import Scene  # noqa: E402
from use_0_4_0 import use  # noqa: E402
from use_0_5_0 import JOURNEYS  # noqa: E402


def main() -> None:
    program = program_of("4004e84a")
    confine()
    record_state(program, Scene, use)
    for scene_class in (folders_0_5_0.Alone, folders_0_5_0.Bereft):
        record_folder(program, scene_class)
    for journey_class in JOURNEYS:
        record_journey(program, journey_class)
    repack("0.5.0")


if __name__ == "__main__":
    main()
