"""What pytest does with our plugins and settings, on small tests of their own."""

import json
import os
import pathlib
import signal
import subprocess
import textwrap

from harness.process import wait_until
from harness.testing import ProcessTest, program

ROOT = pathlib.Path(__file__).resolve().parents[3]
HEAD = """
import os, pathlib, signal, time, unittest
from harness import process
from harness.testing import ProcessTest
from harness.tiers import heavy, slow

def note(*words):
    with open(pathlib.Path(__file__).with_name("notes"), "a") as notes:
        print(*words, file=notes)

class Shared(ProcessTest):
    @classmethod
    def setUpClass(cls):
        cls.run_ = process.Run().__enter__()
        cls.addClassCleanup(cls.run_.close)
        cls.prepare()

    def setUp(self):
        pass
"""


def is_running(pid):
    try:
        return pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(") ")[2][0] != "Z"
    except OSError:
        return False


class Runner(ProcessTest):
    def start(self, tests, *options):
        file = self.run_.path("test_small.py", HEAD + textwrap.dedent(tests))
        self.run_.path("notes", "")
        command = ["pytest-3", "-c", ROOT / "pytest.ini", "-p", "conftest", "-p", "no:cacheprovider", "--rootdir=."]
        command += ["--bin", program().parent, "--results=results.json", *options, file.name]
        environment = {name: value for name, value in os.environ.items() if not name.startswith("PYTEST_")}
        environment.update(PYTHONPATH=f"{ROOT}:{ROOT / 'tools'}", TMPDIR=str(self.run_.dir))
        self.output = self.run_.path("output")
        with open(self.output, "w") as out:
            child = subprocess.Popen(command, cwd=self.run_.dir, env=environment, stdout=out, stderr=out)
        self.addCleanup(child.wait)
        self.addCleanup(child.terminate)
        return child

    def verdicts(self, tests, *options):
        status = self.start(tests, *options).wait(300)
        results = json.loads(self.run_.path("results.json").read_text())
        verdicts = {result["name"].rpartition("::test_")[2]: result["verdict"] for result in results}
        self.assertEqual(status != 0, "FAILED" in verdicts.values(), self.output.read_text())
        return verdicts

    def notes(self):
        return [line.split() for line in self.run_.path("notes").read_text().splitlines()]

    def test_a_key_is_given_out_again_only_after_its_test_or_its_class(self):
        self.verdicts(
            """
            from harness import rsa_keys

            def take(): note(hash(rsa_keys.take()))

            class Together(Shared):
                prepare = staticmethod(take)
                def test_a(self): take()
                def test_b(self): take()

            class Apart(ProcessTest):
                def test_c(self): take(), take()
                def test_d(self): take(), take()
            """
        )
        keys = [key for key, in self.notes()]
        self.assertEqual([len(set(part)) for part in (keys[:3], keys[3:5], keys[5:], keys)], [3, 2, 2, 3])

    def test_a_response_that_departs_from_the_openapi_document_fails_its_test(self):
        verdicts = self.verdicts(
            """
            import http.server, json, threading
            from harness.admin import Api

            class Node(ProcessTest):
                def ask(self, body):
                    class Handler(http.server.BaseHTTPRequestHandler):
                        def do_GET(self):
                            self.send_response(200)
                            self.send_header("Content-Type", "application/json")
                            self.end_headers()
                            self.wfile.write(json.dumps(body).encode())

                    with http.server.HTTPServer(("127.0.0.1", self.run_.ports.next()), Handler) as server:
                        threading.Thread(target=server.handle_request).start()
                        Api(server.server_port).get("/health")

                def test_same(self): self.ask({"status": "up", "version": "1", "commit": "c"})
                def test_renamed(self): self.ask({"status": "up", "version": "1", "revision": "c"})
            """
        )
        self.assertEqual(verdicts, {"same": "ok", "renamed": "FAILED"})
        self.assertIn("getHealth 200: $: 'commit' is a required property", self.output.read_text())

    def test_a_test_that_would_never_run_is_refused(self):
        for tests in (
            "def test_a(): pass",
            "class TestPlain:\n def test_a(self): pass",
            "class One(ProcessTest):\n async def test_a(self): pass",
            "class One(ProcessTest):\n def test_a(self): yield",
        ):
            with self.subTest(tests):
                self.assertEqual(self.verdicts(tests), {"test_small.py": "FAILED"})
                self.assertIn("would never run", self.output.read_text())

    def test_no_kind_of_failure_passes_unseen(self):
        verdicts = self.verdicts(
            """
            class Reported(Shared):
                @classmethod
                def prepare(cls):
                    cls.run_.process("node", ["echo", "ERROR: LeakSanitizer: of all"]).start().wait_exit(60)
                def test_shared(self):
                    for number in range(2):
                        with self.subTest(number):
                            self.skipTest("why")

            class Single(ProcessTest):
                def test_good(self): pass
                def test_skipped(self): self.skipTest("why")
                @unittest.expectedFailure
                def test_expected(self): self.fail()
                def test_cleanup(self): self.addCleanup(lambda: 1 / 0)
                def test_subtests(self):
                    self.run_.process("node", ["echo", "last", "words"]).start().wait_exit(60)
                    for number in range(5):
                        with self.subTest(number=number):
                            note(number)
                            if number < 3:
                                self.skipTest("why")
                            self.assertNotEqual(number, 3)
            """,
            "-n1",
        )
        failed = dict.fromkeys(("shared", "expected", "cleanup", "subtests"), "FAILED")
        self.assertEqual(verdicts, {"good": "ok", "skipped": "skip", **failed})
        self.assertEqual(len(self.notes()), 5)
        for words in "LeakSanitizer: of all", "(number=3)", "last words":
            self.assertIn(words, self.output.read_text())
        reasons = [result.get("reason", "") for result in json.loads(self.run_.path("results.json").read_text())]
        self.assertEqual(sum(map(bool, reasons)), len(failed))
        self.assertIn("ZeroDivisionError: division by zero", reasons)

    def test_a_test_or_a_set_up_that_hangs_fails_and_leaves_no_process(self):
        verdicts = self.verdicts(
            """
            def hang(run):
                note(run.process("node", ["sleep", "600"]).start().pid)
                signal.setitimer(signal.ITIMER_REAL, 0.01)  # the timeout's own timer, which is due now
                time.sleep(600)

            class Before(Shared):
                prepare = classmethod(lambda cls: hang(cls.run_))
                def test_set_up(self): pass

            class Within(ProcessTest):
                def test_hangs(self):
                    with self.subTest("first"):
                        hang(self.run_)
                    time.sleep(600)
                def test_later(self): pass
            """,
            "-n1",
        )
        self.assertEqual(verdicts, {"set_up": "FAILED", "hangs": "FAILED", "later": "ok"})
        self.assertIn("Timeout >600", self.output.read_text())
        self.assertEqual([is_running(pid) for pid, in self.notes()], [False, False])

    def test_a_test_whose_worker_dies_fails_and_so_do_the_tests_that_never_ran(self):
        verdicts = self.verdicts(
            """
            class Fatal(unittest.TestCase):
                def test_dies(self):
                    note("ran")
                    os.kill(os.getpid(), signal.SIGKILL)
                def test_later(self): pass
            """,
            "-n1",
        )
        self.assertEqual(verdicts, {"dies": "FAILED", "the run ended before 1 of its tests": "FAILED"})
        self.assertEqual(self.notes(), [["ran"]])

    def test_a_signal_ends_the_run_with_its_nodes(self):
        for options in [], ["-n1"]:
            with self.subTest(options):
                child = self.start(
                    """
                    class Long(ProcessTest):
                        def test_long(self):
                            node = self.run_.process("node", ["sleep", "600"]).start()
                            try:
                                note(node.pid)
                                time.sleep(600)
                            finally:
                                os.kill(os.getpid(), signal.SIGKILL)  # as xdist does with a slow worker
                    """,
                    *options,
                )
                [[pid]] = wait_until(self.notes, 120, self.output.read_text)
                child.send_signal(signal.SIGTERM)
                self.assertNotEqual(child.wait(120), 0)
                wait_until(lambda: not is_running(pid), 60, "the node ends")

    def test_a_class_stays_on_one_worker_and_each_worker_has_ports_of_its_own(self):
        verdicts = self.verdicts(
            """
            class One(Shared):
                prepare = classmethod(lambda cls: note(process.Ports.first, process.Ports.end))
            class Other(One):
                pass
            for number in range(6):
                setattr(One, f"test_{number}", lambda self: None)
            """,
            "-n2",
        )
        self.assertEqual(set(verdicts.values()), {"ok"})
        self.assertEqual(sorted(self.notes()), [["20000", "26000"], ["26000", "32000"]])

    def test_a_seed_gives_an_order_in_which_a_class_is_set_up_once(self):
        tests = """
            class One(Shared):
                prepare = classmethod(lambda cls: note("up"))
            class Single(unittest.TestCase):
                pass
            for number in range(8):
                setattr(One, f"test_a{number}", lambda self: note(self._testMethodName))
                setattr(Single, f"test_b{number}", lambda self: note(self._testMethodName))
            """
        orders = []
        for options in ["--shuffle=1"], ["--shuffle=1", "-k", "One"], ["--shuffle=2"]:
            self.verdicts(tests, *options)
            self.assertEqual(self.notes().count(["up"]), 1)
            orders.append([name for name, in self.notes() if name.startswith("test_a")])
        self.assertEqual(orders[0], orders[1])
        self.assertNotEqual(orders[0], orders[2])
        self.assertEqual(sorted(orders[0]), sorted(orders[2]))

    def test_each_test_is_of_one_tier(self):
        tests = """
            class Plain(unittest.TestCase):
                def test_first(self): pass
                @slow("why")
                def test_second(self): pass
            @slow("why")
            class Marked(unittest.TestCase):
                def test_also_second(self): pass
                @heavy("why")
                def test_third(self): pass
            """
        chosen = {"not slow and not heavy": ["first"], "slow": ["second", "also_second"], "heavy": ["third"]}
        for marks, names in chosen.items():
            self.assertEqual(list(self.verdicts(tests, "-m", marks)), names)

    def test_the_shares_hold_each_test_once_and_keep_a_class_that_shares_nodes_whole(self):
        tests = """
            class Together(Shared):
                prepare = classmethod(id)
                def test_one(self): pass
                def test_two(self): pass
            class Apart(unittest.TestCase):
                locals().update({f"test_{number}": lambda self: None for number in range(20)})
            """
        shares = [list(self.verdicts(tests, f"--share={share}")) for share in ("1/2", "2/2")]
        self.assertCountEqual(shares[0] + shares[1], ["one", "two", *map(str, range(20))])
        self.assertTrue(all(shares))
        self.assertEqual("one" in shares[0], "two" in shares[0])

    def test_a_test_draws_the_same_numbers_beside_others_and_alone(self):
        tests = """
            import random
            class Draws(ProcessTest):
                def test_a(self): note("a", self.run_.ports.next() and random.random())
                def test_b(self): note("b", random.random())
            """
        self.verdicts(tests, "-n1")
        together = dict(self.notes())
        self.verdicts(tests, "-k", "test_b")
        self.assertEqual(self.notes(), [["b", together["b"]]])
        self.assertNotEqual(together["a"], together["b"])
