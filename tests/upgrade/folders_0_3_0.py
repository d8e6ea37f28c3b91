"""Nodes without a journal, of which only the state folder and the databases remain: 0.3.0/alone and unjournaled."""

import json
import ssl

import scene_0_2_0
from archives import Fixture
from harness import front, oidc, process
from harness.acme import DOMAINS, Pebble
from harness.admin import MASTER_KEY
from harness.model_gateway import simple_request
from harness.model_provider import API_KEY
from scene_0_2_0 import join
from use_0_2_0 import register_client


class Scene(scene_0_2_0.Scene):
    state = ("data",)

    def __init__(self, begins=None):
        """These were recorded by the real clock, which the ACME authority has too."""
        super().__init__(begins or self.recorded("left.json")["opened at"])

    def node(self, program, **options):
        return Node(self, program, **options)

    def use(self, node):
        return use(node)


class Node(scene_0_2_0.Node):
    def __init__(self, scene, program, **options):
        super().__init__(scene, program, **options)
        if scene.origin.startswith("https:"):
            self.address = front.TlsAddress(self.address)

    def is_ready(self):
        return self.admin.send("GET", "//readyz").status == 200

    def served_certificate(self):
        with front.context().wrap_socket(front.connect(tuple(self.address), 30), server_hostname=DOMAINS[0]) as secured:
            return ssl.DER_cert_to_PEM_cert(secured.getpeercert(binary_form=True))

    def call_sealed_provider(self):
        """The row keeps its key when it is given this run's address."""
        row = {"type": "vllm", "base_url": self.scene.models.url + "/v1", "models": ["m"]}
        self.admin.call("PUT", "/providers/sealed", row)
        headers = {"Authorization": f"Bearer {MASTER_KEY}", "Content-Type": "application/json"}
        body = json.dumps(simple_request("chat", "sealed/m", "Hi"))
        return self.browser().request("POST", "/ai/v1/chat/completions", body, headers)


class Alone(Scene):
    """A node without a cluster, with a certificate by ACME."""

    fixture, origin = Fixture("0.3.0/alone"), "https://localhost:8080"

    def resume(self, program):
        front.certificate(self.run, "pebble", "localhost")
        self.environment["ACME_DIRECTORY"] = self.recorded("left.json")["acme directory"]
        return super().resume(program)

    def prepare(self, program):
        node = self.node(program)
        pebble = Pebble(self.run, self.run.ports.next(), node.ports["HTTP"], seconds=90 * 86400)
        pebble.start()
        node.process.env["ACME_DIRECTORY"] = pebble.directory
        node.start()
        process.wait_until(lambda: list(node.folder.glob("data/*/certificate-front")), 120, node.process.tail)
        return node, {"acme directory": pebble.directory, "certificate": node.served_certificate()}


class Unjournaled(Scene):
    """The `cluster` block. Its second member has left."""

    fixture = Fixture("0.3.0/unjournaled")

    def prepare(self, program):
        node = self.node(program).start()
        join(node, program).ask("leave")
        return node, {"node id": json.loads(node.ask("members", "-o", "json"))["clusters"][0]["members"][0]["id"]}


def use(node):
    """The roots are replaced as after a leak, so that nothing follows from the configured keys any more."""
    web = node.client()
    row = {"type": "vllm", "api_key": API_KEY, "base_url": "http://127.0.0.1:9/v1", "enabled": False}
    node.admin.call("PUT", "/providers/sealed", row)
    tokens = {"of the leaked root": web.login(node.browser())}
    node.ask("roots", "replace", "--now")
    for name in ("live", "revoked", "rotated"):
        tokens[name] = web.login(node.browser())
    web.post("/oauth2/revoke", token=tokens["revoked"]["refresh_token"])
    successor = oidc.succeeded(web.refresh(tokens["rotated"]["refresh_token"]))
    tokens["successor"] = oidc.succeeded(web.refresh(successor["refresh_token"]))
    for user, command in (("bob", "sessions revoke --user bob"), ("carol", "users disable carol")):
        tokens[f"of {user}"] = web.login(node.browser(), user)
        node.ask(*command.split())
    return {
        "tokens": tokens,
        "jwks": web.jwks(),
        "registered": register_client(node),
        "roots": node.admin.get("/roots"),
    }
