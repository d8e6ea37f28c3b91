"""What happens on any node is seen at every other, live and afterwards: kith monitor."""
import json
import subprocess

from harness.faults import FaultProxy
from harness.process import wait_until
from harness.settle import settle
from harness.testing import ProcessTest, program
from harness.timers import real_timers


class Monitor:
    """kith monitor of a node, running; `events` grows. It tells of the last minute too, since it may take a moment to begin."""

    def __init__(self, test, node, *options):
        self.log = test.run_.path(f"monitor-{node.name}-{len(test.monitors)}", "")
        with open(self.log, "w") as out:
            self.process = subprocess.Popen([str(program()), "monitor", "-c", str(node.config_file), "-o", "json",
                                             "--since", "1m", *options],
                                            stdout=out, stderr=subprocess.PIPE, text=True)
        test.monitors.append(self)
        test.addCleanup(self.stop)

    def events(self, kind):
        lines = self.log.read_text().splitlines()
        return [event for event in map(json.loads, lines) if event["kind"] == kind]

    def wait(self, kind, count=1):
        wait_until(lambda: len(self.events(kind)) >= count, 20, lambda: f"{count} of {kind}:\n{self.log.read_text()}")
        return self.events(kind)

    def stop(self):
        if self.process.poll() is None:
            self.process.terminate()  # a shell may have made its background jobs deaf to SIGINT
        self.said = self.process.communicate(timeout=10)[1]
        return self.said


def history(node, *options):
    done = subprocess.run([str(program()), "monitor", "-c", str(node.config_file), "--since", "1h", "--no-follow", *options],
                          capture_output=True, text=True, timeout=30)
    assert done.returncode == 0, done.stderr
    return done.stdout


class Monitoring(ProcessTest):
    def setUp(self):
        super().setUp()
        self.monitors = []

    def test_another_node_shows_who_was_logged_out_where_and_who_knows_it(self):
        cluster = self.make_cluster().start()
        live = Monitor(self, cluster.b)
        only_gone = Monitor(self, cluster.b, "--kind", "member")
        alice = self.login(cluster, cluster.a, "alice")
        settle(*cluster.nodes)
        self.assert_known(alice, cluster.b)
        listed = subprocess.run([str(program()), "sessions", "list", "-c", str(cluster.a.config_file), "-o", "json"],
                                capture_output=True, text=True, timeout=30)
        (reference,) = [row["ref"] for row in json.loads(listed.stdout)["sessions"]]
        alice.route(cluster.a.address)
        page = alice.open("/logout")
        if "<form" in page.text:
            alice.submit(page)
        (event,) = live.wait("session.ended")
        self.assertEqual((event["node"], event["subject"], event["reason"], event["session_ref"], event["outcome"]),
                         ("a", "alice", "logout", reference, "confirmed"))
        self.assertEqual(set(event["confirmed_us"]), {"b", "c"})

        bob = self.login(cluster, cluster.c, "bob")
        done = subprocess.run([str(program()), "sessions", "revoke", "--user", "bob", "-c", str(cluster.c.config_file)],
                              capture_output=True, text=True, timeout=30)
        self.assertEqual(done.returncode, 0, done.stderr)
        (event,) = live.wait("sessions.ended")
        self.assertEqual((event["node"], event["subject"], event["connector"], event["actor"], event["sessions"]),
                         ("c", "bob", "local", "administrator", 1))
        self.assert_unknown(bob, cluster.b)

        cluster.c.kill()
        (event,) = only_gone.wait("member.gone")
        self.assertEqual((event["member"], event["reason"], event["node"]), ("c", "crashed", "b"))
        self.assertEqual(only_gone.events("session.ended"), [])
        # What c has told is not gone with it.
        self.assertIn("sessions.ended", history(cluster.a, "--level", "warn"))
        self.assertNotIn("session.ended", history(cluster.a, "--level", "warn"))

    @real_timers
    def test_what_was_told_in_a_split_comes_when_it_is_over(self):
        made = self.make_cluster(names=("a", "b"))
        doors = {node.name: [FaultProxy(self.run_.ports.next(), port) for port in (node.membership_port, node.data_port)]
                 for node in made.nodes}  # the only ways from one to the other
        every = [door for pair in doors.values() for door in pair]
        for door in every:
            self.addCleanup(door.close)

        def customize(config, node):
            at = {name: [f"/ip4/127.0.0.1/tcp/{door.port}" for door in pair] for name, pair in doors.items()}
            entry = config["clusters"][0]
            entry["addresses"]["advertise"] = dict(zip(("membership", "data"), at[node.name]))
            entry["discovery"]["static"]["nodes"] = [{"endpoints": {"membership": pair[0]}} for pair in at.values()]
        made.customize = customize
        made.start()
        alice = self.login(made, made.a, "alice")
        live = Monitor(self, made.b)
        for door in every:
            door.refuse = True
            door.cut()
        live.wait("member.gone")
        subprocess.run([str(program()), "sessions", "revoke", "--user", "alice", "-c", str(made.a.config_file)],
                       capture_output=True, check=False, timeout=30)
        self.assert_unknown(alice, made.a)
        self.assertEqual(live.events("sessions.ended"), [])
        for door in every:
            door.refuse = False
        (event,) = live.wait("sessions.ended")
        self.assertEqual((event["node"], event["subject"]), ("a", "alice"))
        live.wait("member.joined")

    def test_a_monitor_waits_for_its_node_and_tells_what_it_missed(self):
        cluster = self.make_cluster(names=("a", "b")).start()
        live = Monitor(self, cluster.b, "--kind", "session")
        for user in ("alice", "bob"):
            person = self.login(cluster, cluster.a, user)
            page = person.open("/logout")
            if "<form" in page.text:
                person.submit(page)
            if user == "alice":
                live.wait("session.ended")
                cluster.b.kill()
        cluster.b.start()
        events = live.wait("session.ended", 2)
        self.assertEqual([event["subject"] for event in events], ["alice", "bob"])
        said = live.stop()
        self.assertIn("the node is gone", said)
        self.assertIn("the node is back", said)


class Alone(ProcessTest):
    def test_a_node_of_no_cluster_says_so(self):
        def local(config, node):
            config["session"]["store"] = {"type": "local"}
            del config["http"]["routing"]
            del config["clusters"], config["features"]
        made = self.make_cluster(names=["a"], customize=local).start()
        done = subprocess.run([str(program()), "monitor", "-c", str(made.a.config_file)], capture_output=True, text=True,
                              timeout=30)
        self.assertEqual((done.returncode, done.stderr), (1, "kith: this node belongs to no cluster\n"))
