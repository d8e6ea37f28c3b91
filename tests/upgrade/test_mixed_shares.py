"""A pair divides its limits only while both nodes run today's release. Needs KITH_0_3_0_BIN."""

import json

from harness.admin import Api, start_nodes
from harness.model_provider import ModelProvider
from harness.process import wait_until
from harness.testing import ProcessTest, program
from harness.windows import wait_for_room_in_window
from release import needs_program, old_program

CALL = {"model": "mock/gpt-4o-mini", "messages": [{"role": "user", "content": "Hi"}]}


@needs_program("KITH_0_3_0_BIN")
class SharesBesideRelease030(ProcessTest):
    def test_a_limit_holds_through_an_upgrade_and_the_way_back(self):
        provider, old = ModelProvider(self.run_.ports.next()), old_program("KITH_0_3_0_BIN")
        self.addCleanup(provider.close)
        config = self.run_.path("gateway.yaml", json.dumps({"providers": {"mock": provider.config("openai")}}))
        a, b = nodes = start_nodes(self.run_, old, "ab", KITH_CONFIG=str(config), KITH_COMPATIBILITY="0.4")
        wait_for_room_in_window(86400, 90)
        key = a.api.call("POST", "/auth-keys", {"name": "app", "rate_limits": {"requests_per_day": 8}})

        def statuses():
            return [Api(n.api.port, key["value"]).send("POST", "//v1/chat/completions", CALL).status for n in nodes]

        def has_shares(node, count):
            voters = node.api.get("/limits/voters")
            return (voters["has_quorum"], len(voters["voters"]), voters.get("shares", 0)) == (True, 2, count)

        self.assertEqual(statuses(), [200, 200])
        for node, release, shares in ((a, program(), 0), (b, program(), 2), (b, old, 0)):
            node.process.kill()
            node.process.argv[0] = str(release)
            node.start()
            wait_until(lambda: all(has_shares(one, shares) for one in nodes), 30, f"{shares} shares")
            self.assertEqual(statuses(), [200, 200])
        self.assertEqual(statuses(), [429, 429])
