"""Today's program opens the state that release 0.6.0 left, and offers all that it offered."""

import unittest

import kept_0_3_0
import kept_0_6_0 as kept
import scene_0_6_0
import takeover
import test_release_0_4_0 as earlier
import test_release_0_5_0
import use_0_6_0
from example_settings import settings
from harness.testing import program
from kept_0_5_0 import FromTheFiles
from scene_0_6_0 import AtLevel06, Scene
from surface import OF_A_NODE, OF_THE_PROGRAM, missing, surface
from use_0_4_0 import use


class TheStateOfRelease060(AtLevel06, earlier.TheStateOfRelease040):
    pass


class AnExportOfRelease060(AtLevel06, earlier.AnExportOfRelease040):
    pass


class ABackupOfRelease060(AtLevel06, earlier.ABackupOfRelease040):
    pass


class AFileOfRelease060WithoutALevel(takeover.FromTheFiles, kept_0_3_0.KeptFiles, unittest.TestCase):
    scene_class = scene_0_6_0.Unleveled


class ANodeOfRelease060WithoutACluster(earlier.ANodeOfRelease040WithoutACluster):
    scene_class = scene_0_6_0.Alone


class AClusterOfRelease060ThatHasLostAMember(earlier.AClusterOfRelease040ThatHasLostAMember):
    scene_class = scene_0_6_0.Bereft


class ProtectOfRelease060(FromTheFiles, kept.KeptProtect, unittest.TestCase):
    pass


class CompanyOfRelease060(FromTheFiles, kept.KeptCompany, unittest.TestCase):
    pass


class ModelsOfRelease060(FromTheFiles, kept.KeptModels, unittest.TestCase):
    pass


class ToolsOfRelease060(FromTheFiles, kept.KeptTools, unittest.TestCase):
    pass


class SessionsOfRelease060(FromTheFiles, kept.KeptSessions, unittest.TestCase):
    """A single node has waiting approvals only in memory (docs/guides/mcp-control.md), so its files have none."""

    @classmethod
    def take_over(cls, journey):
        left = super().take_over(journey)
        del left["reports"]["/mcp-approvals"]
        return left

    test_a_waiting_call_can_be_approved_and_then_runs_once = None


class GrowOfRelease060(FromTheFiles, kept.KeptGrow, unittest.TestCase):
    pass


class RestoresOfRelease060(test_release_0_5_0.RestoresOfRelease050):
    rehearsal = use_0_6_0.Rehearsal


class TheExamplesOfRelease060(unittest.TestCase):
    maxDiff = None

    def test_every_setting_has_its_value(self):
        recorded = Scene.recorded("examples.json")
        self.assertEqual(len(recorded), len(list(Scene.fixture.glob("**/examples/**/*.yaml"))))
        for name, known in recorded.items():
            with self.subTest(name):
                self.assertGreater(len(known), 50)
                self.assertEqual(sorted(set(known) - set(settings(program(), Scene.fixture / name))), [])


class TheSurfaceOfRelease060(unittest.TestCase):
    maxDiff = None

    def setUp(self):
        scene = self.enterContext(Scene())
        self.run_, self.node = scene.run, scene.node(program())

    def test_the_program_has_every_key_default_command_flag_and_rule(self):
        self.assertEqual(missing(Scene.recorded("surface.json"), surface(self.node, OF_THE_PROGRAM)), {})

    def test_a_fresh_node_takes_the_same_requests_and_offers_every_name(self):
        use(self.node.start())
        self.assertEqual(missing(Scene.recorded("surface.json"), surface(self.node, OF_A_NODE)), {})
