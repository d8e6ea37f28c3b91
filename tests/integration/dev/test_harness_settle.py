"""settle() returns only when the nodes have caught up, however late that is."""

import concurrent.futures
import contextlib
import sqlite3
from unittest import mock

from harness.admin import MASTER_KEY, Api
from harness.clock import ShiftedClock
from harness.faults import FaultProxy
from harness.model_gateway import start_gateway
from harness.model_provider import Answer, ModelProvider
from harness.process import Failure, wait_until
from harness.settle import control, settle
from harness.testing import ProcessTest, program
from harness.timers import real_timers
from llm_nodes import CHAT, chat_body

# A change of a row or a user comes with a write to the log, which would be missed first.
without_the_log = mock.patch("harness.settle._lack_in_log", lambda *_: "")


@real_timers
class Replication(ProcessTest):
    """Two nodes behind proxies, which can cut them off from each other."""

    def setUp(self):
        super().setUp()
        self.doors = {}

        def door(name, which):
            return f"/ip4/127.0.0.1/tcp/{self.doors[name][which].port}"

        def customize(config, node):
            config["server"] = {"master_key": MASTER_KEY}
            config["session"]["store"]["cluster"]["ack"] = "local"
            entry = config["clusters"][0]
            entry["addresses"]["advertise"] = {"membership": door(node.name, 0), "data": door(node.name, 1)}
            entry["discovery"]["static"]["nodes"] = [{"endpoints": {"membership": door(n, 0)}} for n in self.doors]

        self.cluster = self.make_cluster(names=("a", "b"), customize=customize)
        for node in self.cluster.nodes:
            ports = (node.membership_port, node.data_port)
            self.doors[node.name] = [FaultProxy(self.run_.ports.next(), port) for port in ports]
            for one in self.doors[node.name]:
                self.addCleanup(one.close)
        self.a, self.b = self.cluster.start().nodes

    @contextlib.contextmanager
    def split(self, lack):
        """What the block writes at a is missed at b while they are apart, and is there after settle()."""
        doors = sum(self.doors.values(), [])
        for door in doors:
            door.refuse = True
        for door in doors:
            door.cut()
        yield
        with self.assertRaisesRegex(Failure, lack):
            settle(self.a, self.b, timeout=0.5)
        for door in doors:
            door.refuse = False
        settle(self.a, self.b)

    def test_it_waits_for_sessions(self):
        with self.split("logs of cluster main differ"):
            self.login(self.cluster, self.a)
        self.assertEqual(len(control(self.b, "/sessions")["sessions"]), 1)

    @without_the_log
    def test_it_waits_for_users(self):
        with self.split("users differ"):
            self.login(self.cluster, self.a)
        self.assertEqual([user["subject"] for user in control(self.b, "/users")["users"]], ["alice"])

    @without_the_log
    def test_it_waits_for_rows(self):
        with self.split("rows differ"):
            Api(self.a.http_port).call("PUT", "/teams/%2Fresearch", {"allowed_models": []})
        self.assertEqual([team["id"] for team in control(self.b, "/teams")], ["/research"])

    def test_it_waits_for_the_log_after_a_restart_too(self):
        self.login(self.cluster, self.a)
        settle(self.a, self.b)
        self.b.stop()
        with self.assertRaisesRegex(Failure, "node b does not respond"):
            settle(self.a, self.b)
        self.b.start()
        with self.split("logs of cluster main differ"):
            self.login(self.cluster, self.a)
        self.assertEqual(len(control(self.b, "/sessions")["sessions"]), 2)


class AfterAStepOfTheHorizon(ProcessTest):
    def test_it_does_not_wait_until_the_nodes_can_compare_their_sessions(self):
        """The horizon of the sums steps every 2^20 ms (store/content_sum.h). b starts with the new one. a follows part
        by part during the minute of its sweep, and until then no comparison ends."""
        made, clock = self.make_cluster(names=("a", "b")), ShiftedClock(self.run_, "both")
        for node in made.nodes:
            node.process.env.update(clock.environment)
        made.start()
        for _ in range(12):
            self.login(made, made.a)
        made.b.stop()
        clock.set(2**20 // 1000 + 1)
        made.b.start()
        settle(*made.nodes, timeout=30)
        self.assertEqual(len(control(made.b, "/sessions")["sessions"]), 12)


class WithoutAControlPlane(ProcessTest):
    def test_it_needs_neither_rows_nor_the_admin_api(self):
        made = self.make_cluster(names=("a", "b")).start()
        self.login(made, made.a)
        settle(*made.nodes)
        self.assertEqual([user["subject"] for user in control(made.b, "/users")["users"]], ["alice"])


class Usage(ProcessTest):
    def test_it_waits_for_calls_but_those_that_the_test_holds_and_then_their_records_are_on_disk(self):
        provider = ModelProvider(self.run_.ports.next())
        self.addCleanup(provider.close)
        nodes = start_gateway(self.run_, program(), "ab", {"providers": {"east": provider.config("openai")}})
        provider.queue(Answer(fault="hold"))
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            call = pool.submit(nodes[1].api.send, "POST", CHAT, chat_body("east/gpt-5", stream=True))
            wait_until(lambda: provider.requests, 30, "the call at the provider")
            settle(*nodes, held=1)
            with self.assertRaisesRegex(Failure, "in flight: {'a': 0, 'b': 1}"):
                settle(*nodes, timeout=0.5)
            provider.release()
            settle(*nodes)
            path = self.run_.dir / (control(nodes[1], "/storage")["path"] + ".usage")
            with contextlib.closing(sqlite3.connect(f"file:{path}?mode=ro", uri=True)) as database:
                self.assertEqual(database.execute("SELECT count(*) FROM requests").fetchone(), (1,))
            self.assertEqual(call.result().status, 200)
