"""docs/getting-started.md works in an empty folder, with other ports and the tests' provider in Google's place."""

import json
import re

from harness.browser import Browser
from harness.cluster import PASSWORD
from harness.process import wait_until
from harness.testing import seen_headers
from tutorial import ROOT, TutorialTest

GOOGLE = "--provider google --tenant example.com"


class GettingStarted(TutorialTest):
    def start_provider(self, callback):
        port = self.run_.ports.next()
        client = {"client_id": "YOUR-CLIENT-ID", "client_secret": "of-this-test", "redirect_uris": [callback]}
        clients = self.run_.path("clients.json", json.dumps([client]))
        self.run_.process("provider", ["node", ROOT / "tests/e2e/idp.js", port, clients]).start()
        wait_until(lambda: responds(f"http://127.0.0.1:{port}"), 30, self.run_.tails)
        return f"http://127.0.0.1:{port}"

    def test_the_page_leads_to_two_applications_behind_one_login(self):
        port = self.run_.ports.next()
        page = (ROOT / "docs/getting-started.md").read_text()
        places = {":8080": f":{port}", "http://127.0.0.1:3000": self.make_upstream().url}
        page = re.sub("|".join(places), lambda found: places[found[0]], page)
        issuer = self.start_provider(re.search(r"redirect URI `(.*?)`", page)[1])
        start, add, revoke, stop = re.findall(r"```sh\n(.*?)```", page, re.S)
        self.assertIn(GOOGLE, start)
        self.enter_empty_folder()
        self.type(
            "export KITH_CLIENT_SECRET=of-this-test\n" + start.replace(GOOGLE, f"--provider oidc --issuer {issuer}")
        )

        wiki, ci = re.findall(r"<(http://\w+\.localhost:\d+)/>", page)
        browser = Browser(wiki).route(("127.0.0.1", port)).route(("127.0.0.1", port), ci)
        self.addCleanup(browser.close)
        self.assertEqual(seen_headers(browser.login("/echo", "alice", PASSWORD))["remote-user"], "alice")
        self.assertIn(re.search(r"```text\n(.*?)\n```", page, re.S)[1], self.type(add))
        self.assertEqual(seen_headers(browser.open(f"{ci}/echo"))["remote-user"], "alice")

        self.type(revoke)
        self.assertEqual([browser.get(f"{origin}/echo").status for origin in (wiki, ci)], [302, 302])
        self.type(stop)
        self.assertFalse(responds(f"http://127.0.0.1:{port}"))


def responds(origin):
    browser = Browser(origin)
    try:
        return browser.get("/status").status != 503
    except OSError:
        return False
    finally:
        browser.close()
