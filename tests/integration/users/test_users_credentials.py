"""Every kind of credential, crossed with every way to lose access or a group. Each use here needs the group staff."""

import contextlib
import http.client
import json
import pathlib
import re
import secrets
import socket as sockets
import threading
import time
import types
import unittest
from unittest import mock

import test_identity_recheck as recheck
from factors_scene import WithFactors
from harness import active_directory as ad
from harness import ldap, mcp, oidc, websocket
from harness.admin import MASTER_KEY, Api
from harness.cluster import password_hash
from harness.factors import Passkey, shown_secrets
from harness.mcp_server import MODERN
from harness.model_provider import Answer, ModelProvider
from harness.process import wait_until
from harness.tiers import heavy, slow
from ldap_scene import GROUPS, SECRET, SERVICE, allow, containers, user_dn
from llm_nodes import chat_body
from test_gateway_app_passwords import basic, make_password
from test_mcp_server_tokens import ID_JAG, JWT_BEARER

SOURCE = pathlib.Path(__file__).parents[3] / "src"
SCIM_TOKEN = "scim-token-0123456789abcdef"
STAFF = {"rules": [{"and": [recheck.STAFF]}]}
SCRIPT = {"X-Requested-With": "tests", "Accept": "application/json"}


# Each of these makes a credential for a person, and returns a function that says whether it works.


def session(_, person):
    return lambda: 200 in person.statuses("/echo/staff")


def assertion(_, person):
    return person.has_assertion


def socket(_, person):
    person.open_socket()
    return person.has_socket


def refresh_token(test, person):
    party = test.party("strict")
    tokens = party.login(person.browser, scope=recheck.OFFLINE)

    def works():
        response = party.refresh(tokens["refresh_token"])
        tokens.update(response.json() if response.status == 200 else {})
        return response.status == 200

    return works


def access_token(test, person):
    party = test.party("strict")
    token = party.login(person.browser, scope="openid groups")["access_token"]
    return lambda: party.userinfo(token).status == 200


def with_proof(test, token, path):
    party = test.party("strict")

    def works():
        proof = test.proof_key.dpop("GET", test.provider.issuer + path, ath=oidc.sha256(token))
        return party.http.get(path, headers={"Authorization": f"DPoP {token}", "DPoP": proof}).status == 200

    return works


def dpop_token(test, person):
    proof = test.proof_key.dpop("POST", f"{test.provider.issuer}/oauth2/token")
    tokens = test.party("strict").login(person.browser, headers={"DPoP": proof}, scope="openid")
    return with_proof(test, tokens["access_token"], "/oauth2/userinfo")


def granted(test, grant_type, **params):
    party = test.party("actor")
    token = oidc.succeeded(party.token(grant_type, **params))["access_token"]
    return lambda: party.introspect(token)["active"]


def exchanged_token(test, person):
    return granted(
        test, oidc.EXCHANGE, subject_token=person.tokens["access_token"], subject_token_type=oidc.ACCESS_TOKEN
    )


def password_token(test, person):
    return granted(test, "password", username=person.name, password=test.password, scope="openid")


def mcp_call(_, person):
    person.open_mcp()
    return lambda: person.has_mcp("staff_echo")


def still_open(test, agent, *request, **params):
    """Sends a request whose response is an event stream, which a thread reads to its end."""
    reply = agent.send(*request, **params) if request else agent.http("GET")
    test.assertTrue(reply.is_stream, reply.text)
    reply.connection.sock.settimeout(None)
    own, reader = reply.connection.sock.dup(), threading.Thread(target=read_to_the_end, args=[reply], daemon=True)
    reader.start()
    test.addCleanup(hang_up, own)
    return reader.is_alive


def read_to_the_end(reply):
    with contextlib.suppress(OSError, http.client.HTTPException):
        reply.all()


def hang_up(connection):
    with connection, contextlib.suppress(OSError):
        connection.shutdown(sockets.SHUT_RDWR)


def agent_with(test, token, *version):
    return mcp.Client([test.node], token, *version).initialize()


def open_mcp_call(test, person):
    return still_open(test, agent_with(test, person.tokens["access_token"]), "tools/call", name="staff_hold")


def mcp_stream(test, person):
    return still_open(test, agent_with(test, person.tokens["access_token"]))


def mcp_subscription(test, person):
    agent = agent_with(test, person.tokens["access_token"], MODERN)
    return still_open(test, agent, "subscriptions/listen", notifications={"toolsListChanged": True})


def mcp_call_of_a_jwt_with_groups(test, person):
    token = test.party("listing").login(person.browser, scope="openid groups", resource=mcp.AUDIENCE)["access_token"]
    test.assertEqual(oidc.claims_of(token)["groups"], [*test.implied_groups, "staff"])
    return still_open(test, agent_with(test, token), "tools/call", name="staff_hold")


