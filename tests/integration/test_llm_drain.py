"""A stream that outlasts the drain of its node."""

import json
import signal

from harness.model_gateway import CHAT, ModelGatewayTest, simple_request
from harness.model_provider import Answer
from harness.tiers import slow


@slow("waits for the end of a drain")
class Drain(ModelGatewayTest):
    @classmethod
    def settings(cls):
        return {"http": {"drain": {"delay": "0s", "timeout": "3s"}}}

    def test_it_ends_with_an_error_event(self):
        self.provider.queue(Answer(fault="hold"))
        response = self.open_stream(simple_request("chat", CHAT))
        self.nodes[0].process.signal(signal.SIGTERM)
        self.assertEqual(json.loads(response.read().rpartition(b"data: ")[2])["error"]["code"], "node_stopping")
