"""The `cluster:` block and CLUSTER_*: nodes that start from either, what they say of each other, and failover."""

import json
import signal

from harness.admin import MASTER_KEY, EnvironmentNode, start_nodes, wait_for_cluster
from harness.cluster import new_psk
from harness.process import wait_until
from harness.testing import ProcessTest, program
from harness.timers import real_timers

YAML = """\
cluster:
  enabled: true
  node_id: "${NAME}"
  node_name: "enterprise-${NAME}"
  region: "${UNSET_REGION:-us-east}"
  zone: "us-east-a"
  bind_addr: "127.0.0.1"
  bind_port: ${GOSSIP}
  sync_bind_addr: "127.0.0.1"
  sync_bind_port: ${SYNC}
  seed_nodes: "localhost:${SEED}"
  advertise_url: "https://gateway.example.test"
  heartbeat_interval_seconds: 30
  failover_mode: "active_passive"
server:
  master_key: ${SECRET}
session:
  store: {type: cluster, cluster: {name: default}}
caches:
  - {name: shared, type: cluster, cluster: {name: default}}
"""


def nodes_by_id(node):
    return {one["node_id"]: one for one in node.api.get("/cluster/nodes")}


class ClusterBlock(ProcessTest):
    def agreed_leader(self, nodes):
        def agreed():
            leaders = {node.api.get("/cluster/status")["leader"] for node in nodes}
            return next((node for node in nodes if leaders == {node.name}), None)

        return wait_until(agreed, 30, "one leader", every=0.1)

    @real_timers
    def test_three_nodes_run_from_the_environment_alone(self):
        a, b, c = nodes = start_nodes(self.run_, program(), CLUSTER_FAILOVER_MODE="single_node")
        status = b.api.get("/cluster/status")
        wanted = {"enabled": True, "node_id": "b", "leader": "a", "failover_mode": "single_node", "node_count": 3}
        self.assertEqual(status, status | wanted | {"status": "healthy"})
        seen = nodes_by_id(a)["c"]
        wanted = {
            "node_name": "node-c",
            "region": "us-east",
            "zone": "us-east-c",
            "advertise_url": "https://c.example.test",
            "sync_address": f"127.0.0.1:{c.sync_port}",
            "status": "online",
            "leader": False,
        }
        self.assertEqual(seen, seen | wanted)
        self.assertEqual(len({node.api.get("/storage")["path"] for node in nodes}), 3)
        self.assertEqual(json.loads(c.command("admin", "status").stdout)["node_id"], "c")

        c.process.kill()
        wait_until(lambda: nodes_by_id(a)["c"]["status"] == "offline", 10, "c is offline long before a heartbeat")
        self.assertEqual(nodes_by_id(a)["c"]["advertise_url"], "https://c.example.test")
        self.assertEqual(a.api.get("/cluster/status")["reason"], "c is offline")
        made = a.command("admin", "auth-keys", "create", "name=while c is down")
        self.assertEqual((made.returncode, json.loads(made.stdout)["waiting_for"]), (3, ["c"]))
        c.start()
        self.assertEqual([key["name"] for key in c.api.get("/auth-keys")], ["while c is down"])
        wait_for_cluster(nodes)
        self.assertEqual([one["mesh_id"] for one in a.api.get("/cluster/nodes")][2:], [seen["mesh_id"]])

        b.process.signal(signal.SIGSTOP)
        self.addCleanup(b.process.signal, signal.SIGCONT)
        self.assertEqual(a.api.call("POST", "/auth-keys", {"name": "while b hangs"})["waiting_for"], ["b"])

    def test_three_nodes_run_from_one_file_and_a_standby_takes_over(self):
        file = self.run_.path("gateway.yaml", YAML)
        nodes = [EnvironmentNode(self.run_, program(), name) for name in "abc"]
        for node in nodes:
            address = node.env["KITH_HTTP_ADDRESS"]
            node.env.clear()
            node.env.update(NAME=node.name, GOSSIP=str(node.gossip_port), SYNC=str(node.sync_port), SECRET=MASTER_KEY)
            node.env.update(SEED=str(nodes[0].gossip_port), KITH_CONFIG=str(file), KITH_HTTP_ADDRESS=address)
        nodes[2].env["CLUSTER_ZONE"] = "from-the-environment"
        for node in nodes:
            node.start(ready=False)
        wait_for_cluster(nodes)
        self.assertEqual(
            [(one["node_name"], one["region"], one["zone"]) for one in nodes[0].api.get("/cluster/nodes")],
            [
                ("enterprise-a", "us-east", "us-east-a"),
                ("enterprise-b", "us-east", "us-east-a"),
                ("enterprise-c", "us-east", "from-the-environment"),
            ],
        )
        leader = self.agreed_leader(nodes)
        standbys = [node for node in nodes if node is not leader]
        self.assertEqual([node.api.send("GET", "//status").status for node in [leader] + standbys], [200, 503, 503])
        self.assertEqual(standbys[0].api.send("GET", "//health").json(), {"status": "ok"})
        key = standbys[0].api.call("POST", "/auth-keys", {"name": "made at a standby"})
        self.assertIs(leader.api.get(f"/auth-keys/{key['id']}")["active"], True)
        self.assertEqual([cache["name"] for cache in standbys[1].api.get("/caches")["caches"]], ["shared"])

        leader.process.kill()
        successor = self.agreed_leader(standbys)
        self.assertEqual([name for name, one in nodes_by_id(standbys[0]).items() if one["leader"]], [successor.name])
        wait_until(lambda: successor.api.send("GET", "//status").status == 200, 30, "the new leader serves")

    def test_the_survivor_of_a_pair_takes_over_unless_a_quorum_forbids_it(self):
        for quorum, wanted in (("1", (200, "up")), ("2", (503, "no_majority"))):
            with self.subTest(quorum=quorum):
                mode = {"CLUSTER_FAILOVER_MODE": "active_passive", "CLUSTER_QUORUM": quorum}
                nodes = start_nodes(self.run_, program(), [f"a{quorum}", f"b{quorum}"], **mode)
                leader = self.agreed_leader(nodes)
                (standby,) = [node for node in nodes if node is not leader]

                def status(node=standby):
                    response = node.api.send("GET", "//status")
                    return response.status, response.json()["status"]

                self.assertEqual(status(), (503, "standby"))
                leader.process.kill()
                wait_until(lambda wanted=wanted: status() == wanted, 20, lambda: f"it says {status()}")
                if quorum == "1":
                    self.assertIs(self.agreed_leader([standby]), standby)
                    leader.start(ready=False)
                    wait_for_cluster(nodes)
                    self.agreed_leader(nodes)
                    wait_until(lambda n=nodes: sorted(status(one)[0] for one in n) == [200, 503], 20, "one serves")

    def test_a_reload_moves_the_mesh_from_the_derived_key_to_its_own_and_a_restart_keeps_the_rows(self):
        file = self.run_.path("gateway.yaml", "cluster: {}")
        a, b = nodes = start_nodes(self.run_, program(), "ab", KITH_CONFIG=str(file))

        def offered():
            return {one["key_epoch"] for one in a.api.get("/members")["clusters"][0]["members"]}

        derived = offered()
        file.write_text(f"cluster: {{psk: '{new_psk()}'}}")
        for node in nodes:
            reloaded = node.api.call("POST", "/reload")
            self.assertEqual((reloaded["waiting"], reloaded["refused"]), ([], []))
        wait_until(lambda: not offered() & derived, 20, "both offer the new key")

        key = a.api.call("POST", "/auth-keys", {"name": "before the restart"})
        b.api.call("POST", "/restart")
        wait_until(lambda: b.process.log_text().count("database opened") == 2, 30, "b starts again")
        wait_for_cluster(nodes)
        self.assertIs(b.api.get(f"/auth-keys/{key['id']}")["active"], True)

    def test_what_is_wrong_is_named(self):
        node = EnvironmentNode(self.run_, program(), "a")
        good = dict(node.env)
        for change, words in [
            ({"KITH_MASTER_KEY": ""}, "set server.master_key (KITH_MASTER_KEY) or cluster.psk (CLUSTER_PSK)"),
            ({"KITH_MASTER_KEY": "too-short"}, "KITH_MASTER_KEY: expected a secret of at least 32 characters"),
            ({"AURORA_MASTER_KEY": "x" * 40}, "KITH_MASTER_KEY and AURORA_MASTER_KEY differ"),
            ({"CLUSTER_BIND_PORT": "high"}, "CLUSTER_BIND_PORT: expected a whole number"),
            ({"CLUSTER_SYNC_BIND_PORT": good["CLUSTER_BIND_PORT"]}, "is taken by cluster.bind_port"),
            ({"CLUSTER_SEED_NODES": "http://a:1"}, "CLUSTER_SEED_NODES: expected HOST:PORT"),
            ({"CLUSTER_FAILOVER_MODE": "both"}, "CLUSTER_FAILOVER_MODE: expected"),
            ({"STORAGE_TYPE": "postgresql"}, "STORAGE_TYPE: expected"),
        ]:
            with self.subTest(change):
                node.env = good | change
                done = node.command("run")
                self.assertEqual(done.returncode, 1)
                self.assertIn(words, done.stderr)
                self.assertNotIn("too-short", done.stderr)

    def test_the_main_listener_is_http_address_and_else_server_port(self):
        node = EnvironmentNode(self.run_, program(), "a")
        good = node.env | {"KITH_HTTP_ADDRESS": "", "KITH_MASTER_KEY": "", "CLUSTER_PSK": new_psk()}
        for change, address in [
            ({}, "0.0.0.0:8080"),
            ({"PORT": "8123"}, "0.0.0.0:8123"),
            ({"PORT": "8123", "KITH_HTTP_ADDRESS": "127.0.0.1:8124"}, "127.0.0.1:8124"),
        ]:
            node.env = good | change
            self.assertEqual(
                json.loads(node.command("config", "show", "-o", "json").stdout)["http"]["address"], address
            )

    def test_common_variables_mean_nothing_to_a_configuration_without_the_control_plane(self):
        node = EnvironmentNode(self.run_, program(), "a")
        node.env = {"PORT": "http", "SQLITE_PATH": "x.db", "CLUSTER_BIND_PORT": "none", "CLUSTER_ENABLED": "false"}
        shown = json.loads(node.command("config", "show", "-o", "json", "-c", "-", text="version: 1").stdout)
        self.assertEqual(shown["http"]["address"], "0.0.0.0:9443")
        self.assertEqual({"cluster", "server", "storage", "admin"} & set(shown), set())
