"""The pages of docs/start work word for word, with only the ports changed, and print what they show."""

import collections
import re

from harness.browser import Browser
from harness.cluster import PASSWORD
from tutorial import ROOT, TutorialTest


class QuickStarts(TutorialTest):
    def follow(self, page, open_link=None):
        ports = collections.defaultdict(lambda: str(self.run_.ports.next()))

        def with_free_ports(text):
            return re.sub(r"\b(808|990|945)\d\b", lambda found: ports[found[0]], text)

        blocks = re.findall(r"```(sh|text)\n(.*?)```", with_free_ports((ROOT / "docs/start" / page).read_text()), re.S)
        self.assertIn("text", dict(blocks))
        output = ""
        for kind, text in blocks:
            if kind == "text":
                self.assertIn(text.strip(), output)
                continue
            output = self.type(text)
            if "kith init" in text:
                for file in self.root.glob("build/start-*/*.yaml"):
                    file.write_text(with_free_ports(file.read_text()))
            if open_link and (link := re.search(r"(http://localhost:\d+)\S+", output)):
                browser = Browser(link[1])
                self.addCleanup(browser.close)
                open_link(browser, browser.open(link[0]))

    def test_a_cluster(self):
        self.follow("cluster.md")

    def test_models(self):
        self.follow("models.md")

    def test_the_login(self):
        def fill_in_forms(browser, page):
            for _ in range(4):
                self.assertEqual(page.status, 200, page.text)
                if "<form" not in page.text:
                    return
                inputs = re.findall(r'<input[^>]*type="password"[^>]*>', page.text)
                values = {re.search(r'name="(\w+)"', one)[1]: PASSWORD for one in inputs}
                values.update(re.findall(r'<button[^>]*name="(\w+)" value="(\w+)"', page.text)[:1])
                page = browser.submit(page, username="ann", **values)

        self.follow("login.md", fill_in_forms)
