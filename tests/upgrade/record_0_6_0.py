#!/usr/bin/env python3
"""Records the state, the names and the examples of release 0.6.0 anew. Its argument is that release's program.

It needs root, for a network namespace in which port 8080 is free, and Debian's oathtool, pebble and dnsmasq-base.
"""

import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "tools"))

import use_0_3_0  # noqa: E402
from archives import begin_anew, repack, unpacked  # noqa: E402
from recording import (  # noqa: E402
    confine,
    program_of,
    record_examples,
    record_folder,
    record_journey,
    record_state,
    record_surface,
)
from scene_0_6_0 import Alone, Bereft, Scene, Unleveled  # noqa: E402
from use_0_4_0 import use  # noqa: E402
from use_0_6_0 import JOURNEYS  # noqa: E402

COMMIT = "d14315555"


def main() -> None:
    program = program_of(COMMIT)
    confine()
    begin_anew("0.6.0")
    Scene.configuration().write_text(unpacked("0.5.0/kith.yaml").read_text().replace('"0.5"', '"0.6"'))
    Unleveled.fixture.mkdir()
    Unleveled.configuration().write_text(unpacked("0.3.0/kith.yaml").read_text())
    record_examples(program, COMMIT, Scene.fixture)
    record_state(program, Scene, use)
    record_state(program, Unleveled, use_0_3_0.use)
    record_surface(program, Scene, use)
    for scene_class in (Alone, Bereft):
        record_folder(program, scene_class)
    for journey_class in JOURNEYS:
        record_journey(program, journey_class)
    repack("0.6.0")


if __name__ == "__main__":
    main()
