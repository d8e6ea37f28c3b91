"""The OpenID provider's suite on one node, on three behind round robin, and on three that share a Redis."""

import json
import pathlib

import oidc_behaviour
import oidc_plans
import oidc_suite
from harness import oidc
from harness.cluster import PASSWORD
from harness.process import run_tool

HERE = pathlib.Path(__file__).resolve().parent


class Suite(
    oidc_plans.BasicPlan,
    oidc_plans.ConfigPlan,
    oidc_plans.LogoutPlans,
    oidc_behaviour.ClientHabits,
    oidc_behaviour.Grants,
    oidc_behaviour.Endings,
):
    def test_openid_client_uses_every_grant(self):
        arguments = ["node", HERE / "openid_client.js", self.provider.issuer, oidc.SECRET, PASSWORD, self.key.file]
        done = json.loads(run_tool(arguments, timeout=180))
        self.assertEqual(len(done), 10, done)


class OneNode(Suite, oidc_suite.ProviderTest):
    layout = "node"


class ThreeNodes(Suite, oidc_suite.ProviderTest):
    layout = "cluster"


class ThreeNodesWithRedis(Suite, oidc_suite.ProviderTest):
    layout = "redis"


class FormPost(oidc_plans.BasicPlan, oidc_suite.ProviderTest):
    response_mode = "form_post"
