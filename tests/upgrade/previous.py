"""The previous release, from which a running node or cluster can be upgraded."""

import os
import pathlib
import unittest

# tools/dev/build.sh reads the commit from this line.
VERSION, COMMIT = "0.6.0", "d14315555"
VARIABLE = "KITH_PREVIOUS_BIN"


def needs_previous(test):
    """Marks a test or a class for the parts that have the release's program. `./dev test` leaves it out."""
    test.previous_because = "it runs the previous release"
    return unittest.skipUnless(os.environ.get(VARIABLE), f"{VARIABLE} names no program")(test)


def previous_program():
    return pathlib.Path(os.environ[VARIABLE]).resolve()