def bearer_mcp_call(test, person):
    token = provider_token(test, person, aud=mcp.AUDIENCE)
    return still_open(test, agent_with(test, token), "tools/call", name="staff_hold")


def bind(test, person):
    person.open_bind()

    def works():
        found = person.directory.search(user_dn(person.name), ldap.present("objectClass"), scope=0)
        return found.code == 0

    return works


def make_key(person):
    made = person.browser.request("POST", "/.kith/account/api/keys", json.dumps({"name": "laptop"}), SCRIPT)
    return made.json()["value"]


def revoked_keys(test, person):
    """Whether each key is revoked, by its id. The person's own page and both lists of administrators have to agree."""
    own = person.browser.request("GET", "/.kith/account/api", None, SCRIPT).json()["llm"]["keys"]
    shown = json.loads(test.provider.command("users", "show", person.name, "-o", "json"))["llm_keys"]
    of_all = test.admin.get(f"/personal-keys?search={person.name}")
    lists = [{key["id"]: key.get("revoked", False) for key in keys} for keys in (own, shown, of_all)]
    return lists[0] if lists == [lists[0]] * 3 else {"they differ": False, "lists": lists}


def personal_key(test, person):
    api = Api(test.node.http_port, make_key(person))
    return lambda: api.send("GET", "//v1/models").status == 200


def open_call(test, credential):
    before = len(test.east.requests)
    test.east.queue(Answer(is_held=True))
    connection = http.client.HTTPConnection("127.0.0.1", test.node.http_port, timeout=30)
    test.addCleanup(connection.close)
    body = json.dumps(chat_body("east/gpt-5", max_tokens=20))
    connection.request("POST", "/v1/chat/completions", body, {"Authorization": f"Bearer {credential}"})
    test.until(lambda: len(test.east.requests) > before, "the model is called")
    connection.socket = connection.sock
    return lambda: not recheck.is_cut(connection)


def model_stream(test, person):
    return open_call(test, make_key(person))


def login_stream(test, person):
    party = oidc.RelyingParty(test.provider, "kith-cli", None)
    test.addCleanup(party.http.close)
    return open_call(test, party.login(person.browser, scope="openid")["access_token"])


def admin_token(test, person):
    port = test.admin_ports["a"]
    headers = {"Cookie": person.browser.cookies.header("127.0.0.1", "/"), "X-Requested-With": "tests"}
    made = Api(port, None).send("POST", "/tokens", {"name": "script", "role": "operator"}, headers)
    test.assertEqual(made.status, 201, made.body)
    return lambda: Api(port, made.json()["value"]).send("GET", "/auth/me").status == 200


def provider_token(test, person, header=None, **claims):
    return test.realm.token(header, sub=person.name, groups=test.token_groups, **test.token_claims, **claims)


def bound_bearer_token(test, person):
    members = {name: test.proof_key.jwk[name] for name in ("e", "kty", "n")}
    thumbprint = oidc.sha256(json.dumps(members, separators=(",", ":")))
    return with_proof(test, provider_token(test, person, cnf={"jkt": thumbprint}), "/echo/staff")


def make_id_jag(test, person):
    return provider_token(test, person, ID_JAG, aud=test.provider.issuer, client_id="actor", scope="openid")


def id_jag(test, person):
    party, grant = test.party("actor"), make_id_jag(test, person)
    return lambda: party.token(JWT_BEARER, assertion=grant).status == 200


def token_for_id_jag(test, person):
    return granted(test, JWT_BEARER, assertion=make_id_jag(test, person))


def bearer_token(test, person):
    api = Api(test.node.http_port, provider_token(test, person))
    return lambda: api.send("GET", "//echo/staff").status == 200


def bearer_socket(test, person):
    headers = [("Authorization", f"Bearer {provider_token(test, person)}")]
    client = websocket.Client(test.node.address, f"127.0.0.1:{test.provider.port}", "/ws", "", headers=headers)
    test.addCleanup(client.close)
    test.assertEqual(client.status, 101)
    return lambda: not recheck.is_cut(client)


def bearer_model_stream(test, person):
    return open_call(test, provider_token(test, person))


def coded_session(test, person):
    browser, page = test.begin(person.name)
    browser.step(page, "code", code=person.browser.codes.pop())
    return lambda: test.status(browser, "/echo/staff") == 200


def passkey_session(test, person):
    browser, _ = test.by_passkey(person.passkey)
    return lambda: test.status(browser, "/echo/staff") == 200


def application_password(test, person):
    [password] = shown_secrets(person.browser.step(test.manage(person.browser), "add_password"))
    directory = ldap.Client(test.ldap_ports["a"])
    test.addCleanup(directory.close)
    return lambda: directory.bind(user_dn(person.name), password) == 0


