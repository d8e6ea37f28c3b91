"""A pair of nodes divides a limit between them, and goes on counting while each is upgraded."""

import json

from harness.admin import Api, start_nodes
from harness.model_provider import ModelProvider
from harness.process import wait_until
from harness.testing import ProcessTest, program
from harness.windows import wait_for_room_in_window
from previous import needs_previous, previous_program

CALL = {"model": "mock/gpt-4o-mini", "messages": [{"role": "user", "content": "Hi"}]}


@needs_previous
class Shares(ProcessTest):
    def test_a_limit_holds_through_an_upgrade(self):
        provider, old = ModelProvider(self.run_.ports.next()), previous_program()
        self.addCleanup(provider.close)
        config = self.run_.path("gateway.yaml", json.dumps({"providers": {"mock": provider.config("openai")}}))
        nodes = start_nodes(self.run_, old, "ab", KITH_CONFIG=str(config), KITH_COMPATIBILITY="0.6")
        wait_for_room_in_window(86400, 90)
        key = nodes[0].api.call("POST", "/auth-keys", {"name": "app", "rate_limits": {"requests_per_day": 6}})

        def statuses():
            return [Api(n.api.port, key["value"]).send("POST", "//v1/chat/completions", CALL).status for n in nodes]

        def has_shares(node):
            voters = node.api.get("/limits/voters")
            return (voters["has_quorum"], len(voters["voters"]), voters.get("shares", 0)) == (True, 2, 2)

        self.assertEqual(statuses(), [200, 200])
        for node in nodes:
            node.process.kill()
            node.process.argv[0] = str(program())
            node.start()
            wait_until(lambda: all(map(has_shares, nodes)), 60, "both have a share")
            self.assertEqual(statuses(), [200, 200])
        self.assertEqual(statuses(), [429, 429])
