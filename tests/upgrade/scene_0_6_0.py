"""Nodes of release 0.6.0 whose files were written by hand: the configurations of 0.5.0 and of 0.3.0."""

import folders_0_4_0
import scene_0_3_0
import scene_0_4_0
from archives import Fixture


class Scene(scene_0_4_0.Scene):
    fixture, has_working_copy = Fixture("0.6.0"), True


class AtLevel06:
    """Goes before a TestCase of release 0.4.0, whose checks then run on this release's state."""

    scene_class, level = Scene, "0.6"


class Unleveled(scene_0_3_0.Scene):
    """Neither its file nor its stored revisions have the line `compatibility`, so the release ran it at level 0.3."""

    fixture = Fixture("0.6.0/unleveled")


class Alone(folders_0_4_0.Alone):
    fixture, level = Fixture("0.6.0/alone"), "0.6"


class Bereft(folders_0_4_0.Bereft):
    fixture, level = Fixture("0.6.0/bereft"), "0.6"