def app_password(test, person):
    made = make_password(person.browser, "app")
    test.assertEqual(made.status, 201, made.text)
    headers = {"Authorization": basic(person.name, made.json()["value"])}
    # Each worker keeps a directory's entry for 30 s of its own, and one connection stays with one worker.
    connection = http.client.HTTPConnection("127.0.0.1", test.node.http_port, timeout=120)
    test.addCleanup(connection.close)

    def works():
        try:
            connection.request("GET", "/echo/staff", headers=headers)
            response = connection.getresponse()
        except ConnectionError:  # the node has closed it as idle, by which time no entry is kept
            connection.close()
            return works()
        response.read()
        return response.status == 200

    return works


# By the names of identity::Credential.
KINDS = {
    "session": [session, assertion],
    "stream": [socket],
    "grant": [
        *(refresh_token, access_token, dpop_token, exchanged_token),
        *(mcp_call, open_mcp_call, mcp_stream, mcp_subscription, mcp_call_of_a_jwt_with_groups),
    ],
    "bearer_token": [
        *(bearer_token, bearer_socket, bearer_model_stream, bearer_mcp_call),
        *(bound_bearer_token, id_jag, token_for_id_jag),
    ],
    "ldap_bind": [bind, password_token],
    "personal_key": [personal_key],
    "model_stream": [model_stream, login_stream],
    "admin_token": [admin_token],
    "app_password": [app_password],
}
# By the names of identity::Factor::Kind.
FACTORS = {
    "passkey": passkey_session,
    "totp": coded_session,
    "recovery_code": coded_session,
    "application_password": application_password,
    "app_password": app_password,
}
OPEN_NOTHING = {"enrollment_link", "elsewhere"}  # without a login that has a row here
# By the names of oidc::GrantType. All that begin in a browser make the same grant.
GRANTS = {
    **dict.fromkeys(("authorization_code", "device_code", "implicit", "implicit_id", "implicit_token"), access_token),
    "refresh_token": refresh_token,
    "password": password_token,
    "token_exchange": exchanged_token,
    "jwt_bearer": token_for_id_jag,
    "client_credentials": None,  # has no user
}
# No rule on groups applies to a bind, or to a bound client's own entry.
WITHOUT_GROUP = {"bind", "application_password"}


def enumerators(header, name):
    listed = re.search(r"enum class %s\b[^{]*\{(.*?)\}" % name, (SOURCE / header).read_text(), re.S).group(1)
    return set(re.findall(r"^ *(\w+),", listed, re.M))


class Table(unittest.TestCase):
    def test_it_has_every_kind_of_credential(self):
        self.assertEqual(enumerators("auth/identity/user_decision.h", "Credential"), set(KINDS))
        self.assertEqual(enumerators("auth/identity/factors/store.h", "Kind"), set(FACTORS) | OPEN_NOTHING)
        self.assertEqual(enumerators("modes/oidc/config.h", "GrantType"), set(GRANTS))
        self.assertLessEqual(set(GRANTS.values()), {None}.union(*KINDS.values()))
        self.assertEqual(set(AtADirectory.kinds) | set(AtAProvider.kinds), set(KINDS))


class Holding:
    """For a scene of test_identity_recheck, in which a person can hold the credentials of `kinds`."""

    layout, implied_groups, token_claims = "node", [], {}
    token_groups = ["staff"]

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.node = cls.provider.nodes[0]
        cls.proof_key = oidc.RsaKey(cls.run_, "proof")
        cls.admin = Api(cls.admin_ports["a"])

    @classmethod
    def customize(cls, config, node):
        super().customize(config, node)
        if "east" not in vars(cls):
            cls.east = ModelProvider(cls.run_.ports.next())
            cls.addClassCleanup(cls.east.close)
        config["connectors"][0] |= {"scim": {"token": SCIM_TOKEN}, "passwordChangeEndsLogins": True}
        config["server"] = {"master_key": MASTER_KEY}
        config["admin"] |= {"connector": "corp", "roleClaim": "groups", "roles": {"operator": "staff"}}
        config["providers"] = {"east": cls.east.config("openai", models=["gpt-5"])}
        config["account"] = {"authentication": {"idps": ["corp"]}}
        config["llm"] = {"selfService": {"enabled": True, "terms": [{"authorization": STAFF}]}}
        config["llm"]["selfService"]["loginApp"] = "kith-cli"
        terminal = {"public": True, "redirectURLs": [oidc.CALLBACK, "http://127.0.0.1/callback"]}
        config["apps"].append(oidc.client_app("kith-cli", authentication={"idps": ["corp"]}, **terminal))
        jwt = {"accessToken": {"type": "jwt", "claims": ["groups"]}, "allowedAudiences": [mcp.AUDIENCE]}
        config["apps"].append(oidc.client_app("listing", authentication={"idps": ["corp"]}, **jwt))
        if "app_password" in cls.kinds:
            config["apps"][0]["basicAuth"] = True
        if "bearer_token" in cls.kinds:
            foreign = mcp.provider_block(cls.realm.url + "/.well-known/openid-configuration")
            config["mcpProvider"]["authorization"]["oauth"]["servers"] += foreign["authorization"]["oauth"]["servers"]
            config["llm"]["policies"] = [allow("/", "corp", rule=recheck.STAFF)]
        [wiki] = [app for app in config["apps"] if app["name"] == "wiki"]
        wiki["authorization"] = STAFF
        [actor] = [app for app in config["apps"] if app["name"] == "actor"]
        actor["grantTypes"].append("jwt_bearer" if "bearer_token" in cls.kinds else "password")

    def hold(self, name):
        person = recheck.Person(self, name)
        return {use.__name__: use(self, person) for kind in self.kinds for use in KINDS[kind]}

    def cross(self, name, lose, spared=()):
        held = self.hold(name)

        def working():
            return {use for use, works in held.items() if works()}

        self.assertEqual(working(), set(held))
        lose()
        for use in sorted(set(held) - set(spared), reverse=True):
            self.until(lambda: not held[use](), f"{use} ends")
        self.assertEqual(working(), set(spared) & set(held))
        return working


