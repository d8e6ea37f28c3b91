"""Limits that all nodes of a cluster count together."""
import itertools
import json
import signal
import subprocess

from harness.process import wait_until
from harness.testing import ProcessTest, program
from harness.windows import wait_for_room_in_window


class Passwords(ProcessTest):
    def test_who_guesses_at_all_nodes_in_turn_is_stopped_as_at_one(self):
        cluster = self.make_cluster().start()
        guesser = self.browser(cluster)
        page = guesser.open("/echo")
        statuses = []
        # Ten a minute; the minute may end in between. Nodes that count for themselves would allow thirty.
        while 429 not in statuses and len(statuses) < 25:
            guesser.route(cluster.nodes[len(statuses) % 3].address)
            page = guesser.submit(page, username="alice", password="wrong")
            statuses.append(page.status)
        self.assertEqual(statuses[-1], 429, statuses)
        self.assertLessEqual(len(statuses), 22)
        self.assertGreaterEqual(len(statuses), 11)
        self.login(cluster, cluster.a, "bob")

        told = subprocess.run([str(program()), "monitor", "-c", str(cluster.b.config_file), "--since", "5m", "--no-follow",
                               "--kind", "login", "-o", "json"], capture_output=True, text=True, timeout=30)
        event = json.loads(told.stdout.splitlines()[0])
        self.assertEqual((event["kind"], event["client_ip"], event["limit"]), ("login.limited", "127.0.0.1", "user_and_client"))


class Requests(ProcessTest):
    LIMIT = 20

    def test_who_asks_all_nodes_in_turn_gets_what_one_would_give(self):
        def limit_requests(config, node):
            config["apps"][0]["rateLimits"] = [
                {"requests": self.LIMIT, "window": "1h", "per": "user", "location": "/echo/user"},
                {"requests": self.LIMIT, "window": "1h", "per": "app", "location": "/echo/app", "strict": True}]
        cluster = self.make_cluster(customize=limit_requests).start()
        alice, bob = self.login(cluster), self.login(cluster, user="bob")
        for path, others in (("/echo/user", 200), ("/echo/app", 429)):
            passed, last = self.ask_until_refused(alice, cluster, path)
            # The hour may end in between. Nodes that count for themselves would let three times the limit pass.
            self.assertLessEqual(passed, 2 * self.LIMIT + 3, path)
            self.assertGreaterEqual(passed, self.LIMIT // 2, path)
            self.assertGreater(int(last.header("Retry-After")), 0)
            self.assertEqual(bob.get(path).status, others, path)
            self.assertEqual(alice.get("/echo").status, 200)
        self.assertTrue(cluster.a.find_log('"decision":"limited"'))

    def ask_until_refused(self, person, cluster, path):
        """By every node, one after the other. How many passed, and the last answer."""
        passed = refused = 0
        for node in itertools.cycle(cluster.nodes):
            answer = person.route(node.address).get(path)
            self.assertIn(answer.status, (200, 429))
            passed, refused = (passed + 1, 0) if answer.status == 200 else (passed, refused + 1)
            self.assertLess(passed, 4 * self.LIMIT)
            if refused == len(cluster.nodes):
                return passed, answer


class Restarts(ProcessTest):
    LIMIT = 12

    def start(self, names, more=lambda config: None):
        def limit_requests(config, node):
            config["apps"][0]["rateLimits"] = [
                {"requests": self.LIMIT, "window": "24h", "per": "app", "location": "/public", "strict": True}]
            more(config)
        wait_for_room_in_window(86400, 120)
        self.cluster = self.make_cluster(names=names, customize=limit_requests).start()
        return self.cluster.nodes

    def admitted(self, nodes, each):
        """Of so many requests to each of the nodes."""
        statuses = [self.browser(self.cluster, node).get("/public").status for _ in range(each) for node in nodes]
        self.assertLessEqual(set(statuses), {200, 429})
        return statuses.count(200)

    def restart_in_place(self, nodes):
        before = [len(node.find_log('"msg":"serving"')) for node in nodes]
        for node in nodes:
            node.process.signal(signal.SIGUSR2)
        for node, count in zip(nodes, before):
            wait_until(lambda: len(node.find_log('"msg":"serving"')) > count, 60, f"{node} to start anew")
            node.wait_status("up", 60)

    def test_a_strict_limit_admits_its_amount_across_a_rolling_restart_and_a_restart_of_all_in_place(self):
        nodes = self.start(("a", "b", "c"))
        self.assertEqual(self.admitted(nodes, 1), 3)
        for node in nodes:
            node.stop()
            node.start()
        self.assertEqual(self.admitted(nodes, self.LIMIT), self.LIMIT - 3)
        self.restart_in_place(nodes)
        self.assertEqual(self.admitted(nodes, 2), 0)

    def test_a_node_without_a_cluster_keeps_its_counts_over_kith_restart(self):
        def alone(config):
            del config["features"], config["clusters"], config["http"]["routing"], config["session"]["store"]
        nodes = self.start(("a",), alone)
        for _ in range(2):
            self.assertEqual(self.admitted(nodes, 5), 5)
            self.restart_in_place(nodes)
        self.assertEqual(self.admitted(nodes, 5), self.LIMIT - 10)
