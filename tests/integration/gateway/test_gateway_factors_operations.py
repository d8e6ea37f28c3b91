"""Second factors where they meet other features: providers, outages, links, backups, regions and the configuration."""

import json
import re
import time

import test_identity_recheck as recheck
from factors_scene import ASKS, ENROLLS, MFA, SCRIPT, WithFactors, demanding
from harness import config_keys, ldap, oidc
from harness.admin import MASTER_KEY, Api
from harness.cluster import PASSWORD, local_users, password_hash
from harness.factors import LOGIN_HOST, SECURITY, FactorBrowser, Passkey, heading, shown_secrets, totp
from harness.process import run_tool, wait_until
from harness.regions import Regions
from harness.settle import control
from harness.testing import ProcessTest, program, seen_headers
from ldap_scene import user_dn

NEEDS_LINK = "You need an enrollment link"
FALLBACK = "urn:kith:acr:passkey-fallback"
NEW_PASSWORD = {"password": PASSWORD, "again": PASSWORD}
SCIM_TOKEN = "scim-token-0123456789abcdef"


class AtAProvider(WithFactors, recheck.OpenId):
    layout = "node"

    def begin(self, name, path="/echo"):
        self.realm.user, browser = name, self.browser()
        page = browser.open(path)
        return browser, browser.click(page, "Continue without a passkey") if heading(page) == "Sign in" else page


class WithScim(AtAProvider):
    second_factor = {"passkeyLogin": True}

    @classmethod
    def connector(cls):
        more = {"scim": {"token": SCIM_TOKEN}, "passwordChangeEndsLogins": True, "frontchannelLogoutPath": "/frame"}
        return {**super().connector(), **more}

    @classmethod
    def customize(cls, config, node):
        super().customize(config, node)
        cls.receive_signals(config)

    def scim(self, method, path, body=None):
        reply = Api(self.provider.port, SCIM_TOKEN).send(method, f"//.kith/scim/corp/v2/Users{path}", body)
        self.assertLess(reply.status, 300, reply.body)
        return json.loads(reply.body or "{}")

    def link(self, name, passkey):
        """A usual login, after which the passkey is enough."""
        browser, page = self.begin(name)
        self.assert_in(browser.present(page, passkey))
        self.until(lambda: self.by_passkey(passkey)[1].status == 200, "the user is linked")

    def test_the_factor_outlasts_refreshes_and_the_provider_hears_of_no_demand(self):
        user = self.enroll("refreshed")
        self.assertNotIn("acr_values", self.realm.seen("auth")[-1])
        self.use_until_refreshed(lambda: self.status(user, "/echo/admin") == 200)

    def test_a_provider_cannot_state_the_factor(self):
        self.realm.claims.update({"kith.factor": ["9999999999999", "mfa"], "acr": MFA})
        user = self.begin("boaster")[0]
        self.use_until_refreshed(lambda: (self.status(user), self.status(user, "/echo/admin")) == (200, 401))

    def test_the_first_factor_needs_a_fresh_login(self):
        self.realm.claims["auth_time"] = 1_700_000_000
        browser = self.begin("stale")[0]
        browser.click(browser.open(SECURITY), "Continue without a passkey")
        self.assertIn("login", self.realm.seen("auth")[-1]["prompt"].split())

    def test_a_passkey_alone_is_enough_while_scim_has_the_user(self):
        passkey, scim = self.with_passkey("joiner"), Api(self.provider.port, SCIM_TOKEN)
        self.assert_refused(self.by_passkey(passkey)[1], 403, "usual way")
        made = scim.call("POST", "//.kith/scim/corp/v2/Users", {"userName": "joiner"})
        self.assert_refused(self.by_passkey(passkey)[1], 403, "usual way")
        self.link("joiner", passkey)
        self.assert_in(self.by_passkey(passkey, "/echo/staff")[1])
        scim.send("DELETE", f"//.kith/scim/corp/v2/Users/{made['id']}")
        self.assertEqual(self.by_passkey(passkey)[1].status, 403)

    def test_a_leavers_passkey_does_not_open_the_account_of_the_next_holder_of_the_name(self):
        self.realm.claims["auth_time"] = int(time.time()) - 60
        for name, is_deleted in (("deleted", True), ("handed-over", False)):
            with self.subTest(name):
                user, passkey = self.scim("POST", "", {"userName": name, "externalId": "1"}), self.with_passkey(name)
                self.link(name, passkey)
                path, newcomer = f"/{user['id']}", {"userName": name, "externalId": "2", "active": True}
                if is_deleted:
                    self.scim("DELETE", path)
                    self.scim("POST", "", newcomer)
                else:
                    self.scim("PUT", path, {**user, "active": False})
                    self.scim("PUT", path, newcomer)
                self.assert_refused(self.by_passkey(passkey)[1], 403, "usual way")
                self.begin(name)  # the newcomer, to whom the provider has given the same subject
                self.assert_refused(self.by_passkey(passkey)[1], 403, "usual way")
                self.link(name, passkey)  # a rehire, for whom the provider vouches

    def test_a_passkey_alone_needs_one_usual_login_after_the_signal_of_a_new_password(self):
        self.scim("POST", "", {"userName": "robbed"})
        passkey = self.with_passkey("robbed")
        self.link("robbed", passkey)
        self.signal_new_password("robbed")
        self.assert_refused(self.by_passkey(passkey)[1], 403, "usual way")
        self.link("robbed", passkey)

    def test_a_login_that_waits_at_the_factor_ends_with_its_users_sessions(self):
        def deactivate_and_activate(name):
            user = self.scim("POST", "", {"userName": name, "active": False})["id"]
            self.scim("PUT", f"/{user}", {"userName": name, "active": True})

        acts = {
            "revoked": lambda name: self.provider.command("sessions", "revoke", "--user", name),
            "reset": lambda name: self.users("reset-factors", name),
            "enabled": lambda name: [self.users(verb, name) for verb in ("disable", "enable")],
            "activated": deactivate_and_activate,
            "signaled": lambda name: self.signal("risc/event-type/account-disabled", email=f"{name}@corp.test"),
            "left": lambda name: self.browser().get(f"/frame?sid=sid-{name}"),
        }
        for name, act in acts.items():
            with self.subTest(name):
                self.realm.claims.update(email=f"{name}@corp.test", sid=f"sid-{name}")
                thief, page = self.begin(name, "/echo/admin")
                act(name)
                self.assertEqual(heading(thief.present(page, Passkey(self.run_))), "This sign-in has expired")
                self.enroll(name)


