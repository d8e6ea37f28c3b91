"""Users: their subjects, and that disabling one holds everywhere, also through stops, partitions and damage."""

import contextlib
import json
import shutil
import subprocess
import time

from harness import ldap, oidc, saml, websocket
from harness.admin import MASTER_KEY, Api
from harness.cluster import PASSWORD
from harness.ldap import BASE, equal
from harness.mock_provider import MockProvider
from harness.process import wait_until
from harness.regions import Regions
from harness.settle import settle
from harness.testing import ProcessTest, program, seen_headers
from harness.timers import real_timers
from ldap_scene import SECRET, USERS, LdapTest, alone, containers, provider_block, user_dn
from saml_scene import ORIGIN, SSO, SamlTest, proxy_app, saml_connector, service_provider
from saml_scene import provider_block as saml_block

DISABLED = "Your account is disabled."
PERSISTENT, TRANSIENT = (f"urn:oasis:names:tc:SAML:2.0:nameid-format:{word}" for word in ("persistent", "transient"))


def kith(node, *words):
    command = [program(), *words, "-c", node.config_file]
    return subprocess.run(command, capture_output=True, text=True, timeout=60, env=node.process.env)


def users(node, *words):
    done = kith(node, "users", *words, "-o", "json")
    if done.returncode not in (0, 3):
        raise AssertionError(done.stderr)
    return json.loads(done.stdout)


def with_master_key(config, _node):
    config["server"] = {"master_key": MASTER_KEY}


class UsersTest(ProcessTest):
    def attempt(self, made, node, user="alice"):
        return self.browser(made, node).login("/echo", user, PASSWORD)

    def assert_barred(self, made, user="alice"):
        for node in made.nodes:
            page = self.attempt(made, node, user)
            self.assertEqual((page.status, DISABLED in page.text), (403, True), node)

    def assert_cut(self, talk):
        with self.assertRaises(ConnectionError):
            talk.receive()

    def talk(self, browser, node):
        made = websocket.Client(node.address, "localhost:8080", "/ws", browser.cookies.header("localhost", "/ws"))
        self.addCleanup(made.close)
        self.assertEqual(made.status, 101)
        return made


