"""A backup is a recovery: what it holds, that nothing counts twice or comes back, bad files, and the schedule."""

import contextlib
import hashlib
import json
import os
import pathlib
import pty
import shutil
import signal
import sqlite3
import subprocess

from archives import unpacked
from harness import front, journey_files, oidc
from harness.admin import MASTER_KEY, Api, EnvironmentNode, wait_for_cluster
from harness.clock import ShiftedClock
from harness.model_provider import ModelProvider
from harness.oidc import RelyingParty, succeeded
from harness.process import Failure, inherited_environment, wait_until
from harness.testing import ProcessTest, program
from harness.windows import wait_for_room_in_window
from llm_nodes import CHAT, chat_body

TESTS = pathlib.Path(__file__).resolve().parents[2]
PROVIDER_KEY = "secret-of-the-provider-0123456789"
OTHER_KEY = "another-master-key-0123456789abcdef012345"


def edit(path, sql, *values):
    with contextlib.closing(sqlite3.connect(path)) as database, database:
        return database.execute(sql, values).fetchall()


@contextlib.contextmanager
def locked(path):
    """A node's writes to this database wait meanwhile, as on a disk that stalls."""
    with contextlib.closing(sqlite3.connect(path, timeout=30)) as database:
        database.execute("BEGIN IMMEDIATE")
        yield


@contextlib.contextmanager
def paused(node):
    node.process.signal(signal.SIGSTOP)
    try:
        yield
    finally:
        node.process.signal(signal.SIGCONT)


def parts_in(path):
    return {json.loads(head)["part"] for (head,) in edit(path, "SELECT head FROM backup_pages")}


def forge_page(path, part, items):
    """As anybody can who has no key: in place of the first page."""
    head, data = json.dumps({"part": part, "node_id": "x", "mesh_id": "", "sealed": 0}), json.dumps(items)
    digest = hashlib.sha256((head + data).encode()).hexdigest()
    edit(path, "UPDATE backup_pages SET head = ?, digest = ?, data = ? WHERE number = 1", head, digest, data)


class BackupTest(ProcessTest):
    def setUp(self):
        super().setUp()
        self.mock = ModelProvider(self.run_.ports.next(), PROVIDER_KEY)
        self.addCleanup(self.mock.close)
        self.file = self.run_.dir / "saved.db"

    def nodes(self, names, backups=None, **env):
        """One name is a node alone. Each has a folder of its own. They are not started."""
        config = {"http": {"drain": {"delay": "0s"}}, "storage": {"backups": backups or {}}}
        made = []
        for name in names:
            file = self.run_.path(f"{name}.yaml", json.dumps(config))  # the control socket is named after it
            node = EnvironmentNode(self.run_, program(), name, made[0] if made else None)
            node.env.update(KITH_CONFIG=str(file), SQLITE_PATH=str(self.run_.dir / name / "kith.db"), **env)
            node.env["CLUSTER_ENABLED"] = "true" if len(names) > 1 else "false"
            node.api.key = node.env["KITH_MASTER_KEY"]
            made.append(node)
        return made

    def start(self, nodes):
        for node in nodes:
            node.start(ready=len(nodes) == 1)
        if len(nodes) > 1:
            wait_for_cluster(nodes)
        return nodes

    def lose(self, *nodes):
        for node in nodes:
            node.process.kill()
        for node in nodes:
            shutil.rmtree(self.run_.dir / node.name)

    def retire_during(self, node, hindrance, before=lambda: None):
        """The hindrance ends seven seconds after the signal, or with the node. Then the node's disk goes."""
        with hindrance:
            before()
            node.process.signal(signal.SIGTERM)
            with contextlib.suppress(Failure):
                node.process.wait_exit(7)
        node.process.wait_exit(30)
        shutil.rmtree(self.run_.dir / node.name)

    def kith(self, node, *words, status=0):
        done = node.command(*map(str, words))
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return done

    def restore(self, node, *options, status=0):
        return json.loads(self.kith(node, "restore", self.file, "-o", "json", *options, status=status).stdout)

    def call_model(self, node, key):
        return Api(node.api.port, key["value"]).send("POST", CHAT, chat_body("p/stand-in")).status

    def fill(self, nodes):
        """A provider, a budget of 10 and a key, with which each node serves one call for a dollar."""
        wait_for_room_in_window(86400, 180)
        api = nodes[0].api
        api.call("PUT", "/providers/p", self.mock.config("openai"))
        api.call("PUT", "/model-pricing/stand-in", {"per_request": 1})
        api.call("PUT", "/budgets/monthly", {"amount": 10})
        key = api.call("POST", "/auth-keys", {"name": "ci"})
        for node in nodes:
            self.assertEqual(self.call_model(node, key), 200)
        self.assert_counts(nodes, len(nodes))
        return key

    def assert_counts(self, nodes, calls):
        def counts(node):
            summary = node.api.get("/usage/summary")
            spent = [budget["spent"] for budget in node.api.get("/budgets/status")]
            return spent, summary["total_requests"], summary["total_cost"], node.api.get("/usage/log")["total"]

        for node in nodes:
            wanted = ([calls], calls, calls, calls)
            wait_until(lambda n=node, w=wanted: counts(n) == w, 30, lambda n=node, w=wanted: f"{w}, not {counts(n)}")

    def warnings(self, node):
        return " ".join(json.loads(node.command("status", "-o", "json").stdout)["warnings"])

    def changes(self, node):
        return node.api.get("/audit/log?kind=change&limit=100")["entries"]


