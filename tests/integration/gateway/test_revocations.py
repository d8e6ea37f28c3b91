"""A revocation holds on every member and outlives restarts, whichever store has the sessions."""

import json
import signal
import subprocess

from harness import redis, resp
from harness.admin import MASTER_KEY
from harness.cluster import new_psk
from harness.mock_provider import MockProvider
from harness.oidc import Provider, RelyingParty, client_app
from harness.process import wait_until
from harness.testing import ProcessTest, program
from harness.timers import real_timers

ORIGIN = "http://localhost:8080"


def kith(node, *arguments):
    command = [program(), *arguments, "-c", node.config_file]
    return subprocess.run(command, capture_output=True, text=True, timeout=60)


def revoke(node, *arguments):
    return json.loads(kith(node, "sessions", "revoke", *arguments, "-o", "json").stdout)


def mesh_only(config, _node):
    del config["http"]["routing"], config["session"]["store"]


def alone(config, node):
    mesh_only(config, node)
    del config["features"], config["clusters"]


def cluster_block(config, node):
    alone(config, node)
    config["server"] = {"master_key": MASTER_KEY}
    config["cluster"] = {
        "enabled": True,
        "node_id": node.name,
        "bind_addr": "127.0.0.1",
        "bind_port": node.membership_port,
        "sync_bind_port": node.data_port,
        "seed_nodes": f"127.0.0.1:{node.cluster.a.membership_port}",
    }


class RevocationTest(ProcessTest):
    def start(self, shape, names="abc", has_redis=False):
        provider = MockProvider(self.run_.ports.next())
        self.addCleanup(provider.close)
        self.realm, self.shape = provider.realm("corp"), shape
        self.redis = redis.Server(self.run_) if has_redis else None

        def customize(config, node):
            self.shape(config, node)
            if self.redis:
                config["session"]["store"] = {"type": "redis", "redis": {"cache": "shared"}}
                cache = {"name": "shared", "type": "redis", "redis": {"addresses": ["%s:%d" % self.redis.address]}}
                config["caches"] = [{**cache, "encryption": {"keys": {"current": "<key>"}}}]

        connector = self.realm.connector("corp", ORIGIN, bearerTokens={"enabled": True})
        self.made = self.make_cluster(
            names=names, connectors=[connector], customize=customize, secrets={"key": new_psk()}
        ).start()
        if shape is not alone:
            self.wait_linked()
        self.revoked, self.other = self.realm.token(sub="robot"), self.realm.token(sub="other")
        return self.made.nodes

    def wait_linked(self):
        for node in self.made.nodes:
            wait_until(lambda: len(node.members()["members"]) == len(self.made.nodes), 20, f"{node} sees all")
        wait_until(lambda: revoke(self.made.a, "--user", "nobody")["confirmed"], 20, "all members confirm")

    def assert_holds(self):
        for node in self.made.nodes:
            browser = self.browser(self.made, node)
            statuses = [
                browser.get("/echo", headers={"Authorization": f"Bearer {token}"}).status
                for token in (self.revoked, self.other)
            ]
            self.assertEqual(statuses, [401, 200], node)

    def assert_outlives_everything(self):
        answer = revoke(self.made.a, "--user", "robot")
        self.assertEqual((answer["confirmed"], answer["waiting_for"]), (True, []))
        self.assert_holds()
        for node in self.made.nodes:
            self.assertEqual(kith(node, "restart").returncode, 0)
            node.wait_status("up")
        self.assert_holds()
        self.made.kill()
        self.made.start()
        self.assert_holds()


