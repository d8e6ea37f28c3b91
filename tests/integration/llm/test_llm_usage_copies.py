"""Usage outlives the node that has recorded it, and never counts twice."""

import contextlib
import shutil
import sqlite3

from harness.admin import wait_for_cluster
from harness.process import wait_until
from harness.tiers import slow
from harness.timers import real_timers
from test_backups import BackupTest, edit, locked, paused


class Copies(BackupTest):
    def nodes(self, names, level="0.4"):
        made = super().nodes(names)
        for node in made:
            node.env["CLUSTER_SEED_NODES"] = ",".join(f"127.0.0.1:{peer.gossip_port}" for peer in made)
            node.env["KITH_COMPATIBILITY"] = level
        return made

    def retire(self, node):
        node.process.stop()
        shutil.rmtree(self.run_.dir / node.name)

    def summary(self, node):
        found = node.api.get("/usage/summary")
        return found["total_requests"], found["missing_nodes"], [gap["node_id"] for gap in found.get("gaps", [])]

    def copy_at(self, node, owner):
        book = (self.run_.dir / owner.name / "kith.db.usage-id").read_text()
        return self.run_.dir / node.name / "kith.db.usage-copies" / f"{book}.usage"

    def test_below_level_0_4_a_node_keeps_its_usage_to_itself_and_says_so(self):
        a, b = nodes = self.start(self.nodes("ab", "0.3"))
        self.fill(nodes)
        b.process.stop()
        self.assertEqual(self.summary(a), (1, ["b"], []))
        self.assertIn("set storage.usage_copies", b.process.log_text())

    def test_a_scale_down_keeps_reports_prices_and_backups_whole(self):
        a, b, c = nodes = self.start(self.nodes("abc"))
        key = self.fill(nodes)
        c.process.stop()
        self.assertEqual(self.summary(a), (3, [], []))
        self.start([c])
        wait_for_cluster(nodes)
        self.assertEqual(self.call_model(c, key), 200)
        self.assert_counts(nodes, 4)
        entries = a.api.get("/audit/log?limit=100")["entries"]
        self.retire(c)
        self.retire(b)
        a.process.stop()
        self.assertEqual(self.summary(a.start()), (4, [], []))
        self.assertEqual(a.api.get("/audit/log?limit=100")["entries"], entries)
        self.assertEqual(a.api.get(f"/audit/log/{entries[0]['id']}")["node_id"], "c")
        a.api.call("PUT", "/model-pricing/stand-in", {"per_request": 2})
        a.api.call("POST", "/usage/recalculate-pricing", {"confirmation": "recalculate"})
        self.kith(a, "backup", self.file)
        self.restore(a)
        self.assertEqual(a.api.get("/usage/summary")["total_cost"], 8)
        self.lose(a)
        (alone,) = self.start(self.nodes("x"))
        self.restore(alone)
        self.assertEqual(self.summary(alone), (4, [], []))

    def test_a_disk_that_was_put_back_gets_its_later_usage_from_the_copies_once(self):
        a, b, c = nodes = self.start(self.nodes("abc"))
        key, disk, snapshot = self.fill(nodes), self.run_.dir / "c", self.run_.dir / "snapshot"
        c.process.stop()
        shutil.copytree(disk, snapshot)
        wait_for_cluster([a, b, c.start()])
        self.assertEqual([self.call_model(c, key) for _ in range(3)], [200] * 3)
        self.retire(c)
        snapshot.rename(disk)
        wait_for_cluster([a, b, c.start()])
        self.assertEqual(self.call_model(c, key), 200)
        self.assert_counts(nodes, 7)
        self.retire(c)
        self.assertEqual(self.summary(a), (7, [], []))

    def test_a_long_history_is_copied_and_a_lost_disk_leaves_a_gap(self):
        a, b = nodes = self.start(self.nodes("ab"))
        self.fill(nodes)
        a.process.stop()
        b.process.stop()
        # As an earlier release leaves it: 300 long records within one second, and 300 that are a minute apart.
        file = self.run_.dir / "b" / "kith.db.usage"
        others = ", ".join(column[1] for column in edit(file, "PRAGMA table_info(requests)")[1:-1])
        for table in ("book", "stretches"):
            edit(file, f"DROP TABLE {table}")
        edit(
            file,
            "WITH RECURSIVE n(i) AS (SELECT 1 UNION SELECT i + 1 FROM n WHERE i < 600) INSERT INTO requests "
            f"SELECT id - iif(i % 2, i, i * 30000 << 16), {others}, hex(zeroblob(1500)) FROM requests, n",
        )
        self.start(nodes)

        def copied():
            files = (self.run_.dir / "a").glob("*-copies/*.usage")
            return [edit(each, "SELECT count(*) FROM requests")[0][0] for each in files]

        wait_until(lambda: copied() == [601], 60, lambda: f"a has {copied()}", every=0.5)
        self.lose(b)
        wait_until(lambda: self.summary(a) == (602, ["b"], ["b"]), 20, lambda: str(self.summary(a)))
        wait_until(lambda: a.command("forget", "b").returncode == 0, 20, "b is forgotten")
        wait_until(lambda: self.summary(a) == (602, [], ["b"]), 20, lambda: str(self.summary(a)))
        self.assertRegex(a.api.send("GET", "/usage/models").headers["X-Gaps"], r"^b=\d{4}-")
        self.assertNotIn("gaps", a.api.get("/usage/summary?start_date=2020-01-01&end_date=2020-01-02"))
        wait_until(lambda: "usage_cut_short" in str(a.api.get("/incidents")), 60, "the loss is an incident")

    @slow("a member is paused for seconds")
    @real_timers
    def test_a_stop_waits_for_a_member_that_is_paused_until_it_is_no_member(self):
        a, b = nodes = self.start(self.nodes("ab"))
        self.fill(nodes)
        self.retire_during(b, paused(a))
        wait_until(lambda: self.summary(a) == (2, [], []), 20, lambda: str(self.summary(a)))

    def test_a_member_takes_the_usage_while_its_own_file_stalls(self):
        a, b = nodes = self.start(self.nodes("ab"))
        self.fill(nodes)
        self.retire_during(b, locked(self.run_.dir / "a" / "kith.db.usage"))
        self.assertEqual(self.summary(a), (2, [], []))

    @slow("a disk stalls for seconds")
    def test_a_stop_waits_for_a_member_whose_copy_stalls(self):
        a, b = nodes = self.start(self.nodes("ab"))
        key = self.fill(nodes)
        b.process.stop()
        b.start()
        wait_for_cluster(nodes)
        self.retire_during(b, locked(self.copy_at(a, b)), lambda: self.assertEqual(self.call_model(b, key), 200))
        self.assertEqual(self.summary(a), (3, [], []))

    @slow("a disk stalls for seconds")
    def test_a_stop_waits_for_its_own_last_records(self):
        a, b = nodes = self.start(self.nodes("ab"))
        key = self.fill(nodes)
        stall = locked(self.run_.dir / "b" / "kith.db.usage")
        self.retire_during(b, stall, lambda: self.assertEqual(self.call_model(b, key), 200))
        self.assertEqual(self.summary(a), (3, [], []))

    @slow("waits for a round of copies, and a disk stalls for seconds")
    def test_a_stop_passes_on_that_a_former_node_has_left_in_order(self):
        a, b, c = nodes = self.start(self.nodes("abc"))
        self.fill(nodes)
        copy = self.copy_at(a, c)

        def has_record():
            with contextlib.suppress(sqlite3.OperationalError):  # it has no tables yet
                return copy.exists() and edit(copy, "SELECT count(*) FROM requests") == [(1,)]

        wait_until(has_record, 60, "a has the record of c", every=0.5)
        self.retire_during(b, locked(copy), lambda: self.retire(c))
        self.assertEqual(self.summary(a), (3, [], []))

    @slow("fifteen nodes come and go")
    def test_five_nodes_are_replaced_twice_and_scaled_to_three(self):
        spare = self.nodes("abcdefghijklmno")
        running = self.start(spare[:5])
        key, calls = self.fill(running), 5
        running[0].api.call("PUT", "/budgets/monthly", {"amount": 10_000})
        for fresh in [*spare[5:], None, None]:
            self.assertEqual({self.call_model(node, key) for node in running}, {200})
            calls += len(running)
            running[0].api.call("PUT", f"/pools/of-{running[0].name}", {"members": ["p"]})
            self.retire(running.pop(0))
            if fresh:
                running.append(fresh.start())
        for node in running:
            self.assertEqual(self.summary(node), (calls, [], []))
            pools = [entry["node_id"] for entry in self.changes(node) if entry["action"] == "pool.created"]
            self.assertEqual("".join(reversed(pools)), "abcdefghijkl")
