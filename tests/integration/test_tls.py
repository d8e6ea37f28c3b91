"""TLS as the clients of several nodes see it: a certificate for each name, sessions that go on at another node, and
HTTP/2 to a server behind."""
import contextlib
import http.client
import socket
import ssl
import time

from harness.process import run_tool, wait_until
from harness.testing import ProcessTest

OPEN = {"authentication": {"allowUnauthenticated": True}, "authorization": {"allowAll": True}}


class Tls(ProcessTest):
    def certificate(self, name, *names):
        """A profile with a certificate of its own authority."""
        folder = self.run_.dir
        run_tool(["openssl", "req", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-x509", "-days", "2",
                  "-subj", f"/CN={name}", "-addext", "subjectAltName=" + ",".join(f"DNS:{each}" for each in names),
                  "-keyout", folder / f"{name}.pem", "-out", folder / f"{name}.crt"])
        return {"certFile": str(folder / f"{name}.crt"), "keyFile": str(folder / f"{name}.pem")}

    def trusting(self, *names):
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        for name in names:
            context.load_verify_locations(self.run_.dir / f"{name}.crt")
        return context

    def listening(self, cluster):
        for node in cluster.nodes:
            node.start(ready=False)
        for node in cluster.nodes:
            node.wait_log("ready: caught up")
        return cluster

    def connect(self, node, context, name, session=None):
        plain = socket.create_connection(node.address, 10)
        return context.wrap_socket(plain, server_hostname=name, session=session)

    def ask(self, connection, host):
        """The status of a request; the connection goes on."""
        connection.sendall(f"GET /public/echo HTTP/1.1\r\nHost: {host}\r\n\r\n".encode())
        answer = http.client.HTTPResponse(connection)
        answer.begin()
        answer.read()
        return answer.status

    def test_each_name_is_served_with_its_own_profile(self):
        def customize(config, _):
            config["tls"] = profiles
            config["http"]["hosts"] = [{"name": "a.test", "tls": "a"}, {"name": "*.b.test", "tls": "b"}]
        profiles = {"a": self.certificate("a", "a.test"),
                    "b": {**self.certificate("b", "*.b.test"), "clientAuth": "RequireAndVerifyClientCert",
                          "clientCAFiles": [str(self.run_.dir / "b.crt")]}}
        node = self.listening(self.make_cluster(names=("a",), customize=customize)).a
        trusting = self.trusting("a", "b")
        with self.connect(node, trusting, "a.test") as connection:
            self.assertEqual(self.ask(connection, "a.test"), 200)
            self.assertEqual(self.ask(connection, "a.test:9443"), 200)
            # Its client was not asked for the certificate that b demands.
            self.assertEqual(self.ask(connection, "x.b.test"), 421)
        with self.assertRaises(OSError), self.connect(node, trusting, "x.b.test") as connection:
            self.ask(connection, "x.b.test")
        trusting.load_cert_chain(self.run_.dir / "b.crt", self.run_.dir / "b.pem")
        with self.connect(node, trusting, "x.b.test") as connection:
            self.assertEqual(self.ask(connection, "x.b.test"), 200)
        with self.assertRaisesRegex(ssl.SSLError, "(?i)unrecognized.name"):
            self.connect(node, trusting, "c.test")

    def test_strangers_who_say_little_cost_little_memory(self):
        def customize(config, _):
            config["tls"] = {"front": self.certificate("front", "localhost")}
            config["http"]["tls"] = "front"
        node = self.listening(self.make_cluster(names=("a",), customize=customize)).a
        with self.connect(node, self.trusting("front"), "localhost") as connection:
            self.assertEqual(self.ask(connection, "localhost:8080"), 200)
        count = 500
        with contextlib.ExitStack() as strangers:
            for said in (b"", b"\x16\x03\x01\x10\x00" + bytes(100)):  # nothing; the beginning of a long greeting
                before = node.process.resident_bytes()
                for _ in range(count):
                    strangers.enter_context(socket.create_connection(node.address, 10)).sendall(said)
                time.sleep(1)
                each = (node.process.resident_bytes() - before) / count
                self.assertLess(each, 20 << 10, said[:5])
            with self.connect(node, self.trusting("front"), "localhost") as connection:
                self.assertEqual(self.ask(connection, "localhost:8080"), 200)

    def test_a_client_of_one_node_goes_on_at_another_without_a_whole_handshake(self):
        def customize(config, _):
            config["tls"] = {"front": profile}
            config["http"]["tls"] = "front"
        profile = self.certificate("front", "localhost")
        cluster = self.listening(self.make_cluster(names=("a", "b"), customize=customize))
        context = self.trusting("front")
        with self.connect(cluster.a, context, "localhost") as first:
            self.assertEqual(self.ask(first, "localhost:8080"), 200)
            self.assertFalse(first.session_reused)
            session = first.session
        with self.connect(cluster.b, context, "localhost", session) as second:
            self.assertTrue(second.session_reused)
            self.assertEqual(self.ask(second, "localhost:8080"), 200)

    def test_a_server_given_by_its_address_is_verified_by_its_name(self):
        def behind(config, _):
            config["tls"] = {"inner": profile}
            config["http"]["tls"] = "inner"

        def front(config, _):
            config["tls"] = {"by-name": {"caFile": profile["certFile"], "serverName": "inner.test"},
                             "by-address": {"caFile": profile["certFile"]}}
            config["apps"] = [
                {"name": name, "type": "proxy", "routePatterns": [f"{name}.test"], "tls": name,
                 "upstream": f"https://127.0.0.1:{inner.http_port}", "policies": [{"location": "/", **OPEN}]}
                for name in ("by-name", "by-address")]
        profile = self.certificate("inner", "inner.test")
        inner = self.listening(self.make_cluster(names=("a",), customize=behind, prefix="inner-")).a
        node = self.make_cluster(names=("a",), customize=front).start().a
        for host, status in (("by-name.test", 200), ("by-address.test", 502)):
            with contextlib.closing(http.client.HTTPConnection(*node.address, timeout=10)) as connection:
                connection.request("GET", "/public/echo", headers={"Host": host})
                self.assertEqual(connection.getresponse().status, status)

    def test_http2_is_agreed_on_with_a_server_behind_and_one_without_it_is_told(self):
        def behind(config, _):
            config["tls"] = {"front": profile}
            config["http"]["tls"] = "front"

        def without(config, node):
            behind(config, node)
            config["http"]["http2"] = {"disabled": True}

        def front(config, _):
            config["tls"] = {"trusting": {"caFile": profile["certFile"]}}
            config["apps"] = [
                {"name": name, "type": "proxy", "routePatterns": [name], "upstreamProtocol": "http2", "tls": "trusting",
                 "upstream": f"https://localhost:{server.http_port}", "policies": [{"location": "/", **OPEN}]}
                for name, server in (("new.test", new.a), ("old.test", old.a))]
        profile = self.certificate("front", "localhost")
        new = self.listening(self.make_cluster(names=("a",), customize=behind, prefix="new-"))
        old = self.listening(self.make_cluster(names=("a",), customize=without, prefix="old-"))
        node = self.make_cluster(names=("a",), customize=front).start().a
        for host, status in (("new.test", 200), ("old.test", 502)):
            with contextlib.closing(http.client.HTTPConnection(*node.address, timeout=10)) as connection:
                connection.request("GET", "/public/echo", headers={"Host": host})
                answer = connection.getresponse()
                self.assertEqual(answer.status, status)
                if status == 200:
                    self.assertIn(b"2.0 kith", answer.read())
        wait_until(lambda: node.find_log("upstream failed", "TLS with localhost"), 10, node.process.tail)
