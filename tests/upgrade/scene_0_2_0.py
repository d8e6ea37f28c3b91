"""Nodes that run with the configuration of release 0.2.0 (README.md), and their clients."""

import base64
import contextlib
import json
import shutil
import subprocess

from archives import Fixture
from clock import Clock
from harness import ldap, oidc, process, saml
from harness.admin import MASTER_KEY, Api
from harness.browser import Browser
from harness.cluster import PASSWORD, password_hash
from harness.mcp_server import McpServer, text_result
from harness.model_gateway import PATHS, simple_request
from harness.model_provider import ModelProvider
from harness.testing import seen_headers
from harness.upstream import Upstream
from release import key_bytes, write_node_key

ORIGIN, BASE_DN = "http://localhost:8080", "dc=example,dc=test"
# Noon on 2026-12-01: no day, budget period or period of a signing key ends while a test runs.
RECORDED_AT = 1_796_126_400
# After the recording's end, and early in the ten minutes of the shortest thing in it, a round of SAML logouts.
OPENED_AT = RECORDED_AT + 60


class Scene(contextlib.ExitStack):
    """A Run with its own wall clock, an application, an MCP server and a model provider."""

    fixture = Fixture("0.2.0")
    state = ("data", "journal")  # the folders of a node that the fixture has
    has_working_copy = False  # the node rewrites its kith.yaml, so that belongs to its state
    provider_class, more_secrets, origin = ModelProvider, {}, ORIGIN

    @classmethod
    def recorded(cls, name):
        return json.loads((cls.fixture / name).read_text())

    @classmethod
    def configuration(cls):
        return cls.fixture / "kith.yaml"

    @staticmethod
    def password_hash():
        return password_hash(PASSWORD)

    def __init__(self, begins=OPENED_AT):
        super().__init__()
        self.run = self.enter_context(process.Run())
        self.clock = Clock(self.run, begins)
        self.app_port = self.run.ports.next()
        self.callback(Upstream(self.app_port).close)
        self.models = self.provider_class(self.run.ports.next())
        self.callback(self.models.close)
        self.mcp_port = self.run.ports.next()
        tools = McpServer(self.mcp_port)
        self.callback(tools.close)
        tools.tool("greet", lambda call: text_result("hello"))
        saml.KeyPair(self.run, "saml", "ec")
        secrets = {name: key_bytes(name).hex() for name in ("mesh", "journal")}
        secrets.update(master=MASTER_KEY, client=oidc.SECRET, password=self.password_hash(), **self.more_secrets)
        self.secret_file = self.run.path("secrets.yaml", json.dumps({"secrets": secrets}), 0o600)
        self.environment = {"APP_PORT": str(self.app_port), "MCP_PORT": str(self.mcp_port)}

    def node(self, program, **options):
        return Node(self, program, **options)

    def resume(self, program):
        """A running node with the recorded state, and what its users were left holding."""
        return self.node(program, with_state=True).start(), self.recorded("left.json")

    def browser(self, node, cookies=None):
        browser = Browser(self.origin).route(node.address)
        self.callback(browser.close)
        for name, value in (cookies or {}).items():
            browser.cookies.put("localhost", name, value)
        return browser