class LocalSessions(RevocationTest):
    def test_a_node_alone_keeps_it_also_when_it_becomes_a_cluster(self):
        a, b = self.start(alone, "ab")
        self.made.nodes = [a]
        self.assert_outlives_everything()
        self.made.nodes, self.shape = [a, b], mesh_only
        self.made.stop()
        self.made.start()
        self.wait_linked()
        self.assert_holds()

    def test_with_the_cluster_block(self):
        self.start(cluster_block)
        self.assert_outlives_everything()

    def test_with_an_entry_of_clusters_that_has_nothing_else_to_carry(self):
        self.start(mesh_only)
        self.assert_outlives_everything()

    @real_timers
    def test_a_silent_node_is_named_after_a_restart_until_it_is_given_up(self):
        a, b, c = self.start(mesh_only)
        c.process.signal(signal.SIGSTOP)
        self.addCleanup(c.kill)
        for node in (a, b):
            node.wait_log("member is gone")
        a.stop()
        a.start()
        answer = revoke(a, "--user", "robot")
        self.assertEqual((answer["confirmed"], answer["waiting_for"]), (False, ["c"]))
        self.assertEqual(kith(a, "forget", "c").returncode, 0)
        for node in (a, b):
            wait_until(lambda: revoke(node, "--user", "robot")["confirmed"], 10, f"{node} has given c up")

    def test_a_cluster_without_connectors_confirms_unless_a_member_is_absent(self):
        def without_logins(config, _node):
            for key in ("connectors", "apps"):
                config.pop(key, None)

        made = self.made = self.make_cluster(customize=without_logins).start()
        self.wait_linked()
        self.assertEqual(kith(made.a, "sessions", "revoke", "--user", "bob").returncode, 0)
        made.c.kill()
        made.a.wait_log("member is gone")
        answer = revoke(made.a, "--user", "bob")
        self.assertEqual((answer["confirmed"], answer["waiting_for"]), (False, ["c"]))

    def test_an_address_finds_a_user_whose_session_only_another_node_has(self):
        made = self.made = self.make_cluster(customize=mesh_only).start()
        self.wait_linked()
        alice, bob = self.login(made, made.b), self.login(made, made.b, "bob")
        answer = revoke(made.a, "--user", "alice@example.test")
        self.assertTrue(answer["confirmed"])
        self.assertIn({"connector": "local", "user": "alice"}, answer["users"])
        self.assert_unknown(alice, made.b)
        self.assert_known(bob, made.b, "bob")

    def test_grants_that_only_another_node_has_are_revoked_by_client_and_by_user(self):
        self.revoke_grants_of_another_node(mesh_only)

    def test_so_are_they_with_routing(self):
        self.revoke_grants_of_another_node(lambda config, _node: config["session"].pop("store"))

    def test_a_damaged_folder_ends_nothing_on_other_nodes(self):
        a, b = self.start(mesh_only, "ab")
        self.assertTrue(revoke(a, "--user", "robot")["confirmed"])
        b.stop()
        folder = self.run_.dir / "data" / "b.db.state"
        for file in [folder / "members-main", *(folder / "local").glob("journal-*")]:
            file.write_bytes(b"damaged" * 100)
        b.start()
        self.wait_linked()
        self.assert_holds()

    def revoke_grants_of_another_node(self, shape):
        provider = Provider(self.run_, program(), "cluster", [client_app("web")], shape, False).start()
        self.made = provider.cluster
        self.wait_linked()
        a, b, _ = provider.nodes
        client = RelyingParty(provider, "web", node=b)
        self.addCleanup(client.http.close)
        tokens = {}
        for user in ("alice", "bob"):
            browser = provider.browser(b)
            self.addCleanup(browser.close)
            tokens[user] = client.login(browser, user)["access_token"]
        for words, expected in ((["--user", "alice"], [False, True]), ([], [False, False])):
            self.assertTrue(revoke(a, "--client", "web", *words)["confirmed"])
            self.assertEqual([client.introspect(token)["active"] for token in tokens.values()], expected)


class SessionsInRedis(RevocationTest):
    def flush(self):
        with resp.Client(self.redis.address) as client:
            client.ok("FLUSHALL")

    def test_members_keep_what_redis_has_lost(self):
        self.start(cluster_block, "ab", has_redis=True)
        self.assertTrue(revoke(self.made.a, "--user", "robot")["confirmed"])
        self.flush()
        self.assert_holds()

    def test_without_a_cluster_each_node_keeps_what_it_has_made_or_met(self):
        self.start(alone, "ab", has_redis=True)
        self.assert_outlives_everything()
        self.flush()
        self.assert_holds()
        self.made.stop()
        self.made.start()
        self.assert_holds()

    def test_older_data_revives_no_session_that_an_administrator_has_ended(self):
        (a,) = self.start(alone, "a", has_redis=True)
        person = self.browser(self.made, a)
        self.assertEqual(person.open("/echo").status, 200)
        (row,) = json.loads(kith(a, "sessions", "list", "-o", "json").stdout)["sessions"]
        with resp.Client(self.redis.address) as client:
            client.ok("SAVE")
        self.assertTrue(revoke(a, row["ref"])["confirmed"])
        self.redis.process.kill()
        self.redis.start()
        wait_until(lambda: person.copy().get("/echo").status != 503, 20, "Redis is back")
        self.assert_unknown(person, a)