class Crossing(Holding):
    """Each test is one way to lose something, with a user of that name."""

    def scim(self, method, path, body=None):
        reply = Api(self.node.http_port, SCIM_TOKEN).send(method, f"//.kith/scim/corp/v2{path}", body)
        self.assertLess(reply.status, 300, reply.body)
        return reply.json() if reply.body else None

    def patch(self, resource, **operation):
        self.scim("PATCH", resource, {"Operations": [operation]})

    def provision(self, name):
        return "/Users/" + self.scim("POST", "/Users", {"userName": name})["id"]

    def make_staff(self, name):
        """A group of SCIM's with the name of the one that the login brings."""
        member = self.provision(name).removeprefix("/Users/")
        return "/Groups/" + self.scim("POST", "/Groups", {"displayName": "staff", "members": [{"value": member}]})["id"]

    def test_an_administrator_disables_the_user_and_enables_them_again(self):
        working = self.cross("disabled", lambda: self.admin.call("POST", "/users/disabled/disable"))
        self.admin.call("POST", "/users/disabled/enable")
        self.assertEqual(working(), set())

    def test_an_administrator_erases_the_user_and_readmits_them(self):
        working = self.cross("forgotten", lambda: self.admin.call("DELETE", "/users/forgotten"))
        self.admin.call("POST", "/users/forgotten/readmit")
        self.assertEqual(working(), set())

    def test_scim_deactivates_the_user_and_activates_them_again(self):
        user = self.provision("inactive")
        working = self.cross("inactive", lambda: self.patch(user, op="replace", path="active", value=False))
        self.patch(user, op="replace", path="active", value=True)
        self.assertEqual(working(), set())

    def test_scim_deletes_the_user(self):
        user = self.provision("deleted")
        self.cross("deleted", lambda: self.scim("DELETE", user))

    def test_scim_removes_the_user_from_the_group(self):
        group = self.make_staff("removed")
        self.addCleanup(self.scim, "DELETE", group)
        self.cross("removed", lambda: self.patch(group, op="remove", path="members"), WITHOUT_GROUP)

    def test_scim_deletes_the_group(self):
        group = self.make_staff("orphan")
        self.cross("orphan", lambda: self.scim("DELETE", group), WITHOUT_GROUP)


class AtADirectory(Crossing, recheck.Directory):
    kinds = [kind for kind in KINDS if kind != "bearer_token"]
    names = "stayer disabled forgotten inactive deleted removed orphan leaver mover robbed careful".split()

    @classmethod
    def prepare(cls):
        entries = containers()
        for name in cls.names:
            entries.update(recheck.person_entry(name))
        members = [user_dn(name) for name in cls.names]
        entries[f"cn=staff,{GROUPS}"] = {"objectClass": ["groupOfNames"], "cn": ["staff"], "member": members}
        options = {"top": "moduleload ppolicy", "database": "overlay ppolicy", "writable": True}
        cls.slapd = ldap.Slapd(cls.run_, "slapd", entries, **options).start()

    def reset(self, name):
        self.change(user_dn(name), "replace", "userPassword", ldap.ssha("another password"))

    def test_the_entry_is_deleted(self):
        self.cross("leaver", lambda: self.delete("leaver"))

    def test_the_directory_removes_the_user_from_the_group(self):
        self.cross(
            "mover", lambda: self.change(f"cn=staff,{GROUPS}", "delete", "member", user_dn("mover")), WITHOUT_GROUP
        )

    def test_the_password_is_reset(self):
        self.cross("robbed", lambda: self.reset("robbed"))

    def test_a_login_with_the_new_password_stays_and_brings_nothing_back(self):
        thief = recheck.Person(self, "careful")
        stolen = [use(self, thief) for use in (session, personal_key, admin_token)]
        self.reset("careful")
        self.password = "another password"
        owner = recheck.Person(self, "careful")
        self.until(lambda: list(revoked_keys(self, owner).values()) == [True], "the former key is marked")
        own = [use(self, owner) for use in (session, personal_key, admin_token, refresh_token)]
        self.assertEqual([works() for works in stolen], [False] * 3)
        checks = self.checks("present")
        self.until(lambda: all([works() for works in own]) and self.checks("present") > checks + 1, "two checks pass")


