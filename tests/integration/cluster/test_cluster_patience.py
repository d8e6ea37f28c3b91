"""A test's nodes wait for a silent member and not for a dead one, unless the test asks for the product's timers."""

import signal
import time

from harness.process import wait_until
from harness.settle import control
from harness.testing import ProcessTest
from harness.timers import real_timers


class Patience(ProcessTest):
    def setUp(self):
        super().setUp()
        self.a, self.b, self.c = self.make_cluster().start().nodes
        wait_until(lambda: self.views() == [["a", "b", "c"]] * 2, 30, self.run_.tails)

    def views(self):
        """The members that a and b reach."""
        views = [control(node, "/members")["clusters"][0]["members"] for node in (self.a, self.b)]
        return [sorted(one["name"] for one in view if one["self"] or one["reach"] == "alive") for view in views]

    def pause(self, node):
        node.process.signal(signal.SIGSTOP)
        self.addCleanup(node.process.signal, signal.SIGCONT)

    def test_a_paused_node_stays_a_member(self):
        self.pause(self.c)
        time.sleep(4)  # longer than the product waits for a hang and for a dead link
        self.assertEqual(self.views(), [["a", "b", "c"]] * 2)
        self.assertEqual(self.a.find_log("member is gone") + self.b.find_log("member is gone"), [])

    def test_a_killed_node_is_not_waited_for(self):
        self.c.kill()
        for node in self.a, self.b:
            node.wait_log("member is gone", "crashed")

    @real_timers
    def test_with_the_products_timers_a_paused_node_has_hung(self):
        self.pause(self.c)
        for node in self.a, self.b:
            node.wait_log("member is gone", "hung")
