"""Nodes that run with the configuration of release 0.3.0, which extends that of 0.2.0."""

import contextlib
import json
import pathlib
import re
import sys
import time

import scene_0_2_0
from archives import Fixture
from harness import mcp, oidc, process
from harness.admin import Api
from harness.batch_provider import BatchProvider
from harness.mcp_server import MODERN
from harness.mock_provider import MockProvider
from harness.model_provider import API_KEY
from release import key_bytes
from scene_0_2_0 import OPENED_AT, ORIGIN

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "integration" / "mcp"))
from mcp_account_server import AccountServer  # noqa: E402

SCIM_TOKEN = key_bytes("scim").hex()
# An account at an MCP server is bound to the server's origin. The harness takes no port in this range.
ACCOUNT_SERVER_PORT = 18330
# More than a session holds unpacked.
ROOMS = [f"room {number} " + "x" * 200 for number in range(350)] + ["the last room"]


def listen_in_turn(server_class, port):
    """Makes a server at a fixed port, at which tests that run side by side take turns."""

    def listen():
        with contextlib.suppress(OSError):
            return server_class(port)

    return process.wait_until(listen, 120, f"port {port} is free", every=0.1)


class Scene(scene_0_2_0.Scene):
    """It also has an OpenID provider, and a model provider with files and batches."""

    fixture = Fixture("0.3.0")
    provider_class, more_secrets = BatchProvider, {"scim": SCIM_TOKEN, "provider": API_KEY}

    def __init__(self, begins=OPENED_AT):
        super().__init__(begins)
        port = self.run.ports.next()
        provider = MockProvider(port)
        self.callback(provider.close)
        self.corp = provider.realm("corp")
        self.corp.issuer = "https://idp.example.test"
        now = int(time.time()) + self.clock.shift
        self.corp.claims = {"iat": now, "exp": now + 3600}
        self.environment.update(IDP_PORT=str(port), MODELS_PORT=self.models.url.rpartition(":")[2])
        self._accounts = {"access_tokens": {}, "grants": {}}

    def node(self, program, **options):
        return Node(self, program, **options)

    def resume(self, program):
        self.remind_peers()
        return super().resume(program)

    def remind_peers(self):
        for known, own in zip(self.recorded("left.json")["peers"], self.peers()):
            own.update(known)

    def peers(self):
        """What the servers around a node remember, as JSON objects. They outlast an upgrade."""
        models = self.models
        return [self.corp._grants, *self._accounts.values(), models.files, models.batches, models.batch_requests]

    @contextlib.contextmanager
    def account_server(self):
        server = listen_in_turn(AccountServer, ACCOUNT_SERVER_PORT)
        vars(server).update(self._accounts)
        with contextlib.closing(server):
            yield server


class Node(scene_0_2_0.Node):
    def can_log_in(self, user):
        page = self.browser().login("/echo/portal", user, scene_0_2_0.PASSWORD)
        return {200: True, 403: False}[page.status]

    def log_in_at_corp(self, subject, immutable_id):
        corp, browser = self.scene.corp, self.browser()
        corp.user, corp.userinfo = subject, {"rooms": ROOMS}
        corp.claims.update(oid=immutable_id, level=7)
        page = browser.open("/echo/corp")
        if page.status != 200:
            raise process.Failure(f"{subject} cannot log in at {self.name}: {page}")
        return browser

    def scim(self, method, path, body=None):
        reply = Api(self.ports["HTTP"], SCIM_TOKEN).send(method, f"//.kith/scim/people/v2{path}", body, self._host())
        if reply.status // 100 != 2:
            raise process.Failure(f"{method} {path}: {reply.status} {reply.body[:500]!r}")
        return reply.json() if reply.body else None

    def account(self, cookies, method="GET", path="", body=None):
        """The account page's API."""
        headers = {"X-Requested-With": "tests", "Accept": "application/json"}
        browser = self.browser(cookies)
        return oidc.succeeded(browser.request(method, f"/.kith/account/api{path}", body and json.dumps(body), headers))

    def gateway(self, key, method, path, body=None, headers=None):
        """A request to the LLM gateway."""
        return Api(self.ports["HTTP"], key).send(method, f"//ai/v1{path}", body, {**self._host(), **(headers or {})})

    def call_vendor(self, key, model="small", **more):
        """Its 20 tokens of output cost a cent, and its input nothing."""
        return self.call_model(key, model=f"vendor/{model}", max_tokens=20, **more)

    def spent(self, budget):
        return {one["id"]: one["spent"] for one in self.admin.get("/budgets/status")}[budget]

    def agent(self, cookies):
        token = self.client("api").login(self.browser(cookies), resource=f"{ORIGIN}/mcp")["access_token"]
        return mcp.Client([self], token, MODERN)

    def account_link(self, cookies, app):
        return re.search(r"http\S+ticket=[\w-]+", self.agent(cookies).text(f"{app}_connect_account"))[0]

    def apply(self, route):
        """A version of the configuration with one more app, whose hook is a file. Returns the response."""
        app = {
            "name": "applied",
            "type": "proxy",
            "routePatterns": [route],
            "upstream": "http://127.0.0.1:{{ env.APP_PORT }}",
            "loadAttrsSE": {"funcName": "note", "file": "note.lua"},
            "headers": [{"name": "X-Identity", "value": "{{ people.groups }}, {{ se.note }}"}],
            "policies": [
                {"location": "/", "authentication": {"idps": ["people"]}, "authorization": {"allowAll": True}}
            ],
        }
        text = self.scene.configuration().read_text() + f"  - {json.dumps(app)}\n"
        files = {"note.lua": 'function note(api, req) api.session.set("se.note", "from a file") end'}
        return self.admin.call("POST", "/configuration/apply", {"text": text, "files": files, "comment": route})

    def serves(self, route):
        return {302: True, 404: False}[self.browser().get(route).status]

    @staticmethod
    def _host():
        return {"Host": ORIGIN.removeprefix("http://")}
