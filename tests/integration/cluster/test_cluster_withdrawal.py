"""A node that says `up` can serve, and the status measures the cluster against expectedNodes."""

import re
import shutil
import signal
import subprocess
import unittest

from harness.clock import ShiftedClock
from harness.disks import StallingDisk
from harness.process import wait_until
from harness.settle import control
from harness.testing import ProcessTest, program
from harness.tiers import slow
from harness.timers import real_timers
from roster_nodes import RosterTest, blocks_at, call, warnings_at

needs_cc = unittest.skipUnless(shutil.which("cc"), "needs a C compiler")


@real_timers
class WithdrawalTest(ProcessTest):
    def three(self, level="0.5", **keys):
        """keys: of the entry in `clusters`. They and `self.seeds` may be changed before a start or a reload."""
        self.keys = keys

        def customize(config, _):
            config["compatibility"] = level
            (entry,) = config["clusters"]
            entry.update(self.keys)
            entry["discovery"]["static"]["nodes"] = [{"endpoints": {"membership": one}} for one in self.seeds]

        made = self.make_cluster(customize=customize)
        self.seeds = [node.membership for node in made.nodes]
        return made

    def form(self, made):
        made.start()
        self.await_members(made.nodes, 3)
        return made.nodes

    def await_members(self, nodes, count):
        def ready(node):
            return sum(one["state"] == "ready" for one in control(node, "/members")["clusters"][0]["members"])

        wait_until(lambda: all(ready(node) == count for node in nodes), 30, f"{count} members", 0.1)

    def await_warnings(self, node, *codes, timeout=30):
        wait_until(lambda: warnings_at(node) == set(codes), timeout, lambda: control(node, "/status")["warnings"], 0.2)

    def kith(self, node, *words, status=0):
        command = [program(), *words, "-c", node.config_file]
        done = subprocess.run(command, capture_output=True, text=True, timeout=60, env=node.process.env)
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def freeze(self, *nodes):
        for node in nodes:
            node.process.signal(signal.SIGSTOP)

    def thaw(self, *nodes):
        for node in nodes:
            node.process.signal(signal.SIGCONT)

    def await_withdrawn(self, node, *names):
        def listed():
            return set(re.findall(r"(?m)^ +(\w+) (?:\* )? *\w+ +withdrawn", self.kith(node, "members")))

        wait_until(lambda: listed() == set(names), 60, lambda: self.kith(node, "members"), 0.2)

    def await_absence(self, node, *names):
        wait_until(lambda: set(blocks_at(node)) == set(names), 30, lambda: blocks_at(node), 0.1)


class Withdrawal(WithdrawalTest):
    def test_a_node_whose_majority_is_silent_withdraws_until_it_answers_or_an_operator_decides(self):
        made = self.three()
        a, b, c = self.form(made)
        alice = self.login(made, a)
        self.assertIn("has not withdrawn", self.kith(a, "serve-alone", status=1))
        self.freeze(b, c)
        a.wait_status("no_majority")
        self.assertEqual(alice.get("/echo").status, 503)
        self.assertIn("kith serve-alone", self.kith(a, "status", status=1))
        self.kith(a, "serve-alone")
        self.assert_known(alice, a)
        self.assertIn("node_cut_off", warnings_at(a))
        self.thaw(b, c)
        self.await_warnings(a)
        self.freeze(b, c)
        a.wait_status("no_majority")
        for node in (b, c):
            node.kill()  # their hosts refuse connections now
        a.wait_status("up")

    def test_a_chosen_minority_and_a_pair_go_on_serving(self):
        made = self.three()
        a, b, c = made.nodes
        self.keys["failover"] = {"minority": "serve"}
        self.form(made)
        self.freeze(b, c)
        self.await_absence(a, "b", "c")
        self.assertIn("has not withdrawn", self.kith(a, "serve-alone", status=1))
        self.thaw(b, c)
        self.await_members(made.nodes, 3)
        self.keys.clear()
        a.stop()
        a.start()
        self.await_members(made.nodes, 3)
        c.stop()
        self.await_members([a], 2)
        self.freeze(b)
        self.await_absence(a, "b")
        self.assert_known(self.login(made, a), a)

    @needs_cc
    def test_a_stalled_disk_takes_a_node_out_unless_no_other_can_serve(self):
        made = self.three()
        disks = [StallingDisk(self.run_, node.name, node.process.env) for node in made.nodes]
        a, b, c = self.form(made)
        alice = self.login(made, a)
        disks[0].stall()
        self.kith(b, "sessions", "revoke", "--user", "bob")  # the first one, of which a node takes note
        a.wait_status("disk_stalled")
        self.assertEqual(warnings_at(a), {"disk_stalled"})
        self.assertEqual(blocks_at(b), {})
        for disk in disks:
            disk.stall()
        a.wait_status("up")
        self.assert_known(alice, a)
        for disk in disks:
            disk.resume()
        self.await_warnings(a)

    @needs_cc
    def test_a_skewed_clock_is_named_first_and_then_takes_its_node_out(self):
        made = self.three()
        clock = ShiftedClock(self.run_, "c")
        made.c.process.env.update(clock.environment)
        a, _, c = self.form(made)
        clock.set(-30)
        for node in (a, c):
            self.await_warnings(node, "clock_skewed")
        self.assertRegex(control(a, "/status")["warnings"][0], r"the clock of c is 3\d seconds behind")
        self.assertEqual(c.status(), (200, "up"))
        clock.set(-90)
        c.wait_status("wrong_clock")
        self.assertEqual(a.status(), (200, "up"))
        for node in (a, c):
            self.await_withdrawn(node, "c")
        [member] = [one for one in a.members()["members"] if one["withdrawn"]]
        self.assertEqual((member["name"], member["state"]), ("c", "ready"))
        clock.set(0)
        c.wait_status("up")
        self.await_withdrawn(a)

    def test_an_empty_node_of_a_list_of_three_waits_for_the_others(self):
        made = self.three()
        made.c.start(ready=False).wait_log("this node is new, and waits")
        self.assertEqual(made.c.status(), (503, "syncing"))
        for node in (made.a, made.b):
            node.start(ready=False)
        made.c.wait_status("up")