class Recovery(BackupTest):
    def test_a_cluster_that_lost_all_disks_is_whole_again_and_a_second_restore_adds_nothing(self):
        a, b, c = nodes = self.start(self.nodes("abc"))
        key, revoked = self.fill(nodes), c.api.call("POST", "/auth-keys", {"name": "revoked"})
        b.api.call("POST", f"/auth-keys/{revoked['id']}/deactivate")
        audited = {entry["id"]: entry for entry in self.changes(a)}
        self.kith(b, "backup", self.file)
        self.assertEqual((self.file.stat().st_mode & 0o777, a.api.get("/backups")), (0o600, []))
        for secret in (PROVIDER_KEY, MASTER_KEY, key["value"], "/v1/chat/completions"):
            self.assertNotIn(secret.encode(), self.file.read_bytes())
        self.lose(*nodes)
        self.start(nodes)
        said = self.kith(c, "restore", self.file).stdout
        self.assertRegex(said, "(?s)knows of nothing that was revoked.*kith roots replace --now")
        self.assert_counts(nodes, 3)
        self.assertEqual({entry["node_id"] for entry in a.api.get("/usage/log")["entries"]}, set("abc"))
        self.assertEqual({entry["id"]: entry for entry in self.changes(b) if entry["id"] in audited}, audited)
        again = self.restore(a)
        self.assertEqual((again["written"], again["confirmed"], again["left_out"]), (0, True, []))
        self.assertEqual([again["restored"][part] for part in ("usage", "spending", "audit")], [0, 0, 0])
        self.assertEqual([self.call_model(node, revoked) for node in nodes], [401] * 3)
        self.assertEqual([self.call_model(node, key) for node in nodes], [200] * 3)
        self.assert_counts(nodes, 6)
        for node in nodes:
            node.process.stop()
        self.assert_counts(self.start(nodes), 6)

    def test_a_restore_says_what_happened_since_and_undoes_none_of_it(self):
        (node,) = nodes = self.start(self.nodes("a"))
        key = self.fill(nodes)
        self.kith(node, "backup", self.file)
        self.assertEqual(self.call_model(node, key), 200)
        node.api.call("POST", f"/auth-keys/{key['id']}/deactivate")
        node.api.call("DELETE", "/providers/p")
        self.kith(node, "sessions", "revoke", "--everybody")
        said = self.kith(node, "restore", self.file, "--overwrite", "--dry-run").stdout
        for words in (f"{key['id']} (ci) was deactivated", "everybody=true", "1 call to models spent $1.0"):
            self.assertIn(words, said)
        for options, status in (((), 404), (("--overwrite",), 200)):
            self.restore(node, *options)
            self.assertEqual(node.api.send("GET", "/providers/p").status, status)
            self.assertEqual(self.call_model(node, key), 401)
        self.assert_counts(nodes, 2)

    def test_a_backup_names_the_member_that_it_lacks_and_usage_waits_for_it(self):
        a, b, c = nodes = self.start(self.nodes("abc"))
        self.fill(nodes)
        self.kith(a, "backup", self.file)
        c.process.kill()
        wait_until(lambda: b.api.get("/usage/summary")["missing_nodes"] == ["c"], 20, "c is missed")
        self.assertIn("have lost data: c", self.kith(b, "backup", self.run_.dir / "lacking.db", status=3).stderr)
        restored = self.restore(a, status=3)
        self.assertIn("usage of c: it is not a member now", restored["left_out"])
        self.lose(c)
        c.start()
        wait_for_cluster(nodes)
        self.assertEqual(self.restore(b)["restored"]["usage"], 1)
        self.assert_counts(nodes, 3)

    def test_a_cluster_comes_back_as_one_node_of_another_name_and_later_backups_do_not_add_up(self):
        nodes = self.start(self.nodes("ab"))
        self.fill(nodes)
        self.kith(nodes[0], "backup", self.file)
        self.lose(*nodes)
        (alone,) = self.start(self.nodes("x"))
        self.restore(alone)
        self.kith(alone, "backup", self.run_.dir / "later.db")
        self.lose(alone)
        self.start(nodes)
        self.kith(nodes[0], "restore", self.run_.dir / "later.db")
        self.restore(nodes[1])
        self.assert_counts(nodes, 2)

    def test_a_stopped_node_takes_a_backup_as_its_database(self):
        (node,) = nodes = self.start(self.nodes("a"))
        key = self.fill(nodes)
        self.kith(node, "backup", self.file)
        self.lose(node)
        node.env["SQLITE_PATH"] = str(self.file)
        node.env["KITH_MASTER_KEY"] = node.api.key = OTHER_KEY
        self.assertEqual(node.start().api.get("/budgets/status")[0]["spent"], 1)
        self.assertIn("not fully restored", self.warnings(node))
        node.env["KITH_MASTER_KEY"] = node.api.key = MASTER_KEY
        for calls in (1, 2):
            node.process.stop()
            self.assert_counts([node.start()], calls)
            self.assertEqual(self.call_model(node, key), 200)
            self.assertEqual(self.warnings(node), "")
        self.assertEqual(edit(self.file, "SELECT name FROM sqlite_schema WHERE name LIKE 'backup%'"), [])

    def test_a_database_that_is_a_backup_is_all_in_force_on_a_full_disk_and_keeps_its_pages(self):
        (node,) = nodes = self.start(self.nodes("a"))
        self.fill(nodes)
        self.kith(node, "roots", "replace", "--now")  # so that only the pages after the spending unseal the provider
        self.kith(node, "backup", self.file)
        self.lose(node)
        node.env["SQLITE_PATH"] = str(self.file)
        plain = node.process.argv
        node.process.argv = ["bash", "-c", 'exec > >(cat) 2>&1; ulimit -S -f 0; exec "$0"', *plain]
        self.assertEqual(node.start().api.get("/budgets/status")[0]["spent"], 1)
        self.assertEqual(node.api.get("/providers/p")["credential"], "sealed")
        self.assertIn("not fully restored", self.warnings(node))
        node.process.kill()
        node.process.argv = plain
        self.assert_counts([node.start()], 1)

    def test_a_restore_is_not_confirmed_while_the_revocations_are_not_on_the_disk(self):
        (node,) = self.start(self.nodes("a"))
        self.kith(node, "sessions", "revoke", "--everybody")
        self.kith(node, "backup", self.file)
        self.lose(node)
        (self.run_.dir / "a").mkdir()
        self.run_.path("a/kith.db.state", "a file where the state folder would be")
        restored = self.restore(node.start(), "--skip-sealed", status=3)
        self.assertEqual((restored["confirmed"], len(restored["waiting_for"])), (False, 1))
        self.assertGreater(restored["restored"]["revocations"], 0)

    def test_what_a_lone_node_revoked_holds_in_the_cluster_that_takes_its_place(self):
        (alone,) = self.start(self.nodes("x"))
        self.kith(alone, "sessions", "revoke", "--everybody")
        self.kith(alone, "backup", self.file)
        self.lose(alone)
        a, b = self.start(self.nodes("ab"))
        self.restore(a)
        self.kith(b, "backup", self.run_.dir / "later.db")
        self.assertIn("revocations/default", parts_in(self.run_.dir / "later.db"))

    def test_a_file_of_many_pieces_and_pages_travels_through_any_node_and_through_pipes(self):
        a, b = nodes = self.start(self.nodes("ab"))
        self.fill(nodes)
        b.process.stop()
        usage = self.run_.dir / "b" / "kith.db.usage"
        for step in (1, 2, 4, 8, 16, 32, 64):
            columns = [row[1] for row in edit(usage, "PRAGMA table_info(requests)")][1:]
            values = ", ".join("hex(zeroblob(20000))" if name == "request_body" else name for name in columns)
            edit(usage, f"INSERT INTO requests SELECT id - (? << 16), {values} FROM requests", step)
        b.start()
        wait_for_cluster(nodes)
        made = a.api.call("POST", "/backups")
        self.assertEqual((made["node_id"], made["holds"]["usage"], b.api.get("/backups")), ("a", 129, [made]))
        self.assertGreater(made["bytes"], 4 << 20)
        content = pathlib.Path(made["path"]).read_bytes()
        self.assertTrue(b.api.send("GET", f"/backups/{made['name']}/download").body == content)
        self.assertEqual(b.api.call("POST", f"/backups/{made['name']}/restore")["restored"]["usage"], 0)

        def piped(*words, **options):
            environment = inherited_environment() | b.env
            return subprocess.run([b.kith, *words], env=environment, capture_output=True, check=True, **options).stdout

        self.assertTrue(piped("backup", "-", "--name", made["name"]) == content)
        b.api.call("DELETE", f"/backups/{made['name']}")
        self.assertEqual([list((self.run_.dir / name / "kith.db.backups").iterdir()) for name in "ab"], [[], []])
        self.assertEqual(a.api.send("GET", f"/backups/{made['name']}/download").status, 404)
        self.lose(a, b)
        self.start(nodes)
        self.assertIn(b"usage 129", piped("restore", "-", input=content))
        self.assertEqual(a.api.get("/usage/summary")["total_requests"], 129)


