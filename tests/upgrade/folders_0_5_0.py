"""The nodes of folders_0_4_0 at level 0.5: 0.5.0/alone and bereft."""

import folders_0_4_0
from archives import Fixture


class Alone(folders_0_4_0.Alone):
    fixture, level = Fixture("0.5.0/alone"), "0.5"


class Bereft(folders_0_4_0.Bereft):
    fixture, level = Fixture("0.5.0/bereft"), "0.5"
