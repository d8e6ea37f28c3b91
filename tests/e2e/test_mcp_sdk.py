"""The official MCP SDK and conformance suite, through three nodes behind round robin."""

import json
import pathlib
import socket
import subprocess
import threading

from harness import mcp, oidc, peers
from harness.cluster import Cluster
from harness.mcp_server import LEGACY, MODERN, McpServer, text_result
from harness.mock_provider import WELL_KNOWN, MockProvider
from harness.process import wait_until
from harness.testing import ProcessTest, program
from harness.tiers import heavy
from mcp_fixture import conformance_server

FOLDER = pathlib.Path(__file__).resolve().parent / "mcp"
PACKAGES = FOLDER / "node_modules" / "@modelcontextprotocol"
# The suite sends no token, so the load balancer adds one.
HAPROXY = """defaults
  mode http
  timeout connect 5s
  timeout client 60s
  timeout server 60s
listen gateway
  bind 127.0.0.1:{port}
  balance roundrobin
  http-request set-header Authorization "Bearer {token}"
"""


def wait_for_port(process, port):
    def listens():
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", port)) == 0

    wait_until(listens, 60, process.tail)


class SdkTest(ProcessTest):
    def start_everything(self):
        port = self.run_.ports.next()
        script = PACKAGES / "server-everything" / "dist" / "index.js"
        command = ["node", "-r", FOLDER / "loopback.cjs", script, "streamableHttp"]
        wait_for_port(self.run_.process("everything", command, env={"PORT": str(port)}).start(), port)
        return f"http://127.0.0.1:{port}/mcp"

    def start_gateway(self, everything, ledger):
        def customize(config, _):
            well_known, audience = provider.issuer + WELL_KNOWN, provider.issuer + "/"
            own = {"name": "own", "type": "oidc", "oidcWellKnownURL": well_known, "oauthClientID": "gateway"}
            own.update(oauthClientSecret="<client-secret>", oauthRedirectURL=provider.issuer + "/unused")
            config["connectors"].append(own)
            config["mcpProvider"] = mcp.provider_block(well_known, audience)
            config["mcpProvider"]["authorization"]["oauth"]["scopesSupported"] = ["ledger:read"]
            agents = oidc.client_app("agents", public=True, allowedAudiences=[audience], registration={"dynamic": True})
            agents.update(accessToken={"type": "jwt"}, customScopes={"scopes": [{"name": "ledger:read"}]})
            grants = [oidc.EXCHANGE, "client_credentials"]
            gateway = oidc.client_app("gateway", grantTypes=grants, allowedAudiences=[oidc.API])
            gateway["accessToken"] = {"type": "jwt"}
            tools = [{"name": "balance", "ttl": "5s", "scopes": [{"name": "ledger:read"}]}]
            exchange = {"type": "tokenExchange", "tokenExchange": {"idp": "own", "audience": oidc.API, "tools": tools}}
            rest = {"tools": "*", "prompts": "*", "resources": "*", "allowAll": True}
            policies = [{"tools": "get-env", "message": "The environment is secret."}, rest]
            config["apps"] += [agents, gateway, mcp.proxy_app("everything", everything, {"policies": policies})]
            config["apps"].append(mcp.proxy_app("ledger", ledger, outbound=exchange))

        provider = oidc.Provider(self.run_, program(), "cluster", [], customize)
        return provider.start()

    def run_agent(self, provider, path, transport):
        command = ["node", FOLDER / "agent.js", provider.issuer + path, transport]
        with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as agent:
            watchdog = threading.Timer(120, agent.kill)
            watchdog.start()
            browser = provider.browser()
            try:
                login_url = agent.stdout.readline().strip()
                self.assertTrue(login_url.startswith(provider.issuer + "/oauth2/auth?"), login_url)
                consent = oidc.sign_in(browser, browser.get(login_url))
                code = oidc.result_of(oidc.submit(browser, consent, decision="allow"))["code"]
                return json.loads(agent.communicate(code + "\n")[0])
            finally:
                watchdog.cancel()
                agent.kill()
                browser.close()

    def test_the_sdk_finds_the_provider_registers_logs_in_lists_and_calls(self):
        ledger = McpServer(self.run_.ports.next())
        self.addCleanup(ledger.close)
        ledger.tool("balance", lambda call: text_result(f"account {call.arguments['account']}: 12.50"))
        provider = self.start_gateway(self.start_everything(), ledger.url)
        for path, transport in (("/mcp", "stream"), ("/mcp/sse", "sse")):
            with self.subTest(transport):
                seen = self.run_agent(provider, path, transport)
                self.assertLessEqual({"everything_echo", "everything_get-sum", "ledger_balance"}, set(seen["tools"]))
                self.assertNotIn("everything_get-env", seen["tools"])
                self.assertEqual((seen["balance"], seen["denied"]), ("account 7: 12.50", "The environment is secret."))
                self.assertIn("is 5", seen["sum"])
                self.assertIn("sampled by the agent", seen["sampled"])
                self.assertEqual(seen["progress"][:1], [1])
                self.assertEqual(
                    (seen["prompt"], seen["resource"], seen["notification"]), (1, 1, "notifications/message")
                )
                token = ledger.seen("tools/call")[-1].headers["Authorization"].removeprefix("Bearer ")
                claims = oidc.verified(token, oidc.RelyingParty(provider, "gateway").jwks())
                self.assertEqual(claims["sub"], oidc.claims_of(seen["token"])["sub"])
                self.assertEqual(
                    [claims[name] for name in ("aud", "scope", "act")], [oidc.API, "ledger:read", {"sub": "gateway"}]
                )
                self.assertFalse(any(seen["token"] in str(one.headers) for one in ledger.requests))
        self.assertTrue(all(node.find_log('"/mcp') for node in provider.nodes))


