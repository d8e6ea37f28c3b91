"""Each user's own account at a server, managed keys, and the headers that a server gets."""

import concurrent.futures
import itertools
import json
import re
import signal
import urllib.parse

from harness import mcp, oidc, process
from harness.admin import MASTER_KEY, Api
from harness.cluster import PASSWORD, password_hash
from harness.mcp_server import LEGACY, META, MODERN, McpServer
from harness.process import wait_until
from harness.settle import settle
from harness.testing import ProcessTest, program
from harness.timers import real_timers
from mcp_account_server import AccountServer
from mcp_scene import echo

OPENS_URLS = {"elicitation": {"url": {}}}
HEADERS = [
    {"name": "X-User", "value": "{{ token.email }}"},
    {"name": "X-Groups", "value": "{{ token.groups }}"},
    {"name": "X-Version", "value": "2"},
    {"name": "X-Key", "secret": "<client-secret>"},
]


def link_in(text):
    return re.search(r"http\S+ticket=[\w-]+", text).group()


class Scene(ProcessTest):
    """Each test takes users that no other has."""

    layout = "cluster"

    @classmethod
    def setUpClass(cls):
        cls.run_ = process.Run().__enter__()
        cls.addClassCleanup(cls.run_.close)
        cls.notes, cls.plain = AccountServer(cls.run_.ports.next()), McpServer(cls.run_.ports.next())
        cls.addClassCleanup(cls.notes.close)
        cls.addClassCleanup(cls.plain.close)
        cls.plain.tool("echo", echo)
        cls.numbers, cls.hash = itertools.count(), password_hash(PASSWORD)
        agents = oidc.client_app("agents", allowedAudiences=[mcp.AUDIENCE])
        cls.provider = oidc.Provider(cls.run_, program(), cls.layout, [agents], cls.configure, balanced=False)
        cls.nodes = cls.provider.start().nodes

    @classmethod
    def configure(cls, config, _):
        config["server"] = {"master_key": MASTER_KEY}
        config["account"] = {"authentication": {"idps": ["local"]}}
        config["connectors"][0]["users"] = [
            {"username": name, "passwordHash": cls.hash, "claims": {"email": f"{name}@example.test", "groups": groups}}
            for name, groups in ((f"user{number}", ["staff", "dev"]) for number in range(40))
        ]
        well_known = cls.provider.issuer + "/.well-known/openid-configuration"
        config["mcpProvider"] = mcp.provider_block(well_known, accountsURL=cls.provider.issuer)
        given = {"clientID": "kith", "clientSecret": "<client-secret>", "parameters": {"access_type": "offline"}}
        given.update(authorizationURL=cls.notes.origin + "/authorize", tokenURL=cls.notes.origin + "/token")
        personal = {"instructions": "Make one in <Settings>.", "header": "X-Token"}
        admins = {"tools": "*", "rules": [{"and": [{"equals": ["{{ token.groups }}", "admins"]}]}]}
        staff = {"tools": "*", "rules": [{"and": [{"equals": ["{{ token.groups }}", "staff"]}]}]}
        mine = {"tools": "echo", "rules": [{"and": [{"equals": ["{{ token.sub }}", "urn:kith:local:local|user39"]}]}]}
        config["apps"] += [
            mcp.proxy_app("notes", cls.notes.url, outbound={"type": "oauth"}),
            mcp.proxy_app("given", cls.notes.url, outbound={"type": "oauth", "oauth": given}),
            mcp.proxy_app("typed", cls.notes.url, outbound={"type": "personalToken", "personalToken": personal}),
            mcp.proxy_app("barred", cls.notes.url, {"policies": [admins]}, {"type": "oauth"}),
            mcp.proxy_app("plain", cls.plain.url, {"policies": [staff]}, {"type": "unprotected", "headers": HEADERS}),
            mcp.proxy_app("mine", cls.plain.url, {"policies": [mine]}),
        ]

    def setUp(self):
        pass

    def person(self, name=None):
        """A browser that has logged in, with the user's `name` and an access `token`."""
        browser = self.provider.browser()
        self.addCleanup(browser.close)
        party = oidc.RelyingParty(self.provider, "agents")
        self.addCleanup(party.http.close)
        browser.name = name or f"user{next(self.numbers)}"
        browser.token = party.login(browser, browser.name, resource=mcp.AUDIENCE)["access_token"]
        return browser

    def agent(self, person, version=LEGACY, **capabilities):
        return mcp.Client(self.nodes, person.token, version).initialize(**capabilities)

    def link(self, person, app="notes"):
        return link_in(self.agent(person, MODERN).text(f"{app}_connect_account"))

    def consent(self, person, link):
        """The URL with which the authorization server sends the browser back."""
        away = oidc.submit(person, person.get(link))
        self.assertEqual(away.status, 303, away.text)
        return person.get(f"{away.header('Location')}&account={person.name}").header("Location")

    def connect(self, person, app="notes"):
        back = self.consent(person, self.link(person, app))
        self.assertIn("Connected", person.route(self.nodes[-1].address).get(back).text)

    def whoami(self, person, app="notes"):
        """At each node."""
        return {mcp.Client([node], person.token, MODERN).text(f"{app}_whoami") for node in self.nodes}

    def assert_unconnected(self, person, app="notes"):
        for text in self.whoami(person, app):
            self.assertIn(f"has to connect their account at {app}", text)

    def shown_accounts(self, person):
        shown = json.loads(self.provider.command("users", "show", person.name, "-o", "json"))
        return [(one["app"], one["type"]) for one in shown["mcp_accounts"]]