class Disabling(UsersTest):
    def test_it_ends_sessions_and_streams_and_outlives_a_stop_of_all_nodes(self):
        made = self.make_cluster().start()
        alice, bob = self.login(made, made.a), self.login(made, made.a, "bob")
        talks = [self.talk(alice, node) for node in made.nodes]
        settle(*made.nodes, held=len(talks))
        answer = users(made.b, "disable", "Alice@example.test")
        self.assertEqual((answer["subject"], answer["status"], answer["confirmed"]), ("alice", "disabled", True))
        for node, talk in zip(made.nodes, talks):
            self.assert_cut(talk)
            self.assert_unknown(alice, node)
            self.assert_known(bob, node, "bob")
        self.assert_barred(made)
        self.assertNotIn(DISABLED, self.browser(made).login("/echo", "alice", "a wrong password").text)
        made.kill()
        shutil.rmtree(self.run_.dir / "data" / "c.db.state")
        made.start()
        settle(*made.nodes)
        self.assert_barred(made)
        self.assertEqual(users(made.c, "enable", answer["id"])["status"], "active")
        settle(*made.nodes)
        for node in made.nodes:
            self.assertEqual(users(node, "show", "alice")["status"], "active")
            self.assert_unknown(alice, node)
            self.login(made, node)

    def test_it_ends_tokens_and_notifies_clients(self):
        server = oidc.ClientServer(self.run_.ports.next())
        self.addCleanup(server.close)
        app = oidc.client_app("web", backchannelLogoutURL=server.url)
        provider = oidc.Provider(self.run_, program(), "cluster", [app], None, False).start()
        a, b, _ = provider.nodes
        web = oidc.RelyingParty(provider, "web", node=a)
        self.addCleanup(web.http.close)
        with contextlib.closing(provider.browser(a)) as browser:
            tokens = web.login(browser, scope="openid offline_access")
        settle(*provider.nodes)
        shown = users(b, "show", "alice")
        self.assertEqual([shown[name] for name in ("name", "groups")], ["Alice", ["admins", "staff"]])
        self.assertEqual([(one["client_id"], one["refresh_token"]) for one in shown["grants"]], [("web", True)])
        (session,) = shown["sessions"]
        self.assertEqual([session[name] for name in ("client_ip", "user_agent")], ["127.0.0.1", "kith-test"])
        self.assertRegex(kith(b, "sessions", "list").stdout, r"alice@example\.test +127\.0\.0\.1 +kith-test +Alice")
        for action in ("disable", "enable"):
            users(b, action, "alice")
            for node in provider.nodes:
                self.assertEqual(web.at(node).refresh(tokens["refresh_token"]).json()["error"], "invalid_grant")
                self.assertEqual(web.userinfo(tokens["access_token"]).status, 401)
        wait_until(lambda: server.logout_tokens, 20, "a logout token")

    def test_a_name_in_another_case_finds_a_grant_that_has_no_record_and_no_session(self):
        def brief(config, _):
            config["session"]["lifetime"] = {"idleTimeout": "5s"}

        provider = oidc.Provider(self.run_, program(), "node", [oidc.client_app("web")], brief, False).start()
        (node,) = provider.nodes
        web = oidc.RelyingParty(provider, "web", node=node)
        self.addCleanup(web.http.close)
        with contextlib.closing(provider.browser(node)) as browser:
            tokens = web.login(browser, scope="openid offline_access")
        wait_until(lambda: not users(node, "show", "alice")["sessions"], 30, "the session expires", every=1)
        node.stop()
        for file in self.run_.dir.rglob("users.db*"):  # as after an upgrade
            file.unlink()
        node.start()
        web.http.close()
        self.assertEqual(users(node, "list")["users"], [])
        tokens = oidc.succeeded(web.refresh(tokens["refresh_token"]))
        self.assertEqual(users(node, "disable", "ALICE")["subject"], "alice")
        self.assertEqual(web.refresh(tokens["refresh_token"]).json()["error"], "invalid_grant")

    def test_it_refuses_logins_and_later_bearer_tokens_also_of_somebody_who_never_logged_in(self):
        provider = MockProvider(self.run_.ports.next())
        self.addCleanup(provider.close)
        realm = provider.realm("corp")
        made = self.make_cluster(
            names="ab", connectors=[realm.connector("corp", ORIGIN, bearerTokens={"enabled": True})]
        )
        made.start()
        self.assertEqual(self.browser(made).open("/echo").status, 200)
        known = {"Authorization": f"Bearer {realm.token(sub='ROBOT')}"}
        self.assertEqual(
            [self.browser(made, node).get("/echo", headers=known).status for node in made.nodes], [200] * 2
        )
        self.assertIn("name the connector (--connector NAME)", kith(made.a, "users", "disable", "Robot").stderr)
        self.assertIn("no connector", kith(made.a, "users", "disable", "Robot", "--connector", "nothing").stderr)
        wait_until(lambda: users(made.a, "disable", "alice")["confirmed"], 20, "b confirms")
        self.assertTrue(users(made.a, "disable", "Robot", "--connector", "corp")["disabled_by"][0]["by_name"])
        for node in made.nodes:
            browser = self.browser(made, node)
            headers = [{"Authorization": f"Bearer {realm.token(sub=name)}"} for name in ("alice", "Robot", "other")]
            self.assertEqual([browser.get("/echo", headers=one).status for one in headers], [401, 401, 200])
            self.assertEqual(browser.get("/echo", headers=known).status, 401)
            page = browser.open("/echo")
            self.assertEqual((page.status, DISABLED in page.text), (403, True))
        self.assertEqual([one["subject"] for one in users(made.b, "list")["users"]], ["alice", "robot"])

    @real_timers
    def test_a_region_that_was_cut_off_ends_what_it_made_meanwhile_for_good(self):
        regions = Regions(self.run_, ("eu1", "us1"))
        self.addCleanup(regions.close)
        made = self.make_cluster(names=("eu1", "us1"), customize=regions.customize).start()
        self.login(made, made.eu1)
        settle(*made.nodes)
        regions.cut_off()
        answer = users(made.eu1, "disable", "alice")
        self.assertEqual((answer["confirmed"], answer["waiting_for"]), (False, ["us1"]))
        late = self.login(made, made.us1)
        talk = self.talk(late, made.us1)
        regions.repair()
        wait_until(lambda: users(made.us1, "show", "alice")["status"] == "disabled", 60, "the disable arrives")
        self.assert_cut(talk)
        self.assert_barred(made)
        wait_until(lambda: users(made.eu1, "disable", "alice")["confirmed"], 30, "us1 confirms")
        users(made.eu1, "enable", "alice")
        self.assert_unknown(late, made.us1)

    @real_timers
    def test_a_bar_on_an_address_ends_the_login_at_a_region_that_was_cut_off(self):
        regions = Regions(self.run_, ("eu1", "us1"))
        self.addCleanup(regions.close)
        made = self.make_cluster(names=("eu1", "us1"), customize=regions.customize).start()
        regions.cut_off()
        self.assertFalse(users(made.eu1, "disable", "alice@example.test", "--connector", "local")["confirmed"])
        late = self.login(made, made.us1)
        time.sleep(1)  # a bar that arrives sooner counts as in time
        regions.repair()
        wait_until(lambda: not users(made.us1, "show", "alice")["sessions"], 60, "the session ends")
        self.assert_unknown(late, made.us1)

    def test_the_api_searches_pages_and_records_the_change(self):
        made = self.make_cluster(names="a", customize=with_master_key).start()
        for user in ("bob", "alice"):
            self.login(made, user=user)
        api = Api(made.a.http_port)

        def names(query):
            return [one["username"] for one in api.get(f"/users?{query}")["users"]]

        self.assertEqual(
            [names(query) for query in ("", "search=LIC", "search=connector")], [["alice", "bob"], ["alice"], []]
        )
        self.assertEqual([names("limit=1&offset=1"), names("offset=9"), names("search=%22")], [["bob"], [], []])
        (bob,) = api.get("/users?search=bob")["users"]
        self.assertTrue(api.call("POST", f"/users/{bob['id']}/disable")["confirmed"])
        self.assertEqual([names("status=disabled"), names("status=active")], [["bob"], ["alice"]])
        self.assertIn(bob["id"], json.dumps(api.get("/audit/log?kind=change")))
        for method, path, status in (
            ("GET", "/users?limit=0", 400),
            ("GET", "/users?status=asleep", 400),
            ("GET", "/users/nobody", 404),
            ("POST", "/users/nobody/enable", 404),
            ("POST", f"/users/{'x' * 2000}/disable?connector=local", 400),
        ):
            self.assertEqual(api.send(method, path).status, status, path)