class InAnOutage(AtAProvider):
    @classmethod
    def customize(cls, config, node):
        super().customize(config, node)
        health = {"enabled": True, "interval": "200ms", "customEndpoint": {"endpoint": f"{cls.realm.url}/metadata"}}
        config["connectors"][0].update(name="idp", healthCheck=health)
        for name, age in (("corp", "1h"), ("brief", "1s")):
            fallback = {"passkeyFallback": {"enabled": True, "maxAge": age}}
            config["connectors"].append({"name": name, "type": "continuity", "failover": {"idps": ["idp"]}, **fallback})
        config["apps"][0]["policies"].append({**demanding("/echo/brief"), "authentication": {"idps": ["brief"]}})
        config["llm"] = {"selfService": {"enabled": True, "url": cls.provider.issuer}}

    def test_a_passkey_gives_a_limited_session_until_the_provider_returns(self):
        passkey, barred = self.with_passkey("worker"), self.with_passkey("barred")
        browser, page = self.begin("worker", "/echo/brief")
        self.assert_in(browser.present(page, passkey))
        self.users("disable", "barred")
        self.realm.replies["metadata"] = lambda _: (503, "", {})
        self.until(lambda: "cannot be reached" in self.browser().open("/echo").text, "the outage is noticed")

        self.assertIn("Your account is disabled.", self.by_passkey(barred)[1].text)
        self.until(lambda: "usual way" in self.by_passkey(passkey, "/echo/brief")[1].text, "old claims are refused")
        user, page = self.by_passkey(passkey, "/echo/staff")
        self.assertEqual(seen_headers(page)["x-acr"], FALLBACK)
        tokens = self.party("web").login(user, scope=recheck.OFFLINE)
        self.assertEqual((oidc.claims_of(tokens["id_token"])["acr"], tokens["scope"]), (FALLBACK, "openid groups"))
        for url in ("/.kith/account/api/keys", f"http://127.0.0.1:{self.admin_ports['a']}/admin/api/v1/tokens"):
            self.assertEqual(user.request("POST", url, "{}", SCRIPT).status, 403)
        self.assertEqual(heading(self.by_passkey(passkey, f"{SECURITY}?idp=corp&rd=/echo")[1]), "")

        self.realm.replies.clear()
        self.until(lambda: self.status(user) == 401, "the session ends")
        self.realm.user = "worker"
        self.assertEqual(seen_headers(user.present(user.open("/echo"), passkey))["x-acr"], MFA)


