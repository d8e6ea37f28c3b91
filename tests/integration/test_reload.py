"""SIGHUP: a new configuration takes effect, and nobody who uses an application notices. KITH_E2E_FULL=1 makes fifty of
them under two million requests."""
import concurrent.futures
import json
import os
import signal
import subprocess
import time

from harness import cluster, websocket
from harness.cluster import new_psk
from harness.process import wait_until
from harness.testing import ProcessTest, program, seen_headers
from harness.tiers import heavy
from steady import HOST, Events, Traffic, quick_application

FULL = bool(os.environ.get("KITH_E2E_FULL"))


class Reload(ProcessTest):
    def setUp(self):
        super().setUp()
        self.changes = []

    def customize(self, config, node):
        for change in self.changes:
            change(config)

    def start(self, *changes, secure=False):
        self.changes = list(changes)
        self.behind = self.make_upstream()
        self.cluster = self.make_cluster(names=("a",), customize=self.customize, secure=secure,
                                         upstream=self.behind.url).start()
        return self.cluster.a

    def reload(self, *changes, expect="reloaded"):
        """A new configuration; returns the log's lines about it."""
        self.changes += changes
        node = self.cluster.a
        node.write_config()
        before = len(node.find_log(f'"msg":"{expect}'))
        node.process.signal(signal.SIGHUP)
        wait_until(lambda: len(node.find_log(f'"msg":"{expect}')) > before, 20,
                   lambda: f"{expect}\n{node.process.tail()}")
        return json.loads(node.find_log(f'"msg":"{expect}')[-1])

    def seen(self, name="x-generation"):
        browser = self.browser(self.cluster)
        return seen_headers(browser.get("/public/echo")).get(name)

    @staticmethod
    def generation(number):
        def change(config):
            headers = config["apps"][0]["headers"]
            headers[:] = [one for one in headers if one["name"] != "X-Generation"]
            headers.append({"name": "X-Generation", "value": str(number)})
        return change

    def test_no_request_fails_and_no_stream_breaks_with_tls(self):
        self.test_no_request_fails_and_no_stream_breaks(secure=True)

    def test_no_request_fails_and_no_stream_breaks(self, secure=False):
        node = self.start(self.generation(0), secure=secure)
        alice = self.login(self.cluster)
        cookie = alice.cookies.header("localhost", "/")
        chat = websocket.Client(node.address, HOST, "/ws", cookie)
        self.assertEqual(chat.status, 101)
        rounds = 50 if FULL else 5
        events = Events(node.address, rounds * 10, 100, cookie)
        traffic = Traffic(node.address)
        for number in range(1, rounds + 1):
            self.reload(self.generation(number))
            self.assertEqual(self.seen(), str(number))
            chat.send(f"after {number}")
            self.assertEqual(chat.receive(), f"after {number}")
            self.assertEqual(seen_headers(self.assert_known(alice, node)).get("x-generation"), str(number))
            enough = self.behind.requests + 40
            wait_until(lambda: self.behind.requests > enough, 60, "traffic under this configuration")
        told = traffic.told()
        print(f"           {rounds} reloads: {told}")
        self.assertEqual(told["failed"], 0, told)
        self.assertEqual(told["again"], 0, "no connection was ended")
        self.assertGreater(told["requests"], 20 * rounds)
        events.join(60)
        self.assertEqual(events.heard(), events.count)
        chat.close()

    @heavy("makes load")
    def test_millions_of_requests(self):
        """By programs that are quicker than traffic.py, which stop at the first connection that ends."""
        node = self.start(self.generation(0), quick_application(self.run_), secure=True)
        cookie = self.login(self.cluster).cookies.header("localhost", "/")
        count, rounds = (1_000_000, 50) if FULL else (10_000, 5)
        command = ["h2load", "-n", str(count), "-c", "8", "-H", f"Cookie: {cookie}", f"https://localhost:{node.http_port}/whoami"]
        loads = [subprocess.Popen(command + how, text=True, stdout=subprocess.PIPE) for how in (["--h1"], ["-m", "10"])]
        number = 0
        while number < rounds or any(load.poll() is None for load in loads):
            number += 1
            self.reload(self.generation(number))
            time.sleep(1 if FULL else 0.05)
        for load in loads:
            told = load.communicate()[0]
            self.assertRegex(told, f"{count} succeeded, 0 failed, 0 errored, 0 timeout")
            self.assertRegex(told, f"status codes: {count} 2xx")

    def test_a_burst_of_passwords_waits_its_turn_and_keeps_no_reload_out(self):
        names, dear = [f"user{number}" for number in range(40)], cluster.password_hash(cluster.PASSWORD, 13)

        def many_users(config):
            config["connectors"][0]["users"] = [user | {"passwordHash": dear} for user in cluster.local_users(names)]
        self.start(many_users)
        with concurrent.futures.ThreadPoolExecutor(len(names)) as pool:
            logins = [pool.submit(self.login, self.cluster, user=name) for name in names]
            concurrent.futures.wait(logins, return_when=concurrent.futures.FIRST_COMPLETED)
            self.reload(self.generation(2))
            for login in logins:
                login.result()

    def test_an_error_changes_nothing_and_is_named(self):
        node = self.start(self.generation(1))

        def broken(config):
            config["apps"][0]["headers"][-1]["value"] = "2"
            config["apps"][0]["policies"][0]["authorization"] = {"allowAl": True}
        line = self.reload(broken, expect="not reloaded")
        self.assertEqual(line["why"], "SIGHUP")
        named = node.find_log("the new configuration is not valid")
        self.assertRegex(named[0], r"a\.yaml:\d+:\d+: error: .*apps\[0\]\.policies\[0\]\.authorization")
        self.assertIn("allowAll", named[0])
        self.assertEqual(self.seen(), "1")
        self.changes.remove(broken)
        self.reload(self.generation(3))
        self.assertEqual(self.seen(), "3")

    def test_a_key_whose_secret_alone_has_changed_is_named(self):
        node = self.start()
        node.set_secrets({**self.cluster.secrets, "mesh-psk": new_psk()})
        node.wait_log("reloaded", '"changed":"clusters[0].encryption.psk"')

    def test_what_changed_is_named_and_so_is_what_waits_for_a_restart(self):
        node = self.start()

        def change(config):
            config["http"]["accessLog"] = {"disabled": True}
            config["node"] = {"zone": "z"}
            config["logger"]["level"] = "debug"
        self.assertEqual(self.reload(change)["changed"], "http.accessLog.disabled, logger.level")
        waiting = json.loads(node.wait_log("some changes take effect at the next start only")[-1])
        self.assertEqual(waiting["keys"], "node")
        self.assertEqual(node.status(), (200, "up"))
        before = len(node.find_log('"component":"access"'))
        self.seen()
        self.reload()  # again, and nothing is new
        self.assertEqual(len(node.find_log('"component":"access"')), before)

    def test_nothing_is_taken_over_when_the_address_would_have_to_wait(self):
        node = self.start(self.generation(1))
        port = self.run_.ports.next()

        def elsewhere(config):
            config["http"]["address"] = f"127.0.0.1:{port}"
        self.reload(elsewhere, self.generation(2), expect="not reloaded")
        node.wait_log("the new configuration cannot be used: http.address", "kith restart")
        self.assertEqual(self.seen(), "1")

    def test_refused_keys_are_told_to_who_asks(self):
        node = self.start()

        def too_many_with_the_old_one(config):
            config["clusters"][0]["encryption"]["psk"] = [new_psk() for _ in range(8)]
        self.changes.append(too_many_with_the_old_one)
        node.write_config()
        done = subprocess.run([program(), "reload", "-c", node.config_file], capture_output=True, text=True, timeout=60)
        self.assertEqual(done.returncode, 1, done.stdout)
        self.assertIn("refused: the new pre-shared keys of cluster main", done.stderr)

    def test_an_open_login_and_its_session_outlive_it(self):
        node = self.start(self.generation(1))
        browser = self.browser(self.cluster)
        form = browser.open("/echo")
        carol = cluster.local_users(["carol"])

        def with_carol(config):
            config["connectors"][0]["users"] += carol
        self.reload(with_carol, self.generation(2))
        page = browser.submit(form, username="alice", password=cluster.PASSWORD)
        self.assertEqual(seen_headers(page).get("x-user"), "alice")
        self.assertEqual(seen_headers(page).get("x-generation"), "2")
        self.login(self.cluster, user="carol")
        self.reload(self.generation(3))
        self.assert_known(browser, node)

    def test_a_new_secret_does_not_bring_a_file_into_effect_that_is_being_written(self):
        node = self.start(self.generation(1))
        self.changes.append(self.generation(2))
        node.write_config()
        node.set_secrets({**self.cluster.secrets, "another": "one"})
        node.wait_log("reloaded")
        self.assertEqual(self.seen(), "1")
        self.reload()
        self.assertEqual(self.seen(), "2")

    def test_an_application_comes_and_goes(self):
        self.start()
        other = self.make_upstream()

        def with_other(config):
            config["apps"].append({
                "name": "other", "type": "proxy", "routePatterns": ["/other"], "upstream": other.url,
                "policies": [{"location": "/", "authentication": {"allowUnauthenticated": True},
                              "authorization": {"allowAll": True}}]})
        browser = self.browser(self.cluster)
        self.assertIn(browser.get("/other").status, (302, 303))
        self.reload(with_other)
        self.assertEqual(browser.get("/other").status, 200)
        self.assertEqual(other.requests, 1)
        self.changes.remove(with_other)
        self.reload()
        self.assertIn(browser.get("/other").status, (302, 303))
