"""docs/getting-started.md works word for word: its commands run in one shell, with only the ports changed."""

import re

from harness.browser import Browser
from harness.process import wait_until
from tutorial import ROOT, TutorialTest


class GettingStarted(TutorialTest):
    def setUp(self):
        super().setUp()
        ports = {port: str(self.run_.ports.next()) for port in ("9080", "9000", "8000")}
        text = (ROOT / "docs" / "getting-started.md").read_text()
        self.page = re.sub(r"\b(9080|9000|8000)\b", lambda found: ports[found[1]], text)
        self.origins = [
            f"http://localhost:{ports['9080']}",
            *(f"http://127.0.0.1:{ports[p]}" for p in ("9000", "8000")),
        ]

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
