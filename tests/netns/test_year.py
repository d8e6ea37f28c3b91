"""The events of a cluster's ordinary year, behind HAProxy and under steady traffic.

Planned work costs users nothing, and a fault costs them at most five seconds. The status names a fault while it lasts,
and nothing afterwards. Only a total loss needs a command, and so does a stop of all nodes after which the last one
stays away.
"""

import contextlib
import copy
import json
import shutil
import signal
import time
import unittest

from drill.faults import copies, partitions
from drill.operations import joining, rotations
from drill.world import soon
from harness import front, mcp
from harness.netns import Lan
from harness.process import Run, run_tool, wait_until
from harness.tiers import heavy
from year_scene import DOLLARS_A_CALL, Users, Year

GRACE_SECONDS = 5


def without_partitions(world):
    """A copy gets no group id of its own, which only matters to a partition."""
    world.parts.pop("partitions", None)
    return world


class YearTest(unittest.TestCase):
    topology, has_tls, lasting, level, more_parts = "init", False, (), "0.5", ()

    def setUp(self):
        self.enterContext(self.enterContext(Lan(["year"])).inside("year"))  # for a packet filter of its own
        self.world = Year(self.enterContext(Run()), self.topology, self.has_tls, self.level, self.more_parts)
        self.addCleanup(self.world.close)
        self.world.open()
        self.world.start_front()
        self.nodes, self.excuses = list(self.world.nodes), []
        self.users = Users(self.world)
        self.await_warnings()
        self.users.start()
        self.addCleanup(self.users.stop)
        self.watch(1)

    def watch(self, seconds=GRACE_SECONDS + 3):
        time.sleep(seconds)

    @contextlib.contextmanager
    def fault(self, kinds=()):
        """Excuses the errors of the block and of five seconds after it. kinds: those errors alone."""
        began = time.monotonic()
        yield
        self.excuses.append((began, time.monotonic() + GRACE_SECONDS, kinds))

    def warnings(self, node):
        return {one["code"]: one["message"] for one in node.api("GET", "/status")["warning_details"]}

    def await_warnings(self, *codes, at=None, losses=()):
        for node in at or [one for one in self.world.nodes if one.answers]:
            wait_until(
                lambda: set(self.warnings(node)) - {*losses, *self.lasting} == set(codes),
                45,
                lambda: f"{node}: {self.warnings(node)}",
                0.5,
            )

    def await_up(self, *nodes):
        for node in nodes:
            self.assertTrue(soon(lambda: node.is_ready), f"{node} is {node.state()}\n{node.process.tail()}")

    def start(self, *nodes):
        self.world.start(*nodes)
        self.await_up(*nodes)
        self.watch(1)  # for the load balancer's next check

    def stop(self, node):
        with self.fault(kinds=["tool"]):  # an MCP session ends with its node
            self.world.stop(node)

    def crash(self, node):
        with self.fault():
            self.world.stop(node, in_order=False)

    def is_excused(self, attempt):
        return any(
            began <= attempt.ended and attempt.began <= until and (not kinds or attempt.kind in kinds)
            for began, until, kinds in self.excuses
        )

    def assert_all_is_well(self, *losses):
        """losses: the codes of what the status may go on telling until an operator has read it."""
        self.watch()
        self.await_warnings(losses=losses)
        self.users.stop()
        attempts = self.users.attempts
        errors = [one for one in attempts if one.error]
        print(f"{self._testMethodName}: {len(errors)} errors in {len(attempts)} attempts")
        first = self.excuses[0][0] if self.excuses else attempts[0].began
        late = [f"{one.began - first:.1f} s: {one.kind}: {one.error}" for one in errors if not self.is_excused(one)]
        self.assertFalse(late, "\n".join(["", *late[:12], "...", *late[-3:]]))
        self.assertEqual(self.users.intrusions, [])
        (budget,) = self.world.any_serving().api("GET", "/budgets/status")
        lost_calls = sum(one.kind == "model" for one in errors)
        slack = budget["presumed"] + (lost_calls + 0.5) * DOLLARS_A_CALL
        self.assertAlmostEqual(budget["spent"], self.users.bill(), delta=slack)


