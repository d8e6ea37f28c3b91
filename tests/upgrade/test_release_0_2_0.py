"""Today's program opens the state that release 0.2.0 left."""

import unittest

from harness.testing import program
from kept_0_2_0 import KeptFiles, as_far_as
from scene_0_2_0 import Scene
from takeover import FromTheFiles
from use_0_2_0 import exported_rows, import_rows


class TheStateOfRelease020(FromTheFiles, KeptFiles, unittest.TestCase):
    pass


class AUserOfRelease020(unittest.TestCase):
    def test_one_without_a_record_is_disabled_by_name_though_a_hook_has_added_to_the_session(self):
        scene = self.enterContext(Scene())
        self.run_, (node, left) = scene.run, scene.resume(program())
        disabled = node.command("users", "disable", "alice")
        self.assertEqual(disabled.returncode, 0, disabled.stderr)
        self.assertIsNone(node.who(left["cookies"]))


class AFreshNodeAfterRelease020(unittest.TestCase):
    maxDiff = None

    def setUp(self):
        scene = self.enterContext(Scene())
        self.run_, self.node = scene.run, scene.node(program()).start()

    def test_it_imports_the_export(self):
        left = Scene.recorded("left.json")
        import_rows(self.node, left["export"])
        self.assertEqual(as_far_as(left["export"], exported_rows(self.node)), left["export"])
        statuses = [self.node.call_model(left["keys"][name]).status for name in ("live", "deactivated")]
        self.assertEqual(statuses, [200, 401])
