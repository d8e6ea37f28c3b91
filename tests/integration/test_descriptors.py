"""A node that has used up its file descriptors: it stays a member, keeps what it holds, and goes on when there are some."""
import pathlib
import socket
import time

from harness.cluster import new_psk
from harness.process import wait_until
from harness.testing import ProcessTest

FILES = 120  # enough for a node of three and some clients


class Descriptors(ProcessTest):
    def test_a_node_without_descriptors_stays_a_member_and_goes_on_when_there_are_some(self):
        def customize(config, node):
            config["clusters"][0]["journal"] = {"directory": str(self.run_.dir / f"journal-{node.name}"),
                                                "keys": {"current": "<journal-key>"}}

        cluster = self.make_cluster(customize=customize, secrets={"journal-key": new_psk()})
        cluster.c.process.argv = ["prlimit", f"--nofile={FILES}:{FILES}", *cluster.c.process.argv]
        cluster.start()
        alice = self.login(cluster, cluster.c)
        crowd = []
        self.addCleanup(lambda: [one.close() for one in crowd])
        for _ in range(FILES):  # the kernel accepts them; the node cannot
            crowd.append(socket.create_connection(cluster.c.address, 5))
        wait_until(lambda: self.descriptors(cluster.c) > FILES - 5, 20, "none is left")
        self.assertEqual(alice.get("/status").status, 200, "who is connected is served")

        bob = self.login(cluster, cluster.a, "bob")
        time.sleep(3)  # longer than a hang takes to be found
        for node in (cluster.a, cluster.b):
            self.assertEqual([line for line in node.find_log("member is gone")], [], node)
            self.assert_known(bob, node, "bob")
        self.assertTrue(cluster.c.process.alive(), cluster.c.process.tail())

        for one in crowd:
            one.close()
        crowd.clear()
        wait_until(lambda: self.descriptors(cluster.c) < FILES - 20 and not self.half_closed(cluster.c), 20,
                   "the crowd is gone")
        self.assert_known(alice, cluster.c)
        self.assert_known(bob, cluster.c, "bob")
        self.login(cluster, cluster.c, "bob")
        wait_until(lambda: cluster.c.members()["journal"]["whole"], 20, lambda: f"a whole journal: {cluster.c.members()}")

    @staticmethod
    def half_closed(node):
        """Connections that the client has closed and the node has not, also those still in an accept queue. Until
        they are gone a worker may be at its limit, and close a new one."""
        rows = [line.split() for line in pathlib.Path("/proc/net/tcp").read_text().splitlines()]
        return [row for row in rows if row[1].endswith(f":{node.http_port:04X}") and row[3] == "08"]

    @staticmethod
    def descriptors(node):
        return len(list(pathlib.Path(f"/proc/{node.process.pid}/fd").iterdir()))
