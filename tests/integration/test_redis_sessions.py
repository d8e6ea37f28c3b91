"""Nodes without a cluster share their sessions through a real Redis: logged in once, logged out everywhere, and nobody
is logged out because Redis is away."""
import json
import subprocess

from harness import redis, resp, websocket
from harness.cluster import new_psk
from harness.process import wait_until
from harness.testing import ProcessTest, program


def kith(node, *arguments):
    return subprocess.run([str(program()), *arguments, "-c", str(node.config_file)], capture_output=True, text=True,
                          timeout=60)


def status_once_redis_is_used(browser, node):
    """The first that is not 503. Each worker tries Redis again in its own time, so what one connection was answered
    says nothing of the next."""
    def decided():
        status = browser.get("/echo").status
        return status != 503 and status
    browser.route(node.address)
    return wait_until(decided, 20, f"{node} uses Redis again")


class SessionsInRedis(ProcessTest):
    def setUp(self):
        super().setUp()
        self.redis = redis.Server(self.run_, password="sesame", keeps=True)

        def customize(config, node):
            del config["features"], config["clusters"], config["http"]["routing"]
            config["session"]["store"] = {"type": "redis", "redis": {"cache": "shared"}}
            config["session"]["lifetime"] = {"idleTimeout": "1h"}
            there = {"addresses": ["%s:%d" % self.redis.address], "password": "sesame"}
            plain = {"type": "redis", "encryption": {"disabled": True}, "hashing": {"keys": {"disabled": True}}}
            config["caches"] = [{"name": "shared", "type": "redis", "redis": there,
                                 "encryption": {"keys": {"current": "<redis-key>"}}},
                                {"name": "one", "redis": there, **plain}, {"name": "two", "redis": there, **plain},
                                {"name": "staging", "redis": {**there, "keyPrefix": "staging"}, **plain}]
        self.nodes = self.make_cluster(names=["a", "b"], customize=customize, secrets={"redis-key": new_psk()}).start()

    def log_out(self, person):
        """Gives a thief who has copied the cookies before."""
        thief = person.copy()
        self.addCleanup(thief.close)
        page = person.open("/logout")
        if "<form" in page.text:
            page = person.submit(page)
        self.assertEqual(page.status, 200, page.text)
        return thief

    def test_one_login_and_one_logout_for_all_nodes(self):
        a, b = self.nodes.nodes
        alice, bob = self.login(self.nodes, a, "alice"), self.login(self.nodes, b, "bob")
        for node in (a, b):
            self.assert_known(alice, node, "alice")
            self.assert_known(bob, node, "bob")
        talk = websocket.Client(b.address, "localhost:8080", "/ws", alice.cookies.header("localhost", "/ws"))
        thief = self.log_out(alice.route(a.address))
        for node in (a, b):
            self.assert_unknown(thief, node)
            self.assert_known(bob, node, "bob")
        with self.assertRaises(ConnectionError):  # b finds out by itself
            talk.receive()

    def test_administrators_see_and_end_them_at_any_node(self):
        a, b = self.nodes.nodes
        people = [self.login(self.nodes, a, "alice"), self.login(self.nodes, b, "alice"), self.login(self.nodes, b, "bob")]
        listed = json.loads(kith(a, "sessions", "list", "-o", "json").stdout)
        self.assertEqual((listed["live"], len(listed["sessions"])), (3, 3))
        done = kith(b, "sessions", "revoke", "--user", "alice")
        self.assertEqual((done.returncode, done.stdout, done.stderr), (0, "ended: 2\n", ""))
        for person in people[:2]:
            self.assert_unknown(person, a)
        (row,) = json.loads(kith(a, "sessions", "list", "-o", "json").stdout)["sessions"]
        self.assertEqual(row["users"][0]["user"], "bob")
        self.assertEqual(kith(a, "sessions", "revoke", row["ref"]).returncode, 0)
        self.assertIn("reason: administrator", kith(b, "sessions", "show", row["ref"]).stdout)
        self.assert_unknown(people[2], b)
        self.assert_known(self.login(self.nodes, a, "alice"), b, "alice")
        stats = kith(b, "cache", "stats")
        self.assertIn("%s:%d" % self.redis.address, stats.stdout)

    def test_caches_in_one_redis_do_not_meet(self):
        with resp.Client(self.redis.address, "sesame") as client:
            client.ok("SET", "kith:one:key", b"\0of one")
            client.ok("SET", "staging:staging:key", b"\0of staging")
        a = self.nodes.a

        def cache(*arguments):
            return kith(a, "cache", *arguments).stdout
        self.assertEqual([cache("get", name, "key") for name in ("one", "two", "staging")], ["of one\n", "", "of staging\n"])
        self.assertEqual([cache("flush", name) for name in ("two", "one", "staging")], [f"removed: {n}\n" for n in (0, 1, 1)])

    def test_redis_restarts_and_everybody_is_what_they_were(self):
        a, b = self.nodes.nodes
        alice, bob = self.login(self.nodes, a, "alice"), self.login(self.nodes, a, "bob")
        thief = self.log_out(bob)
        cookie = alice.cookies.header("localhost", "/")
        self.redis.process.kill()
        for node in (a, b):
            alice.route(node.address)
            answer = alice.get("/echo")
            self.assertEqual((answer.status, answer.header("Retry-After")), (503, "1"))
            self.assertEqual(node.status(), (200, "up"))
            node.wait_log("redis cannot be used", "refused")
        self.assertEqual(alice.cookies.header("localhost", "/"), cookie, "a store that is away logs nobody out")
        self.assertEqual(kith(a, "sessions", "list").returncode, 1)
        self.assertIn("refused", kith(a, "cache", "stats").stdout)
        self.redis.start()
        for node in (a, b):
            self.assertEqual(status_once_redis_is_used(alice, node), 200)
            self.assertIn(status_once_redis_is_used(thief, node), (302, 303, 401))