class Damage(UsersTest):
    def start(self, names, customize=None):
        made = self.make_cluster(names=names, customize=customize).start()
        self.login(made)
        wait_until(lambda: users(made.a, "disable", "alice")["confirmed"], 20, "all confirm")
        return made

    def damage(self, node, name):
        node.stop()
        file = self.run_.dir / "data" / f"{node.name}.db.state" / name
        self.assertNotIn(b"alice", file.read_bytes())
        file.write_bytes(b"damaged" * 1000)
        node.start()

    def test_a_node_alone_refuses_logins_until_the_loss_is_accepted(self):
        made = self.start("a", lambda config, _node: alone(config))
        for name in ("users.db", "users-key"):
            self.assert_barred(made)
            self.damage(made.a, name)
            self.assertEqual(self.attempt(made, made.a, "bob").status, 503)
            self.assertIn("accept-loss", kith(made.a, "status").stdout)
            self.assertEqual(kith(made.a, "admin", "storage", "accept-loss").returncode, 0)
            self.login(made, user="bob")
            users(made.a, "disable", "alice", "--connector", "local")

    def test_a_member_makes_up_for_it(self):
        made = self.start("ab")
        self.damage(made.b, "users.db")
        wait_until(lambda: self.attempt(made, made.b, "bob").status == 200, 20, "b takes logins")
        self.assert_barred(made)

    def test_a_backup_brings_records_and_statuses_back(self):
        made, file = self.start("a", with_master_key), self.run_.dir / "saved.db"
        before = users(made.a, "list")
        self.assertEqual(kith(made.a, "backup", file).returncode, 0)
        made.kill()
        shutil.rmtree(self.run_.dir / "data")
        made.start()
        restored = json.loads(kith(made.a, "restore", file, "-o", "json").stdout)["restored"]
        self.assertEqual([restored[part] for part in ("users", "user_statuses")], [1, 1])
        self.assertEqual(users(made.a, "list"), before)
        self.assert_barred(made)