class Seeds(WithdrawalTest):
    def test_a_node_finds_the_members_on_its_disk_when_its_seed_is_gone(self):
        made = self.three(level="0.4")
        self.seeds = [made.a.membership]
        a, b, c = self.form(made)
        alice = self.login(made, c)
        for node in (a, c):
            node.stop()
        self.kith(b, "sessions", "revoke", "--user", "alice")
        c.start()
        self.assertEqual(len(c.members()["members"]), 2)
        self.assert_unknown(alice, c)

    def test_seeds_and_the_expected_number_reload_and_an_old_address_is_no_missing_node(self):
        made = self.three(expectedNodes=3)
        retired = f"/ip4/127.0.0.1/tcp/{self.run_.ports.next()}"
        self.seeds.append(retired)
        a, _, _ = self.form(made)
        wait_until(lambda: a.members()["not_members"], 30, "a dial of the old address")
        self.await_warnings(a)
        self.keys["expectedNodes"] = 4
        a.write_config()
        self.kith(a, "reload")
        self.assertIn(f"{retired} is not a member", self.kith(a, "status"))
        self.seeds.remove(retired)
        a.write_config()
        self.kith(a, "reload")
        self.assertEqual(a.members()["not_members"], [])
        self.assertFalse({"restart_needed", "member_missing"} & warnings_at(a))

    @slow("a node gets 20 seconds for a restart")
    def test_a_node_that_has_left_and_does_not_return_is_missed(self):
        a, _, c = self.form(self.three(expectedNodes=3))
        c.stop()
        self.await_warnings(a, "nodes_missing", timeout=60)
        self.assertIn("only 2 of the 3 expected nodes run", self.kith(a, "status"))
        c.start()
        self.await_warnings(a)


@real_timers
class InTheAdminApi(RosterTest):
    def test_the_list_of_nodes_marks_one_that_has_withdrawn(self):
        a, *others = self.start("abc", level="0.6")

        def marked():
            return [node["node_name"] for node in a.api.get("/cluster/nodes") if node.get("withdrawn")]

        self.assertEqual(marked(), [])
        for number, names in ((signal.SIGSTOP, ["a"]), (signal.SIGCONT, [])):
            for node in others:
                node.process.signal(number)
            wait_until(lambda: marked() == names, 30, marked, 0.2)


class Replacements(RosterTest):
    def test_a_dead_node_is_forgotten_once_a_new_one_has_joined(self):
        a, b, c = self.start("abc", level="0.5", forget_replaced_after="1s")
        self.kill(c)
        (members,) = self.run_.dir.glob("data/a-*.state/members-default")
        wait_until(lambda: "outvoted" in members.read_text(), 30, "a majority to go on without it", 0.2)
        self.assertEqual(list(blocks_at(a)), ["c"])
        d = self.new_node("d").start()
        wait_until(lambda: not any(blocks_at(node) for node in (a, b, d)), 30, "it to be forgotten", 0.2)


@needs_cc
class LoneNode(RosterTest):
    def new_node(self, name, region="x"):
        node = super().new_node(name, region)
        self.disk = StallingDisk(self.run_, name, node.process.env)
        return node

    def test_a_call_under_a_budget_does_not_wait_for_a_stalled_disk(self):
        (node,) = self.start("a", level="0.5")
        self.set_budget(100)
        self.disk.stall()
        self.assertEqual(call(node).status, 503)
        wait_until(lambda: "disk_stalled" in warnings_at(node), 30, "the warning", 0.2)
        self.assertTrue(node.api.is_healthy())
        self.disk.resume()
        wait_until(lambda: call(node).status == 200, 30, "calls to pass", 0.2)

    @slow("a write waits 30 seconds for the disk")
    def test_a_change_gets_a_response_and_takes_effect_when_the_disk_is_back(self):
        (node,) = self.start("a", level="0.5")
        self.disk.stall()
        done = node.command("admin", "budgets", "put", "late/monthly", "amount:=5", "--timeout", "50")
        self.assertIn("the disk does not respond", done.stderr)
        self.disk.resume()
        wait_until(lambda: "late" in str(node.api.get("/budgets")), 30, "the budget", 0.2)
