"""Sessions that hold a provider's tokens, in a cluster with a node of the previous release."""

import uuid

from harness.mock_provider import MockProvider
from harness.process import wait_until
from harness.testing import ProcessTest, seen_headers
from previous import needs_previous, previous_program


@needs_previous
class TokensBesideAnOldNode(ProcessTest):
    def setUp(self):
        super().setUp()
        provider = MockProvider(self.run_.ports.next())
        self.addCleanup(provider.close)
        self.realm = provider.realm("corp")
        connector = self.realm.connector("corp", "http://localhost:8080", offlineAccess={"enabled": True})

        def customize(config, _):
            config["apps"][0]["headers"].append({"name": "X-Token", "value": "{{ corp.access_token }}"})

        self.cluster = self.make_cluster(names=["old", "new"], connectors=[connector], customize=customize)
        self.cluster.old.process.argv[0] = str(previous_program())
        self.cluster.start()

    def log_in(self, node):
        browser = self.browser(self.cluster, node)
        self.assertEqual(browser.open("/echo").status, 200)
        return browser

    def test_the_old_node_reads_refreshed_sessions_and_learns_of_a_refusal(self):
        self.realm.lifetime = 1
        for _ in range(4):  # so many that each node is likely to be the home of a flight
            self.realm.claims = {"email": "before@example.test"}
            browser = self.log_in(self.cluster.new)
            self.realm.claims = {"email": "after@example.test"}

            def email_at(node, browser=browser):
                return seen_headers(self.assert_known(browser, node))["x-email"]

            for node in (self.cluster.new, self.cluster.old):
                wait_until(lambda node=node: email_at(node) == "after@example.test", 60, "new claims", every=0.1)
        self.realm.replies["token"] = lambda _: (400, {"error": "invalid_grant"}, {})
        for node in (self.cluster.new, self.cluster.old):
            wait_until(lambda node=node: browser.route(node.address).get("/echo").status == 302, 60, "ended", every=0.1)

    def test_each_reads_the_other_s_sessions(self):
        self.assert_known(self.log_in(self.cluster.old), self.cluster.new)
        self.realm.claims, self.realm.jwt_access_tokens = {"groups": [str(uuid.uuid4()) for _ in range(500)]}, True
        browser = self.log_in(self.cluster.new)
        tokens = [seen_headers(self.assert_known(browser, node))["x-token"] for node in self.cluster.nodes]
        self.assertEqual(tokens[0], tokens[1])