@heavy("it measures for how long users see errors")
class PlannedWork(YearTest):
    def test_rolling_restarts_and_reboots(self):
        for node in self.nodes:
            with self.fault(kinds=["tool"]):
                node.command("restart")
        for node in self.nodes:
            self.stop(node)
            self.start(node)
        self.assert_all_is_well()

    def test_all_three_reboot_together(self):
        with self.fault():
            for node in self.nodes:
                node.process.signal(signal.SIGTERM)
            for node in self.nodes:
                node.process.wait_exit(60)
            self.world.stop_all()
            self.start(*self.nodes)
        self.assert_all_is_well()

    def test_the_node_that_stopped_last_is_missing_and_holds_up_budgets_alone(self):
        a, b, c = self.nodes
        with self.fault():
            self.world.stop_all()
            self.start(a, b)
        with self.fault(kinds=["model"]):  # only it knows what it has spent alone
            self.watch()
            self.assertIn("llm_limits_blocked", self.warnings(a))
            self.assertRegex(a.try_command("members").stdout, r"c blocks: .*limits")
            a.command("forget", "c")
        self.watch()
        with self.fault(kinds=["model"]):
            self.start(c)
        self.assert_all_is_well("llm_limits_voters_lost", "usage_cut_short")

    def test_nodes_return_at_other_addresses_than_their_seeds_name(self):
        a, b, c = self.nodes
        self.world.seeds = [copy.copy(node) for node in self.nodes]
        for node, ports in ((a, [self.world.run.ports.next() for _ in range(2)]), (b, a.mesh_ports), (c, b.mesh_ports)):
            self.stop(node)
            node.mesh_ports = ports
            self.start(node)
        self.assert_all_is_well()

    def test_three_to_five_to_three(self):
        more = [self.world.add_node(name) for name in "de"]
        self.start(*more)
        self.watch(3)
        for node in more:
            self.stop(node)
            self.world.remove(node)
        self.assertEqual(self.nodes[0].command("backup", self.world.run.path("saved.db")).returncode, 0)
        self.assert_all_is_well()

    def test_bad_configurations_are_refused_or_rolled_back(self):
        a, settings = self.nodes[0], self.world.settings

        def apply(text):
            return a.try_command("config", "apply", self.world.run.path("version.yaml", text)).returncode

        self.assertEqual(apply(json.dumps(settings)), 0)
        good = a.api("GET", "/configuration")["current"]
        for text in ("apps: [", json.dumps(settings).replace("<app-key>", "<no-such-key>")):
            self.assertNotEqual(apply(text), 0)
        site, *others = settings["apps"]
        for apps in ([site | {"upstream": f"http://127.0.0.1:{self.world.run.ports.next()}"}, *others], [site]):
            with self.fault():
                self.assertEqual(apply(json.dumps(settings | {"apps": apps})), 0)
                self.watch(2)
                a.command("config", "rollback", good)
        self.assert_all_is_well()

    def test_secrets_are_rotated(self):
        rotations.change_master_key(self.world)
        rotations.rotate_mesh_key(self.world)
        self.nodes[0].command("roots", "replace", "--publish", "2s")
        self.world.parts["rotations"] = rotations.part
        self.world.set_secret("old-journal-key", self.world.secrets["journal-key"])
        self.world.set_secret("journal-key")
        for node in self.nodes:
            self.stop(node)
            self.start(node)
        self.assert_all_is_well()

    def test_a_backup_is_restored_into_staging(self):
        for how in ("rehearsal", "recovery"):
            copies.restore_a_copy(without_partitions(self.world), how, self.nodes[0])
        self.assert_all_is_well()


@heavy("it measures for how long users see errors")
class Growing(YearTest):
    topology = "one-node"

    def test_one_node_to_three(self):
        (first,) = self.nodes
        self.world.settings["http"]["drain"] = {"beforeRestart": "withMembers"}
        self.world.reload_all()
        first.command("restart")
        first.command("join-token", "--address", joining.MEMBERSHIP)
        for name in "bc":
            joining.join(first, self.world.add_node(name))
        self.watch(3)
        self.await_warnings()
        self.crash(first)
        self.watch()
        first.process.start()
        first.is_running = True
        self.await_up(first)
        self.assert_all_is_well()


@heavy("it measures for how long users see errors")
class WithTls(YearTest):
    has_tls, lasting = True, ["certificate_expiring"]  # those of tests last two days

    def test_a_certificate_is_replaced_on_one_node(self):
        def served():
            with front.connect(self.nodes[0].address, 10) as connection:
                return connection.getpeercert(binary_form=True)

        former = served()
        self.world.make_certificate(self.nodes[0])
        wait_until(lambda: served() != former, 60, "the new certificate", 0.5)
        self.assert_all_is_well()