class StreamsOfALogin(Holding, recheck.OpenId):
    kinds = ["model_stream"]

    def assert_cut_by(self, name, *words):
        self.realm.lifetime, self.realm.claims = 600, {"groups": ["staff"]}
        held = self.hold(name)
        self.assertTrue(held["login_stream"]())
        self.provider.command("sessions", "revoke", *words)
        self.until(lambda: not held["login_stream"](), "the stream is cut")
        return held

    def test_they_end_with_the_sessions_of_their_connector(self):
        self.assert_cut_by("ann", "--connector", "corp")

    def test_they_end_with_the_tokens_of_their_client(self):
        held = self.assert_cut_by("bob", "--client", "kith-cli")
        self.assertTrue(held["model_stream"]())

    def test_they_end_with_their_grant(self):
        self.assert_cut_by("cy", "--client", "kith-cli", "--user", "cy")


class WhileGraphIsDown(Holding, recheck.OpenId):
    kinds = []

    @classmethod
    def connector(cls):
        refreshes = {"offlineAccess": {"enabled": True, "refreshInterval": "1s"}}
        return cls.realm.connector("corp", cls.provider.issuer, type="azure", graphURL=cls.realm.url, **refreshes)

    def test_no_client_is_logged_out_and_no_admin_token_stops(self):
        def issue(request):
            is_for_graph = request["grant_type"] == "client_credentials"
            return (
                (200, {"token_type": "Bearer", "access_token": "app"}, {}) if is_for_graph else realm.on_token(request)
            )

        realm, path = self.realm, "v1.0/users/oid/transitiveMemberOf"
        staff = {"value": [{"@odata.type": "#microsoft.graph.group", "id": "staff"}]}
        realm.lifetime, realm.claims = 600, {"oid": "oid", "hasgroups": True}
        realm.replies.update({"token": issue, path: lambda _: (200, staff, {})})
        person, party = recheck.Person(self, "ann"), self.party("strict")
        script, tokens = admin_token(self, person), party.login(person.browser, scope=recheck.OFFLINE)

        def refresh():
            response = party.refresh(tokens["refresh_token"])
            self.assertIn(response.status, (200, 503), response.text)
            tokens.update(response.json() if response.status == 200 else {})
            return response.status

        realm.replies[path] = lambda _: (500, {}, {})
        self.until(lambda: refresh() == 503, "the refresh has to wait")
        browser = self.provider.browser()
        self.addCleanup(browser.close)
        self.sign_in(browser, "ann")
        self.assertTrue(script())
        realm.replies[path] = lambda _: (200, staff, {})
        self.until(lambda: refresh() == 200, "the refresh works again")


class MatchedByObjectId(Holding, recheck.OpenId):
    kinds = []

    @classmethod
    def customize(cls, config, node):
        super().customize(config, node)
        config["connectors"][0]["scim"] |= {"matchAttribute": "externalId", "matchClaims": "employee"}

    def test_a_deactivation_ends_the_admin_token_of_a_user_who_was_provisioned_after_the_login(self):
        self.realm.lifetime, self.realm.claims = 600, {"groups": ["staff"], "employee": "e1"}
        script = admin_token(self, recheck.Person(self, "ann"))
        scim, users = Api(self.node.http_port, SCIM_TOKEN), "//.kith/scim/corp/v2/Users"
        user = scim.call("POST", users, {"userName": "someone@example.test", "externalId": "e1", "active": True})
        self.assertTrue(script())
        scim.call("PATCH", f"{users}/{user['id']}", {"Operations": [{"op": "replace", "value": {"active": False}}]})
        self.assertFalse(script())


