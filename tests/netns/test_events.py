"""Common events at links, machines, disks and clocks, behind HAProxy and under steady traffic, at level 0.6.

Whatever else fails, a user who is signed in gets pages, but for five seconds, while a node that has caught up runs.
"""

import re
import signal

from drill.faults import bad_disks, partitions
from drill.operations import joining
from harness.process import wait_until
from harness.tiers import heavy
from test_year import GRACE_SECONDS, YearTest

# A cut-off node grants nothing, and a strict budget needs a majority. An MCP session ends with its node.
WITHOUT_A_MAJORITY = ["login", "refresh", "model", "tool"]


class EventTest(YearTest):
    level = "0.6"

    def watch(self, seconds=GRACE_SECONDS + 2):
        super().watch(seconds)

    def await_states(self, *states):
        def present():
            return sorted(node.state() for node in self.world.nodes if node.answers)

        wait_until(lambda: present() == sorted(states), 30, present, 0.2)

    def await_text(self, node, pattern):
        def status():
            return node.try_command("status").stdout

        wait_until(lambda: re.search(pattern, status()), 30, status, 0.5)

    def cut_power(self, *nodes):
        """Their machines refuse no connection either."""
        partitions.close_ports([port for node in nodes for port in (node.port, *node.mesh_ports)])
        for node in nodes:
            self.world.stop(node, in_order=False)


@heavy("it measures for how long users see errors")
class Network(EventTest):
    def test_the_cluster_ports_close_on_all_nodes(self):
        a, b, _ = self.nodes
        with self.fault(kinds=WITHOUT_A_MAJORITY):
            partitions.close_ports([port for node in self.nodes for port in node.mesh_ports])
            self.await_states(*["no_majority"] * 3)
            self.watch()
            self.assertRegex(self.warnings(a)["node_cut_off"], rf"a cannot reach .*b at 127.0.0.1:{b.mesh_ports[0]}")
            partitions.repair(self.world)
            self.await_up(*self.nodes)
        self.assert_all_is_well()

    def test_the_ports_are_open_on_the_first_machine_only(self):
        a, b, c = self.nodes
        with self.fault():
            partitions.block(b, c)
            partitions.block(c, b)
        self.await_states("up", "up", "link_broken")
        self.watch()
        self.assertEqual(self.warnings(a), {})
        self.await_text(a, rf"warning at [bc], [bc]: .*c at 127.0.0.1:{c.mesh_ports[0]}.* cannot reach each other")
        with self.fault(kinds=["model", "tool"]):  # no two voters reach each other
            self.world.stop(a)
            self.watch(3)
            self.await_states("up", "link_broken")
            self.start(a)
        partitions.repair(self.world)
        self.assert_all_is_well()

    def test_a_data_port_closes(self):
        members = self.nodes[0].clusters()[0]["members"]
        name = max(members, key=lambda one: one["id"])["name"]  # the others dial its data port
        (closed,) = (node for node in self.nodes if node.name == name)
        with self.fault():
            partitions.close_ports([closed.mesh_ports[1]])
            self.await_states("up", "up", "no_majority")
        self.watch(3)
        for node in self.nodes:
            self.await_text(node, rf"cannot reach the data port of {name} at 127.0.0.1:{closed.mesh_ports[1]}")
        partitions.repair(self.world)
        self.assert_all_is_well()


@heavy("it measures for how long users see errors")
class Machines(EventTest):
    def test_two_are_reset_hard(self):
        _, b, c = self.nodes
        with self.fault(kinds=WITHOUT_A_MAJORITY):
            with self.fault():
                self.cut_power(b, c)
            self.await_states("no_majority")
            self.watch()
            partitions.repair(self.world)
            self.start(b, c)
        self.assert_all_is_well()

    def test_one_returns_from_a_power_cut(self):
        a, b, c = self.nodes
        with self.fault(kinds=WITHOUT_A_MAJORITY):
            with self.fault():
                self.cut_power(b, c)
                self.world.stop(a, in_order=False)
                self.world.start(a)
                self.await_states("no_majority")
            self.watch()
            partitions.repair(self.world)
            self.start(b, c)
        self.assert_all_is_well()

    def test_two_reboot_in_order_at_once(self):
        _, *leaving = self.nodes
        with self.fault(kinds=["tool"]):
            for node in leaving:
                node.process.signal(signal.SIGTERM)
            for node in leaving:
                node.process.wait_exit(60)
                self.world.stop(node)
        self.watch()
        self.start(*leaving)
        self.assert_all_is_well()


@heavy("it measures for how long users see errors")
class Disks(EventTest):
    more_parts = ["bad-disks"]

    def test_one_runs_full_and_then_all(self):
        a, b, c = self.nodes
        bad_disks.fill_disk(self.world, c)
        self.watch()
        for node in (a, b):
            self.await_text(node, r"warning at c: .*(No space left|disk is full)")
        for node in (a, b):
            bad_disks.fill_disk(self.world, node)
        self.watch()
        bad_disks.repair(self.world)
        self.assert_all_is_well()


@heavy("it measures for how long users see errors")
class SingleNode(EventTest):
    topology = "one-node"

    def setUp(self):
        super().setUp()
        (self.node,) = self.nodes
        self.world.settings["http"]["drain"] = {"delay": "15s"}  # as in the guide to load balancers
        self.world.reload_all()

    def test_it_restarts_and_makes_its_first_join_token(self):
        with self.fault(kinds=["tool"]):
            self.node.command("restart")
            self.watch(3)
            self.node.command("join-token", "--address", joining.MEMBERSHIP)
        self.assert_all_is_well()

    def test_it_reboots_and_signs_nobody_out(self):
        with self.fault():
            self.world.stop(self.node)
            self.start(self.node)
        self.assert_all_is_well()


@heavy("it measures for how long users see errors")
class Pair(EventTest):
    lasting = ("nodes_missing", "member_missing")  # the files still have three nodes

    def setUp(self):
        super().setUp()
        a, _, c = self.nodes
        self.stop(c)
        self.world.remove(c)
        a.command("forget", "c")
        wait_until(lambda: a.api("GET", "/limits/voters")["shares"] == 2, 30, "a share for each", 0.2)

    def bear_wrong_clock(self, node):
        with self.fault():
            wait_until(lambda: node.state() == "wrong_clock", 30, node.state, 0.2)
        self.watch()
        self.await_states("up", "wrong_clock")
        with self.fault():
            self.world.notes[f"clock of {node}"].set(0)
        self.await_up(node)

    def test_a_clock_is_two_minutes_behind_or_ahead(self):
        for node, seconds in zip(self.nodes, (-120, 120)):
            self.world.notes[f"clock of {node}"].set(seconds)
            self.bear_wrong_clock(node)
        self.assert_all_is_well()

    def test_a_machine_boots_a_week_behind(self):
        node = self.nodes[1]
        self.stop(node)
        self.world.notes[f"clock of {node}"].set(-7 * 86400)
        self.world.start(node)
        self.bear_wrong_clock(node)
        self.assert_all_is_well()