class AfterAnOutage(WithFactors, recheck.Directory):
    layout, names = "node", ["stayer", "leaver"]

    @classmethod
    def customize(cls, config, node):
        super().customize(config, node)
        config["connectors"][0].update(name="dir", healthCheck={"enabled": True, "interval": "200ms"})
        fallback = {"failover": {"idps": ["dir"]}, "passkeyFallback": {"enabled": True}}
        config["connectors"].append({"name": "corp", "type": "continuity", **fallback})

    def test_the_directory_is_asked_about_each_session_of_the_fallback(self):
        passkeys = [self.with_passkey(name) for name in self.names]
        logins = Api(self.admin_ports["a"]).get("/logins?connector=dir&subject=stayer&outcome=login")["entries"]
        self.assertEqual({one["connector"] for one in logins}, {"corp"})
        self.delete("leaver")
        self.slapd.process.stop()
        self.until(lambda: "cannot be reached" in self.browser().open("/echo").text, "the outage is noticed")
        stayer, leaver = (self.by_passkey(passkey)[0] for passkey in passkeys)
        self.assertEqual(self.status(stayer), 200)
        self.slapd.start()
        self.until(lambda: self.status(leaver) == 401, "the leaver's session ends")
        self.assertEqual(self.status(stayer), 200)


