"""A grant with a choice of servers, and responses that name their holder, in a cluster with a node of release 0.3.0."""

from agent_scene import AgentTest
from harness import mcp, oidc
from harness.admin import Api
from harness.mcp_server import MODERN
from harness.model_provider import ModelProvider
from harness.process import wait_until
from release import needs_program, old_program


@needs_program("KITH_0_3_0_BIN")
class ChoiceBesideAnOldNode(AgentTest):
    @classmethod
    def configure(cls, config):
        cls.provider.nodes[2].process.argv[0] = str(old_program("KITH_0_3_0_BIN"))
        config["apps"] += [mcp.proxy_app(name, cls.upstream.url) for name in ("mail", "wiki")]
        config["apps"].append(oidc.client_app("asks", allowedAudiences=[mcp.AUDIENCE], requireConsent=True))

    def test_the_choice_outlasts_the_old_nodes_redemption_and_refresh(self):
        browser, party = self.browser(), self.party("asks", node=self.nodes[2])
        url = party.url(resource=mcp.AUDIENCE, scope="openid offline_access")
        page = oidc.sign_in(browser, browser.get(url), browser.name)
        self.assertIn("upgrade is complete", page.text)
        action, _, fields = page.form()
        del fields["kith_server.mail"]
        back = browser.request("POST", action, body={**fields, "decision": "allow"})
        tokens = oidc.succeeded(party.redeem(oidc.result_of(back)["code"]))
        token = oidc.succeeded(party.refresh(tokens["refresh_token"]))["access_token"]
        self.assertEqual(party.introspect(token)["aud"], mcp.AUDIENCE)
        listed = [mcp.Client([node], token, MODERN).tools() for node in self.nodes]
        self.assertEqual(listed, [["wiki_echo"], ["wiki_echo"], ["mail_echo", "wiki_echo"]])


@needs_program("KITH_0_3_0_BIN")
class StoredResponsesBesideAnOldNode(AgentTest):
    @classmethod
    def prepare(cls):
        cls.models = cls.serve(ModelProvider)

    @classmethod
    def configure(cls, config):
        cls.provider.nodes[2].process.argv[0] = str(old_program("KITH_0_3_0_BIN"))
        config["providers"] = {"openai": cls.models.config("openai", models=["gpt-5"])}

    def test_each_release_reads_the_pieces_that_the_other_has_tagged(self):
        new, old, text = self.api, Api(self.nodes[2].http_port), "x" * 150_000
        for writer, reader in ((new, old), (old, new)):
            made = writer.call("POST", "//v1/responses", {"model": "gpt-5", "input": text})
            path = f"//v1/responses/{made['id']}/input_items"
            wait_until(lambda: reader.send("GET", path).status != 404, 60, "the response reaches the other node")
            self.assertIn(text, str(reader.get(path)))
