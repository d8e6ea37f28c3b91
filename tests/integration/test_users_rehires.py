"""The rule for rehires, which is the default at level 0.4, across backups, new keys, an absent node and regions."""

import dataclasses
import json

from drill.features import scim
from drill.operations.roots import answer_leak
from regions_scene import SceneTest, eventually, make_group, provision, sees

# Each leaver's name goes to a SCIM user with this externalId. All leavers had "left-NAME".
NEXT_IDS = {"ida": "newcomer", "lou": "left-lou", "max": "rehired"}


class RehireTest(SceneTest):
    def open(self, topology, sites=None, **reach):
        self.scene = self.make_scene(topology, sites=sites, features=("groups",))
        self.scene.topology = dataclasses.replace(self.scene.topology, reach=reach)
        self.scene.open()
        return self.scene.nodes[0], self.scene.nodes[-1]

    def access(self, node, subject, name):
        """None without a login, else the status at the app of the group admins."""
        cookie = self.scene.log_in(node, subject, email=f"{name}@corp.test", groups=[])
        return cookie and sees(node, cookie, "/admins")

    def hire(self, node, home=None):
        """The ids of the SCIM users at `node`, who log in at `home`."""
        users = [provision(node, f"{name}@corp.test", externalId=f"left-{name}") for name in NEXT_IDS]
        if home:
            eventually(lambda: f"users: {len(users)}" in home.command("users", "scim").stdout, "they have not spread")
        for name in NEXT_IDS if home else ():
            self.assertEqual(self.access(home, f"s-{name}", name), 403)
            eventually(lambda: f"s-{name}" in str(home.api("GET", "/audit/log?search=linked")), "there is no link")
        return users

    def replace(self, node, users):
        for user in users:
            scim.send(node, "DELETE", f"/Users/{user}")
        users = [provision(node, f"{name}@corp.test", externalId=next_id) for name, next_id in NEXT_IDS.items()]
        make_group(node, "admins", *users)

    def assert_rule(self, *nodes):
        """The rehire with the same externalId and the one who was readmitted are in, and the leaver is out."""
        for node in nodes:
            for name in ("lou", "max"):
                eventually(lambda: self.access(node, f"s-{name}", name) == 200, f"{name} stays out at {node}")
            self.assertIsNone(self.access(node, "s-ida", "ida"), node)

    def assert_newcomer(self, *nodes):
        for node in nodes:
            eventually(lambda: self.access(node, "s-newcomer", "ida") == 200, f"the newcomer stays out at {node}")
        self.assert_rule(*nodes)


class ThreeNodes(RehireTest):
    def test_it_outlasts_an_absence_an_older_backup_new_keys_and_the_loss_of_all_disks(self):
        here, away = self.open("active-active")
        scene, earlier, later = self.scene, here.folder / "earlier.db", here.folder / "later.db"
        users = self.hire(here, here)
        here.command("backup", earlier)
        scene.stop(away, in_order=False)
        self.replace(here, users)
        self.assertIsNone(self.access(here, "s-max", "max"))
        here.command("users", "readmit", "max@corp.test")
        scene.start(away)
        scene.settle()
        self.assert_rule(away)

        for flags in ([], ["--overwrite"]):
            away.command("restore", earlier, *flags)
            self.assert_rule(away, here)

        answer_leak(scene, here)
        self.assert_rule(here, away)

        here.command("backup", later)
        scene.stop_all(in_order=False)
        for node in scene.nodes:
            scene.empty_disk(node)
        scene.start(*scene.nodes)
        scene.settle()
        for backup in (earlier, later):
            here.command("restore", backup)
        self.assert_rule(away, here)
        self.assert_newcomer(away, here)


class TwoRegions(RehireTest):
    def test_with_common_rows_it_holds_for_who_has_logged_in_at_the_other_region(self):
        here, there = self.open("regions", ["a", "b"], storage={"cluster": {"name": "world"}})
        self.replace(here, self.hire(here, there))
        eventually(lambda: there.try_command("users", "readmit", "max@corp.test").returncode == 0, "max is unknown")
        self.assert_rule(there, here)
        self.assert_newcomer(there, here)

    def test_a_region_that_has_never_seen_the_leaver_gives_them_nothing_of_the_newcomer(self):
        here, there = self.open("regions", ["a", "b"])
        users = {here: self.hire(here, here), there: self.hire(there)}
        for node in (here, there):
            self.replace(node, users[node])
        # This waits for the other region, which then also has the statuses before it.
        said = here.command("users", "disable", "nobody", "--connector", "corp", "-o", "json")
        self.assertTrue(json.loads(said.stdout)["confirmed"])
        here.command("users", "readmit", "max@corp.test")
        self.assert_rule(here, there)
        self.assert_newcomer(there, here)
