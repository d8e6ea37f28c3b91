"""Routing with local sessions, the topologies of examples/topologies, and revocations across regions."""
import itertools
import json
import os
import pathlib
import random
import re
import subprocess

from harness import cluster, dns, front, websocket
from harness.browser import Browser
from harness.process import wait_until
from harness.regions import Regions, loopback
from harness.testing import ProcessTest, program, seen_headers
from harness.tiers import slow
from harness.timers import real_timers

EXAMPLES = pathlib.Path(__file__).resolve().parents[3] / "examples" / "topologies"


def kith(node, *words):
    done = subprocess.run([program(), *words, "-c", node.config_file], capture_output=True, text=True, timeout=60)
    assert done.stdout, done.stderr
    return done.stdout


def clusters_of(node):
    return {one["name"]: one for one in json.loads(kith(node, "members", "-o", "json"))["clusters"]}


def sessions_at(node):
    return sorted(
        one["users"][0]["user"] for one in json.loads(kith(node, "sessions", "list", "-o", "json"))["sessions"]
    )


def wait_linked(nodes, name):
    """A member's digest arrives over the data link, so that link is up when it is known."""

    def linked():
        views = [clusters_of(node)[name]["members"] for node in nodes]
        return all(len(view) == len(nodes) and all(member["config"] for member in view) for view in views)

    wait_until(linked, 60, f"all members of {name}", every=0.2)


class RoundRobin(Browser):
    def __init__(self, origin, addresses):
        super().__init__(origin)
        self.addresses = addresses

    def request(self, *arguments, **options):
        self.route(next(self.addresses))
        return super().request(*arguments, **options)


class Topology(ProcessTest):
    def talk(self, browser, node):
        client = websocket.Client(node.address, "localhost:8080", "/ws", browser.cookies.header("localhost", "/ws"))
        self.addCleanup(client.close)
        self.assertEqual(client.status, 101)
        return client

    def assert_cut(self, client):
        with self.assertRaises(ConnectionError):
            client.receive()

    def assert_open(self, client):
        client.send("still here")
        self.assertEqual(client.receive(), "still here")


class LocalSessions(Topology):
    def test_a_regional_cache_and_global_routing_by_dns_need_no_session_store(self):
        names = ("a", "b", "c")
        ports = {name: (self.run_.ports.next(), self.run_.ports.next()) for name in names}
        server = dns.Dnsmasq(self.run_)
        server.start(
            [(f"{name}.{dns.ZONE}", ports[name][0], 0, 0) for name in names],
            {f"{name}.{dns.ZONE}": ["127.0.0.1"] for name in names},
        )

        def customize(config, node):
            del config["session"]["store"]
            del config["clusters"][0]["encryption"]["nodeKey"]
            membership, data = map(loopback, ports[node.name])
            config["clusters"].append(
                {
                    "name": "global",
                    "addresses": {"membership": membership, "data": data},
                    "discovery": dns.srv_discovery(server.port),
                    "encryption": {"psk": "<global-psk>"},
                }
            )
            config["caches"] = [{"name": "regional-data", "type": "cluster", "cluster": {"name": "main"}}]
            config["http"]["routing"]["cluster"]["name"] = "global"

        users = [f"user{number}" for number in range(100)]
        connectors = [{"name": "local", "type": "local", "enabled": True, "users": cluster.local_users(users)}]
        made = self.make_cluster(customize=customize, connectors=connectors, secrets={"global-psk": cluster.new_psk()})
        wait_linked(made.start().nodes, "global")

        addresses = itertools.cycle([node.address for node in made.nodes])
        owners = {}
        for user in users:
            browser = RoundRobin(made.origin, addresses)
            pages = [browser.login("/echo", user, cluster.PASSWORD)] + [browser.get("/echo") for _ in range(3)]
            browser.close()
            self.assertEqual([page.status for page in pages], [200] * 4, user)
            self.assertEqual({seen_headers(page)["x-user"] for page in pages}, {user})
            (owner,) = {page.header("X-Kith-Node") for page in pages}
            owners.setdefault(owner, {})[user] = browser
        for node in made.nodes:
            self.assertEqual(sessions_at(node), sorted(owners.get(node.name, {})))

        owner = getattr(made, max(owners, key=lambda name: len(owners[name])))
        others = [node for node in made.nodes if node is not owner]
        (revoked, browser), (user, orphan) = list(owners[owner.name].items())[:2]
        talk = self.talk(browser, others[0])
        self.assertTrue(json.loads(kith(others[1], "sessions", "revoke", "--user", revoked, "-o", "json"))["confirmed"])
        self.assert_cut(talk)
        self.assertEqual([browser.get("/echo").status for _ in made.nodes], [302] * 3)

        owner.kill()
        orphan.addresses = itertools.cycle([node.address for node in others])
        wait_until(lambda: orphan.get("/echo").status == 302, 20, "a new login")
        self.assertEqual(seen_headers(orphan.login("/echo", user, cluster.PASSWORD))["x-user"], user)
        for each in (browser, orphan):
            each.close()