def person(uid):
    names = {"uid": [uid], "cn": [uid], "sn": ["Lee"], "userPassword": [ldap.ssha(PASSWORD)]}
    return {"objectClass": ["inetOrgPerson"], **names}


class AtSlapd(LdapTest):
    names = "ab"

    @classmethod
    def prepare(cls):
        people = {user_dn(uid): person(uid) for uid in ("ann", "bob", "cy", "jürgen", "dan")}
        cls.slapd = ldap.Slapd(cls.run_, "slapd", {**containers(), **people}, writable=True).start()
        cls.key = saml.KeyPair(cls.run_, "idp")

    @classmethod
    def customize(cls, config, node):
        account = {"serviceAccountUsername": f"cn=root,{BASE}", "serviceAccountPassword": "root"}
        config["connectors"] = [{"name": "local", "type": "ldap", "url": cls.slapd.url, "baseDN": BASE, **account}]
        config["ldapProvider"] = provider_block(cls.ldap_port[node.name], connector="local", refreshInterval="1s")
        config["samlProvider"], config["oidcProvider"] = saml_block(cls.key), {"discovery": {"issuer": ORIGIN}}
        config["apps"].append(service_provider("wiki", nameID={"format": "persistent"}))
        config["apps"].append(oidc.client_app("web", credentials={"secrets": ["<app-secret>"]}))

    def attempt(self, uid):
        return self.browser(self.cluster, self.cluster.a).login("/echo", uid, PASSWORD).status


class AnotherIdAttribute(AtSlapd):
    names = "a"
    id_attribute = "entryUUID"

    @classmethod
    def customize(cls, config, node):
        super().customize(config, node)
        config["connectors"][0]["idAttribute"] = cls.id_attribute

    def test_a_disabled_user_stays_so_under_a_new_name(self):
        self.assertEqual(self.attempt("dan"), 200)
        users(self.cluster.a, "disable", "dan")
        self.slapd.modify(f"dn: {user_dn('dan')}\nchangetype: modrdn\nnewrdn: uid=ned\ndeleteoldrdn: 1\n")
        self.assertEqual(self.attempt("ned"), 403)
        type(self).id_attribute = "cn"
        self.cluster.a.stop()
        self.cluster.a.start()
        self.assertEqual([self.attempt(uid) for uid in ("ned", "cy")], [403, 200])