class ByLink(WithFactors, recheck.Scene):
    layout = "node"
    second_factor = {"enrollment": "link", "passkeyLogin": True}

    @classmethod
    def prepare(cls):
        pass

    @classmethod
    def connector(cls):
        return {
            "type": "local",
            "enabled": True,
            "users": local_users(["ann", "ben", "cat"]),
            "ownUsers": {"origin": LOGIN_HOST},
        }

    def test_an_invited_user_needs_neither_a_further_link_nor_a_password(self):
        browser, passkey = self.browser(), Passkey(self.run_)
        [url] = re.findall(r"http\S+", self.provider.command("users", "invite", "dora"))
        page = browser.request("POST", url, {"passkey": "1"}, {"Origin": LOGIN_HOST})
        self.assertEqual(heading(browser.step(browser.present(page, passkey))), "Your account is ready")
        self.assertEqual(seen_headers(self.by_passkey(passkey)[1])["x-username"], "dora")

    def accept(self, form, *command):
        """A new browser, and its page after it has sent the form to the link that the command prints."""
        browser = self.browser()
        [url] = re.findall(r"http\S+", self.provider.command("users", *command))
        return browser, browser.follow(browser.request("POST", url, form, {"Origin": LOGIN_HOST}))

    def test_an_invitation_serves_as_the_enrollment_link(self):
        browser, page = self.accept(NEW_PASSWORD, "invite", "emil")
        self.assertEqual(heading(self.begin("emil", "/echo/admin")[1]), NEEDS_LINK)
        self.assertEqual(heading(browser.step(browser.add_app(page)[1], "done")), "Your account is ready")
        self.assertEqual(heading(self.accept(NEW_PASSWORD, "reset-password", "emil")[1]), ASKS)
        self.assertIn("factors stay", self.users("reset-password", "emil")["warnings"][0])

    def test_whose_device_makes_no_passkey_goes_back_to_a_password_once(self):
        browser, page = self.accept({"passkey": "1"}, "invite", "fred")
        form = browser.click(page, "Cancel")
        self.assertEqual(heading(form), "Choose how to sign in")
        # A script finds the form by its button.
        self.assertRegex(form.text, r'<form[^>]*><button[^>]* name="passkey" value="1">Use a passkey instead<')
        browser.request("POST", form.url, NEW_PASSWORD, {"Origin": LOGIN_HOST})
        self.assert_in(self.begin("fred")[1])
        self.assertEqual(heading(self.browser().open(form.url)), "Sign in")

    def test_a_user_without_a_password_keeps_a_passkey_and_replaces_a_lost_one(self):
        browser, page = self.accept({"passkey": "1"}, "invite", "gus")
        page = browser.present(page, Passkey(self.run_))
        codes, ready = shown_secrets(page), browser.step(page)
        self.assertEqual(heading(self.browser().open(ready.url)), "Sign in")
        page = browser.step(browser.open(LOGIN_HOST + SECURITY), "code", code=codes.pop())
        self.assert_refused(browser.step(page, "remove", id=self.ids(page)[0]), 409, "You have no password")

        browser, page = self.accept({"passkey": "1"}, "reset-password", "gus")
        passkey = Passkey(self.run_)
        page = browser.present(browser.step(page, "code", code=codes.pop()), passkey)
        self.assertEqual((heading(page), len(self.ids(page))), ("Replace a lost passkey", 2))
        self.assert_in(self.by_passkey(passkey)[1])
        self.assertIn("reset-password", self.users("reset-factors", "gus")["warnings"][0])
        self.assertEqual(heading(self.browser().open(ready.url)), "Sign in")

    def test_the_open_page_of_an_invitation_ends_with_a_disable_or_a_reset(self):
        for name, acts in (("hal", ["disable", "enable"]), ("ida", ["reset-factors"])):
            browser, page = self.accept({"passkey": "1"}, "invite", name)
            for act in acts:
                self.users(act, name)
            self.assertEqual(heading(browser.present(page, Passkey(self.run_))), "This sign-in has expired", acts)
            self.assertEqual(self.factors(name, "passkey"), [])

    def test_a_code_from_before_a_reset_brings_no_token(self):
        for name, reset in (("jan", "reset-password"), ("kim", "reset-factors")):
            browser, page = self.accept({"passkey": "1"}, "invite", name)
            passkey = Passkey(self.run_)
            browser.step(browser.present(page, passkey))
            browser, bank = self.by_passkey(passkey)[0], self.party("bank")
            early, late = (bank.authorize(browser)["code"] for _ in range(2))
            self.assertEqual(bank.redeem(early).status, 200)
            self.users(reset, name)
            self.assertEqual(bank.redeem(late).json().get("error"), "invalid_grant", reset)

    def test_a_link_works_for_its_user_and_once_whoever_has_looked_at_it(self):
        self.assertEqual(heading(self.begin("ben", "/echo/admin")[1]), NEEDS_LINK)
        url = self.provider.command("users", "enrollment-link", "ann", "--connector", "corp").strip()
        self.browser().open(url)
        self.assertEqual(heading(self.begin("ben", url)[1]), NEEDS_LINK)
        browser, page = self.begin("ann", url)
        self.assertEqual(heading(browser.add_app(page)[1]), "Your recovery codes")
        another = self.users("reset-factors", "ann")["url"]
        self.assertEqual([heading(self.begin("ann", one)[1]) for one in (url, another)], [NEEDS_LINK, ENROLLS])

    def test_a_link_does_not_come_back_with_its_disabled_user(self):
        earlier = self.users("enrollment-link", "ben", "--connector", "corp")["url"]
        for verb in ("disable", "enable"):
            self.users(verb, "ben", "--connector", "corp")
        self.assertEqual(heading(self.begin("ben", earlier)[1]), NEEDS_LINK)
        self.assertEqual(heading(self.begin("ben", self.users("enrollment-link", "ben")["url"])[1]), ENROLLS)

    def test_the_cache_of_passwords_is_no_way_around_a_new_factor(self):
        client = ldap.Client(self.ldap_ports["a"])
        self.addCleanup(client.close)
        self.assertEqual(client.bind(user_dn("cat"), PASSWORD), 0)
        browser, page = self.begin("cat", self.users("enrollment-link", "cat")["url"])
        browser.add_app(page)
        self.assertEqual(client.bind(user_dn("cat"), PASSWORD), 49)