class ExampleNode(cluster.Node):
    """Runs a file of the examples with loopback addresses, local users and the test's application."""

    def __init__(self, made, example, network, site, number, site_key):
        super().__init__(made, f"s{site}n{number}")
        self.host, self.http_port = f"{network}{site}.{number}", 9080
        self.process.env.update(SITE=str(site), NODE_IP=self.host)
        self.set_secrets({"site.psk": site_key, "global.psk": made.secrets["mesh-psk"]})
        local = {**made.connectors[0], "name": "corp"}
        text = (EXAMPLES / example).read_text().replace("10.0.", network)
        text = text.replace("http://intranet.internal:8000", made.upstream)
        text = re.sub(r"connectors:.*?\n\n", lambda _: f"connectors: {json.dumps([local])}\n", text, flags=re.S)
        self.text = (text if "\nsession:" in text else text + "session:\n").replace(
            "\nsession:\n", "\nsession:\n  cookie: {disableSecure: true}\n"
        )

    def write_config(self):
        self.config_file.write_text(self.text)


class Examples(Topology):
    def start(self, example, common):
        made = self.make_cluster(names=())
        # The examples have fixed ports, so no two workers may draw the same network.
        worker = int(os.environ.get("PYTEST_XDIST_WORKER", "gw0").removeprefix("gw"))
        workers = int(os.environ.get("PYTEST_XDIST_WORKER_COUNT", "1"))
        network = f"127.{random.randrange(16 + worker, 255, workers)}."
        for site in (1, 2):
            key = cluster.new_psk()
            made.nodes += [ExampleNode(made, example, network, site, number, key) for number in (1, 2)]
        wait_linked(made.start().nodes, common)
        return made

    def test_regional_caches_with_global_routing(self):
        made = self.start("regional-caches.yaml", "global")
        alice = self.login(made, made.s1n2)
        for node in made.nodes:
            self.assertEqual(self.assert_known(alice, node).header("X-Kith-Node"), "s1n2")
            self.assertEqual({one["name"][:2] for one in clusters_of(node)["regional"]["members"]}, {node.name[:2]})

    def test_global_events_with_regional_sessions(self):
        made = self.start("global-events.yaml", "global")
        alice = self.login(made, made.s1n1)
        self.assert_known(alice, made.s1n2)
        self.assert_unknown(alice.copy(), made.s2n1)
        self.assertEqual(kith(made.s2n2, "sessions", "revoke", "--user", "alice"), "ended: 0\n")
        self.assert_unknown(alice, made.s1n2)
        self.assert_known(self.login(made, made.s1n1), made.s1n2)

    def test_isolated_tiers_with_common_routing(self):
        made = self.start("isolated-tiers.yaml", "common")
        alice = self.login(made, made.s1n1)
        for node in made.nodes:
            self.assertEqual(self.assert_known(alice, node).header("X-Kith-Node")[:2], "s1")
        self.assertEqual([sessions_at(node) for node in made.nodes], [["alice"], ["alice"], [], []])


