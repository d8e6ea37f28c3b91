"""Today's program opens the state that release 0.2.0 left, and offers all that it offered."""

import json
import unittest

from harness.testing import program
from kept_0_2_0 import KeptFiles, as_far_as
from scene_0_2_0 import Node, Scene, recorded
from surface import surface
from use_0_2_0 import exported_rows, use


class TheStateOfRelease020(KeptFiles, unittest.TestCase):
    @classmethod
    def take_over(cls, scene):
        return Node(scene, program(), with_state=True).start(), recorded("left.json")


class AUserOfRelease020(unittest.TestCase):
    def test_one_without_a_record_is_disabled_by_name_though_a_hook_has_added_to_the_session(self):
        scene = self.enterContext(Scene())
        self.run_, node = scene.run, Node(scene, program(), with_state=True).start()
        disabled = node.command("users", "disable", "alice")
        self.assertEqual(disabled.returncode, 0, disabled.stderr)
        self.assertIsNone(node.who(recorded("left.json")["cookies"]))


class AFreshNodeAfterRelease020(unittest.TestCase):
    maxDiff = None

    def setUp(self):
        scene = self.enterContext(Scene())
        self.run_, self.node = scene.run, Node(scene, program()).start()

    def test_it_takes_the_same_requests_and_offers_every_name(self):
        use(self.node)
        offered = surface(self.node)
        for part, names in recorded("surface.json").items():
            with self.subTest(part):
                self.assertEqual(sorted(set(names) - set(offered[part])), [])

    def test_it_imports_the_export(self):
        left = recorded("left.json")
        self.node.admin.call("POST", "/import", "".join(json.dumps(row) + "\n" for row in left["export"]).encode())
        self.assertEqual(as_far_as(left["export"], exported_rows(self.node)), left["export"])
        statuses = [self.node.call_model(left["keys"][name]).status for name in ("live", "deactivated")]
        self.assertEqual(statuses, [200, 401])