class Stored(ProcessTest):
    def setUp(self):
        super().setUp()
        self.settings = {"required": True, "origin": LOGIN_HOST}

    def customize(self, config, _):
        config["connectors"][0]["secondFactor"] = self.settings
        config["server"] = {"master_key": MASTER_KEY}
        config["compatibility"] = "0.4"

    def begin(self, node, path="/echo"):
        browser = FactorBrowser(node.cluster.origin, [node.address])
        self.addCleanup(browser.close)
        return browser, browser.login(path, "alice", PASSWORD)

    def command(self, node, *words):
        return run_tool([program(), *words, "-c", node.config_file], env=node.process.env)

    def test_a_backup_has_the_factors_and_their_removals_and_another_host_strands_passkeys(self):
        node = self.make_cluster(names=("a",), customize=self.customize).start().a
        browser, page = self.begin(node)
        passkey = Passkey(self.run_)
        codes = shown_secrets(browser.present(page, passkey))
        files = [self.run_.dir / "before.db", self.run_.dir / "after.db"]
        self.command(node, "backup", files[0])
        browser.step(page, "code", code=codes[0])
        self.command(node, "backup", files[1])
        node.kill()

        node = self.make_cluster(names=("b",), customize=self.customize).start().b
        for file in reversed(files):
            self.command(node, "restore", file)
        browser, page = self.begin(node)
        self.assertEqual(
            [browser.step(page, "code", code=codes[0]).status, browser.present(page, passkey).status], [403, 200]
        )

        self.assertNotIn("passkey", self.command(node, "reload", "--dry-run"))
        del self.settings["origin"]
        node.write_config()
        preview = self.command(node, "reload", "--dry-run")
        self.assertRegex(preview, f"ATTENTION: 1 passkey stops working .* keep {LOGIN_HOST}, ")
        node.kill()
        node.start()
        self.assertIn("passkeys_stranded", json.dumps(Api(node.http_port).get("/status")))
        browser, page = self.begin(node)
        self.assertEqual(seen_headers(browser.step(page, "code", code=codes[1]))["x-user"], "alice")

    def test_a_node_without_a_majority_takes_passkeys_and_no_codes_unless_it_is_told_to(self):
        node, *others = self.make_cluster(customize=self.customize).start().nodes
        browser, page = self.begin(node, SECURITY)
        seed, page = browser.add_app(page)
        codes, passkey = [totp(seed, 1), shown_secrets(page)[0]], Passkey(self.run_)
        browser.present(browser.step(page), passkey)
        for other in others:
            other.kill()
        wait_until(lambda: len(control(node, "/members")["clusters"][0]["members"]) == 1, 30, "the node is alone", 0.2)

        browser, page = self.begin(node)
        for code in codes:
            refusal = browser.step(page, "code", code=code)
            self.assertEqual((refusal.status, heading(refusal)), (503, ASKS))
        self.assertNotRegex(control(node, "/metrics")["text"], r'refused_total{step="second_factor"} [1-9]')
        self.assertEqual(seen_headers(browser.present(page, passkey))["x-user"], "alice")

        self.settings["codesNeedMajority"] = False
        node.write_config()
        self.command(node, "reload")
        for code in codes:
            browser, page = self.begin(node)
            self.assertEqual(seen_headers(browser.step(page, "code", code=code))["x-user"], "alice")

    def test_a_password_alone_enrolls_nothing_after_the_database_was_deleted(self):
        node = self.make_cluster(names=("a",), customize=self.customize).start().a
        browser, page = self.begin(node)
        browser.add_app(page)
        node.kill()
        for file in self.run_.dir.rglob("users.db*"):
            file.unlink()
        node.start()
        self.assertEqual(self.begin(node)[1].status, 503)

    def test_a_public_login_host_sends_no_proof_to_the_machine_of_the_browser(self):
        self.settings["origin"] = "https://login.example.test"
        node = self.make_cluster(names=("a",), customize=self.customize).start().a
        browser = FactorBrowser("http://other.localhost:7777", [node.address])
        self.addCleanup(browser.close)
        page = browser.login("/echo", "alice", PASSWORD)
        self.assertEqual((heading(page), "add_passkey" in page.text), (ENROLLS, False))

    def test_after_a_new_password_a_passkey_alone_needs_one_usual_login(self):
        self.settings["passkeyLogin"] = True
        node, passkey = self.make_cluster(names=("a",), customize=self.customize).start().a, Passkey(self.run_)
        browser, page = self.begin(node)
        browser.present(page, passkey)

        def alone():
            browser.cookies.clear()
            return browser.present(browser.click(browser.open("/echo"), "Sign in with a passkey"), passkey).status

        self.assertEqual(alone(), 200)
        node.cluster.connectors[0]["users"][0]["passwordHash"] = password_hash("another one")
        node.write_config()
        self.command(node, "reload")
        self.assertEqual(alone(), 403)
        browser.present(browser.login("/echo", "alice", "another one"), passkey)
        self.assertEqual(alone(), 200)

    def test_a_password_alone_enrolls_nothing_in_another_region_and_a_reset_reaches_all(self):
        regions = Regions(self.run_, ["eu1", "us1"])
        self.addCleanup(regions.close)

        def customize(config, node):
            self.customize(config, node)
            regions.customize(config, node)

        here, there = self.make_cluster(names=("eu1", "us1"), customize=customize).start().nodes
        browser, page = self.begin(here)
        browser.add_app(page)
        wait_until(lambda: heading(self.begin(there)[1]) == NEEDS_LINK, 30, "the other region knows of it", 0.3)
        browser, page = self.begin(there, self.command(there, "users", "enrollment-link", "alice").strip())
        browser.add_app(page)
        self.assertEqual(heading(self.begin(there)[1]), ASKS)
        self.command(there, "users", "reset-factors", "alice")
        wait_until(lambda: heading(self.begin(here)[1]) == ENROLLS, 30, "the reset has come", 0.3)


