"""What the control plane says and serves while members are away."""

import signal

from harness.admin import start_nodes, wait_for_cluster
from harness.process import wait_until
from harness.testing import ProcessTest, program
from harness.timers import real_timers


class Rows(ProcessTest):
    @real_timers
    def test_writes_and_reports_name_a_node_that_fell_silent_before_a_restart(self):
        a, _, c = start_nodes(self.run_, program())
        c.process.signal(signal.SIGSTOP)
        self.addCleanup(c.process.kill)
        wait_until(lambda: a.api.get("/cluster/status")["offline_count"] == 1, 20, "c is offline")
        a.process.stop()
        a.start()
        self.assertEqual(a.api.call("POST", "/auth-keys", {"name": "new"})["waiting_for"], ["c"])
        self.assertEqual(a.api.get("/audit/log")["missing_nodes"], ["c"])
        wait_until(lambda: a.api.get("/cluster/status")["leader"], 30, "a leader")
        self.assertEqual(a.api.get("/cluster/status")["reason"], "c is offline")

    def test_a_node_that_returns_alone_is_degraded_until_it_has_the_rows_of_the_others(self):
        nodes = a, b = start_nodes(self.run_, program(), "ab")
        key = a.api.call("POST", "/auth-keys", {"name": "old"})
        b.process.stop()
        self.assertTrue(a.api.call("POST", f"/auth-keys/{key['id']}/deactivate")["confirmed"])
        a.process.stop()
        b.start()
        self.assertEqual(b.api.send("GET", "//status").json(), {"status": "up", "degraded": True})
        a.start()
        wait_until(lambda: b.api.send("GET", "//status").json() == {"status": "up"}, 20, "b has caught up")
        self.assertIs(b.api.get(f"/auth-keys/{key['id']}")["active"], False)
        wait_for_cluster(nodes)
