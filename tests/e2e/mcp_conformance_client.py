"""The client that the conformance suite starts: a node in front of the suite's server, and a user who opens its links.

usage: mcp_conformance_client.py KITH SERVER_URL
"""

import json
import os
import pathlib
import re
import sys

from harness import mcp, oidc, process
from harness.browser import Browser
from harness.mock_provider import WELL_KNOWN, MockProvider

KITH, URL = pathlib.Path(sys.argv[1]), sys.argv[2]
SCENARIO, CONTEXT = os.environ["MCP_CONFORMANCE_SCENARIO"], json.loads(os.environ.get("MCP_CONFORMANCE_CONTEXT", "{}"))


def outbound():
    if SCENARIO == "auth/basic-cimd":
        return {"type": "oauth", "oauth": {"clientID": "https://conformance-test.local/client-metadata.json"}}
    if "client_id" not in CONTEXT:
        return {"type": "oauth"}
    about = Browser(URL.removesuffix("/mcp")).get("/.well-known/oauth-protected-resource/mcp").json()
    client = {"clientID": CONTEXT["client_id"], "issuer": about["authorization_servers"][0]}
    if "client_secret" in CONTEXT:
        client["clientSecret"] = CONTEXT["client_secret"]
    else:
        client["clientAssertion"] = {"privateKey": CONTEXT["private_key_pem"]}
    if "idp_issuer" in CONTEXT:
        return {"type": "enterpriseManaged", "enterpriseManaged": {"idp": "corp"}, "oauth": client}
    return {"type": "clientCredentials" if "client-credentials" in SCENARIO else "oauth", "oauth": client}


def exchange(form):
    """The suite's identity provider has no login. So the mock has that, and passes the exchange on."""
    assert form["subject_token"] == realm.issued["id_token"]
    form["subject_token"] = CONTEXT["idp_id_token"]
    reply = Browser(CONTEXT["idp_issuer"]).request("POST", CONTEXT["idp_token_endpoint"], form)
    return reply.status, reply.json(), {}


def configure(config, _):
    config["connectors"].append(realm.connector("corp", provider.issuer))
    config["mcpProvider"] = mcp.provider_block(provider.issuer + WELL_KNOWN, accountsURL=provider.issuer)
    config["apps"].append(mcp.proxy_app("suite", URL, outbound=outbound()))


with process.Run() as run:
    realm = MockProvider(run.ports.next()).realm("corp")
    realm.replies["token"] = lambda form: exchange(form) if "subject_token" in form else realm.on_token(form)
    agents = oidc.client_app("agents", allowedAudiences=[mcp.AUDIENCE], authentication={"idps": ["corp"]})
    provider = oidc.Provider(run, KITH, "node", [agents], configure)
    browser, party = provider.start().browser(), oidc.RelyingParty(provider, "agents")
    back = browser.get(oidc.follow(browser, browser.get(party.url(resource=mcp.AUDIENCE))).header("Location"))
    token = party.redeem(oidc.result_of(oidc.follow(browser, back))["code"]).json()["access_token"]
    agent = mcp.Client(provider.nodes, token).initialize()
    for _ in range(6):
        agent.send("tools/list").all()
        told = json.dumps(agent.send("tools/call", name="suite_test-tool", arguments={}).last())
        link = re.search(r"http\S+ticket=[\w-]+", told)
        if not link or browser.submit(browser.get(link[0])).status != 200:
            break
    print(told, run.tails(8))