class Files(BackupTest):
    def test_a_file_that_cannot_be_used_is_named_for_what_it_is_and_changes_nothing(self):
        (node,) = nodes = self.start(self.nodes("a"))
        self.fill(nodes)
        self.kith(node, "backup", self.file)
        self.assertIn("exists already", self.kith(node, "backup", self.file, status=1).stderr)
        good = self.file.read_bytes()
        self.lose(node)
        empty = node.start().api.digests()
        manifest = json.dumps(json.loads(edit(self.file, "SELECT manifest FROM backup_manifest")[0][0]) | {"format": 2})
        later = ("UPDATE backup_manifest SET manifest = ?, digest = ?", manifest)
        for content, change, words in [
            (b"", (), "it is empty"),
            (b"name,amount\n" * 1000, (), "not a SQLite database"),
            (good[: len(good) - 4096], (), "damaged or incomplete"),
            (good, ("PRAGMA application_id = 7",), "another program"),
            (good, ("PRAGMA user_version = 99",), "a later version"),
            (good, (*later, hashlib.sha256(manifest.encode()).hexdigest()), "a later version"),
            (good, (*later, "00"), "manifest fails its checksum"),
            (good, ("DROP TABLE backup_pages",), "a table is missing"),
            (good, ("DELETE FROM backup_pages WHERE number = 2",), "page 2 is missing"),
            (good, ("UPDATE backup_pages SET data = data || ' ' WHERE number = 3",), "page 3 fails its checksum"),
            (good, ("UPDATE admin_rows SET body = '{}'",), "fail their checksum"),
            (good, ("DELETE FROM admin_rows WHERE id = 'p'",), "rows are missing"),
        ]:
            with self.subTest(words):
                self.file.write_bytes(content)
                if change:
                    edit(self.file, *change)
                self.assertIn(words, self.kith(node, "restore", self.file, status=1).stderr)
        self.assertEqual((node.api.digests(), node.api.get("/usage/summary")["total_requests"]), (empty, 0))
        self.assertEqual(list((self.run_.dir / "a" / "kith.db.backups").iterdir()), [])
        self.assertEqual(node.api.send("PUT", "/backups/x?offset=5", b"later").status, 409)
        self.assertEqual(node.api.send("PUT", "/backups/..%2Fx", good).status, 400)
        self.assertEqual([node.api.send("PUT", "/backups/x", good).status for _ in range(2)], [201, 409])
        self.assertEqual(node.api.send("POST", "/backups/x/restore?dry_run=yes").status, 400)

    def test_what_only_a_key_may_bring_is_not_taken_from_a_page_in_the_clear(self):
        (node,) = self.start(self.nodes("a"))
        self.kith(node, "backup", self.file)
        roots = self.kith(node, "roots", "list").stdout
        for part, items, words in [
            ("roots", ["{}"], "its roots are not sealed"),
            ("grants/elsewhere", [], "its grants are not sealed"),
            ("revocations", [["1" + "ab" * 32, "AAAA"]], "does not belong in it"),
        ]:
            forge_page(self.file, part, items)
            self.assertIn(words, self.kith(node, "restore", self.file, status=1).stderr)
        self.assertEqual(self.kith(node, "roots", "list").stdout, roots)

    def test_another_key_restores_nothing_unless_the_former_is_given_or_the_sealed_parts_are_skipped(self):
        (node,) = nodes = self.start(self.nodes("a"))
        key = self.fill(nodes)
        self.kith(node, "backup", self.file)
        self.lose(node)
        node.env["KITH_MASTER_KEY"] = node.api.key = OTHER_KEY
        self.assertIn("no key of this node opens", self.kith(node.start(), "restore", self.file, status=1).stderr)
        self.assertEqual(node.api.get("/auth-keys"), [])
        self.assertEqual(len(self.restore(node, "--skip-sealed")["left_out"]), 1)
        self.assertEqual(node.api.get("/budgets/status")[0]["spent"], 1)
        self.assertEqual(node.api.get("/providers/p")["credential"], "unreadable")
        self.restore(node, "--key-file", self.run_.path("former", MASTER_KEY + "\r\n"))
        self.assertEqual(self.call_model(node, key), 200)
        self.assert_counts(nodes, 2)

    def test_a_backup_names_what_else_is_needed_and_a_restore_what_it_keeps(self):
        node = journey_files.company(self.run_, program().resolve(), "http://127.0.0.1:1").start().invite()

        def kith(*words):
            done = subprocess.run(
                [node.kith, *words, "-c", node.config_file], capture_output=True, text=True, timeout=120
            )
            return done.returncode, done.stdout + done.stderr

        key = "the secret <kith.journal-key> of secrets.yaml"
        self.assertEqual(kith("backup", self.file), (0, f"{self.file}\n"))  # cron mails whatever else it prints
        ours, theirs = pty.openpty()
        self.addCleanup(os.close, ours)
        self.addCleanup(os.close, theirs)
        argv = [node.kith, "backup", "-", "-c", node.config_file]
        subprocess.run(argv, stdout=subprocess.DEVNULL, stderr=theirs, timeout=120, check=True)
        os.write(theirs, b"\0")
        seen = b""
        while not seen.endswith(b"\0"):
            seen += os.read(ours, 65536)
        self.assertRegex(seen.decode(), f"also needs .*kith.yaml.* opens only with {key}")
        node.api.call(
            "POST",
            "/configuration/apps",
            {"type": "proxy", "host": "crm.localhost", "upstream": "http://127.0.0.1:1", "everyone": True},
        )
        outlook = kith("restore", self.file, "--dry-run")[1]
        for words in ("undoes no later change of users, their groups", "this cluster's version 1 stays current"):
            self.assertIn(words, outlook)

        former, node = node.folder / "secrets.yaml", journey_files.company(self.run_, node.kith, name="fresh").start()
        status, refusal = kith("restore", self.file)
        self.assertEqual(status, 1)
        self.assertRegex(refusal, f"It needs {key}.*--skip-sealed.* without these: .*own users")
        self.assertEqual(kith("restore", self.file, "--key-file", former)[0], 0)
        self.assertIn("alice", kith("users", "list")[1])

    def test_a_backup_names_the_cluster_file_and_the_certificates(self):
        node = journey_files.company(self.run_, program().resolve(), "http://127.0.0.1:1")
        profile = front.certificate(self.run_, "partner", "localhost")
        node.edit("\nhttp:\n", f"\ntls: {json.dumps({'partner': profile})}\nhttp:\n").start()
        self.assertNotIn("kith.cluster.yaml", node.api.call("POST", "/backups")["needs"])
        journey_files.grow(node, 2)
        needs = node.api.call("POST", "/backups")["needs"]
        for name in ("secrets.yaml", "kith.cluster.yaml", *profile.values()):
            self.assertIn(name, needs)

    def test_recorded_backups_restore(self):
        (node,) = self.start(self.nodes("a"))
        self.file = TESTS / "vectors" / "backup.v1.db"
        restored = self.restore(node)
        self.assertEqual((restored["written"], restored["left_out"]), (4, []))
        self.assertEqual([restored["holds"][part] for part in ("roots", "usage", "revocations")], [1, 1, 1])
        self.assertEqual(node.api.get("/providers/p")["credential"], "sealed")
        (released,) = unpacked("0.2.0/data/kith.db.backups").iterdir()
        self.assertIn("holds rows alone", self.kith(node, "restore", released).stdout)
        self.assertEqual(node.api.send("GET", "/models/lab%2Fstand-in").status, 200)