class AtAnyStore:
    def test_two_users_each_reach_their_own_account(self):
        one, other = self.person(), self.person()
        self.connect(one)
        self.assert_unconnected(other)
        self.connect(other)
        self.assertEqual([self.whoami(one), self.whoami(other)], [{one.name}, {other.name}])
        self.assert_unconnected(one, "given")

    def test_the_account_page_lists_and_disconnects_an_account(self):
        person, script = self.person(), {"X-Requested-With": "tests"}
        self.connect(person)
        listed = person.get("/.kith/account/api", headers=script).json()["accounts"]
        self.assertEqual([one["app"] for one in listed], ["notes"])
        self.assertEqual(person.request("DELETE", "/.kith/account/api/accounts/notes", headers=script).status, 200)
        self.assert_unconnected(person)
        self.connect(person)
        self.assertEqual(self.whoami(person), {person.name})

    def test_a_refused_token_is_refreshed_once_for_all_nodes(self):
        person = self.person()
        self.connect(person)
        self.notes.expire(person.name)
        with concurrent.futures.ThreadPoolExecutor(9) as pool:
            clients = [mcp.Client([node], person.token, MODERN) for node in self.nodes * 3]
            self.assertEqual(set(pool.map(lambda client: client.text("notes_whoami"), clients)), {person.name})
        self.assertEqual(self.notes.refreshes(person.name), 1)

    def test_a_disable_deletes_the_tokens_and_the_end_of_sessions_does_not(self):
        person = self.person()
        for _ in range(2):
            self.connect(person)
            self.provider.command("sessions", "revoke", "--user", person.name)
            self.assertEqual(self.whoami(self.person(person.name)), {person.name})
            self.provider.command("users", "disable", person.name)
            self.assertEqual(self.shown_accounts(person), [])
            self.provider.command("users", "enable", person.name)
            person = self.person(person.name)
            self.assert_unconnected(person)


class InRedis(AtAnyStore, Scene):
    layout = "redis"


class AfterANewPassword(Scene):
    layout = "node"

    @classmethod
    def configure(cls, config, node):
        super().configure(config, node)
        config["connectors"][0]["ownUsers"] = {"origin": cls.provider.issuer}

    def test_an_account_that_a_thief_has_connected_ends_and_a_later_one_stays(self):
        self.provider.command("users", "invite", "robbed", "--password-hash", self.hash)
        thief, other = self.person("robbed"), self.person()
        for person in (thief, other):
            self.connect(person)
        link = self.provider.command("users", "reset-password", "robbed").split()[-1]
        thief.request("POST", link, {"password": PASSWORD, "again": PASSWORD})
        owner = self.person("robbed")
        self.assert_unconnected(owner)
        self.assertEqual(self.shown_accounts(owner), [])
        self.connect(owner)
        self.assertEqual([self.whoami(owner), self.whoami(other)], [{"robbed"}, {other.name}])


@real_timers
class CutOff(Scene):
    @classmethod
    def configure(cls, config, node):
        super().configure(config, node)
        config["clusters"][0].update(withdraw=True, serveWhileWithdrawn=True)

    def test_a_token_is_used_and_not_refreshed(self):
        person, (alone, *others) = self.person(), self.nodes
        self.connect(person)
        agent = mcp.Client([alone], person.token, MODERN)
        self.assertEqual(agent.text("notes_whoami"), person.name)
        settle(*self.nodes)
        for node in others:
            node.process.signal(signal.SIGSTOP)
            self.addCleanup(node.process.signal, signal.SIGCONT)
        alone.wait_status("no_majority")
        self.assertEqual(agent.text("notes_whoami"), person.name)
        self.notes.expire(person.name)
        self.assertIn("cannot be refreshed", agent.send("tools/call", name="notes_whoami").last()["error"]["message"])
        self.assertEqual(self.notes.refreshes(person.name), 0)
        self.provider.command("serve-alone")
        self.assertEqual((agent.text("notes_whoami"), self.notes.refreshes(person.name)), (person.name, 1))


