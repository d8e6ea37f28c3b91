"""A prompt that cannot fit below the node's memory limit."""

import http.client

from harness.admin import MASTER_KEY
from llm_nodes import GatewayTest


class MemoryLimit(GatewayTest):
    names = "a"

    @classmethod
    def config(cls):
        config = super().config() | {"compatibility": "0.4", "llm": {"bodySizeLimit": "512M"}}
        config["http"]["limits"] = {"memoryMiB": 1600}
        return config

    def test_it_is_refused_before_it_is_sent_and_others_pass(self):
        connection = http.client.HTTPConnection("127.0.0.1", self.admin.port, timeout=60)
        self.addCleanup(connection.close)
        headers = {"Authorization": f"Bearer {MASTER_KEY}", "Content-Length": str(500 << 20)}
        connection.request("POST", "/v1/chat/completions", None, headers)
        response = connection.getresponse()
        self.assertEqual(response.status, 413)
        self.assertIn(b"http.limits.memoryMiB", response.read())
        self.assertEqual(self.chat("west/gpt-4o-mini", "word " * 20_000).status, 200)
        self.assertNotIn("memory_over_limit", str(self.admin.get("/status")["warning_details"]))


class OverTheLimit(GatewayTest):
    names = "a"

    @classmethod
    def config(cls):
        config = super().config()
        config["http"]["limits"] = {"memoryMiB": 1}
        return config

    def test_the_status_says_so(self):
        self.assertIn("memory_over_limit", str(self.admin.get("/status")["warning_details"]))
