"""docs/getting-started.md works word for word: its commands run in one shell, with only the ports changed."""

import os
import pathlib
import re
import signal
import subprocess

from harness.browser import Browser
from harness.process import wait_until
from harness.testing import ProcessTest, program

ROOT = pathlib.Path(__file__).resolve().parents[2]


class GettingStarted(ProcessTest):
    def setUp(self):
        super().setUp()
        ports = {port: str(self.run_.ports.next()) for port in ("9080", "9000", "8000")}
        text = (ROOT / "docs" / "getting-started.md").read_text()
        self.page = re.sub(r"\b(9080|9000|8000)\b", lambda found: ports[found[1]], text)
        self.origins = [
            f"http://localhost:{ports['9080']}",
            *(f"http://127.0.0.1:{ports[p]}" for p in ("9000", "8000")),
        ]
        # The repository as `./dev build` leaves it.
        self.root = self.run_.dir / "repository"
        (self.root / "build").mkdir(parents=True)
        (self.root / "build" / "release").symlink_to(program().parent.resolve())
        (self.root / "tests").symlink_to(ROOT / "tests")
        pipe = subprocess.PIPE
        self.shell = subprocess.Popen(
            ["bash", "-e"], cwd=self.root, stdin=pipe, stdout=pipe, text=True, start_new_session=True
        )
        self.addCleanup(self.end_shell)

    def end_shell(self):
        os.killpg(self.shell.pid, signal.SIGKILL)
        self.shell.communicate()

    def type(self, commands):
        """Runs the commands in the shell and returns their output."""
        self.shell.stdin.write(commands + "echo DONE\n")
        self.shell.stdin.flush()
        output = ""
        while (line := self.shell.stdout.readline()) != "DONE\n":
            self.assertTrue(line, f"the shell ended in:\n{commands}\n{output}")
            output += line
        return output

    def sign_in(self, browser, name):
        password = re.search(r"with the password `(.*?)`", self.page)[1]
        return browser.login("/", name, password)

    def test_the_page_leads_to_a_protected_application(self):
        prepare, start, run, revoke, stop = re.findall(r"```sh\n(.*?)```", self.page, re.S)
        self.type(prepare + start)
        (self.root / "build" / "start" / "kith.yaml").write_text(re.search(r"```yaml\n(.*?)```", self.page, re.S)[1])
        self.assertEqual(self.type(run).splitlines()[-1], "configuration is valid")
        for origin in self.origins:
            wait_until(lambda: responds(origin), 30, f"a response from {origin}")

        browser = Browser(self.origins[0])
        self.addCleanup(browser.close)
        self.assertIn("Person alice", self.sign_in(browser, "alice").text)
        self.assertEqual(browser.get("/whoami").json()["email"], "alice@example.test")
        page = browser.open("/logout")
        while not page.url.startswith(self.origins[1]):
            page = browser.submit(page)
        self.assertEqual(browser.submit(page, logout="yes").status, 200)

        self.assertIn("Person bob", self.sign_in(browser, "bob").text)
        self.assertEqual(browser.get("/whoami").status, 403)
        self.assertIn("bob", self.type(revoke))
        self.assertTrue(browser.get("/").header("Location", "").startswith(self.origins[1]))
        self.type(stop + "wait\n")
        self.assertFalse(any(responds(origin) for origin in self.origins))


def responds(origin):
    browser = Browser(origin)
    try:
        return browser.get("/status").status != 503
    except OSError:
        return False
    finally:
        browser.close()
