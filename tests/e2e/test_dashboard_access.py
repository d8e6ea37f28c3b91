"""The access review of 10,000 users, and the editor's gains and losses, in Chromium (dashboard_access.js)."""

import json

from dashboard_scene import MARKUP
from harness import mcp, oidc
from harness.admin import MASTER_KEY, Api, quoted
from harness.cluster import PASSWORD, password_hash
from harness.mock_provider import WELL_KNOWN
from harness.model_provider import API_KEY, ModelProvider
from harness.policies import guarded, public
from harness.testing import ProcessTest, program
from test_account_browser import run_script

GROUPS = {"alice": ["admins", "staff"], "bob": ["staff", "search"], "carol": ["staff", "search-leads"]}
HOOK = {"isAuthorizedSE": {"funcName": "decide", "code": "function decide() return true end"}}


def member_of(group, source="local"):
    return {"equals": [f"{{{{ {source}.groups }}}}", group]}


def apps(upstream):
    def app(name, *policies):
        return {"name": name, "routePatterns": [f"{name}.test"], "upstream": upstream, "policies": policies}

    tools = [
        {"tools": ["delete_repo"], "rules": [{"and": [member_of("admins", "token")]}]},
        {"tools": ["*"], "allowAll": True},
    ]
    return [
        app("canteen", guarded("/", authentication={"idps": ["local", "plant"]})),
        app("payroll", guarded("/", member_of("admins")), guarded("/reports", authorization=HOOK)),
        app("wiki", public("/help"), guarded("/"), guarded("/admin", member_of("admins"))),
        oidc.client_app("agents", public=True, allowedAudiences=[mcp.AUDIENCE]),
        mcp.proxy_app("github", upstream, {"policies": tools}),
    ]


class AccessReview(ProcessTest):
    def test_an_administrator_and_a_lead_review_access_and_a_change_says_who_gains_or_loses(self):
        api, upstream, hashed = Api(self.run_.ports.next()), self.make_upstream().url, password_hash(PASSWORD)
        east = ModelProvider(self.run_.ports.next())
        self.addCleanup(east.close)
        names = [MARKUP, "=1+1", *(f"worker{number:04}" for number in range(9995))]
        lines = "\n".join(json.dumps({"username": one, "passwordHash": hashed}) for one in names)
        crowd = {"usersFile": str(self.run_.path("plant.jsonl", lines)), "loginPath": "/plant"}

        def customize(config, _):
            users = [{"username": one, "passwordHash": "<hash>", "claims": {"groups": GROUPS[one]}} for one in GROUPS]
            roles = {"connector": "local", "roleClaim": "groups", "roles": {"admin": ["admins"]}}
            config["connectors"][0]["users"] = users
            config["connectors"].append({"name": "plant", "type": "local", "enabled": True, **crowd})
            config.update(
                compatibility="0.5",
                configuration={"source": "cluster"},
                server={"master_key": MASTER_KEY},
                admin={"address": f"127.0.0.1:{api.port}", **roles},
                apps=apps(upstream),
                providers={"east": east.config("openai", api_key="<east-key>", models=["gpt-4o-mini", "gpt-5"])},
                llm={"selfService": {"enabled": True}},
                account={"authentication": {"idps": ["local"]}},
                mcpProvider=mcp.provider_block(provider.issuer + WELL_KNOWN),
            )

        def careless_edit():
            config = provider.cluster.config_of(provider.nodes[0])
            config["connectors"][0]["users"][0]["claims"] = {"groups": ["staff"]}
            canteen, payroll, *_ = config["apps"]
            canteen["policies"] = [guarded("/", authorization=HOOK)]
            payroll["policies"] += (public("/slips"),)
            return json.dumps(config, indent=2).replace(MASTER_KEY, "<master-key>")

        secrets = {"hash": hashed, "east-key": API_KEY, "master-key": MASTER_KEY}
        provider = oidc.Provider(self.run_, program(), "node", [], customize, more_secrets=secrets)
        provider.start()
        team = {"operators": ["search-leads"], "viewers": ["search"], "allowed_models": ["*"]}
        api.call("PUT", f"/teams/{quoted('/team/search')}", team)
        run_script(self, ["dashboard_access.js", f"http://127.0.0.1:{api.port}", PASSWORD], {"edit": careless_edit})