class AtAProvider(Crossing, recheck.OpenId):
    kinds = [kind for kind in KINDS if kind not in ("ldap_bind", "app_password")]

    @classmethod
    def connector(cls):
        return cls.realm.connector("corp", cls.provider.issuer, idClaim="oid", bearerTokens={"enabled": True})

    def setUp(self):
        self.realm.lifetime, self.realm.claims = 600, {"groups": ["staff"]}

    @classmethod
    def customize(cls, config, node):
        super().customize(config, node)
        cls.receive_signals(config)

    def test_an_administrator_revokes_the_sessions_which_leaves_the_keys(self):
        keys = {"personal_key", "model_stream", "admin_token"}
        self.cross("revoked", lambda: self.admin.call("DELETE", "/sessions?user=revoked"), keys)

    def sign_in(self, browser, name):
        self.realm.claims.setdefault("oid", name)
        return super().sign_in(browser, name)

    def test_a_membership_ends(self):
        self.realm.claims, self.token_groups = {"groups": []}, []
        recheck.Person(self, "guest")
        membership = {"user": "guest", "group": "staff"}
        self.admin.call("POST", "/memberships", membership | {"until": "24h"})
        self.cross("guest", lambda: self.admin.call("POST", "/memberships", membership | {"until": "2s"}))

    def test_the_provider_signals_a_new_password(self):
        self.cross("robbed", lambda: self.signal_new_password("robbed"))

    def test_a_disabled_leaver_bars_nobody_who_gets_their_name(self):
        for name in ("vacant", "reissued", "mover"):
            self.realm.claims["oid"] = name
            recheck.Person(self, name)
        for name in ("vacant", "reissued"):
            self.admin.call("POST", f"/users/{name}/disable")

        def status(name, oid):
            token = self.realm.token(sub=name, oid=oid, groups=["staff"])
            return Api(self.node.http_port, token).send("GET", "//echo/staff").status

        self.assertEqual([status("reissued", "without-a-login"), status("reissued", "reissued")], [200, 401])
        self.assertEqual([status("vacant", "mover"), status("vacant", "vacant")], [200, 401])
        recheck.Person(self, "vacant")  # the mover logs in, also at a client

    def test_a_signal_of_a_new_password_reaches_the_present_holder_of_a_reused_name(self):
        for oid in ("leaver", "newcomer"):
            self.realm.claims["oid"] = oid
            person = recheck.Person(self, "reused")
        self.assertEqual(self.admin.get("/users?search=reused~")["matched"], 1)
        uses = [personal_key(self, person), admin_token(self, person)]
        self.assertEqual([works() for works in uses], [True, True])
        self.signal_new_password("reused")
        self.until(lambda: not any(works() for works in uses), "the key and the token end")


class AfterARename(Holding, recheck.OpenId):
    kinds = AtAProvider.kinds

    @classmethod
    def connector(cls):
        return cls.realm.connector("corp", cls.provider.issuer, idClaim="oid", bearerTokens={"enabled": True})

    @classmethod
    def customize(cls, config, node):
        super().customize(config, node)
        cls.receive_signals(config)
        config["compatibility"] = "0.4"

    def test_the_provider_signals_under_the_name_that_it_has_for_the_user_now(self):
        self.token_claims = {"oid": "maiden"}
        self.realm.lifetime, self.realm.claims = 600, {"groups": ["staff"], **self.token_claims}
        recheck.Person(self, "maiden")
        keys = {"personal_key", "model_stream", "admin_token"}
        self.cross("married", lambda: self.signal("risc/event-type/account-disabled", sub="married"), keys)

    def test_a_disabled_leaver_bars_no_later_token_of_the_next_holder_of_the_name(self):
        self.realm.claims["oid"] = "leaver"
        recheck.Person(self, "vacant")
        self.admin.call("POST", "/users/vacant/disable")

        def status(oid):
            token = self.realm.token(sub="vacant", oid=oid, groups=["staff"])
            return Api(self.node.http_port, token).send("GET", "//echo/staff").status

        self.until(lambda: status("without-a-login") == 200, "a token of the next second works")
        self.assertEqual(status("leaver"), 401)


class WithLocalUsers(Crossing, recheck.Scene):
    kinds = AtADirectory.kinds

    @classmethod
    def prepare(cls):
        names = "disabled forgotten inactive deleted removed orphan robbed cached".split()
        template = {**oidc.users()[0], "claims": {"groups": ["staff"]}}
        cls.users = {name: {**template, "username": name} for name in names}

    @classmethod
    def connector(cls):
        return {"type": "local", "enabled": True, "users": list(cls.users.values())}

    def test_a_cached_password_binds_no_erased_user(self):
        person = recheck.Person(self, "cached")
        person.open_bind()
        self.admin.call("DELETE", "/users/cached")
        self.assertEqual(person.directory.bind(user_dn("cached"), self.password), 49)

    def test_a_mistyped_name_is_not_erased_as_the_subject_of_a_token(self):
        self.assertEqual(self.admin.send("DELETE", "/users/nobody?connector=corp").status, 404)

    def test_the_hash_is_replaced(self):
        def replace():
            self.users["robbed"]["passwordHash"] = password_hash("another password")
            recheck.reload(self)

        self.cross("robbed", replace)


