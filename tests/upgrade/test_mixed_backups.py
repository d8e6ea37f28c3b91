"""A restore into a cluster with a node of release 0.2.0. Needs KITH_0_2_0_BIN."""

from release import needs_program, old_program
from test_backups import BackupTest


@needs_program("KITH_0_2_0_BIN")
class RestoreBesideRelease020(BackupTest):
    def test_revocations_and_spending_do_not_wait_for_a_member_that_cannot_take_them(self):
        a, b = nodes = self.start(self.nodes("ab"))
        self.fill(nodes)
        self.kith(a, "sessions", "revoke", "--everybody")
        self.kith(a, "backup", self.file)
        self.lose(a, b)
        a.process.argv[0] = str(old_program("KITH_0_2_0_BIN"))
        a.env["KITH_CONFIG"] = str(self.run_.path("released.yaml", "{}"))
        self.start(nodes)
        restored = self.restore(b, status=3)
        self.assertIn("a", restored["waiting_for"])
        self.assertGreater(restored["restored"]["revocations"], 0)
        self.assertEqual([line for line in restored["left_out"] if line.startswith(("spending", "revocations"))], [])
        self.assertEqual(b.api.get("/budgets/status")[0]["spent"], 2)