class Subjects(AtSlapd):
    def entry_uuid(self, uid, node):
        with contextlib.closing(self.client(node)) as client:
            entries = client.search(USERS, equal("uid", uid), "entryUUID").entries
        return entries.get(user_dn(uid), {}).get("entryUUID")

    def issued(self, uid, node):
        """What applications know the user by: a header, `sub` and the NameID."""
        browser = self.browser(self.cluster, getattr(self.cluster, node))
        header = seen_headers(browser.login("/echo", uid, PASSWORD))["x-user"]
        request = {"client_id": "web", "response_type": "code", "scope": "openid", "redirect_uri": oidc.CALLBACK}
        code = oidc.result_of(browser.get("/oauth2/auth?" + oidc.form(request)))["code"]
        form = {"grant_type": "authorization_code", "code": code, "redirect_uri": oidc.CALLBACK}
        tokens = browser.request("POST", "/oauth2/token", form, {"Authorization": oidc.basic("web", SECRET)})
        response = saml.Message(browser.get(saml.redirect_url(SSO, saml.message("AuthnRequest", "urn:wiki"))))
        return header, oidc.claims_of(oidc.succeeded(tokens)["id_token"])["sub"], response.find("saml:NameID").text

    def test_a_rename_keeps_every_name_and_a_newcomer_gets_none_of_them(self):
        before, uuid = self.issued("ann", "a"), wait_until(lambda: self.entry_uuid("ann", "a"), 20, "the entry")
        self.assertEqual(before[:2], ("ann", "urn:kith:ldap:local|ann"))
        settle(*self.cluster.nodes)
        self.slapd.modify(f"dn: {user_dn('ann')}\nchangetype: modrdn\nnewrdn: uid=lee\ndeleteoldrdn: 1\n")
        self.slapd.modify(ldap.ldif({user_dn("ann"): person("ann")}).replace("\n", "\nchangetype: add\n", 1))
        self.assertEqual(self.issued("lee", "b"), before)
        newcomer = self.issued("ann", "b")
        self.assertEqual(set(newcomer) & set(before), set())
        self.assertEqual(self.issued("ann", "a"), newcomer)
        for node in self.names:
            wait_until(lambda: self.entry_uuid("lee", node) == uuid, 20, "the renamed entry has its entryUUID")
            wait_until(lambda: self.entry_uuid("ann", node) not in (None, uuid), 20, "the newcomer has another")
        refused = kith(self.cluster.b, "users", "disable", "ann")
        self.assertEqual((refused.returncode, "several users go by ann" in refused.stderr), (1, True))

    def test_a_name_is_found_in_any_case_of_any_letter(self):
        self.assertEqual(self.attempt("jürgen"), 200)
        self.assertEqual(
            [one["subject"] for one in users(self.cluster.a, "list", "--search", "JÜR")["users"]], ["jürgen"]
        )
        [warning] = users(self.cluster.a, "disable", "JÜRGEN")["warnings"]
        self.assertRegex(warning, "keep their own sessions.*: wiki, web$")
        self.assertEqual(self.attempt("jürgen"), 403)
        self.assertIn(
            "no user is known", users(self.cluster.a, "disable", "jürgn", "--connector", "local")["warnings"][0]
        )

    def test_a_disabled_user_cannot_bind(self):
        idle = self.client(bound=False)
        self.assertEqual(idle.bind(user_dn("bob"), PASSWORD), 0)
        wait_until(lambda: users(self.cluster.a, "disable", "bob")["confirmed"], 20, "b confirms")
        for node in self.names:
            results = [self.client(node, bound=False).bind(user_dn(uid), PASSWORD) for uid in ("bob", "cy")]
            self.assertEqual(results, [49, 0])
        users(self.cluster.a, "enable", "bob")
        self.assertEqual(idle.search(USERS, equal("uid", "bob")).code, 50)