class Grants(ProcessTest):
    def restores_grants_and_revocations(self, layout):
        def with_rows(config, node):
            config["storage"] = {"sqlite": {"path": f"data/{node.name}.db"}, "keys": {"current": "<redis-key>"}}

        app = oidc.client_app("web", idToken={"signingAlgorithm": "ES256"})
        provider = oidc.Provider(self.run_, program(), layout, [app], with_rows, False).start()
        web, file = RelyingParty(provider, "web", node=provider.nodes[0]), self.run_.dir / "saved.db"

        def grant(user):
            with contextlib.closing(provider.browser(provider.nodes[0])) as browser:
                return web.login(browser, user, scope="openid offline_access")

        def kith(*words):
            command = [program(), *words, "-c", provider.nodes[-1].config_file]
            subprocess.run(command, capture_output=True, check=True, timeout=60, env=provider.nodes[-1].process.env)

        def is_refused(tokens):
            return web.refresh(tokens["refresh_token"]).json().get("error") == "invalid_grant"

        stays, revoked, of_bob, revoked_later = grant("alice"), grant("alice"), grant("bob"), grant("alice")
        web.post("/oauth2/revoke", token=revoked["refresh_token"])
        kith("sessions", "revoke", "--user", "bob")
        keys = web.jwks()
        kith("backup", file)
        self.assertNotIn(b"alice", file.read_bytes())
        for _ in range(2):
            web.http.close()
            provider.cluster.kill()
            shutil.rmtree(self.run_.dir / "data")
            provider.cluster.start()
            self.assertTrue(is_refused(stays))
            kith("restore", file)
        self.addCleanup(web.http.close)
        web.post("/oauth2/revoke", token=revoked_later["refresh_token"])
        newer = succeeded(web.refresh(stays["refresh_token"]))
        kith("restore", file)
        for _ in range(2):
            self.assertEqual([key for key in keys["keys"] if key not in web.jwks()["keys"]], [])
            self.assertEqual([is_refused(tokens) for tokens in (revoked, of_bob, revoked_later)], [True] * 3)
            newer = succeeded(web.refresh(newer["refresh_token"]))
            web.http.close()
            provider.cluster.kill()
            provider.cluster.start()

    def test_of_a_node_alone(self):
        self.restores_grants_and_revocations("node")

    def test_of_a_cluster(self):
        self.restores_grants_and_revocations("cluster")


