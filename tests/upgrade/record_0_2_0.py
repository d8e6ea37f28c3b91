#!/usr/bin/env python3
"""Records the state of release 0.2.0 anew. Its argument is that release's program."""

import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "tools"))

from archives import repack  # noqa: E402
from recording import keep, program_of  # noqa: E402
from scene_0_2_0 import OPENED_AT, RECORDED_AT, Scene  # noqa: E402
from use_0_2_0 import use  # noqa: E402


def main() -> None:
    program = program_of("65ed2af8")
    with Scene(RECORDED_AT) as scene:
        node = scene.node(program).start()
        keep(node, use(node), OPENED_AT)
    repack("0.2.0")


if __name__ == "__main__":
    main()
