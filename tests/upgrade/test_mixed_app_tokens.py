"""`actsAsUser` beside a node of release 0.4.0, which knows neither the key nor its token."""

from hand_over_scene import LOGIN, WIKI, HandOverTest, Visitor
from harness.admin import Api
from harness.cluster import PASSWORD
from harness.testing import seen_headers
from release import needs_program, old_program


@needs_program("KITH_0_4_0_BIN")
class AppTokenBesideAnOldNode(HandOverTest):
    names = "abc"

    @classmethod
    def before_start(cls):
        cls.nodes[2].process.argv[0] = str(old_program("KITH_0_4_0_BIN"))

    @classmethod
    def customize(cls, config, node):
        super().customize(config, node)
        del config["url"]
        config["connectors"][1]["oauthLoginRedirect"] = {"urls": [LOGIN + "/oidc/callback"]}
        config["providers"] = {"demo": {"type": "stand-in"}}
        if node.name != "c":
            config["apps"][0]["actsAsUser"] = {"models": ["*"]}

    def test_a_session_of_the_old_node_gives_a_token_that_only_new_nodes_take(self):
        at_old, at_new = Visitor(self.nodes[2:]), Visitor(self.nodes[:1])
        self.addCleanup(at_old.close)
        self.addCleanup(at_new.close)
        self.assertNotIn("x-kith-token", seen_headers(at_old.login(WIKI + "/echo", "alice", PASSWORD)))
        at_new.cookies = at_old.cookies
        token = seen_headers(at_new.get(WIKI + "/echo"))["x-kith-token"]
        statuses = [Api(node.http_port, token).send("GET", "//v1/models").status for node in self.nodes]
        self.assertEqual(statuses, [200, 200, 401])
