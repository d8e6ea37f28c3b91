"""What a shared cache in front of Kith may keep of an application's responses."""

import subprocess
import urllib.parse

from harness.testing import ProcessTest, program


class SharedCaches(ProcessTest):
    def start_at(self, level):
        self.made = self.make_cluster(names="a", customize=lambda config, _: config.update(compatibility=level)).start()
        return self.login(self.made)

    def directives(self, browser, *sent, path="/reply"):
        response = browser.get(path + "?" + urllib.parse.urlencode([("Cache-Control", one) for one in sent]))
        self.assertEqual(response.status, 200)
        return response.header("Cache-Control")

    def test_a_response_to_a_user_is_private_unless_the_application_has_decided(self):
        browser = self.start_at("0.4")
        self.assertEqual(self.directives(browser), "private")
        self.assertEqual(self.directives(browser, "max-age=60", "immutable"), "private, max-age=60, immutable")
        self.assertEqual(self.directives(browser, 'private="X-A"'), 'private, private="X-A"')
        for decided in ("max-age=60, Public", "s-maxage=60", "no-store", "private"):
            self.assertEqual(self.directives(browser, decided), decided)
        # The application is told the user on a public path too.
        self.assertEqual(self.directives(browser, path="/public/reply"), "private")
        self.assertEqual(self.directives(self.browser(self.made), "max-age=60", path="/public/reply"), "max-age=60")

    def test_a_lower_level_passes_the_header_on_and_names_the_change(self):
        self.assertEqual(self.directives(self.start_at("0.3"), "max-age=60"), "max-age=60")
        node = self.made.a
        command = [program(), "upgrade", "check", "-c", node.config_file]
        done = subprocess.run(command, capture_output=True, text=True, timeout=60, env=node.process.env)
        self.assertEqual(done.stdout.count("marks responses to users as private"), 1, done.stdout + done.stderr)
