"""The request path with real sockets: headers, bodies, streams, and the one hop inside the cluster."""
import concurrent.futures
import hashlib
import http.client
import json
import os
import random
import socket
import urllib.parse

from framing import http2
from harness import upstream as upstream_module
from harness import web_servers, websocket
from harness.cluster import local_users
from harness.faults import FaultProxy
from harness.process import run_tool, wait_until
from harness.settle import control
from harness.testing import ProcessTest, SharedClusterTest, seen_headers
from harness.tiers import heavy

COOKIE = "kith_session"


def with_a_dead_application(config, _):
    config["apps"].append({"name": "dead", "type": "proxy", "routePatterns": ["/dead"],
                           "upstream": "http://127.0.0.1:9",
                           "policies": [{"location": "/", "authentication": {"allowUnauthenticated": True},
                                         "authorization": {"allowAll": True}}]})


class Passing(SharedClusterTest):
    cluster_options = {"customize": with_a_dead_application}

    def test_headers_that_name_the_user_come_from_the_session_only(self):
        person = self.login(self.cluster, self.cluster.a)
        spoofed = {"X-User": "admin", "x_user": "admin", "X-EMAIL": "admin@example.test", "X_Email": "admin",
                   "X-Kith-Node": "z", "X-Kith-Forwarded-By": "z", "X_Kith_Node": "z"}
        for path in ("/echo", "/public/echo"):
            answer = person.get(path, headers=spoofed)
            self.assertEqual(answer.status, 200)
            values = [value for name, value in answer.json()["headers"]]
            self.assertNotIn("admin", " ".join(values))
            self.assertNotIn("z", values)
        names = [name.lower().replace("_", "-") for name, _ in person.get("/echo", headers=spoofed).json()["headers"]]
        self.assertEqual(names.count("x-user"), 1)

    def test_a_stranger_cannot_bring_a_user_header_to_a_public_page(self):
        answer = self.browser(self.cluster).get("/public/echo", headers={"X-User": "admin", "X_user": "admin"})
        self.assertEqual(answer.status, 200)
        self.assertEqual(seen_headers(answer).get("x-user", ""), "")

    def raw(self, target, *lines):
        """All bytes of the answer to a GET with these header lines."""
        head = [f"GET {target} HTTP/1.1", "Host: localhost:8080", "Connection: close", *lines, "", ""]
        with socket.create_connection(self.cluster.a.address, 10) as connection:
            connection.sendall("\r\n".join(head).encode())
            return connection.makefile("rb").read()

    def test_no_spelling_of_a_header_of_ours_arrives_by_either_version(self):
        good = list({**http2.GOOD, ":method": "GET", ":path": "/public/echo"}.items())

        def arrives(name):
            by_one = self.raw("/public/echo", f"{name}: forged", f"{name}: forged")
            by_two = http2.talk(self.cluster.a.address, [(good + 2 * [(name, "forged")],)])
            return ["forged" in str(answer) for answer in (by_one, by_two)]
        self.assertEqual(arrives("x-other"), [True, True])
        for ours in ("X-User", "X-Email", "X-Kith-Node", "X-Kith-Forwarded-By", "X-Forwarded-For", "X-Forwarded-Host",
                     "X-Forwarded-User", "True-Client-IP"):
            for name in (ours, ours.lower(), ours.upper(), ours.lower().replace("-", "_")):
                for form in ("{}", "{} ", "{}\t", " {}", ":{}"):
                    self.assertEqual(arrives(form.format(name)), [False, False], repr(form.format(name)))

    def test_trailers_of_an_answer_reach_who_takes_them_but_for_those_that_may_not_come_late(self):
        lines = "Server-Timing: total;dur=1 \r\nSet-Cookie: late=1\r\nContent-Length: 1\r\n"
        for size in (0, 5, 200_000):
            target = f"/public/download?n={size}&trailers={urllib.parse.quote(lines)}"
            self.assertTrue(self.raw(target, "TE: trailers").endswith(b"0\r\nServer-Timing: total;dur=1\r\n\r\n"), size)
            self.assertTrue(self.raw(target).endswith(b"0\r\n\r\n"), size)
            frames = run_tool(["nghttp", "-vn", f"http://127.0.0.1:{self.cluster.a.http_port}{target}"])
            self.assertIn("server-timing: total;dur=1\n", frames)
            self.assertNotIn("set-cookie", frames)

    def test_the_application_sees_its_own_cookies_and_never_ours(self):
        person = self.login(self.cluster, self.cluster.a)
        ours = person.cookies.of("localhost")[COOKIE]
        seen = seen_headers(person.get("/echo", headers={"Cookie": f"theme=dark; {COOKIE}={ours}; lang=en"}))
        self.assertEqual(seen["cookie"], "theme=dark; lang=en")

    def test_the_application_is_told_which_node_asks(self):
        person = self.login(self.cluster, self.cluster.a)
        for node in self.cluster.nodes:
            seen = seen_headers(self.assert_known(person, node))
            self.assertEqual(seen.get("x-kith-node"), node.name)
            self.assertNotIn("x-kith-forwarded-by", seen)

    def test_a_forwarded_for_header_of_a_stranger_is_not_believed(self):
        seen = seen_headers(self.browser(self.cluster).get(
            "/public/echo", headers={"X-Forwarded-For": "203.0.113.9", "X-Forwarded-Proto": "https",
                                     "Forwarded": "for=203.0.113.9"}))
        self.assertNotIn("203.0.113.9", str(seen))

    @heavy("measures memory")
    def test_large_bodies_stream_both_ways_without_filling_the_memory(self):
        size = 96 << 20
        before = self.cluster.a.process.resident_bytes()
        peak = 0
        connection = http.client.HTTPConnection(*self.cluster.a.address, timeout=60)
        digest = hashlib.sha256()

        def pieces():
            nonlocal peak
            for _ in range(size // 65536):
                digest.update(upstream_module.PATTERN)
                peak = max(peak, self.cluster.a.process.resident_bytes())
                yield upstream_module.PATTERN
        connection.request("POST", "/public/upload", body=pieces(), encode_chunked=True,
                           headers={"Host": "localhost:8080", "Transfer-Encoding": "chunked"})
        answer = connection.getresponse()
        self.assertEqual(answer.status, 200)
        told = json.loads(answer.read())
        self.assertEqual(told, {"bytes": size, "sha256": digest.hexdigest()})

        connection.request("GET", f"/public/download?n={size}", headers={"Host": "localhost:8080"})
        answer = connection.getresponse()
        digest = hashlib.sha256()
        while piece := answer.read(1 << 16):
            digest.update(piece)
            peak = max(peak, self.cluster.a.process.resident_bytes())
        self.assertEqual(digest.hexdigest(), upstream_module.pattern_sha256(size))
        self.assertLess(peak - before, 48 << 20)

    def test_server_sent_events_arrive_one_by_one(self):
        connection = http.client.HTTPConnection(*self.cluster.a.address, timeout=30)
        connection.request("GET", "/public/sse?n=5&ms=0&until=event", headers={"Host": "localhost:8080"})
        self.upstream.release("event0")
        answer = connection.getresponse()
        self.assertEqual(answer.status, 200)
        for number in range(5):
            self.assertEqual(next(line for line in answer if line.startswith(b"data:")), b"data: event %d\n" % number)
            self.upstream.release(f"event{number + 1}")
        self.assertEqual(answer.read(), b"\n")

    def test_a_web_socket_passes_through_for_a_logged_in_person_only(self):
        refused = websocket.Client(self.cluster.b.address, "localhost:8080", "/ws")
        self.assertIn(refused.status, (302, 303, 401))
        person = self.login(self.cluster, self.cluster.a)
        cookie = person.cookies.header("localhost", "/ws")
        for node in self.cluster.nodes:
            talk = websocket.Client(node.address, "localhost:8080", "/ws", cookie)
            self.assertEqual(talk.status, 101)
            for text in ("hello", "x" * 100_000, "bye"):
                talk.send(text)
                self.assertEqual(talk.receive(), text)
            talk.close()

    def test_ambiguous_requests_are_refused_and_the_connection_closed(self):
        head = b"POST /public/echo HTTP/1.1\r\nHost: localhost:8080\r\n"
        cases = {
            "both framings": head + b"Content-Length: 5\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\nGET / HTTP/1.1\r\n\r\n",
            "two lengths": head + b"Content-Length: 5\r\nContent-Length: 6\r\n\r\nhello!",
            "odd coding": head + b"Transfer-Encoding: xchunked\r\n\r\n0\r\n\r\n",
            "bare line feed": b"GET /public/echo HTTP/1.1\nHost: localhost:8080\n\n",
            "folded header": b"GET /public/echo HTTP/1.1\r\nHost: localhost:8080\r\nX-A: 1\r\n 2\r\n\r\n",
            "blank before the colon": b"GET /public/echo HTTP/1.1\r\nHost: localhost:8080\r\nX-A : 1\r\n\r\n",
            "encoded slash": b"GET /public%2fecho HTTP/1.1\r\nHost: localhost:8080\r\n\r\n",
            "dot segments": b"GET /public/../echo HTTP/1.1\r\nHost: localhost:8080\r\n\r\n",
            "no host": b"GET /public/echo HTTP/1.1\r\n\r\n",
        }
        node = self.cluster.b  # a worker logs 100 refusals in ten seconds, and another test can use up those of a
        for name, sent in cases.items():
            with socket.create_connection(node.address, 10) as connection:
                connection.sendall(sent)
                received = b""
                try:
                    while piece := connection.recv(4096):
                        received += piece
                except ConnectionResetError:
                    pass
                self.assertTrue(received.startswith(b"HTTP/1.1 400 "), f"{name}: {received[:200]!r}")
                self.assertEqual(received.count(b"HTTP/1."), 1, name)
        node.wait_log("request refused", "both Content-Length and Transfer-Encoding")

    def test_an_application_that_is_down_is_a_502_and_its_own_errors_pass_unchanged(self):
        stranger = self.browser(self.cluster)
        self.assertEqual(stranger.get("/dead/page").status, 502)
        self.assertEqual(stranger.get("/public/code/418").status, 418)
        self.assertEqual(stranger.get("/public/code/500").status, 500)


class Below(ProcessTest):
    """An application that knows neither its prefix nor our name: NGINX with a folder."""

    def test_browsers_find_what_it_means(self):
        port = self.run_.ports.next()
        folder = self.run_.dir / "site" / "docs"
        folder.mkdir(parents=True)
        (folder / "index.html").write_text("the index")
        site = f"""server {{ listen 127.0.0.1:{port}; root {folder.parent}; add_header Set-Cookie "a=1; Path=/docs" always; }}"""
        self.run_.process("site", web_servers.nginx(self.run_, "site", site)).start()

        def customize(config, _):
            config["apps"].append({
                "name": "shop", "type": "proxy", "routePatterns": ["/shop"], "upstream": f"http://127.0.0.1:{port}",
                "stripPrefix": "/shop", "ambiguousPaths": True,
                "policies": [{"location": "/", "authentication": {"allowUnauthenticated": True},
                              "authorization": {"allowAll": True}}]})
        browser = self.browser(self.make_cluster(names=("a",), customize=customize).start())
        sent_on = browser.get("/shop/docs")
        self.assertEqual(sent_on.status, 301)
        self.assertEqual(sent_on.header("Location"), "http://localhost:8080/shop/docs/")
        self.assertEqual(sent_on.header("Set-Cookie"), "a=1; Path=/shop/docs")
        for path in ("/shop/docs/", "/shop/docs%2Findex.html"):
            self.assertEqual(browser.get(path).text, "the index", path)
        self.assertEqual(browser.get("/shop/docs/..%2F..%2Fecho").status, 400)


class OneHop(ProcessTest):
    """Replication is slowed down by a proxy in front of every node's data port."""

    def lagging(self, delay=0.25, prefer="forward", body_bytes=0, lost="reauth", apps=(), **more):
        proxies = {}

        def customize(config, node):
            if node.name not in proxies:
                proxies[node.name] = FaultProxy(self.run_.ports.next(), node.data_port)
                self.addCleanup(proxies[node.name].close)
            config["clusters"][0]["addresses"]["advertise"] = {
                "data": f"/ip4/127.0.0.1/tcp/{proxies[node.name].port}"}
            config["http"]["routing"].update({"prefer": prefer, "timeout": "8s", "onLost": lost})
            config["http"]["limits"] = {"bodyBytes": body_bytes}
            config["session"]["store"]["cluster"]["ack"] = "local"  # so that the others are behind for a while
            config["session"].update(more)
            config["apps"] += [{**config["apps"][0], **app} for app in apps]
            config["apps"] = [{key: value for key, value in app.items() if value is not None} for app in config["apps"]]
            config["http"]["trustedProxies"] = ["127.0.0.1"] if apps else []
        # A name for each person: guesses at one name are limited, and many log in at once here.
        people = [{"name": "local", "type": "local", "enabled": True,
                   "users": local_users(["alice", *(f"person-{number}" for number in range(60))])}]
        cluster = self.make_cluster(customize=customize, connectors=people).start()
        self.set_delay = lambda seconds: [setattr(proxy, "delay", seconds) for proxy in proxies.values()]
        self.delay = delay
        self.set_delay(delay)
        return cluster

    def sign_in(self, cluster, node, user="alice"):
        """Signs in at the node and stops at its redirect, before any other node was asked."""
        person = self.browser(cluster, node)
        action, method, fields = person.open("/echo").form()
        answer = person.request(method, action, body={**fields, "username": user, "password": "correct horse battery"})
        self.assertIn(answer.status, (302, 303))
        while COOKIE not in person.cookies.of("localhost"):
            answer = person.get(answer.header("Location"))
        return person

    def sign_in_ahead(self, cluster, node):
        """For a test whose next request has to be forwarded: the session takes seconds to reach the other nodes."""
        self.set_delay(3)
        person = self.sign_in(cluster, node)
        control(node, "/health")  # the loop that answers has sent the session by now
        self.set_delay(self.delay)
        return person

    def test_a_node_that_is_behind_forwards_one_hop_to_a_node_that_is_not(self):
        cluster = self.lagging()
        person = self.sign_in_ahead(cluster, cluster.a)
        seen = seen_headers(self.assert_known(person, cluster.b))
        self.assertEqual(seen.get("x-kith-node"), "a")
        self.assertEqual(seen.get("x-kith-forwarded-by"), "b")
        wait_until(lambda: [line for line in cluster.b.log_lines() if line.get("forwarded_to") == "a"], 30,
                   "an access line at b that names a")

    def test_the_spelling_of_a_path_and_a_forward_auth_request_survive_the_hop(self):
        cluster = self.lagging(apps=[
            {"name": "odd", "routePatterns": ["/odd"], "ambiguousPaths": True},
            {"name": "asked", "routePatterns": ["asked.test"], "type": "forwardAuth", "upstream": None}])
        person = self.sign_in_ahead(cluster, cluster.a).route(cluster.b.address)
        answer = person.get("/odd/C%2b%2B//a%252Fb")
        self.assertEqual((answer.json()["target"], answer.header("X-Kith-Node")), ("/odd/C%2b%2B//a%252Fb", "a"))
        self.assertNotIn("x-kith-raw-path", seen_headers(answer))
        person = self.sign_in_ahead(cluster, cluster.a).route(cluster.c.address)  # b may have caught up by now
        answer = person.get("/oauth2/auth", headers={"X-Original-URL": "http://asked.test/page"})
        self.assertEqual((answer.status, answer.header("X-User"), answer.header("X-Kith-Node")), (202, "alice", "a"))

    def test_a_node_that_is_behind_can_pull_the_session_instead(self):
        cluster = self.lagging(prefer="pull")
        person = self.sign_in(cluster, cluster.a)
        seen = seen_headers(self.assert_known(person, cluster.b))
        self.assertEqual(seen.get("x-kith-node"), "b")

    def test_once_caught_up_a_node_answers_by_itself(self):
        cluster = self.lagging()
        person = self.sign_in(cluster, cluster.a)
        wait_until(lambda: seen_headers(self.assert_known(person, cluster.b)).get("x-kith-node") == "b", 30,
                   "an answer of b itself")

    def test_bodies_events_and_web_sockets_pass_through_the_hop(self):
        cluster = self.lagging(delay=0.4)
        size = 2 << 20
        body = os.urandom(size)
        person = self.sign_in(cluster, cluster.a)
        person.route(cluster.b.address)
        told = person.request("POST", "/upload", body=body).json()
        self.assertEqual(told, {"bytes": size, "sha256": hashlib.sha256(body).hexdigest()})

        person = self.sign_in(cluster, cluster.a)
        person.route(cluster.c.address)
        answer = person.get(f"/download?n={size}")
        self.assertEqual(hashlib.sha256(answer.body).hexdigest(), upstream_module.pattern_sha256(size))

        person = self.sign_in(cluster, cluster.b)
        person.route(cluster.a.address)
        self.assertEqual(person.get("/sse?n=4&ms=50").text.count("data:"), 4)

        person = self.sign_in_ahead(cluster, cluster.a)
        talk = websocket.Client(cluster.b.address, "localhost:8080", "/ws",
                                person.cookies.header("localhost", "/ws"))
        self.assertEqual(talk.status, 101)
        self.assertEqual(talk.headers.get("x-seen-forwarded-by"), "b")
        for text in ("through the hop", "y" * 70_000):
            talk.send(text)
            self.assertEqual(talk.receive(), text)
        talk.close()

    def test_a_body_beyond_the_limit_is_refused_here_and_behind_the_hop(self):
        cluster = self.lagging(delay=0.4, body_bytes=1000)
        body = b"x" * 1001
        for node in (cluster.a, cluster.b):
            for length in ((), (("content-length", "1001"),)):
                person = self.sign_in(cluster, cluster.a)
                cookie = person.cookies.header("localhost", "/upload")
                framing = [f"{name}: {value}" for name, value in length] or ["Transfer-Encoding: chunked"]
                told = run_tool(["curl", "-sS", "--data-binary", "@-", "-H", framing[0], "-H", "Host: localhost:8080", "-b",
                                 cookie, f"http://127.0.0.1:{node.http_port}/upload"], text=body.decode())
                self.assertIn("too large", told.lower(), f"{node} {framing}")
                person = self.sign_in(cluster, cluster.a)
                fields = {**http2.GOOD, ":authority": "localhost:8080", ":path": "/upload",
                          "cookie": person.cookies.header("localhost", "/upload")}
                told, = http2.talk(node.address, [((*fields.items(), *length), body, ())])
                self.assertIn("too large", told.lower(), f"{node} {length}")
        wait_until(lambda: [line for line in cluster.b.log_lines() if line.get("forwarded_to") == "a"], 30,
                   "a request that went through the hop")

    def test_a_forwarded_request_may_take_longer_than_the_routing_timeout(self):
        cluster = self.lagging(delay=0.2)
        person = self.sign_in_ahead(cluster, cluster.a)
        person.route(cluster.b.address)
        answer = person.request("POST", "/slow?ms=9000", body=b"once")
        self.assertEqual(answer.status, 200)
        self.assertEqual(seen_headers(answer).get("x-kith-forwarded-by"), "b")

    def test_no_request_is_ever_forwarded_twice_under_load(self):
        cluster = self.lagging(delay=0.15)
        forwarded = []

        def person_of(number):
            choice = random.Random(number)
            entry = choice.choice(cluster.nodes)
            person = self.sign_in(cluster, entry, f"person-{number}")
            for _ in range(8):
                person.route(choice.choice(cluster.nodes).address)
                answer = person.get("/echo")
                if answer.status != 200:
                    return f"person {number}: {answer}"
                seen = seen_headers(answer)
                if "x-kith-forwarded-by" in seen:
                    forwarded.append((seen["x-kith-forwarded-by"], seen["x-kith-node"]))
            return None
        with concurrent.futures.ThreadPoolExecutor(12) as crowd:
            problems = [problem for problem in crowd.map(person_of, range(60)) if problem]
        self.assertEqual(problems, [])
        self.assertGreater(len(forwarded), 20)
        for by, node in forwarded:
            self.assertNotEqual(by, node)
        def hops():
            return [line for node in cluster.nodes for line in node.log_lines() if line.get("forwarded_to")]
        wait_until(lambda: len(hops()) >= len(forwarded), 30, lambda: f"{len(forwarded)} access lines, not {len(hops())}")
        for line in hops():
            self.assertFalse(line.get("forwarded_by"), f"forwarded twice: {line}")

    def test_when_the_origin_dies_before_anybody_has_its_write_the_person_logs_in_again(self):
        cluster = self.lagging(delay=3600)
        person = self.sign_in(cluster, cluster.a)
        cluster.a.kill()
        self.assert_unknown(person, cluster.b)  # onLost: reauth, the default; never somebody else's page

    def test_or_is_told_to_try_again_where_that_is_the_policy(self):
        cluster = self.lagging(delay=3600, lost="fail")
        person = self.sign_in(cluster, cluster.a)
        cluster.a.kill()
        self.assertEqual(person.route(cluster.b.address).get("/echo").status, 503)
        cluster.b.wait_log("session state lost")


class Spread(SharedClusterTest):
    @staticmethod
    def customize(config, _):
        config["http"].update({"trustedProxies": ["127.0.0.0/8"], "forwardedHost": True})
    cluster_options = {"customize": customize}

    def test_a_trusted_proxy_is_believed_about_the_client(self):
        seen = seen_headers(self.browser(self.cluster).get(
            "/public/echo", headers={"X-Forwarded-For": "203.0.113.9", "X-Forwarded-Proto": "https"}))
        self.assertIn("203.0.113.9", seen.get("x-forwarded-for", ""))
        self.assertEqual(seen.get("x-forwarded-proto"), "https")

    def test_so_is_one_that_says_it_by_forwarded_and_a_trace_is_followed(self):
        trace = "4bf92f3577b34da6a3ce929d0e0e4736"
        parent = f"00-{trace}-00f067aa0ba902b7-01"
        seen = seen_headers(self.browser(self.cluster).get("/public/echo?forwarded", headers={
            "Forwarded": 'for="[2001:db8::7]:4711";proto=https;host="app.example.test:8443"',
            "traceparent": parent, "tracestate": "a=1"}))
        self.assertEqual(seen["forwarded"],
                         'for="[2001:db8::7]";host="app.example.test:8443";proto=https, for=127.0.0.1')
        self.assertEqual(seen["x-forwarded-for"], "2001:db8::7, 127.0.0.1")
        self.assertEqual(seen["x-forwarded-host"], "app.example.test:8443")
        self.assertEqual((seen["traceparent"], seen["tracestate"]), (parent, "a=1"))
        line = json.loads(self.cluster.a.wait_log(trace)[0])
        self.assertEqual(line["client_ip"], "2001:db8::7")