class WithOwnUsers(Crossing, recheck.Scene):
    kinds = AtADirectory.kinds

    @classmethod
    def prepare(cls):
        pass

    @classmethod
    def connector(cls):
        return {"type": "local", "enabled": True, "ownUsers": {"origin": cls.provider.issuer}}

    @classmethod
    def customize(cls, config, node):
        super().customize(config, node)
        brief = {"accessToken": {"lifetimeSeconds": 8}, "allowedAudiences": [mcp.AUDIENCE]}
        config["apps"].append(oidc.client_app("brief", authentication={"idps": ["corp"]}, **brief))

    def cross(self, name, lose, spared=()):
        user = {"username": name, "groups": ["staff"], "password_hash": password_hash(self.password)}
        self.admin.call("POST", "/own-users", user)
        return super().cross(name, lose, spared)

    def test_the_password_is_reset(self):
        self.cross("robbed", lambda: self.admin.call("POST", "/own-users/robbed/reset"))

    def test_the_grants_of_a_client_are_revoked_by_a_name_that_scim_has_changed(self):
        user = {"username": "maiden", "groups": ["staff"], "password_hash": password_hash(self.password)}
        self.admin.call("POST", "/own-users", user)
        resource = self.provision("maiden")
        works = refresh_token(self, recheck.Person(self, "maiden"))
        self.node.wait_log("scim_user.linked", resource.removeprefix("/Users/"))
        self.patch(resource, op="replace", path="userName", value="married")
        self.assertTrue(works())
        self.admin.call("DELETE", "/grants?client=strict&user=married")
        self.assertFalse(works())

    def test_an_open_mcp_call_is_judged_after_its_token_has_expired_and_stays_if_it_needs_no_group(self):
        user = {"username": "late", "groups": ["staff"], "password_hash": password_hash(self.password)}
        self.admin.call("POST", "/own-users", user)
        party, browser = self.party("brief"), recheck.Person(self, "late").browser
        token = party.login(browser, scope="openid", resource=mcp.AUDIENCE)["access_token"]
        agent = agent_with(self, token)
        denied, stays = agent.send("tools/call", name="staff_hold"), still_open(
            self, agent, "tools/call", name="all_hold"
        )
        self.addCleanup(denied.close)
        self.until(lambda: agent.send("ping").status == 401, "the token expires")
        self.admin.call("PUT", "/own-users/late", {"groups": []})
        self.assertEqual(denied.last()["error"]["message"], "Access denied by policy.")
        self.assertTrue(stays())

    def test_an_administrator_removes_the_user_from_the_group(self):
        self.cross("mover", lambda: self.admin.call("PUT", "/own-users/mover", {"groups": []}), WITHOUT_GROUP)

    def test_the_ldap_provider_lists_a_change_before_its_refresh_interval(self):
        directory = ldap.Client(self.ldap_ports["a"])
        self.addCleanup(directory.close)
        self.assertEqual(directory.bind(SERVICE, SECRET), 0)

        def groups():
            found = directory.search(user_dn("listed"), ldap.present("objectClass"), "memberOf", scope=0)
            return [dn for entry in found.entries.values() for dn in entry["memberOf"]]

        for request, expected in (
            (("POST", "/own-users", {"username": "listed", "groups": ["red"]}), [f"cn=red,{GROUPS}"]),
            (("PUT", "/own-users/listed", {"groups": ["blue"]}), [f"cn=blue,{GROUPS}"]),
            (("DELETE", "/users/listed"), []),
        ):
            self.admin.call(*request)
            self.until(lambda: groups() == expected, f"the groups are {expected}")


class OfFactors(WithFactors):
    """The same ways, for what a user with second factors holds."""

    second_factor = {"passkeyLogin": True}

    def hold(self, name):
        passkey = Passkey(self.run_)
        person = types.SimpleNamespace(name=name, passkey=passkey, browser=self.enroll(name, passkey))
        return {use.__name__: use(self, person) for use in dict.fromkeys(FACTORS.values())}

    def test_an_administrator_resets_the_factors(self):
        self.cross("stayer", lambda: self.users("reset-factors", "stayer"))


