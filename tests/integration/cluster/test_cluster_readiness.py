"""What a node or its load balancer says of its health is so."""

import http.server
import json
import socket
import ssl
import subprocess
import threading
import time
import types

from harness import balancer, dns, front
from harness.browser import Browser
from harness.cluster import new_psk
from harness.process import wait_until
from harness.testing import ProcessTest, program


def kith(node, *arguments):
    done = subprocess.run([program(), *arguments, "-c", node.config_file], capture_output=True, text=True, timeout=60)
    return done.returncode, done.stdout + done.stderr


def status_of(node):
    connection = front.http_connection(node.address, 5)
    try:
        connection.request("GET", "/status")
        return json.loads(connection.getresponse().read())
    finally:
        connection.close()


class AloneByMistake(ProcessTest):
    def test_a_node_with_a_wrong_key_says_so_and_logs_nobody_out(self):
        cluster = self.make_cluster()
        for node in (cluster.a, cluster.b):
            node.start()  # the first one serves although its seeds do not answer
        person = self.login(cluster, cluster.a)
        cluster.c.set_secrets({**cluster.secrets, "mesh-psk": new_psk()})
        cluster.c.start(ready=False).wait_status("key_refused")
        self.assertEqual(cluster.c.status(), (503, "key_refused"))
        self.assertEqual(person.route(cluster.c.address).get("/echo").status, 503)
        status, output = kith(cluster.c, "health")
        self.assertEqual((status, "key_refused" in output), (1, True), output)
        self.assertEqual([node.status() for node in (cluster.a, cluster.b)], [(200, "up")] * 2)
        cluster.c.set_secrets(cluster.secrets)
        cluster.c.wait_status("up", 60)
        self.assert_known(person, cluster.c)

    def test_an_srv_name_that_does_not_exist_is_warned_of(self):
        server = dns.Dnsmasq(self.run_)
        server.start([], {})

        def customize(config, _node):
            config["clusters"][0]["discovery"] = dns.srv_discovery(server.port)

        node = self.make_cluster(names=("a",), customize=customize).start().a
        self.assertEqual(len(node.find_log('"level":"warn', "DNS names no member")), 1, node.process.tail())


class OldAndDamagedJournals(ProcessTest):
    def with_journals(self, names):
        def customize(config, node):
            folder = str(self.run_.dir / f"journal-{node.name}")
            journal = {"directory": folder, "keys": {"current": "<journal-key>"}, "waitForMembers": "2s"}
            config["clusters"][0]["journal"] = journal
            config["session"]["store"]["cluster"]["ack"] = "all"
            if len(names) > 1:
                config["clusters"][0]["failover"] = {"quorum": 2}
                policies = config["apps"][0]["policies"]
                policies.append({**policies[-1], "location": "/closed", "failClosed": True})

        return self.make_cluster(names=names, customize=customize, secrets={"journal-key": new_psk()}).start()

    def test_a_node_that_missed_a_revocation_is_degraded_and_fails_closed(self):
        cluster = self.with_journals(("a", "b", "c"))
        a, b, c = cluster.nodes
        person = self.login(cluster, c)
        c.kill()
        a.wait_log("member is gone")
        self.assertEqual(kith(a, "sessions", "revoke", "--user", "alice")[0], 3)
        for node in (a, b):
            node.stop()
        c.start()
        self.assertEqual(status_of(c), {"status": "up", "degraded": True})
        self.assertTrue(c.find_log("waiting for former members") and c.find_log("former members are missing"))
        self.assertEqual({row["name"] for row in c.members()["not_members"]}, {"a", "b"})
        self.assertEqual(person.get("/closed/echo").status, 503)
        a.start()
        self.assertEqual(kith(c, "forget", "b")[0], 0)
        wait_until(lambda: status_of(c) == {"status": "up"}, 20, "c no longer degraded")
        self.assert_unknown(person, c)

    def test_a_flipped_bit_of_a_lone_node_brings_no_session_back(self):
        cluster = self.with_journals(("a",))
        (file,) = self.run_.dir.glob("journal-a/journal-*")
        before = file.stat().st_size
        person = self.login(cluster)
        wait_until(lambda: file.stat().st_size > before, 30, "the session in the journal")
        revocation = file.stat().st_size
        self.assertEqual(kith(cluster.a, "sessions", "revoke", "--user", "alice")[0], 0)
        cluster.a.stop()
        content = bytearray(file.read_bytes())
        content[revocation + 30] ^= 1
        file.write_bytes(content)
        cluster.a.start()
        self.assert_unknown(person, cluster.a)
        self.assertTrue(cluster.a.find_log("sessions from before the damage are ended"), cluster.a.process.tail())
        self.login(cluster)


class LateServer(http.server.ThreadingHTTPServer):
    """Stands for a node behind TLS. While `is_late` is set, its next handshake comes after HAProxy has given up."""

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            self.send_response(200)
            self.send_header("Content-Length", "0")
            self.end_headers()
            self.server.paths.append(self.path)

        def log_message(self, *_):
            pass

    def __init__(self, port, profile):
        super().__init__(("127.0.0.1", port), self.Handler)
        self.http_port, self.is_late, self.paths = port, False, []
        self.tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self.tls.load_cert_chain(profile["certFile"], profile["keyFile"])
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def finish_request(self, request, client_address):
        if self.is_late:
            self.is_late = False
            time.sleep(1.3)
        try:
            with self.tls.wrap_socket(request, server_side=True) as secured:
                super().finish_request(secured, client_address)
        except OSError:
            pass

    def stop(self):
        self.shutdown()
        self.server_close()


class TheHaproxyExample(ProcessTest):
    def test_it_takes_out_a_dead_node_and_not_a_slow_one(self):
        profile = front.certificate(self.run_, "node", "localhost")
        servers = [LateServer(self.run_.ports.next(), profile) for _ in range(3)]
        for server in servers:
            self.addCleanup(server.stop)
        port = self.run_.ports.next()
        changes = {
            "bind :443 ssl crt /etc/haproxy/site.pem alpn h2,http/1.1": f"bind 127.0.0.1:{port}",
            # No periodic check after the first, so that only the example's reaction to errors can take a node out.
            "default-server inter 1s ": "default-server ssl verify none inter 1h ",
            "defaults\n": "global\n    max-spread-checks 10ms\ndefaults\n",
        }
        nodes = [types.SimpleNamespace(http_port=server.http_port) for server in servers]
        config = self.run_.path("haproxy.cfg", balancer.example("haproxy.cfg", nodes, False, changes))
        haproxy = self.run_.process("haproxy", ["haproxy", "-db", "-f", config]).start()
        # Each backend checks for itself, and HAProxy takes a server out at once if its very first check fails.
        checks = {"/status", "/status?withdrawn=ok"}
        wait_until(lambda: all(checks <= set(server.paths) for server in servers), 20, haproxy.tail)
        socket.create_connection(("127.0.0.1", port), 5).close()
        browser = Browser("http://localhost").route(("127.0.0.1", port))
        self.addCleanup(browser.close)

        for server in servers:
            server.is_late = True
        self.assertEqual([browser.get("/").status for _ in range(6)], [200] * 6)
        self.assertNotIn("is DOWN", haproxy.log_text())

        servers[0].stop()
        self.assertEqual([browser.get("/").status for _ in range(6)], [200] * 6)
        wait_until(lambda: "kith/n1 is DOWN" in haproxy.log_text(), 20, haproxy.tail)
