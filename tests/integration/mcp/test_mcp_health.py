"""A server's health follows its calls, and one try at the start and after a reload."""

import json
import time

from harness import mcp
from harness.admin import MASTER_KEY, Api
from harness.bridge import Bridge
from harness.mcp_server import Call, RpcError, text_result
from harness.process import wait_until
from harness.testing import program
from mcp_scene import GatewayTest


class OldTransport(Call):
    """Its address does not end in /sse, so only its stream tells what it is."""

    def do_POST(self):
        self.note()
        self.respond(404)

    def do_GET(self):
        self.write("event: endpoint\ndata: /messages?session=1\n\n")
        self.is_gone(30)
        self.close_connection = True


class ProxyWithoutServer(Call):
    def do_POST(self):
        self.note()
        self.respond(502)


class HealthTest(GatewayTest):
    @classmethod
    def configure(cls, config):
        config["server"] = {"master_key": MASTER_KEY}
        config["mcpProvider"].update(tryServers=True, listTimeout="60s")
        config["apps"] += cls.apps()

    def shown(self, name):
        return next(one for one in Api(self.nodes[0].http_port).get("/mcp")["apps"] if one["name"] == name)

    def await_health(self, name, health):
        wait_until(lambda: self.shown(name)["health"] == health, 60, lambda: str(self.shown(name)))
        return self.shown(name)

    def warning_of(self, name):
        warnings = json.loads(self.command("status", "-o", "json"))["warnings"]
        return "".join(one for one in warnings if one.startswith(f"app {name}: ") and "unhealthy" in one)


class WithoutAgents(HealthTest):
    @classmethod
    def prepare(cls):
        cls.steady, cls.personal = cls.server(), cls.server()

    @classmethod
    def apps(cls):
        header = {"type": "unprotected", "headers": [{"name": "X-User", "value": "{{ token.sub }}"}]}
        return [mcp.proxy_app("personal", cls.personal.url, outbound=header), mcp.proxy_app("steady", cls.steady.url)]

    def test_a_server_is_tried_for_the_status_and_not_at_all_if_it_needs_a_user(self):
        steady = self.await_health("steady", "up")
        self.assertEqual((steady["tried"], steady["stdio"], steady["tools"]), (True, False, 2))
        self.assertNotIn("remedy", steady)
        before = len(self.steady.seen("tools/list"))
        self.assertRegex(self.command("status"), r"MCP servers  personal has no calls yet, steady worked \d+ s ago")
        self.shown("steady")  # as the dashboard does, again and again
        self.assertEqual(len(self.steady.seen("tools/list")), before + 1)
        self.assertEqual(self.personal.seen("tools/list"), [])
        self.assertEqual([self.shown("personal")[name] for name in ("health", "tried")], ["unknown", False])


class Remote(HealthTest):
    @classmethod
    def prepare(cls):
        cls.locked, cls.old, cls.ailing = (cls.server() for _ in range(3))
        cls.late_port, cls.old.RequestHandlerClass = cls.run_.ports.next(), OldTransport
        cls.proxied, cls.mortal = cls.server(), cls.server()
        cls.proxied.RequestHandlerClass = ProxyWithoutServer

        def refuse(_):
            raise RpcError(-32000, "Unauthorized", 401)

        def fail(call):
            raise RpcError(call.arguments["code"], "The database is gone")

        cls.locked.guard = refuse
        cls.ailing.tool("fail", fail)
        cls.ailing.tool("decline", lambda _: {**text_result("No such file"), "isError": True})

    @classmethod
    def apps(cls):
        urls = {name: getattr(cls, name).url for name in ("locked", "old", "ailing", "proxied", "mortal")}
        urls["late"] = f"http://127.0.0.1:{cls.late_port}/mcp"
        return [mcp.proxy_app(name, url) for name, url in urls.items()]

    def test_the_status_finds_a_server_that_has_died_since_its_last_call(self):
        def crash(_):
            raise RpcError(-32000, "Nobody is here", 503)

        self.await_health("mortal", "up")
        self.mortal.guard = crash
        self.assertIn("Nobody is here", self.warning_of("mortal"))
        self.assertRegex(self.command("status"), r"mortal failed \d+ s ago")

    def test_a_refused_credential_is_known_before_an_agent_comes(self):
        locked = self.await_health("locked", "down")
        self.assertIn("401", locked["last_error"])
        self.assertIn("credential", locked["remedy"])
        self.assertIn("last_error_at", locked)
        self.assertIn(locked["last_error"], self.warning_of("locked"))

    def test_a_server_that_starts_after_the_node_is_found_without_an_agent(self):
        self.assertIn("network", self.await_health("late", "down")["remedy"])
        self.server(self.late_port)
        self.await_health("late", "up")

    def test_so_is_one_behind_a_proxy_that_responds_meanwhile(self):
        self.assertIn("502", self.await_health("proxied", "down")["last_error"])
        del ProxyWithoutServer.do_POST  # also for the connections that are open
        self.await_health("proxied", "up")

    def test_a_server_of_the_old_transport_gets_the_advice_of_an_adapter(self):
        self.assertIn("mcp-remote@", self.await_health("old", "down")["remedy"])
        self.assertRegex(self.command("status"), "app old: .* old SSE transport.*\n.*mcp-remote@")

    def test_calls_that_fail_count_although_lists_work_and_a_callers_mistakes_do_not(self):
        self.await_health("ailing", "up")
        client = self.client()
        for _ in range(4):
            client.call("ailing_decline")
            client.send("tools/call", name="ailing_fail", arguments={"code": -32602}).all()
        self.assertEqual(self.shown("ailing")["health"], "up")
        for _ in range(3):
            client.send("tools/call", name="ailing_fail", arguments={"code": -32603}).all()
        self.await_health("ailing", "down")
        self.assertRegex(self.warning_of("ailing"), "3 calls in a row have failed: .*The database is gone")
        self.assertEqual(self.shown("ailing")["health"], "down")
        client.call("ailing_echo")
        self.await_health("ailing", "up")


