"""Regions of release 0.3.0 and of today, and the copies that the release has spread. Needs KITH_0_3_0_BIN."""

import dataclasses

from harness.testing import program
from regions_scene import SceneTest, eventually, stored_text
from release import needs_program
from scene_0_3_0 import Scene


@needs_program(Scene.variable)
class MixedRegions(SceneTest):
    def test_disables_cross_both_ways_during_the_upgrade_and_a_purge_follows_it(self):
        scene = self.make_scene("regions", sites=["a", "b"], level="", features=(), kith=Scene.released_program())
        scene.topology = dataclasses.replace(scene.topology, reach={"users": {"cluster": {"name": "site"}}})
        scene.open()
        eu, us = scene.nodes

        def upgrade(node):
            node.install(program().resolve())
            scene.restart_in_place(node)
            scene.settle()

        scene.log_in(eu, "ingeborg")
        eventually(lambda: "ingeborg@corp.test" in stored_text(us), "the release keeps her at home")
        upgrade(eu)
        for name, home, abroad in (("leopold", eu, us), ("madison", us, eu)):
            scene.log_in(home, name)
            self.assertEqual(home.try_command("users", "disable", name).returncode, 0)
            self.assertNotIn(f"{name}@", stored_text(abroad))
            self.assertIsNone(scene.log_in(abroad, name))
        self.assertIn("b still shares its users", eu.try_command("users", "purge").stderr)

        upgrade(us)
        scene.log_in(eu, "ingeborg")
        eu.command("users", "purge")
        self.assertNotIn("ingeborg", stored_text(us))
        self.assertIn("ingeborg", stored_text(eu))
        self.assertEqual(scene.subject(us, "inge", "id-ingeborg"), "ingeborg")
