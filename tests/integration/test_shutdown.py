"""SIGTERM: the status goes down first, what is in flight ends well, what was acknowledged stays."""
import concurrent.futures
import http.client
import signal
import time

from harness.process import wait_until
from harness.testing import ProcessTest


class Leaving(ProcessTest):
    def make_cluster(self, **options):
        return super().make_cluster(drain_delay=None, **options)

    def test_a_request_in_flight_finishes_and_the_program_ends_with_0(self):
        cluster = self.make_cluster().start()
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            slow = pool.submit(self.get_slow, cluster.a, 2500)
            time.sleep(0.4)
            cluster.a.terminate()
            seen = []

            def down():
                seen.append(cluster.a.status())
                return seen[-1][0] != 200
            wait_until(down, 2, "the status to go down")
            self.assertIn(seen[-1], {(503, "draining"), (0, "")})
            self.assertEqual(slow.result(20), 200)
        self.assertEqual(cluster.a.process.wait_exit(30), 0)

    def get_slow(self, node, milliseconds):
        connection = http.client.HTTPConnection(*node.address, timeout=30)
        connection.request("GET", f"/public/slow?ms={milliseconds}", headers={"Host": "localhost:8080"})
        answer = connection.getresponse()
        answer.read()
        return answer.status

    def test_the_status_says_draining_before_the_listener_closes(self):
        cluster = self.make_cluster().start()
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            slow = pool.submit(self.get_slow, cluster.b, 2000)
            time.sleep(0.3)
            cluster.b.terminate()
            wait_until(lambda: cluster.b.status() == (503, "draining"), 2, "503 draining", every=0.005)
            slow.result(20)
        cluster.b.process.wait_exit(30)

    def test_every_worker_stops_accepting_while_others_still_have_requests(self):
        cluster = self.make_cluster(names=("a",)).start()
        count = 8  # the system spreads connections over the workers; all on one worker: 1 in 128 runs, at 2
        with concurrent.futures.ThreadPoolExecutor(count) as pool:
            slow = [pool.submit(self.get_slow, cluster.a, 4000) for _ in range(count)]
            time.sleep(0.5)
            cluster.a.terminate()
            wait_until(lambda: all(cluster.a.status() == (0, "") for _ in range(3 * count)), 3,
                       "each worker to close its listener", every=0.01)
            self.assertFalse(any(one.done() for one in slow))
            self.assertEqual([one.result(20) for one in slow], [200] * count)
        self.assertEqual(cluster.a.process.wait_exit(30), 0)

    def test_a_request_that_came_while_draining_was_announced_is_answered_too(self):
        cluster = self.make_cluster(names=("a",)).start()
        count = 8
        with concurrent.futures.ThreadPoolExecutor(2 * count) as pool:
            early = [pool.submit(self.get_slow, cluster.a, 2500) for _ in range(count)]
            time.sleep(0.4)
            cluster.a.terminate()
            wait_until(lambda: cluster.a.status() == (503, "draining"), 2, "503 draining", every=0.005)
            late = [pool.submit(self.get_slow, cluster.a, 4000) for _ in range(count)]
            self.assertEqual([one.result(20) for one in early + late], [200] * 2 * count)
        self.assertEqual(cluster.a.process.wait_exit(30), 0)

    def test_the_others_see_a_leave_and_not_a_crash(self):
        cluster = self.make_cluster().start()
        self.assertEqual(cluster.c.stop(), 0)
        cluster.a.wait_log("left")
        self.assertEqual([line for line in cluster.a.find_log("crash")], [])

    def test_a_login_acknowledged_right_before_the_signal_is_kept_by_the_others(self):
        cluster = self.make_cluster().start()
        people = [self.login(cluster, cluster.a) for _ in range(10)]
        cluster.a.terminate()
        self.assertEqual(cluster.a.process.wait_exit(30), 0)
        for person in people:
            self.assert_known(person, cluster.b)
            self.assert_known(person, cluster.c)

    def test_a_second_signal_ends_it_at_once(self):
        cluster = self.make_cluster(names=("a",)).start()
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            slow = pool.submit(self.try_slow, cluster.a, 8000)
            time.sleep(0.4)
            began = time.monotonic()
            cluster.a.terminate()
            time.sleep(0.5)
            cluster.a.process.signal(signal.SIGTERM)
            self.assertNotEqual(cluster.a.process.wait_exit(10), 0)
            self.assertLess(time.monotonic() - began, 6)
            slow.result(20)

    def try_slow(self, node, milliseconds):
        try:
            return self.get_slow(node, milliseconds)
        except (OSError, http.client.HTTPException):
            return 0
