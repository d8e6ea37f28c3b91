"""Each kind of row in a cluster: written anywhere, merged after a split, kept through crashes."""

import pathlib
import resource
import sqlite3
import subprocess
import unittest

from admin_rows import KINDS, expected, values
from harness import cluster, process
from harness.admin import MASTER_KEY, Api, exported_key
from harness.faults import FaultProxy
from harness.process import wait_until
from harness.settle import settle
from harness.testing import program
from harness.timers import real_timers


@real_timers
class ReplicatedRows(unittest.TestCase):
    """The rows live on an entry of `clusters:`. Each node is behind two proxies, which can cut it off."""

    @classmethod
    def setUpClass(cls):
        cls.run_ = process.Run().__enter__()
        cls.addClassCleanup(cls.run_.close)
        cls.cluster = cluster.Cluster(cls.run_, program(), customize=cls.customize)
        cls.doors = {}
        for node in cls.cluster.nodes:
            node.api = Api(node.http_port)
            cls.doors[node.name] = [
                FaultProxy(cls.run_.ports.next(), port) for port in (node.membership_port, node.data_port)
            ]
            for door in cls.doors[node.name]:
                cls.addClassCleanup(door.close)
        cls.a, cls.b, cls.c = cls.nodes = cls.cluster.start().nodes

    @classmethod
    def customize(cls, config, node):
        def door(name, which):
            return f"/ip4/127.0.0.1/tcp/{cls.doors[name][which].port}"

        config["server"] = {"master_key": MASTER_KEY}
        entry = config["clusters"][0]
        entry["addresses"]["advertise"] = {"membership": door(node.name, 0), "data": door(node.name, 1)}
        entry["discovery"]["static"]["nodes"] = [{"endpoints": {"membership": door(name, 0)}} for name in cls.doors]

    def setUp(self):
        self.split(False)
        for node in self.nodes:
            if not node.process.alive():
                node.start()
        probe = {"target_model": "probe"}
        wait_until(
            lambda: all(node.api.call("PUT", "/aliases/probe", probe)["confirmed"] for node in self.nodes),
            30,
            "all nodes are linked",
        )

    def split(self, is_split):
        for door in sum(self.doors.values(), []):
            door.refuse = is_split
        for door in sum(self.doors.values(), []) if is_split else []:
            door.cut()

    def create_all(self, node, name):
        return [kind.create(node.api, name) for kind in KINDS]

    def database(self, node):
        return pathlib.Path(node.api.get("/storage")["path"])

    def test_a_confirmed_write_is_readable_everywhere(self):
        rows = self.create_all(self.a, "spread")
        self.assertEqual([(row["confirmed"], row["waiting_for"]) for row in rows], [(True, [])] * len(KINDS))
        for node in self.nodes:
            self.assertEqual(values(node.api, rows), expected(0))
        rows = [kind.edit(self.b.api, row, 1) for kind, row in zip(KINDS, rows)]
        self.assertEqual(values(self.c.api, rows), expected(1))
        for kind, row in zip(KINDS, rows):
            kind.remove(self.c.api, row)
        self.assertEqual(values(self.a.api, rows), expected(None))

    def test_after_a_split_the_later_edit_wins_and_a_removal_beats_every_edit(self):
        edited, removed = self.create_all(self.a, "edited"), self.create_all(self.a, "removed")
        key = self.a.api.call("POST", "/auth-keys", {"name": "revoked in the split"})
        self.split(True)
        revoked = self.a.api.call("POST", f"/auth-keys/{key['id']}/deactivate")
        self.assertEqual((revoked["confirmed"], revoked["waiting_for"]), (False, ["b", "c"]))
        self.b.api.call("PUT", f"/auth-keys/{key['id']}", {"enabled": True, "name": "renamed later"})
        for kind, one, other in zip(KINDS, edited, removed):
            kind.edit(self.a.api, one, 1)
            kind.remove(self.a.api, other)
        for kind, one, other in zip(KINDS, edited, removed):
            kind.edit(self.b.api, one, 2)
            if kind.path != "workflows":  # a new version is no edit of the one that was deactivated
                kind.edit(self.b.api, other, 2)
        self.assertEqual(values(self.c.api, edited), expected(0))
        self.split(False)
        settle(*self.nodes)
        for node in self.nodes:
            self.assertEqual(values(node.api, edited), expected(2))
            self.assertEqual(values(node.api, removed), expected(None))
            self.assertIs(node.api.get(f"/auth-keys/{key['id']}")["active"], False)

    def test_what_was_removed_stays_gone_when_an_absent_node_returns(self):
        rows = self.create_all(self.a, "absent")
        self.c.kill()
        for kind, row in zip(KINDS, rows):
            self.assertEqual(kind.remove(self.a.api, row)["waiting_for"], ["c"])
        self.b.kill()  # so that the tombstones have to come from a disk
        self.a.kill()
        self.a.start()
        self.c.start()
        self.assertEqual(values(self.c.api, rows), expected(None))
        self.b.start()
        settle(*self.nodes)
        self.assertEqual(values(self.a.api, rows), expected(None))
        again = KINDS[2].create(self.c.api, "absent")
        self.assertEqual(KINDS[2].value(self.b.api, again), "first", "a deleted name can be used again")

    def test_every_node_keeps_all_rows_through_kill_9(self):
        rows = self.create_all(self.a, "killed")
        self.cluster.kill()
        self.c.start()  # alone, and not the node that took the writes
        self.assertEqual(values(self.c.api, rows), expected(0))
        self.assertEqual(self.c.api.get("/providers/killed")["credential"], "sealed")
        for file in (path for path in self.database(self.c).parent.rglob("*") if path.is_file()):
            self.assertNotIn(b"sk-provider-canary", file.read_bytes(), file)
            self.assertNotIn(rows[0]["value"].encode(), file.read_bytes(), file)

    def test_a_damaged_database_is_set_aside_and_filled_before_the_node_is_ready(self):
        rows = self.create_all(self.a, "damaged")
        large = {"type": "system_prompt", "config": {"content": "0123456789abcdef" * 65536}}
        self.assertTrue(self.a.api.call("PUT", "/guardrails/large", large)["confirmed"])
        self.assertEqual(self.b.api.get("/guardrails/large")["config"]["content"], large["config"]["content"])
        self.a.api.call("POST", "/import", b"".join(exported_key(number) for number in range(1500)))
        path = self.database(self.c)
        damages = {
            "the header": lambda data: b"not a database" + data[14:],
            "a byte in a row": lambda data: data.replace(b"service-7", b"service-8"),
        }
        for count, (name, damage) in enumerate(damages.items(), 1):
            with self.subTest(name):
                self.assertEqual(self.c.stop(), 0)
                path.write_bytes(damage(path.read_bytes()))
                self.c.start()
                self.assertEqual(self.c.api.digests(), self.a.api.digests())
                self.assertEqual(len(list(path.parent.glob(path.name + ".damaged-*[0-9]"))), count)
        self.assertEqual(values(self.c.api, rows), expected(0))
        self.assertEqual(self.c.api.get("/guardrails/large")["config"]["content"], large["config"]["content"])
        self.a.api.call("DELETE", "/guardrails/large")
        for number in range(0, 1500, 500):
            self.assertEqual(len(self.c.api.get(f"/auth-keys?search=service-&offset={number}&limit=500")), 500)

    def test_a_full_disk_refuses_writes_but_not_revocations_from_others(self):
        key = self.a.api.call("POST", "/auth-keys", {"name": "revoked while a disk is full"})
        path, pid = self.database(self.b), self.b.process.pid
        padding = {"target_model": "m", "description": "x" * 900_000}
        limit = pathlib.Path(f"{path}-wal").stat().st_size + self.b.process.log.stat().st_size + 100_000
        before = resource.prlimit(pid, resource.RLIMIT_FSIZE)
        resource.prlimit(pid, resource.RLIMIT_FSIZE, (limit, before[1]))
        try:
            for number in range(20):
                reply = self.b.api.send("PUT", f"/aliases/padding-{number}", padding)
                if reply.status != 200:
                    break
            self.assertEqual(reply.status, 507, reply.body[:200])
            # After a checkpoint SQLite writes its log from the start again, where the next row would have room.
            limit = self.b.process.log.stat().st_size + 100_000
            self.assertLess(limit, len(padding["description"]))
            resource.prlimit(pid, resource.RLIMIT_FSIZE, (limit, before[1]))
            for node in self.nodes:
                self.assertEqual(node.api.send("GET", f"/aliases/padding-{number}").status, 404)
            self.assertEqual(self.b.api.get("/cluster/status")["status"], "degraded")
            self.assertEqual(self.a.api.call("PUT", "/aliases/from-a", padding)["waiting_for"], ["b"])
            self.a.api.call("POST", f"/auth-keys/{key['id']}/deactivate")
            self.assertIs(self.b.api.get(f"/auth-keys/{key['id']}")["active"], False)
        finally:
            resource.prlimit(pid, resource.RLIMIT_FSIZE, before)
        wait_until(lambda: self.b.api.get("/storage")["unsaved_rows"] == 0, 20, "the rows are saved after all")
        database = sqlite3.connect(f"file:{path}?mode=ro", uri=True)
        self.addCleanup(database.close)
        self.assertEqual(database.execute("PRAGMA journal_mode").fetchall(), [("wal",)])
        self.assertEqual(database.execute("SELECT count(*) FROM admin_rows WHERE id = 'from-a'").fetchall(), [(1,)])
        for name in ["from-a"] + [f"padding-{each}" for each in range(number)]:
            self.a.api.call("DELETE", f"/aliases/{name}")

    def test_an_import_is_unconfirmed_when_any_of_its_parts_is(self):
        text = exported_key(987_654_321) + b" " * (8 << 20) + b"\n\n"  # the second part writes nothing
        self.c.process.kill()
        command = [program(), "admin", "import", "-", "-c", self.a.config_file]
        done = subprocess.run(command, input=text, capture_output=True, timeout=120)
        self.assertEqual(done.returncode, 3, done.stdout + done.stderr)
        self.assertIn(b'"confirmed":false,"waiting_for":["c"],"written":1', done.stdout)

    def test_the_audit_log_shows_the_changes_of_all_nodes_page_by_page(self):
        for node in self.nodes:
            node.api.call("PUT", f"/pools/audited-{node.name}", {"members": ["east"]})
        self.a.api.call("DELETE", "/pools/audited-c")
        first = self.b.api.get("/audit/log?search=audited-&limit=3")
        rest = self.b.api.get(f"/audit/log?search=audited-&before={first['next']}")
        self.assertEqual((len(first["entries"]), rest["next"], rest["missing_nodes"]), (3, None, []))
        self.assertCountEqual(
            [
                (one["node_id"], one["action"], one["target"], one["actor"])
                for one in first["entries"] + rest["entries"]
            ],
            [(name, "pool.created", f"audited-{name}", "master key") for name in "abc"]
            + [("a", "pool.deleted", "audited-c", "master key")],
        )