class Schedule(BackupTest):
    def test_the_members_take_turns_and_keep_the_newest_for_the_cluster(self):
        a, b = self.start(self.nodes("ab", {"every": "2s", "keep": 2}))
        by_hand, seen = a.api.call("POST", "/backups")["name"], {}

        def scheduled():
            listed = {one["name"]: one["node_id"] for one in b.api.get("/backups") if one["name"] != by_hand}
            seen.update(listed)
            return sorted(listed)

        wait_until(lambda: scheduled() == sorted(seen)[-2:] and len(seen) >= 4, 60, lambda: f"two of four: {seen}")
        periods = {(name[:13], int(name[13:15]) // 2) for name in seen}
        self.assertEqual((len(periods), set(seen.values())), (len(seen), {"a", "b"}))
        self.assertIn(by_hand, [one["name"] for one in b.api.get("/backups")])

    def test_the_schedule_goes_on_after_a_clock_that_was_ahead_since_the_start_is_set_right(self):
        (node,) = self.nodes("a", {"every": "1s", "keep": 1})
        clock = ShiftedClock(self.run_, "a", 2 * 86400)
        node.env.update(clock.environment)
        self.start([node])

        def names():
            return {one["name"] for one in node.api.get("/backups")}

        misdated = min(wait_until(names, 30, "a backup by the wrong clock"))
        clock.set(0)
        seen = set()

        def has_made_three_and_kept_one():
            kept = {name for name in names() if name < misdated}
            seen.update(kept)
            return len(seen) >= 3 and len(kept) == 1

        wait_until(has_made_three_and_kept_one, 30, lambda: f"backups by the right clock: {sorted(names())}")

    def test_a_failing_schedule_needs_attention_until_it_works(self):
        in_the_way = self.run_.path("volume", "a file")
        (node,) = self.start(self.nodes("a", {"every": "1s", "directory": str(in_the_way / "backups")}))
        wait_until(lambda: "the last scheduled backup on this node failed" in self.warnings(node), 30, "a warning")
        self.assertIn("kith_backup_schedule_failing 1", node.api.send("GET", "/metrics").body.decode())
        in_the_way.unlink()
        wait_until(lambda: self.warnings(node) == "", 30, "no warning")
        self.assertTrue(list((in_the_way / "backups").glob("*-scheduled.db")))
