"""The library openid-client uses DPoP in an MCP session, through three nodes behind round robin."""

import json
import pathlib

from harness import mcp, oidc
from harness.mcp_server import McpServer, text_result
from harness.mock_provider import WELL_KNOWN
from harness.process import run_tool
from harness.testing import ProcessTest, program

HERE = pathlib.Path(__file__).resolve().parent


class Dpop(ProcessTest):
    def test_each_call_runs_and_no_replay_does(self):
        server = McpServer(self.run_.ports.next())
        self.addCleanup(server.close)
        server.tool("echo", lambda _: text_result("ok"))

        def customize(config, _):
            url = provider.issuer + "/mcp"
            config["mcpProvider"] = mcp.provider_block(provider.issuer + WELL_KNOWN, url)
            robot = oidc.client_app("robot", grantTypes=["client_credentials"], allowedAudiences=[url])
            config["apps"] += [robot, mcp.proxy_app("tools", server.url)]

        provider = oidc.Provider(self.run_, program(), "cluster", [], customize)
        statuses = json.loads(run_tool(["node", HERE / "dpop_client.js", provider.start().issuer, oidc.SECRET]))
        self.assertEqual(statuses, {"calls": [200] * 3, "replays": [401] * 3})
        self.assertEqual(len(server.seen("tools/call")), 3)