@heavy("it measures for how long users see errors")
class Faults(YearTest):
    def test_a_machine_dies_and_gets_a_new_disk_address_and_name(self):
        a, _, c = self.nodes
        self.world.cluster_keys["forgetReplacedAfter"] = "5s"  # in place of an hour
        for node in self.nodes:
            self.world.write_config(node)
            node.command("reload")
        self.crash(c)
        self.world.remove(c)
        self.watch()
        self.assertRegex(str(self.warnings(a)), r"\bc\b")
        self.start(self.world.add_node("d"))
        self.assert_all_is_well("usage_cut_short")
        self.assertEqual(a.command("sessions", "revoke", "--user", "nobody").returncode, 0)

    def test_a_machine_is_paused(self):
        a, _, c = self.nodes
        with self.fault():
            self.world.pause(c)
            run_tool(["nft", f"add rule inet drill cut tcp dport {c.port} drop"])  # its kernel is paused too
        self.watch(20)
        self.assertRegex(str(self.warnings(a)), r"\bc\b")
        partitions.repair(self.world)
        self.world.pause(c, False)
        self.assert_all_is_well()

    def test_a_snapshot_is_put_back(self):
        a, _, c = self.nodes
        with self.fault():
            self.world.pause(c)
            shutil.copytree(c.disk, c.folder / "snapshot")
            self.world.pause(c, False)
        self.watch(6)
        self.stop(c)
        shutil.rmtree(c.disk)
        shutil.copytree(c.folder / "snapshot", c.disk)
        self.start(c)
        self.assert_all_is_well()
        billed = len(self.world.notes["models"].requests)

        def reported():
            return a.api("GET", "/usage/summary?days=2")["total_requests"]

        wait_until(lambda: reported() == billed, 30, lambda: f"a report of {billed} calls, and not {reported()}", 0.5)

    def test_a_clone_boots(self):
        copies.boot_clone(without_partitions(self.world), self.nodes[2])
        self.assert_all_is_well()

    def test_a_clock_is_off(self):
        a, _, c = self.nodes
        clock = self.world.notes["clock of c"]
        clock.set(-30)
        self.watch()
        self.await_warnings("clock_skewed")
        for seconds in (-90, 240, -330):
            with self.fault():
                clock.set(seconds)
            self.watch()
            self.assertEqual((a.state(), c.state()), ("up", "wrong_clock"))
            self.assertIn("clock", str(self.warnings(a)))
            with self.fault():
                clock.set(0)
            self.await_up(c)
            self.watch(2)
        self.assert_all_is_well()

    def test_a_disk_is_slow_and_then_stalls(self):
        c, disk = self.nodes[2], self.world.notes["syncs of c"]
        for seconds, codes in ((0.2, []), (2, ["disk_slow"])):
            disk.slow_down(seconds)
            self.watch()
            self.await_warnings(*codes, at=[c])
        with self.fault():
            disk.stall()
        self.watch(12)
        self.assertEqual(c.state(), "disk_stalled")
        disk.resume()
        self.assert_all_is_well()

    def test_a_node_is_cut_off(self):
        a, _, c = self.nodes
        with self.fault():
            partitions.cut_off(self.world, c)
        self.watch(15)
        self.assertIn("node_cut_off", self.warnings(c))
        self.assertRegex(str(self.warnings(a)), r"\bc\b")
        partitions.repair(self.world)
        self.assert_all_is_well()

    def test_one_link_of_three_fails_in_one_direction_and_holds_up_codes_alone(self):
        a, _, c = self.nodes
        with self.fault():
            partitions.block(c, a)
        with self.fault(kinds=["login"]):  # a code of one end cannot be redeemed at the other
            self.watch(20)
        self.assertRegex(str(self.warnings(a)), r"\bc\b")
        with self.fault():
            partitions.repair(self.world)
        self.assert_all_is_well()

    def test_the_identity_provider_is_down(self):
        for node in self.nodes:  # a node fetches the provider's keys with the first token that it sees
            mcp.Client([node], self.users.agent_token).initialize()
        with self.fault(kinds=["login"]):
            for endpoint in ("metadata", "keys", "auth", "token", "userinfo"):
                self.world.realm.replies[endpoint] = lambda request: (503, {}, {})
            self.watch(20)
            wait_until(lambda: any("refresh" in str(self.warnings(one)) for one in self.nodes), 60, "a warning", 1)
            self.world.realm.replies.clear()
        self.assert_all_is_well()

    def test_everything_is_lost_and_restored_by_one_command(self):
        a, file = self.nodes[0], self.world.run.path("saved.db")
        self.users.stop()
        a.command("backup", file)
        self.world.stop_all(in_order=False)
        for node in self.nodes:
            self.world.empty_disk(node)
        self.start(*self.nodes)
        self.assertEqual(a.command("restore", file).returncode, 0)
        self.users.log_in_again()
        self.users.start()
        self.assert_all_is_well()