class Stdio(HealthTest):
    @classmethod
    def prepare(cls):
        cls.bridge = Bridge(cls.run_, program())
        cls.script = cls.run_.path("server.sh", f"exec {cls.bridge.mock()}\n")
        cls.bridge.start({"own": f"sh {cls.script}"}, idleTimeout="500ms")

    @classmethod
    def apps(cls):
        return [cls.bridge.app("own")]

    def setUp(self):
        self.replace_server(f"exec {self.bridge.mock()}")
        self.await_health("own", "up")
        self.bridge.wait_until_none_runs()

    def replace_server(self, script):
        self.script.write_text(script + "\n")
        self.reload()

    def reload(self):
        """Waits for the process that lists the tools, which the next test would else take for its own."""
        wait_until(self.bridge.started, 60, self.bridge.process.tail)  # the node's try at its start
        self.bridge.wait_until_none_runs()
        count = len(self.bridge.started())
        said = self.command("reload")
        wait_until(lambda: len(self.bridge.started()) > count, 60, self.bridge.process.tail)
        return said

    def test_to_ask_for_the_status_starts_no_process(self):
        started = self.bridge.started()
        self.assertEqual([self.warning_of("own") for _ in range(3)], [""] * 3)
        self.assertEqual(self.bridge.started(), started)
        self.assertTrue(self.shown("own")["stdio"])

    def test_a_cached_list_does_not_make_its_health_younger_and_a_call_does(self):
        worked = self.shown("own")["last_worked_at"]
        wait_until(lambda: time.strftime("%Y-%m-%dT%H:%M:%S", time.gmtime()) > worked, 30, "the next second")
        self.client().tools()
        self.assertRegex(self.command("status"), r"MCP servers .*own worked \d+ \w+ ago")
        self.assertEqual(self.shown("own")["last_worked_at"], worked)
        self.client().call("own_count")
        self.assertGreater(self.shown("own")["last_worked_at"], worked)

    def test_a_reload_says_what_it_does_for_the_tools(self):
        self.assertIn("note: the MCP servers are asked for their tools anew", self.reload())

    def test_a_server_that_no_longer_starts_is_unhealthy_although_its_list_is_cached(self):
        self.script.write_text(f"KEY=old exec {self.bridge.mock('failing')}\n")
        client = self.client()
        self.assertIn("own_count", client.tools())
        self.assertIn("is not valid", json.dumps(client.send("tools/call", name="own_count").last()))
        started = self.bridge.started()
        self.client().tools()
        self.assertIn("The key old is not valid", self.warning_of("own"))
        self.assertIn("bridge.yaml", self.shown("own")["remedy"])
        self.assertEqual(self.bridge.started(), started)

    def test_a_reload_forgets_the_list_of_tools(self):
        self.assertIn("own_count", self.client().tools())
        newer = self.run_.path("newer.py", (self.run_.dir / "stdio_server.py").read_text().replace('"count"', '"sum"'))
        self.replace_server("exec " + self.bridge.mock().replace(str(self.bridge.script), str(newer)))
        tools = self.client().tools()
        self.assertEqual(("own_sum" in tools, "own_count" in tools), (True, False))
