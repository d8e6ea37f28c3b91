"""Nodes that run with the configuration of release 0.5.0, which is that of 0.4.0 at level 0.5."""

import scene_0_4_0
from archives import Fixture


class Scene(scene_0_4_0.Scene):
    fixture = Fixture("0.5.0")


class AtLevel05:
    """Goes before a TestCase of release 0.4.0, whose checks then run on this release's state."""

    scene_class, level = Scene, "0.5"
