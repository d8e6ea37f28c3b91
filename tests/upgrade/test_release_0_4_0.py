"""Today's program opens the state that release 0.4.0 left."""

import unittest

import folders_0_4_0
import test_release_0_3_0 as earlier
from harness.process import wait_until
from kept_0_2_0 import as_far_as
from kept_0_4_0 import KeptFiles, KeptInBackups, KeptInRows

VERSION_KINDS = ("27", "36")
NO_BACKUPS = "this node has a database, but no backup schedule"


class TheStateOfRelease040(KeptFiles, earlier.TheStateOfRelease030):
    pass


class AnExportOfRelease040(KeptInRows, earlier.AnExportOfRelease030):
    """At level 0.4 an import leaves the versions of the configuration out, so one is applied."""

    @classmethod
    def fill(cls):
        super().fill()
        cls.node.apply("/echo/applied")

    def test_every_row_is_imported(self):
        own = {"cluster_id": self.node.status()["cluster_id"]}
        known = [row | own for row in self.left["export"] if row["kind"] not in VERSION_KINDS]
        self.assertEqual(as_far_as(known, self.export), known)

    test_the_version_that_was_rolled_back_to_runs = None


class ABackupOfRelease040(KeptInBackups, earlier.ABackupOfRelease030):
    pass


class ANodeOfRelease040WithoutACluster(earlier.ANodeOfRelease030WithoutACluster):
    scene_class, warnings = folders_0_4_0.Alone, [NO_BACKUPS, *earlier.ANodeOfRelease030WithoutACluster.warnings]


class AClusterOfRelease040ThatHasLostAMember(earlier.KeptFolder, unittest.TestCase):
    scene_class, warnings = folders_0_4_0.Bereft, [NO_BACKUPS]

    @classmethod
    def settle(cls):
        cls.roster = cls.node.roster()
        cls.early_reply = cls.web.post("/oauth2/introspect", token=cls.tokens["live"]["access_token"])
        cls.node.ask("forget", "second")
        wait_until(lambda: cls.web.userinfo(cls.tokens["live"]["access_token"]).status != 503, 60, "grants are served")
        # The member has crashed, so the next round of copying notes that its last usage may be lost.
        wait_until(lambda: "usage_cut_short" in str(cls.node.admin.get("/incidents")), 60, cls.node.status, every=0.2)
        cls.node.ask("acknowledge", "usage_cut_short")
        # The voters on limits follow the roster a moment later.
        wait_until(lambda: "second" not in str(cls.node.status()["warnings"]), 60, cls.node.status, every=0.2)

    def test_grants_wait_for_the_member_until_it_is_forgotten(self):
        self.assertEqual(self.early_reply.status, 503)

    def test_it_keeps_the_clusters_id_and_the_crashed_member_on_its_roster(self):
        self.assertEqual(sorted(self.left["roster"]), ["first", "second"])
        self.assertEqual(self.roster, self.left["roster"])
        self.assertEqual(self.node.status()["cluster_id"], self.left["cluster id"])

    def test_it_reports_the_crashed_members_usage_from_its_copy(self):
        entries = self.node.admin.get("/usage/log")["entries"]
        self.assertEqual([entry["node_id"] for entry in entries if entry["model"] == "stand-in"], ["second"])
