"""The nodes that `kith init` sets up, behind the example's HAProxy, and users who never pause."""

import collections
import contextlib
import json
import queue
import re
import threading
import time
import types
import urllib.parse

from drill.features.budgets import DOLLARS_A_CALL, PRICE
from drill.features.grants import BACK
from drill.features.logins import logged_in
from drill.node import HOST, ORIGIN, Visitor, accepted
from drill.parts import parts, topologies
from drill.play import provider_key
from drill.world import Programs, World
from harness import balancer, front, mcp
from harness.mcp_server import LEGACY, McpServer, text_result
from harness.mock_provider import WELL_KNOWN
from harness.process import wait_until
from harness.testing import program

PARTS = ("auth-keys", "grants", "logins", "clocks", "partitions", "small-faults")
AUDIENCE = f"{ORIGIN}/mcp"
MOST_NODES = 6
ROUND_SECONDS = 0.4
# A user who has waited so long has seen an error.
PATIENCE_SECONDS = 10
Attempt = collections.namedtuple("Attempt", "began ended kind error")


class Year(World):
    def __init__(self, run, topology="init", has_tls=False, level="0.5", more_parts=()):
        """has_tls: between the load balancer and the nodes."""
        cast = {name: parts()[name] for name in (*PARTS, *more_parts) if parts()[name].fits(topologies()[topology])}
        super().__init__(run, Programs(program().resolve()), topologies()[topology], cast, provider_key())
        del self.settings["http"]["drain"]
        self.settings["compatibility"] = level
        self.realm.lifetime, self.realm.metadata = 12, {"userinfo_endpoint": None}
        self.connector["offlineAccess"] = {"enabled": True}
        server = McpServer(run.ports.next(), eras=(LEGACY,))
        server.tool("echo", lambda call: text_result("ok"))
        self.cleanups.callback(server.close)
        self.settings["mcpProvider"] = mcp.provider_block(self.realm.url + WELL_KNOWN, AUDIENCE)
        self.settings["apps"].append(
            mcp.proxy_app("tools", server.url, {"policies": [{"tools": ["*"], "allowAll": True}]})
        )
        self.cluster_keys, self.has_tls, self.certificates = {}, has_tls, {}
        # The load balancer knows them all from the start. Nodes that join on one machine take the next ports.
        self.backends = [types.SimpleNamespace(http_port=18080 + place) for place in range(MOST_NODES)]
        self._unused_backends = iter(self.backends)
        self.front = types.SimpleNamespace(address=("127.0.0.1", run.ports.next()))

    def add_node(self, name, site=0):
        node = super().add_node(name, site)
        node.port = next(self._unused_backends).http_port
        node.address = ("127.0.0.1", node.port)
        if self.has_tls:
            node.address, self.certificates[node] = front.TlsAddress(node.address), self.make_certificate(node)
        return node

    def make_certificate(self, node):
        return front.certificate(self.run, f"certificate-of-{node}", HOST)

    def plain_config(self, node):
        config = super().plain_config(node) | {"configuration": {"source": "cluster"}}
        config["storage"]["backups"] = {"every": "24h"}
        if self.has_tls:
            config["tls"], config["http"]["tls"] = {"own": self.certificates[node]}, "own"
        return config

    def _expect_members(self, node, config):
        """The operator leaves expectedNodes as it was written."""
        for cluster in config.get("clusters", []):
            cluster.update(self.cluster_keys)

    def start_front(self):
        port = self.front.address[1]
        text = balancer.example(
            "haproxy.cfg",
            self.backends[:3],
            False,
            {"bind :443 ssl crt /etc/haproxy/site.pem alpn h2,http/1.1": f"bind 127.0.0.1:{port}"},
        )
        if self.has_tls:
            text = text.replace("default-server ", "default-server ssl verify none ")
        more = [f"    server at{one.http_port} 127.0.0.1:{one.http_port} check\n" for one in self.backends[3:]]
        haproxy = balancer.haproxy_with(self.run, port, text + "".join(more))
        # HAProxy takes a server for up until its first check, and most of these have no node yet.
        absent = MOST_NODES - len(self.nodes)
        wait_until(
            lambda: len(set(re.findall(r"Server (kith/\w+) is DOWN", haproxy.log_text()))) >= absent, 30, haproxy.tail
        )