@slow("enrolls a user for each way")
class FactorsAtADirectory(OfFactors, AtADirectory):
    names = [*AtADirectory.names, "lister"]

    def test_a_key_that_a_reset_has_ended_is_marked_can_be_rotated_and_gives_way(self):
        person = types.SimpleNamespace(name="lister", browser=self.enroll("lister"))
        for _ in range(4):
            make_key(person)
        former = revoked_keys(self, person)
        self.assertEqual(list(former.values()), [False] * 4)
        self.users("reset-factors", "lister")
        self.assertEqual([key.get("revoked") for key in self.users("show", "lister")["llm_keys"]], [True] * 4)
        shown, _, revoked = self.provider.command("users", "show", "lister").partition("revoked_llm_keys: 4\n")
        for key in self.users("show", "lister")["llm_keys"]:
            self.assertRegex(shown, rf"{key['id']} .* {key['expires_at'][:10]}\S*\n")
            self.assertIn(key["id"], revoked)
        person.browser = self.enroll("lister")
        page = person.browser.get("/.kith/account").text
        self.assertEqual((page.count("Revoked. Make a new key."), page.count(">Rotate</button>")), (4, 4))

        self.assertTrue(personal_key(self, person)())
        rotated = person.browser.request("POST", f"/.kith/account/api/keys/{min(former)}/rotate", None, SCRIPT).json()
        self.assertEqual(Api(self.node.http_port, rotated["value"]).send("GET", "//v1/models").status, 200)
        listed = revoked_keys(self, person)
        self.assertEqual({key for key in listed if listed[key]}, set(former))
        self.assertEqual(len(listed), 6)

        self.assertTrue(personal_key(self, person)(), "beyond the five keys that a person may have")
        self.assertEqual(list(revoked_keys(self, person).values()), [False] * 3)


@slow("enrolls a user for each way")
class FactorsOfOwnUsers(OfFactors, WithOwnUsers):
    pass


class WithClaimsTooLargeForAGrant(WithFactors, recheck.Scene):
    layout = "node"

    @classmethod
    def prepare(cls):
        claims = {"groups": ["staff", *(secrets.token_urlsafe(150) for _ in range(190))]}
        cls.user = {**oidc.users()[0], "username": "crowded", "claims": claims}

    @classmethod
    def connector(cls):
        return {"type": "local", "enabled": True, "users": [cls.user]}

    @classmethod
    def customize(cls, config, node):
        super().customize(config, node)
        config["apps"][0]["headers"] = []

    def test_a_reset_of_factors_ends_a_grant_without_a_session(self):
        browser, party = self.enroll("crowded"), self.party("cli")
        [password] = shown_secrets(browser.step(self.manage(browser), "add_password"))
        tokens = oidc.succeeded(party.token("password", username="crowded", password=password, scope="openid groups"))
        self.assertEqual(party.userinfo(tokens["access_token"]).status, 200)
        self.users("reset-factors", "crowded")
        self.assertEqual(party.userinfo(tokens["access_token"]).status, 401)


class WithSuchClaimsThroughContinuity(WithClaimsTooLargeForAGrant):
    @classmethod
    def customize(cls, config, node):
        super().customize(config, node)
        config["connectors"].append({"name": "ways", "type": "continuity", "failover": {"idps": ["corp"]}})
        [cli] = [app for app in config["apps"] if app["name"] == "cli"]
        cli["authentication"] = {"idps": ["ways"]}


@heavy("makes a domain, and waits for checks at their default interval")
@unittest.skipUnless(ad.has_samba(), f"needs root and Debian's {ad.SAMBA_PACKAGES}")
class AtSamba(Holding, recheck.Domain):
    layout, kinds = "cluster", AtADirectory.kinds
    implied_groups = ["Domain Users", "Users"]

    @mock.patch("harness.model_provider.HOLD_SECONDS", 600)  # the calls have to be open when the check comes
    def test_a_reset_ends_every_credential_on_three_nodes_within_a_minute(self):
        others, stolen = self.hold("stayer"), self.hold("robbed")
        self.assertEqual([use for use, works in stolen.items() if not works()], [])
        self.password, began = "Another-Passw0rd", time.monotonic()
        self.domain.reset_password(self.robbed, self.password)

        def left():
            return [use for use, works in stolen.items() if works()]

        wait_until(lambda: not left(), 60, lambda: f"{left()} end", every=1)
        print(f"none of {len(stolen)} credentials was left after {time.monotonic() - began:.0f} s")
        for held in (others, self.hold("robbed")):
            self.assertEqual([use for use, works in held.items() if not works()], [])


class WithoutChecks(recheck.Directory):
    layout, names, recheck = "node", ["stayer", "robbed"], {"enabled": False}
    prepare = classmethod(AtADirectory.prepare.__func__)

    @classmethod
    def connector(cls):
        return {**super().connector(), "passwordChangeEndsLogins": True}

    def test_a_login_with_a_new_password_ends_the_older_session(self):
        thief = recheck.Person(self, "robbed")
        self.assertTrue(thief.has_session())
        AtADirectory.reset(self, "robbed")
        self.password = "another password"
        self.assertEqual([one.has_session() for one in (recheck.Person(self, "robbed"), thief)], [True, False])