@heavy("the suite needs Node 22, from conda-forge")
class ConformanceTest(ProcessTest):
    maxDiff = None

    def start_server(self):
        server = conformance_server(self.run_.ports.next())
        self.addCleanup(server.close)
        return server.url

    def start_gateway(self, url):
        idp = MockProvider(self.run_.ports.next())
        self.addCleanup(idp.close)
        realm = idp.realm("corp")

        def customize(config, _):
            config["mcpProvider"] = mcp.provider_block(realm.url + WELL_KNOWN)
            config["apps"] = [mcp.proxy_app("fixture", url, toolNamespace={"disabled": True})]

        nodes = Cluster(self.run_, program(), customize=customize).start().nodes
        port = self.run_.ports.next()
        text = HAPROXY.format(port=port, token=realm.token(aud=mcp.AUDIENCE))
        text += "".join(f"  server {node.name} 127.0.0.1:{node.http_port}\n" for node in nodes)
        command = ["haproxy", "-db", "-f", self.run_.path("haproxy.cfg", text)]
        wait_for_port(self.run_.process("haproxy", command).start(), port)
        return f"http://127.0.0.1:{port}/mcp"

    def checks(self, url, version, name):
        """By scenario and check. Of a check that is made twice, a result that is no success counts."""
        node, results = peers.conda_package("nodejs=22") / "node", self.run_.dir / f"{name}-{version}"
        options = ["--url", url, "--requirements", version, "--output-dir", results]
        command = [node, PACKAGES / "conformance" / "dist" / "index.js", "server", *options]
        subprocess.run(command, capture_output=True, timeout=600, cwd=self.run_.dir)
        found = {}
        for path in results.glob("*/checks.json"):
            scenario = path.parent.name.rsplit("-", 6)[0]
            for check in sorted(json.loads(path.read_text()), key=lambda one: one["status"] != "SUCCESS"):
                if check["status"] != "INFO":
                    found[scenario, check["id"]] = check["status"], check.get("errorMessage")
        return found

    def test_what_passes_directly_passes_through_three_nodes(self):
        url = self.start_server()
        gateway = self.start_gateway(url)
        for version, least in ((LEGACY, 60), (MODERN, 90)):
            with self.subTest(version):
                direct, through = self.checks(url, version, "direct"), self.checks(gateway, version, "kith")
                passed = [check for check, (status, _) in direct.items() if status == "SUCCESS"]
                self.assertGreaterEqual(len(passed), least)
                lost = {check: through.get(check) for check in passed if through.get(check, ("",))[0] != "SUCCESS"}
                self.assertEqual(lost, {})
