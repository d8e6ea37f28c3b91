"""The previous release, from which a running node or cluster can be upgraded."""

import os
import pathlib
import unittest

VERSION, COMMIT = "0.6.0", "d14315555"
VARIABLE = "KITH_PREVIOUS_BIN"

needs_previous = unittest.skipUnless(os.environ.get(VARIABLE), f"{VARIABLE} names no program")


def previous_program():
    return pathlib.Path(os.environ[VARIABLE]).resolve()