class Users:
    """In each round somebody logs in, opens a page, refreshes a token, calls a model under a budget, calls a tool, and
    tries what was revoked. Each does so in a thread of its own, so a request that hangs holds up no other."""

    def __init__(self, world):
        self.world, self.attempts, self.intrusions = world, [], []
        self._threads, self._is_done = [], threading.Event()
        via = world.nodes[0]
        via.api("PUT", "/model-pricing/mock%2Fgpt-4o-mini", PRICE)
        via.api("PUT", "/budgets/team/monthly", {"amount": 1000})
        self.key = via.api("POST", "/auth-keys", {"name": "team", "user_path": "/team"})["value"]
        self.revoked = []
        self.revoke("mallory", via)
        self.agent_token = world.realm.token(sub="ann", aud=AUDIENCE, exp=int(time.time()) + 3600)
        self.agent_session = ""
        self.grants = queue.SimpleQueue()
        for number in range(4):
            self.grants.put(self._authorize(logged_in(world, f"owner-{number}", via)))
        self.log_in_again()

    def log_in_again(self):
        """A backup has no sessions."""
        self.cookie = logged_in(self.world, "ann", self.world.nodes[0])
        self.world.realm.user, self.world.realm.claims = "passer-by", {}

    def revoke(self, user, via):
        """Before the traffic begins."""
        cookie, key = logged_in(self.world, user, via), via.api("POST", "/auth-keys", {"name": user})
        via.command("sessions", "revoke", "--user", user)
        via.api("DELETE", f"/auth-keys/{key['id']}")
        self.revoked += [("/site", {"Cookie": cookie}), ("/v1/models", {"Authorization": f"Bearer {key['value']}"})]

    def _browser(self):
        return contextlib.closing(Visitor(ORIGIN, PATIENCE_SECONDS).route(self.world.front.address))

    def _send(self, method, path, body=None, **headers):
        with self._browser() as browser:
            return browser.request(method, path, body, {"Accept": "application/json", **headers})

    def _token(self, **form):
        client = {"client_id": "client", "client_secret": self.world.secrets["app-key"]}
        return self._send("POST", "/oauth2/token", client | form)

    def _authorize(self, cookie):
        query = {"client_id": "client", "response_type": "code", "redirect_uri": BACK, "scope": "openid offline_access"}
        sent = self._send("GET", f"/oauth2/auth?{urllib.parse.urlencode(query)}", Cookie=cookie, Accept="text/html")
        code = dict(urllib.parse.parse_qsl(sent.header("Location", "").partition("?")[2])).get("code", "")
        return accepted(self._token(grant_type="authorization_code", code=code, redirect_uri=BACK))["refresh_token"]

    def login(self):
        with self._browser() as browser:
            accepted(browser.open("/site"))
            self._authorize(browser.cookies.header(HOST, "/"))

    def page(self):
        accepted(self._send("GET", "/site", Cookie=self.cookie))

    def refresh(self):
        try:
            token = self.grants.get_nowait()
        except queue.Empty:
            return
        try:
            response = self._token(grant_type="refresh_token", refresh_token=token)
            token = accepted(response)["refresh_token"]
        finally:
            self.grants.put(token)

    def model(self):
        body = {"model": "mock/gpt-4o-mini", "max_tokens": 20, "messages": [{"role": "user", "content": "Hello"}]}
        headers = {"Authorization": f"Bearer {self.key}", "Content-Type": "application/json"}
        accepted(self._send("POST", "/v1/chat/completions", json.dumps(body), **headers))

    def tool(self):
        agent = mcp.Client([self.world.front], self.agent_token)
        agent.session = self.agent_session
        reply = agent.send("tools/call", name="tools_echo", arguments={}) if agent.session else None
        if reply is None or reply.status == 404:  # its node has gone, and a client then begins another session
            agent.session = ""
            self.agent_session = agent.initialize().session
            reply = agent.send("tools/call", name="tools_echo", arguments={})
        assert (result := mcp.result_of(reply))["content"][0]["text"] == "ok", result

    def intrusion(self):
        with contextlib.suppress(OSError):
            self.intrusions += [path for path, sent in self.revoked if self._send("GET", path, **sent).status == 200]

    def _attempt(self, act):
        began, error = time.monotonic(), ""
        try:
            act()
        except Exception as problem:
            error = repr(problem)[:300]
        self.attempts.append(Attempt(began, time.monotonic(), act.__name__, error))

    def _go_on(self):
        while not self._is_done.wait(ROUND_SECONDS):
            for act in (self.login, self.page, self.refresh, self.model, self.tool, self.intrusion):
                self._threads.append(threading.Thread(target=self._attempt, args=(act,), daemon=True))
                self._threads[-1].start()

    def start(self):
        self._is_done.clear()
        self._rounds = threading.Thread(target=self._go_on, daemon=True)
        self._rounds.start()

    def stop(self):
        self._is_done.set()
        self._rounds.join()
        for thread in self._threads:
            thread.join()

    def bill(self):
        return DOLLARS_A_CALL * len(self.world.notes["models"].requests)
