"""The audit log of changes says what changed, and each member of the region has it."""

import json

from harness.process import wait_until
from harness.tiers import slow
from harness.timers import real_timers
from test_backups import PROVIDER_KEY, BackupTest, edit, paused


class Audit(BackupTest):
    def stored(self, node):
        return edit(self.run_.dir / node.name / "kith.db", "SELECT count(*) FROM audit_log")[0][0]

    def test_an_entry_has_the_changed_fields_and_no_secret(self):
        (node,) = nodes = self.start(self.nodes("a"))
        key = self.fill(nodes)
        node.api.call("PUT", "/budgets/monthly", {"amount": 5432})
        node.api.call("PUT", f"/auth-keys/{key['id']}", {"name": "renamed"})
        moved = {"api_key": PROVIDER_KEY + "2", "base_url": "http://127.0.0.1:1/hush"}
        node.api.call("PUT", "/providers/p", self.mock.config("openai") | moved)
        provider, renamed, budget, *_ = entries = self.changes(node)
        self.assertEqual(budget["changes"], {"amount": {"from": 10, "to": 5432}})
        self.assertEqual(renamed["changes"], {"name": {"from": "ci", "to": "renamed"}})
        self.assertEqual(provider["changes"], {"api_key": {}, "base_url": {}})
        self.assertNotRegex(json.dumps(entries), f"{PROVIDER_KEY}|hush|secret_hash")
        self.kith(node, "sessions", "revoke", "--user", "bob")  # there is no connector, and nobody to wait for
        self.assertIn("user=bob", self.changes(node)[0]["target"])

    @slow("a member is paused for seconds")
    @real_timers
    def test_a_stop_waits_with_its_last_entry_for_a_member_that_is_paused(self):
        a, b = self.start(self.nodes("ab", KITH_COMPATIBILITY="0.4"))

        def change():
            wait_until(lambda: b.api.get("/cluster/status")["offline_count"] == 1, 20, "a is offline")
            b.api.call("PUT", "/budgets/monthly", {"amount": 1})

        self.retire_during(b, paused(a), change)
        self.assertEqual([(entry["action"], entry["node_id"]) for entry in self.changes(a)], [("budget.created", "b")])

    def test_entries_of_an_earlier_release_outlive_their_disk_and_stay_in_the_region(self):
        a, b, far = nodes = self.nodes("abc")
        far.env["CLUSTER_REGION"] = "eu-west"
        self.start(nodes)
        b.process.stop()
        edit(
            self.run_.dir / "b" / "kith.db",
            "WITH RECURSIVE n(i) AS (SELECT 1 UNION SELECT i + 1 FROM n WHERE i < 250) INSERT INTO audit_log SELECT "
            "printf('%016x', (unixepoch() * 1000 << 16) + i), unixepoch() * 1000, 'ann', '', 'pool.created', i FROM n",
        )
        b.start().api.call("PUT", "/budgets/monthly", {"amount": 1})
        wait_until(lambda: self.stored(a) == 251, 30, "a has them")
        before = self.changes(far)
        self.lose(b)
        self.assertEqual(self.changes(far), before)
        self.assertEqual(({entry["node_id"] for entry in before}, self.stored(far)), ({"b"}, 0))