@real_timers
class TwoRegions(Topology):
    def test_a_revocation_holds_in_both_also_after_a_split_and_no_session_leaves_its_region(self):
        names = ("eu1", "eu2", "us1", "us2")
        regions = Regions(self.run_, names)
        self.addCleanup(regions.close)
        made = self.make_cluster(names=names, customize=regions.customize).start()
        wait_linked(made.nodes, "global")
        alice = {node: self.login(made, node) for node in (made.eu1, made.us1)}
        bob = self.login(made, made.us2, "bob")
        talks = [self.talk(alice[made.eu1], made.eu2), self.talk(alice[made.us1], made.us2)]
        stays = self.talk(bob, made.us1)
        wait_until(lambda: sessions_at(made.us1) == sessions_at(made.us2) == ["alice", "bob"], 20, "the region's own")
        self.assertEqual([sessions_at(made.eu1), sessions_at(made.eu2)], [["alice"]] * 2)

        self.assertTrue(json.loads(kith(made.eu2, "sessions", "revoke", "--user", "alice", "-o", "json"))["confirmed"])
        for talk in talks:
            self.assert_cut(talk)
        for node in made.nodes:
            self.assert_unknown(alice[made.eu1 if node.name.startswith("eu") else made.us1], node)
        self.assert_open(stays)
        again = self.login(made, made.us1)

        regions.cut_off()
        kith(made.eu1, "sessions", "revoke", "--user", "bob")
        self.assert_known(bob, made.us1, "bob")
        regions.repair()
        self.assert_cut(stays)
        wait_until(lambda: sessions_at(made.us1) == sessions_at(made.us2) == ["alice"], 30, "the late revocation")
        self.assert_unknown(bob, made.us2)
        self.assert_known(again, made.us2)
        for node in made.nodes:
            self.assertLess(clusters_of(node)["global"]["memory"]["sessions"], 400, "more than two marks")

    @slow("six nodes")
    def test_a_disable_crosses_as_a_hash_when_a_split_ends(self):
        names = [f"{region}{number}" for region in ("eu", "us") for number in (1, 2, 3)]
        regions = Regions(self.run_, names)
        self.addCleanup(regions.close)

        def customize(config, node):
            regions.customize(config, node)
            config["compatibility"] = "0.4"

        made = self.make_cluster(names=names, customize=customize).start()
        wait_linked(made.nodes, "global")
        self.login(made, made.eu1)
        regions.cut_off()
        self.assertIn("us1", json.loads(kith(made.eu1, "users", "disable", "alice", "-o", "json"))["waiting_for"])
        meanwhile = self.login(made, made.us1)
        regions.repair()
        for node in made.nodes[3:]:
            wait_until(lambda: "disabled" in kith(node, "users", "list"), 60, "the late disable")
            self.assert_unknown(meanwhile, node)


class PolicyChange(Topology):
    def test_a_reload_cuts_the_streams_that_it_forbids_and_members_names_who_differs(self):
        made = self.make_cluster(names=("a", "b")).start()
        wait_linked(made.nodes, "main")
        self.assertNotIn("another configuration", kith(made.b, "members"))
        alice, bob = self.login(made), self.login(made, user="bob")
        talks = {"alice": self.talk(alice, made.a), "bob": self.talk(bob, made.a), "far": self.talk(bob, made.b)}
        request = (
            f"GET /sse?n=10000&ms=50 HTTP/1.1\r\nHost: localhost:8080\r\nCookie: {bob.cookies.header('localhost', '/')}"
        )
        events = front.connect(made.a.address, 30)
        self.addCleanup(events.close)
        events.sendall(f"{request}\r\n\r\n".encode())
        self.assertIn(b" 200 ", events.recv(65536))

        def only_alice(config, node):
            rules = [{"and": [{"equals": ["{{ local.sub }}", "alice"]}]}]
            config["apps"][0]["policies"][1]["authorization"] = {"rules": rules}

        made.customize = only_alice
        made.a.write_config()
        kith(made.a, "reload")
        self.assert_cut(talks["bob"])
        wait_until(lambda: len(made.a.find_log('"reason":"policy changed"')) == 2, 20, "both of bob's streams")
        self.assert_open(talks["alice"])
        self.assert_open(talks["far"])
        wait_until(lambda: "another configuration than this node: a\n" in kith(made.b, "members"), 20, "the difference")

        made.b.write_config()
        kith(made.b, "reload")
        self.assert_cut(talks["far"])
        wait_until(lambda: "another configuration" not in kith(made.a, "members"), 20, "agreement")
