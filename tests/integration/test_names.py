"""An application that moves to another address under the same name, as in Kubernetes and most clouds."""
import subprocess
import threading

from harness.process import wait_until
from harness.testing import ProcessTest, seen_headers
from harness.upstream import Upstream


class Names(ProcessTest):
    def test_requests_follow_a_name_to_its_new_address_under_load(self):
        port = self.run_.ports.next()
        old, new = (Upstream(port, host) for host in ("127.0.0.21", "127.0.0.22"))
        self.addCleanup(old.close)
        self.addCleanup(new.close)
        hosts = self.run_.path("hosts", "127.0.0.21 moving.test\n")
        made = self.make_cluster(names=("a",), upstream=f"http://moving.test:{port}")
        # A file of its own in the place of /etc/hosts, for the node alone; in a namespace that needs no root.
        unshare = ["unshare", "--user", "--map-root-user"]
        if subprocess.run([*unshare, "true"], capture_output=True).returncode != 0:
            unshare = ["unshare"]  # a chroot has no user namespaces, and its root needs none
        made.a.process.argv = [*unshare, "--mount", "sh", "-c",
                               'mount --bind "$0" /etc/hosts && exec "$@"', str(hosts), *made.a.process.argv]
        made.start()
        over, failures = threading.Event(), []

        def load():
            browser = self.browser(made)
            while not over.is_set():
                answer = browser.get("/public/echo")
                if answer.status != 200 or not seen_headers(answer)["host"].startswith("moving.test"):
                    failures.append(answer)
        crowd = [threading.Thread(target=load) for _ in range(4)]
        for person in crowd:
            person.start()
        try:
            wait_until(lambda: old.requests > 100, 20, "requests at the first address")
            self.assertEqual(new.requests, 0)
            hosts.write_text("127.0.0.22 moving.test\n")
            wait_until(lambda: new.requests > 100, 40, "requests at the new address")

            def left():
                before, there = old.requests, new.requests
                wait_until(lambda: new.requests > there + 200, 20, "more requests")
                return old.requests == before
            wait_until(left, 40, "nobody at the old address")
        finally:
            over.set()
            for person in crowd:
                person.join()
        self.assertEqual(failures, [])
