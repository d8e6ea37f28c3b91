"""Today's program opens the state that release 0.5.0 left."""

import shutil
import unittest

import folders_0_5_0
import kept_0_5_0 as kept
import test_release_0_4_0 as earlier
from harness.process import wait_until
from harness.testing import program
from journeys_0_5_0 import CLUSTER_FILE
from scene_0_5_0 import AtLevel05
from use_0_5_0 import Rehearsal


class TheStateOfRelease050(AtLevel05, earlier.TheStateOfRelease040):
    pass


class AnExportOfRelease050(AtLevel05, earlier.AnExportOfRelease040):
    pass


class ABackupOfRelease050(AtLevel05, earlier.ABackupOfRelease040):
    pass


class ANodeOfRelease050WithoutACluster(earlier.ANodeOfRelease040WithoutACluster):
    scene_class = folders_0_5_0.Alone


class AClusterOfRelease050ThatHasLostAMember(earlier.AClusterOfRelease040ThatHasLostAMember):
    scene_class = folders_0_5_0.Bereft


class ProtectOfRelease050(kept.FromTheFiles, kept.KeptProtect, unittest.TestCase):
    pass


class CompanyOfRelease050(kept.FromTheFiles, kept.KeptCompany, unittest.TestCase):
    pass


class ModelsOfRelease050(kept.FromTheFiles, kept.KeptModels, unittest.TestCase):
    pass


class ToolsOfRelease050(kept.FromTheFiles, kept.KeptTools, unittest.TestCase):
    pass


class GrowOfRelease050(kept.FromTheFiles, kept.KeptGrow, unittest.TestCase):
    pass


class RestoresOfRelease050(unittest.TestCase):
    rehearsal = Rehearsal

    def test_a_rehearsal_stays_one_and_is_kept_out_of_its_original(self):
        journey = self.enterContext(self.rehearsal.original())
        self.run_, left = journey.run, journey.resume(program())
        first, second = journey.sites
        copy = journey.site(program(), "copy").take_files(self.rehearsal.fixture / "copy", {}).start()
        self.assertEqual(("rehearsal_copy" in copy.warnings(), copy.status()["cluster_id"]), (True, left["cluster id"]))
        copy.process.stop()
        second.kill()  # so that it stays on the roster, and its ports are free for the copy
        shutil.copyfile(second.folder / CLUSTER_FILE, copy.folder / CLUSTER_FILE)
        copy.process.start()
        wait_until(lambda: "other_generation" in first.warnings(), 60, self.run_.tails, every=0.2)
        self.assertEqual(first.roster(), left["roster"])

    def test_an_empty_node_restores_the_grown_clusters_backup(self):
        journey = self.enterContext(self.rehearsal())
        self.run_, site = journey.run, journey.site(program(), "empty")
        journey.set_up(site)
        site.start().command("restore", str(journey.backup()))
        self.assertEqual((site.who("ann", "wiki"), "rehearsal_copy" in site.warnings()), ("ann", False))