class InCluster(AtAnyStore, Scene):
    def test_a_server_without_an_account_lists_one_tool_until_it_is_connected(self):
        person = self.person()
        agent = self.agent(person)
        self.assertEqual(
            agent.tools(), ["notes_connect_account", "given_connect_account", "typed_connect_account", "plain_echo"]
        )
        stream = agent.http("GET")
        self.addCleanup(stream.close)
        self.connect(person)
        self.assertEqual(stream.next()["method"], "notifications/tools/list_changed")
        self.assertEqual(agent.tools()[:3], ["notes_connect_account", "notes_whoami", "given_connect_account"])
        self.assertEqual(agent.text("barred_connect_account"), "Access denied by policy.")
        self.assertEqual(self.shown_accounts(person), [("notes", "oauth")])

    def test_kith_registers_and_asks_for_what_the_server_names(self):
        person = self.person()
        self.connect(person)
        callback = self.provider.issuer + "/.kith/mcp/callback/notes"
        self.assertEqual(self.notes.registrations[-1]["redirect_uris"], [callback])
        (grant,) = [one for one in self.notes.grants.values() if one["account"] == person.name]
        self.assertEqual((grant["scope"], grant["resource"]), ("notes", self.notes.url))

    def test_a_given_client_sends_its_secret_and_parameters(self):
        person = self.person()
        self.connect(person, "given")
        self.assertEqual(self.whoami(person, "given"), {person.name})
        (grant,) = [one for one in self.notes.grants.values() if one["account"] == person.name]
        self.assertEqual((grant["client_id"], grant["access_type"]), ("kith", "offline"))
        basic = oidc.basic("kith", urllib.parse.quote(oidc.SECRET, safe=""))
        self.assertEqual(self.notes.token_requests[-1]["authorization"], basic)

    def test_a_link_and_a_callback_work_for_their_user_alone(self):
        owner, other = self.person(), self.person()
        link = self.link(owner)
        self.assertEqual(other.get(link).status, 403)
        self.assertEqual(owner.get(link.replace("/notes?", "/given?")).status, 400)
        action, _, fields = owner.get(link).form()
        self.assertEqual(owner.request("POST", action, body={**fields, "proof": "x"}).status, 400)
        back = self.consent(owner, link)
        self.assertEqual([other.get(back).status, owner.get(back.replace("state=", "state=x")).status], [400, 400])
        self.assertEqual(owner.get(back.replace("iss=", "iss=x")).status, 502)
        self.assert_unconnected(owner)
        self.assert_unconnected(other)

    def test_a_link_asks_a_new_browser_to_log_in(self):
        person, browser = self.person(), self.provider.browser()
        self.addCleanup(browser.close)
        page = oidc.sign_in(browser, browser.get(self.link(person)), person.name)
        self.assertIn("Your account at notes", page.text)

    def test_a_legacy_client_that_opens_urls_is_told_to(self):
        error = self.agent(self.person(), **OPENS_URLS).send("tools/call", name="notes_whoami").last()["error"]
        (asked,) = error["data"]["elicitations"]
        self.assertEqual((error["code"], asked["mode"], asked["url"]), (-32042, "url", link_in(error["message"])))

    def test_the_tool_that_gives_the_link_gives_it_as_text_to_any_client(self):
        self.assertIn("?ticket=", self.agent(self.person(), **OPENS_URLS).text("notes_connect_account"))

    def test_a_modern_call_goes_on_when_the_user_has_connected(self):
        person, meta = self.person(), {META + "clientCapabilities": OPENS_URLS}
        agent = self.agent(person, MODERN)
        asked = agent.result("tools/call", name="notes_whoami", _meta=meta)
        ((name, request),) = asked["inputRequests"].items()

        def answer(action):
            again = {"requestState": asked["requestState"], "inputResponses": {name: {"action": action}}}
            return agent.result("tools/call", name="notes_whoami", _meta=meta, **again)["content"][0]["text"]

        self.assertIn("has to connect", answer("decline"))
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            waiting = pool.submit(answer, "accept")
            person.get(self.consent(person, request["params"]["url"]))
            self.assertEqual(waiting.result(), person.name)
        self.assertNotIn(name, self.notes.seen("tools/call")[-1].text)

    def test_a_token_is_refreshed_before_it_expires(self):
        person = self.person()
        self.notes.lifetimes[person.name] = 1
        self.connect(person)
        wait_until(lambda: self.whoami(person) == {person.name} and self.notes.refreshes(person.name), 20, "a refresh")
        self.assertEqual(self.notes.refreshes(person.name), 1)

    def test_an_outage_keeps_the_account_and_a_refusal_ends_it(self):
        person = self.person()
        self.connect(person)
        self.notes.outages.add(person.name)
        self.notes.expire(person.name)
        agent = self.agent(person, MODERN)
        error = agent.send("tools/call", name="notes_whoami").last()["error"]
        self.assertEqual(error["code"], -32603)
        self.assertIn("cannot be refreshed at its authorization server", error["message"])
        self.notes.outages.clear()
        wait_until(lambda: "result" in agent.send("tools/call", name="notes_whoami").last(), 20, "a refresh")
        self.assertEqual(self.whoami(person), {person.name})
        self.connect(person)
        self.notes.revoke(person.name)
        self.assert_unconnected(person)
        self.assertEqual(self.shown_accounts(person), [])

    def test_a_personal_token_is_stored_sealed_and_can_be_taken_back(self):
        person = self.person()
        token, link = "personal-token-of-" + person.name, self.link(person, "typed")
        self.notes.access_tokens[token] = person.name
        self.assertIn("Make one in &lt;Settings&gt;.", person.get(link).text)
        self.assertEqual(oidc.submit(person, person.get(link), token="a\nb").status, 400)
        self.assertIn("Connected", oidc.submit(person, person.get(link), token=f" {token} ").text)
        self.assertEqual(self.whoami(person, "typed"), {person.name})
        for path in self.run_.dir.rglob("*"):
            self.assertFalse(path.is_file() and token.encode() in path.read_bytes(), path)
        self.assertIn("Disconnected", oidc.submit(person, person.get(link), action="disconnect").text)
        self.assert_unconnected(person, "typed")

    def test_a_stream_does_not_go_on_sending_a_refused_token(self):
        person = self.person()
        token = "refused-token-of-" + person.name
        oidc.submit(person, person.get(self.link(person, "typed")), token=token)
        agent = self.agent(person)
        agent.tools()

        def uses():
            return sum(one.headers["X-Token"] == token for one in self.notes.requests)

        before, stream = uses(), agent.http("GET")
        self.addCleanup(stream.close)
        wait_until(lambda: uses() > before, 20, "the stream tries the server")
        self.connect(person)
        self.assertEqual(stream.next()["method"], "notifications/tools/list_changed")
        self.assertLessEqual(uses() - before, 2)

    def test_metadata_of_another_resource_or_issuer_is_not_followed(self):
        person = self.person()
        link = self.link(person)
        for path, change, words in (
            ("/about", {"resource": self.notes.origin + "/other"}, "outbound.oauth.resource"),
            ("/.well-known/oauth-authorization-server", {"issuer": self.notes.url}, "is of the issuer"),
            ("/.well-known/oauth-authorization-server", {"code_challenge_methods_supported": []}, "PKCE"),
            ("/.well-known/oauth-authorization-server", {"registration_endpoint": ""}, "outbound.oauth.clientID"),
        ):
            usual = self.notes.documents[path]
            self.notes.documents[path] = {**usual, **change}
            try:
                self.assertEqual(oidc.submit(person, person.get(link)).status, 502)
            finally:
                self.notes.documents[path] = usual
            self.nodes[0].wait_log("mcp account", words)

    def test_a_server_gets_the_identity_and_the_fixed_headers(self):
        person = self.person()
        self.agent(person).call("plain_echo")
        headers = self.plain.seen("tools/call")[-1].headers
        self.assertEqual(
            [headers[one["name"]] for one in HEADERS], [f"{person.name}@example.test", "staff,dev", "2", oidc.SECRET]
        )

    def test_a_managed_key_has_its_groups_until_it_is_changed_or_deactivated(self):
        api = Api(self.nodes[0].http_port)
        key = api.call("POST", "/mcp-keys", {"name": "nightly", "groups": ["staff"]})
        agent, url = mcp.Client(self.nodes[:1], key["value"], MODERN), f"/mcp-keys/{key['id']}"
        self.assertEqual(agent.tools(), ["plain_echo"])
        self.assertIn("only for users", agent.text("notes_whoami"))
        agent.call("plain_echo")
        self.assertNotIn("X-User", self.plain.seen("tools/call")[-1].headers)
        self.assertNotIn(key["value"], json.dumps(api.call("GET", url)))
        api.call("PUT", url, {"groups": []})
        self.assertEqual(agent.tools(), [])
        api.call("POST", url + "/deactivate")
        self.assertEqual(agent.send("tools/list").status, 401)

    def test_a_key_that_is_unknown_expired_or_disabled_is_refused_with_its_cause(self):
        api = Api(self.nodes[0].http_port)
        for fields, cause in ({"expires_at": "2020-01-01T00:00:00Z"}, "has expired"), (
            {"enabled": False},
            "is disabled",
        ):
            key = api.call("POST", "/mcp-keys", {"name": "other", "audiences": [mcp.AUDIENCE]})
            api.call("PUT", f"/mcp-keys/{key['id']}", fields)
            self.assertEqual(mcp.Client(self.nodes[:1], key["value"], MODERN).send("tools/list").status, 401)
            self.nodes[0].wait_log(f"the key {key['id']} {cause}")
        self.assertEqual(mcp.Client(self.nodes[:1], "mk_kith_unknown", MODERN).send("tools/list").status, 401)

    def test_a_key_that_could_not_work_is_not_made(self):
        for fields, words in (
            ({"scopes": ["a b"]}, b"a scope has no spaces"),
            ({"audiences": ["urn:other"]}, b"urn:other is in no server's expectedAudiences"),
            ({"expires_at": "2020-01-01T00:00:00Z"}, b"is in the past"),
        ):
            reply = Api(self.nodes[0].http_port).send("POST", "/mcp-keys", {"name": "other", **fields})
            self.assertEqual(reply.status, 400)
            self.assertIn(words, reply.body)

    def test_a_refused_personal_token_is_told_from_none(self):
        person = self.person()
        oidc.submit(person, person.get(self.link(person, "typed")), token="mistyped")
        agent = mcp.Client(self.nodes[:1], person.token, MODERN)
        self.assertRegex(agent.text("typed_whoami"), "typed refused the user's token, .* replaces it by opening http")
        tools = {tool["name"]: tool.get("description") for tool in agent.result("tools/list")["tools"]}
        self.assertIn("refuses the user's token", tools["typed_connect_account"])
        self.nodes[0].wait_log("mcp account", "refused", person.name)

    def test_a_token_that_is_refused_just_after_a_refresh_asks_for_patience(self):
        person = self.person()
        self.connect(person)
        self.notes.barred.add(person.name)
        agent = mcp.Client(self.nodes[:1], person.token, MODERN)
        for _ in range(2):
            told = agent.result("tools/call", name="notes_whoami", _meta={META + "clientCapabilities": OPENS_URLS})
            self.assertIn("just after a refresh. Try again in 30 s", told["content"][0]["text"])
        self.nodes[0].wait_log("mcp account", "refreshes pause", person.name)
        self.notes.barred.discard(person.name)
        self.assertEqual(self.whoami(person), {person.name})

    def test_explain_has_the_sub_of_the_token_and_says_what_it_does_not_look_at(self):
        def explain(*options):
            words = ("explain", mcp.AUDIENCE, "--tool", "mine_echo", "-o", "json")
            return json.loads(self.provider.command(*words, *options))

        self.assertEqual(self.agent(self.person("user39")).text("mine_echo"), "{}")
        told = explain("--user", "user39")
        self.assertEqual(told["decision"], "allow")
        self.assertRegex(" ".join(told["notes"]), r"urn:kith:local:local\|user39;")
        self.assertEqual(explain("--user", "user39", "--claim", "sub=user39")["decision"], "deny")
        self.assertIn("no running node has a managed key", explain("--user", "key:1")["notes"][-1])


class OnOneNode(Scene):
    layout = "node"

    def test_an_account_outlives_a_crash_and_a_disable_outlives_it_too(self):
        kept, left = self.person(), self.person()
        for person in (kept, left):
            self.connect(person)
        self.provider.command("users", "disable", left.name)
        self.provider.command("users", "enable", left.name)
        self.nodes[0].kill()
        self.nodes[0].start()
        self.assertEqual(self.whoami(self.person(kept.name)), {kept.name})
        self.assert_unconnected(self.person(left.name))

    def test_an_account_of_another_token_endpoint_does_not_count(self):
        person, node = self.person(), self.nodes[0]
        self.connect(person, "given")
        before = node.config_file.read_text()
        self.addCleanup(self.provider.command, "reload")
        self.addCleanup(node.config_file.write_text, before)
        node.config_file.write_text(before.replace(self.notes.origin + "/token", self.notes.origin + "/token2"))
        self.provider.command("reload")
        self.assert_unconnected(person, "given")