class Keys(ProcessTest):
    def test_what_cannot_work_is_reported_with_its_cause(self):
        local = {"name": "corp", "type": "local", "enabled": True, "users": local_users(["a"]), "secondFactor": {}}
        hosted = {"name": "hub", "type": "github", "oauthClientID": "a", "oauthClientSecret": "b"}
        ways = {"name": "ways", "type": "continuity", "failover": {"idps": ["corp"]}}
        app = {"name": "app", "type": "proxy", "routePatterns": ["/"], "upstream": "http://127.0.0.1:9"}
        config = {"connectors": [local, ways], "apps": [{**app, "policies": [demanding("/", {"maxAge": "5m"})]}]}
        self.assertEqual(config_keys.run_changed(self.run_, config, ("validate",)).returncode, 0)
        own = ("connectors", 0, "secondFactor")
        for steps, value, words in (
            ((*own, "origin"), "https://192.0.2.1", "at an IP address"),
            ((*own, "origin"), "http://login.example.test", "over plain HTTP"),
            ((*own, "totp"), False, "leaves no factor"),
            ((*own, "passkeyLogin"), True, "passkeys need origin"),
            (own, None, "needs secondFactor at the connector corp"),
            (("connectors", 1), {**hosted, "secondFactor": {"origin": LOGIN_HOST, "passkeyLogin": True}}, "a leaver"),
            (("connectors", 1, "passkeyFallback"), {"enabled": True}, "healthCheck.enabled"),
            (("pages",), {"language": "it"}, "has no file in pages.translations"),
        ):
            done = config_keys.run_changed(self.run_, config, ("validate",), [(steps, value)])
            self.assertIn(words, done.stdout + done.stderr)