class Tenants(UsersTest):
    def test_naming_them_changes_no_subject(self):
        provider = MockProvider(self.run_.ports.next())
        self.addCleanup(provider.close)
        realm = provider.realm("corp")
        realm.claims = {"oid": "o-1", "hd": "example.test"}
        made = self.make_cluster(names="a", connectors=[realm.connector("corp", ORIGIN, type="google", idClaim="oid")])
        made.start()
        self.assertEqual(self.browser(made).open("/echo").status, 200)
        made.connectors[0]["tenants"] = "example.test"
        made.a.write_config()
        self.assertEqual(kith(made.a, "reload").returncode, 0)
        self.assertEqual(self.browser(made).open("/echo").status, 200)
        self.assertEqual([one["subject"] for one in users(made.a, "list")["users"]], ["alice"])
        self.assertEqual(users(made.a, "show", "alice")["immutable_id"], "oid+tenant=o-1 example.test")


class NamedIds(SamlTest):
    @classmethod
    def prepare(cls):
        cls.key = saml.KeyPair(cls.run_, "idp")
        cls.idp = cls.make_idp(cls.key)
        provider = MockProvider(cls.run_.ports.next())
        cls.addClassCleanup(provider.close)
        cls.realm = provider.realm("entra")

    @classmethod
    def configure(cls, config):
        by_oid = cls.realm.connector("entra", ORIGIN, idClaim="oid", bearerTokens={"enabled": True})
        config["connectors"] = [saml_connector("corp", cls.idp, idAttribute="employee"), by_oid]
        config["apps"] = [proxy_app(name, cls.upstream.url) for name in ("corp", "entra")]
        config["apps"].append(service_provider("wiki", "corp", nameID={"format": "persistent"}))
        config["samlProvider"] = saml_block(cls.key)

    def by_saml(self, name, employees, name_format=saml.EMAIL):
        browser = self.visitor(self.nodes[:1])
        request = saml.Message(browser.get("/echo/corp"))
        consumer = request.root.attrib["AssertionConsumerServiceURL"]
        claims = {"employee": employees}
        xml, own_id = self.idp.assertion("urn:kith:corp", consumer, request.id, name=name, claims=claims)
        signed = self.key.sign(xml.replace(saml.EMAIL, name_format), own_id)
        form = saml.post_form(self.idp.response(signed, consumer, request.id), request.relay_state)
        return browser, browser.go(browser.post_from_elsewhere(consumer, form))

    def test_a_saml_attribute_tells_people_apart(self):
        logins = (("ann@example.test", "1"), ("lee@example.test", "1"), ("ann@example.test", "2"))
        first, renamed, newcomer = (seen_headers(self.by_saml(name, [one])[1])["x-user"] for name, one in logins)
        self.assertEqual((first, renamed), ("ann@example.test",) * 2)
        self.assertRegex(newcomer, r"^ann@example\.test~[0-9a-f]{12}$")
        self.assertEqual(self.by_saml("bo@example.test", ["3", "4"])[1].status, 403)

    def test_it_makes_a_persistent_name_behind_transient_ones(self):
        names = set()
        for transient in ("_1", "_2"):
            browser, page = self.by_saml(transient, ["7"], TRANSIENT)
            self.assertEqual(seen_headers(page)["x-user"], "7")
            response = saml.Message(browser.get(saml.redirect_url(SSO, saml.message("AuthnRequest", "urn:wiki"))))
            names.add((response.find("saml:NameID").get("Format"), response.find("saml:NameID").text))
        self.assertEqual([name_format for name_format, _ in names], [PERSISTENT])

    def test_a_claim_outlasts_another_sub_and_finds_the_user_of_a_token(self):
        self.realm.claims = {"oid": "o-1", "kith.subject": "forged", "kith.idp": "corp"}
        for self.realm.user in ("pairwise-1", "pairwise-2"):
            self.assertEqual(seen_headers(self.browser(self.cluster).open("/echo/entra"))["x-user"], "pairwise-1")
        users(self.nodes[0], "disable", "pairwise-1", "--connector", "entra")
        headers = [{"Authorization": f"Bearer {self.realm.token(sub='api', oid=oid)}"} for oid in ("o-1", "o-2", None)]
        statuses = [self.browser(self.cluster).get("/echo/entra", headers=one).status for one in headers]
        self.assertEqual(statuses, [401, 200, 200])