class Node:
    """Without a seed it is the node that wrote the fixture, by its name and its key."""

    def __init__(self, scene, program, with_state=False, seed=None, http_port=None):
        self.scene, self.program, self.name = scene, program, "second" if seed else "first"
        self.folder = scene.run.dir / self.name
        self.folder.mkdir()
        is_rewritten = with_state and scene.has_working_copy
        file = scene.fixture / "working-copy.yaml" if is_rewritten else scene.configuration()
        shutil.copyfile(file, self.folder / "kith.yaml")
        if not seed:
            write_node_key(self.folder / "node.key")
        for name in scene.state if with_state else ():
            shutil.copytree(scene.fixture / name, self.folder / name)
        for path in self.folder.rglob("*"):
            path.chmod(0o700 if path.is_dir() else 0o600)
        self.ports = {name: scene.run.ports.next() for name in ("HTTP", "ADMIN", "MEMBERSHIP", "DATA", "LDAP")}
        self.ports.update(SEED=(seed or self).ports["MEMBERSHIP"], HTTP=http_port or self.ports["HTTP"])
        self.address, self.admin = ("127.0.0.1", self.ports["HTTP"]), Api(self.ports["ADMIN"])
        environment = {
            **scene.clock.environment,
            **scene.environment,
            **{f"{name}_PORT": str(port) for name, port in self.ports.items()},
            "KITH_NODE_NAME": self.name,
            "KITH_CONFIG": "kith.yaml",
            "KITH_SECRET_PROVIDER": f"secretfile://{scene.secret_file}",
        }
        self.process = scene.run.process(self.name, [program, "run"], environment, self.folder)

    def start(self, program=None):
        self.program = program or self.program
        self.process.argv[0] = str(self.program)
        self.process.start()
        process.wait_until(self.is_up, 60, lambda: f"{self.name} up\n{self.process.tail()}")
        return self

    def is_up(self):
        if not self.process.alive():
            raise process.Failure(f"{self.name} ended with {self.process.exit_code}\n{self.process.tail()}")
        try:
            is_ready = self.is_ready()
        except OSError:
            return False
        return is_ready and self.has_quorum()

    def has_quorum(self):
        return self.admin.get("/limits/voters")["has_quorum"]

    def is_ready(self):
        return Api(self.ports["HTTP"], None).send("GET", "//status").status == 200

    def command(self, *words):
        environment = {**process.inherited_environment(), **self.process.env}
        options = {"input": "", "capture_output": True, "text": True, "timeout": 60}
        return subprocess.run([self.program, *words], cwd=self.folder, env=environment, **options)

    def ask(self, *words):
        """The output of a command that has to succeed."""
        done = self.command(*words)
        if done.returncode != 0:
            raise process.Failure(f"`{' '.join(words)}` ended with {done.returncode}: {done.stderr}")
        return done.stdout

    def browser(self, cookies=None):
        return self.scene.browser(self, cookies)

    def login(self, user, path="/echo/portal"):
        browser = self.browser()
        page = browser.login(path, user, PASSWORD)
        if page.status != 200:
            raise process.Failure(f"{user} cannot log in at {self.name}: {page}")
        return browser

    def who(self, cookies, path="/echo/portal"):
        """What the application is told; None for somebody who is sent to the login."""
        page = self.browser(cookies).get(path)
        return seen_headers(page)["x-identity"] if page.status == 200 else {302: None}[page.status]

    def client(self, client_id="web", secret=oidc.SECRET):
        return oidc.RelyingParty(self.scene, client_id, secret, self)

    def call_model(self, key, text="Hi", model="quick", dialect="chat", **more):
        body = simple_request(dialect, model, text, **more)
        return Api(self.ports["HTTP"], key).send("POST", "//ai" + PATHS[dialect], body)

    def stored_response(self, key, response_id):
        return Api(self.ports["HTTP"], key).send("GET", f"//ai/v1/responses/{response_id}")

    def saml_login(self, cookies, app):
        """The NameID and the SessionIndex that the app gets."""
        message = saml.Message(self.browser(cookies).get(f"/go/{app}"))
        return {
            "name": message.find("saml:NameID").text,
            "index": message.find("saml:AuthnStatement").attrib["SessionIndex"],
        }

    def saml_logout(self, browser, app, login):
        """The app asks for a logout. Returns the message with which the browser is sent on."""
        return self._send_to_logout_service(browser, self._logout_request(app, login))

    def post_saml_logout(self, app, login):
        """The app's page posts its request, without cookies. Returns the redirect that is to fetch them."""
        return self.browser().request("POST", "/saml/slo", saml.post_form(self._logout_request(app, login)))

    def _logout_request(self, app, login):
        return saml.logout_request(
            f"urn:{app}", f"{ORIGIN}/saml/slo", login["name"], login["index"], IssueInstant=self.saml_instant()
        )

    def confirm_saml_logout(self, browser, app, request_id):
        """The app responds to a LogoutRequest. Returns the message with which the browser is sent on."""
        fields = {"Destination": f"{ORIGIN}/saml/slo", "InResponseTo": request_id, "IssueInstant": self.saml_instant()}
        response = saml.message("LogoutResponse", f"urn:{app}", saml.status(), **fields)
        return self._send_to_logout_service(browser, response)

    def saml_instant(self):
        return saml.instant(self.scene.clock.shift)

    def _send_to_logout_service(self, browser, xml):
        return saml.Message(oidc.follow(browser, browser.get(saml.redirect_url(f"{ORIGIN}/saml/slo", xml, "back"))))

    def facade_credential(self, cookies):
        """The name and the one-time password that the application gets."""
        header = seen_headers(self.browser(cookies).get("/echo/legacy"))["authorization"]
        return base64.b64decode(header.removeprefix("Basic ")).decode().split(":")

    def ldap_bind(self, user, password):
        with contextlib.closing(ldap.Client(self.ports["LDAP"])) as client:
            return client.bind(f"uid={user},ou=users,{BASE_DN}", password)

    def ldap_search(self, attribute, value):
        with contextlib.closing(ldap.Client(self.ports["LDAP"])) as client:
            client.bind(f"cn=legacy,{BASE_DN}", oidc.SECRET)
            return client.search(BASE_DN, ldap.equal(attribute, value), "*", "entryUUID").entries


def join(first, program):
    """A second node, once both vote on limits."""
    second = first.scene.node(program, seed=first).start()

    def seats(node):
        return [voter["state"] for voter in node.admin.get("/limits/voters")["voters"]]

    process.wait_until(lambda: seats(first) == seats(second) == ["voting"] * 2, 30, lambda: f"voters: {seats(second)}")
    return second
