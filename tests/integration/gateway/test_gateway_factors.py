"""Second factors on three nodes, for the users of a directory. Each request of a browser goes to the next node."""

import concurrent.futures
import copy
import html
import json
import re

import test_identity_recheck as recheck
from factors_scene import ASKS, ENROLLS, MFA, WithFactors
from harness import factors, ldap, oidc, saml
from harness.admin import Api
from harness.cluster import PASSWORD
from harness.factors import SECURITY, Passkey, heading, passkey_options, shown_secrets, totp
from harness.faults import FaultProxy
from harness.regions import loopback
from harness.settle import control, settle
from harness.testing import seen_headers
from ldap_scene import GROUPS, user_dn


class InACluster(WithFactors, recheck.Directory):
    names = (
        "stayer plain coder racer early guesser recoverer half ES256 RS256 EdDSA counted strict other broken".split()
    )
    names += "stepper client asserted beside binder granted manager late loser promoted alone leaver mover".split()
    names += "carrier operator quitter reloader finisher prober bare spender lister fumbler".split()
    second_factor = {"requiredForGroups": ["Wheel"], "passkeyLogin": True}

    def bind(self, name, password, node="b"):
        client = ldap.Client(self.ldap_ports[node])
        self.addCleanup(client.close)
        return client.bind(user_dn(name), password)

    def test_who_has_and_needs_no_factor_logs_in_as_before(self):
        self.assert_in(self.begin("plain")[1])
        self.assertEqual(self.bind("plain", PASSWORD), 0)

    def test_who_has_a_factor_gets_no_session_without_it(self):
        seed = self.enroll("coder").seed
        browser, page = self.begin("coder")
        for step in ("", "done", "totp", "add_totp", "recovery_codes", "add_password", "remove"):
            self.assertEqual(heading(browser.step(page, step)), ASKS)
        self.assertEqual((browser.step(page, "end").status, self.status(browser)), (400, 401))
        seen = seen_headers(browser.step(page, "code", code=totp(seed, 1)))
        self.assertEqual((seen["x-acr"], seen["x-amr"]), (MFA, "pwd,otp,mfa"))

    def test_a_wrong_password_and_a_wrong_code_are_counted_and_right_ones_are_not(self):
        def refused():
            text = "".join(control(node, "/metrics")["text"] for node in self.provider.nodes)
            pattern = r'kith_auth_attempts_refused_total{step="%s"} (\d+)'
            return [sum(map(int, re.findall(pattern % step, text))) for step in ("password", "second_factor")]

        passwords, codes = refused()
        seed = self.enroll("fumbler").seed
        self.assertEqual(self.browser().login("/echo", "fumbler", "wrong").status, 403)
        self.assertEqual(refused(), [passwords + 1, codes])
        browser, page = self.begin("fumbler")
        self.assertEqual(browser.step(page, "code", code=totp(seed, 9)).status, 403)
        self.assert_in(browser.step(page, "code", code=totp(seed, 1)))
        self.assertEqual(refused(), [passwords + 1, codes + 1])

    def test_an_app_counts_only_after_a_first_code_and_gets_the_usual_parameters(self):
        browser, page = self.begin("half", SECURITY)
        page = browser.step(page, "totp")
        self.assertRegex(html.unescape(page.text), r'otpauth://totp/[^?]+:half\?secret=[A-Z2-7]{32}&issuer=[^&"]+"')
        again = browser.step(page, "add_totp", code=totp(*shown_secrets(page), 5))
        self.assert_refused(again, 403, "This code is wrong")
        self.assertEqual((shown_secrets(again), self.factors("half", "totp")), (shown_secrets(page), []))

    def test_one_code_at_all_nodes_at_once_has_one_winner(self):
        user = self.enroll("racer")
        for code in (totp(user.seed, 1), user.codes[0]):
            logins = [self.begin("racer", "/echo", node) for node in self.provider.nodes]
            with concurrent.futures.ThreadPoolExecutor() as pool:
                pages = pool.map(lambda login: login[0].step(login[1], "code", code=code), logins)
            self.assertEqual(sorted(page.status for page in pages), [200, 403, 403])

    def test_the_code_of_an_earlier_step_is_refused_after_a_later_one(self):
        seed = self.enroll("early").seed
        browser, page = self.begin("early")
        self.assert_in(browser.step(page, "code", code=totp(seed, 1)))
        settle(*self.provider.nodes)
        browser, page = self.begin("early")
        for steps in (0, -1, 3):
            self.assert_refused(browser.step(page, "code", code=totp(seed, steps)), 403, "wrong or was used")

    def test_guesses_count_together_at_all_nodes_and_leave_the_recovery_codes(self):
        user = self.enroll("guesser")
        browser, page = self.begin("guesser")
        # Five, and five more if a window ends meanwhile. Three nodes by themselves would allow fifteen.
        statuses = [browser.step(page, "code", code=totp(user.seed, 9)).status for _ in range(14)]
        self.assertEqual((statuses[:5], max(statuses)), ([403] * 5, 429))
        self.assert_in(browser.step(page, "code", code=user.codes[0]))

    def test_a_recovery_code_works_once_however_it_is_typed(self):
        code = self.enroll("recoverer").codes[0]
        browser, page = self.begin("recoverer")
        self.assert_in(browser.step(page, "code", code=code.upper().replace("-", " ")))
        browser, page = self.begin("recoverer")
        self.assert_refused(browser.step(page, "code", code=code), 403, "wrong or was used")
        self.assertEqual(len(self.factors("recoverer", "recovery_code")), 9)

    def test_the_last_recovery_code_brings_new_ones(self):
        for code in self.enroll("spender").codes:
            browser, page = self.begin("spender")
            page = browser.step(page, "code", code=code)
        browser.codes = shown_secrets(page)
        self.assertEqual(len(browser.codes), 10)
        self.assert_in(browser.step(page))
        self.manage(browser)

    def test_passkeys_of_each_algorithm_work_and_each_challenge_once(self):
        for algorithm in factors.KEY_OPTIONS:
            passkey = Passkey(self.run_, algorithm)
            passkey.id = passkey.id.ljust(1023, b"x")
            self.enroll(algorithm, passkey)
            browser, page = self.begin(algorithm)
            self.assertEqual(seen_headers(browser.present(page, passkey))["x-amr"], "pwd,hwk,mfa")
            self.assert_refused(browser.present(page, passkey), 409, "sent already")

    def test_neither_a_counter_nor_a_changed_backup_flag_locks_out(self):
        passkey = self.with_passkey("counted")
        passkey.flags |= factors.SYNCED
        for passkey.counter, is_flagged in ((0, False), (7, False), (7, True), (8, True)):
            browser, page = self.begin("counted")
            self.assert_in(browser.present(page, passkey))
            [stored] = self.factors("counted", "passkey")
            self.assertEqual((stored["may_be_cloned"], stored["synced"]), (is_flagged, True))

    def test_an_assertion_that_is_not_for_this_login_is_refused(self):
        own, others = self.with_passkey("strict"), self.with_passkey("other")
        browser, page = self.begin("strict")
        for change, words in (
            ({"client_data": {"origin": "http://wiki.login.kith.localhost"}}, "another site"),
            ({"client_data": {**own.client_data, "challenge": "AAAA"}}, "another site"),
            ({"client_data": {**own.client_data, "type": "webauthn.create"}}, "another site"),
            ({"client_data": {**own.client_data, "crossOrigin": True}}, "another site"),
            ({"party": "kith.localhost"}, "another site"),
            ({"flags": 0}, "did not verify"),
            ({"file": others.file}, "signature is wrong"),
            ({"handle": others.handle}, "not registered"),
            (vars(others), "not registered"),
        ):
            passkey = copy.copy(own)
            vars(passkey).update(change)
            self.assert_refused(browser.present(page, passkey), 403, words)
        self.assert_in(browser.present(page, own))

    def test_a_malformed_or_oversized_response_gets_a_clear_error(self):
        browser, page = self.begin("broken", SECURITY)
        passkey = Passkey(self.run_)
        good = json.loads(passkey.respond(passkey_options(page)))
        whole = oidc.decode(good["response"]["attestationObject"])
        objects = (
            b"",
            whole[:-1],
            whole + b"\0",
            b"\xa1\0\x5b" + b"\xff" * 8,
            b"\xa1\0" + b"\x81" * 9000,
            b"\xba\xff\xff\xff\xff",
        )
        responses = [
            {**good, "response": {**good["response"], "attestationObject": oidc.encode(one)}} for one in objects
        ]
        for response in (*map(json.dumps, responses), "", "[]", '{"id": 1}'):
            self.assert_refused(browser.step(page, "add_passkey", response=response), 400, "is malformed")
        self.assert_refused(browser.step(page, "add_passkey", response="x" * 40_000), 400, "too large")
        self.assertEqual(browser.step(page, "add_passkey", response="x" * 270_000).status, 413)
        passkey.key[-3] = bytes(32)
        self.assert_refused(browser.present(page, passkey), 400, "not supported")

    def test_a_policy_asks_again_after_its_maximum_age_and_the_session_gets_no_longer(self):
        user = self.enroll("stepper")
        [before] = self.users("show", "stepper")["sessions"]
        self.until(lambda: self.status(user, "/echo/fresh") == 401, "the factor is too old")
        self.assertEqual(self.status(user, "/echo/admin"), 200)
        page = user.step(user.open("/echo/fresh?a=b"), "code", code=totp(user.seed, 1))
        self.assert_in(page)
        self.assertTrue(page.url.endswith("/echo/fresh?a=b"))
        settle(*self.provider.nodes)
        self.assertEqual([one["expires"] for one in self.users("show", "stepper")["sessions"]], [before["expires"]])

    def test_an_openid_client_gets_the_factor_that_it_demands(self):
        web, bank = self.party("web"), self.party("bank")
        first, second = self.begin("client")[0], self.begin("client")[0]
        passkey = self.with_passkey("client")
        self.assertEqual(oidc.result_of(first.open(bank.url(prompt="none")))["error"], "login_required")
        for browser, party, asked, stated in ((first, bank, None, MFA), (second, web, "gold mfa", "mfa")):
            code = oidc.result_of(browser.present(browser.open(party.url(acr_values=asked)), passkey))["code"]
            claims = oidc.claims_of(party.redeem(code).json()["id_token"])
            self.assertEqual((claims["acr"], claims["amr"]), (stated, ["pwd", "hwk", "mfa"]))

    def test_a_saml_application_gets_the_factor_that_it_demands(self):
        browser = self.begin("asserted")[0]
        passkey = self.with_passkey("asserted")
        response = saml.Message(browser.present(browser.open("/go/payroll"), passkey))
        self.assertEqual(response.find("saml:AuthnContextClassRef").text, MFA)

    def test_forward_auth_allows_nothing_before_the_factor(self):
        browser = self.begin("beside")[0]
        passkey = self.with_passkey("beside")
        asked = {"X-Forwarded-Host": browser.origin[7:], "X-Forwarded-Uri": "/beside", "X-Forwarded-Method": "GET"}
        self.assertEqual(browser.get("/.kith/auth", headers=asked).status, 302)
        browser.present(browser.open("/oauth2/start?rd=/beside"), passkey)
        self.assertEqual(browser.get("/.kith/auth", headers=asked).status, 200)

    def test_the_dashboard_asks_for_it_on_its_own_listener(self):
        passkey = self.with_passkey("operator")
        api = f"http://127.0.0.1:{self.admin_ports['c']}/admin/api/v1"
        browser, page = self.begin("operator", f"{api}/auth/login")
        self.assertEqual(self.status(browser, f"{api}/auth/me"), 401)
        browser.present(page, passkey)
        self.assertEqual(browser.get(f"{api}/users/operator").json()["role"], "admin")

    def test_a_bind_takes_a_code_or_an_application_password(self):
        user = self.enroll("binder")
        with_code = f"{PASSWORD};{totp(user.seed, 1)}"
        self.assertEqual([self.bind("binder", one) for one in (PASSWORD, "x" + with_code, with_code)], [49, 49, 0])
        self.assertEqual(self.bind("binder", with_code, "c"), 49)
        page = user.step(self.manage(user), "add_password")
        [password] = shown_secrets(page)
        self.assertEqual([self.bind(name, password) for name in ("binder", "binder", "plain")], [0, 0, 49])
        self.assertEqual(self.browser().login("/echo", "binder", password).status, 403)
        page = user.step(page)
        user.step(page, "remove", id=self.ids(page)[-1])
        self.assertEqual(self.bind("binder", password), 49)

    def test_a_right_password_without_the_factor_is_refused_and_limited_as_a_wrong_one(self):
        wrong_code = totp(self.enroll("prober").seed, 9)
        browser, page = self.begin("prober")
        self.until(lambda: browser.step(page, "code", code=wrong_code).status == 429, "the codes are locked")
        self.assertEqual([self.bind("prober", f"{one};{wrong_code}") for one in (PASSWORD, "wrong")], [49, 49])
        self.enroll("bare")
        # Ten a minute, and ten more if a minute ends meanwhile.
        self.assertEqual(
            *(
                {self.bind(name, password) for _ in range(22)}
                for name, password in (("bare", PASSWORD), ("prober", "x"))
            )
        )

    def test_the_password_grant_does_likewise(self):
        user, party = self.enroll("granted"), self.party("cli")
        [password] = shown_secrets(user.step(self.manage(user), "add_password"))

        def methods(password):
            tokens = party.token("password", username="granted", password=password, scope="openid").json()
            return tokens.get("error") or oidc.claims_of(tokens["id_token"])["amr"]

        self.assertEqual(methods(PASSWORD), "invalid_grant")
        self.assertEqual(methods(f"{PASSWORD};{totp(user.seed, 1)}"), ["pwd", "otp", "mfa"])
        self.assertEqual(methods(password), ["pwd"])
        for action in ("disable", "enable"):
            self.users(action, "granted")
            self.assertEqual(methods(password), "invalid_grant")

    def test_changing_factors_needs_one_and_the_last_takes_the_codes_along(self):
        weak = self.begin("manager")[0]
        user = self.enroll("manager")
        page = user.present(self.manage(user), Passkey(self.run_), "<i>key</i>")
        self.assertIn("&lt;i&gt;key", user.get("/.kith/account").text)
        self.assert_refused(weak.step(weak.open(SECURITY), "remove", id=self.ids(page)[0]), 403, "Confirm that")
        for factor in self.ids(page):
            page = user.step(page, "remove", id=factor)
        self.assertEqual(self.factors("manager", "recovery_code"), [])
        self.assert_in(self.begin("manager")[1])

    def test_an_open_page_enrolls_nothing_once_there_is_a_factor(self):
        browser, page = self.begin("late", SECURITY)
        self.enroll("late")
        self.assert_refused(browser.present(page, Passkey(self.run_)), 403, "Confirm that")

    def test_a_reload_repeats_no_action(self):
        user = self.enroll("reloader")
        page = self.manage(user)
        first, again = (user.step(page, "add_password") for _ in range(2))
        self.assertEqual(shown_secrets(again), shown_secrets(first))
        user.step(again)
        self.assertEqual(heading(user.step(page, "add_password")), ASKS)
        self.assertEqual(len(self.factors("reloader", "application_password")), 1)

    def test_the_form_that_goes_back_to_an_apps_host_changes_no_factor(self):
        user = self.enroll("finisher")
        action, _, fields = self.manage(user).form()
        user.step(user.request("POST", action, {**fields, "step": "done"}), "add_password")
        self.assertEqual(self.factors("finisher", "application_password"), [])

    def test_signing_out_ends_an_open_security_page(self):
        user = self.enroll("quitter")
        page = self.manage(user)
        user.get("/.kith/account/sign-out", headers={"Sec-Fetch-Site": "same-origin"})
        settle(*self.provider.nodes)
        self.assertEqual(user.step(page, "recovery_codes").status, 400)

    def test_a_login_ends_only_in_its_own_browser_and_at_a_known_host(self):
        passkey = self.with_passkey("carrier")
        began, page = self.begin("carrier")
        another = self.browser()
        self.assertEqual(
            (another.present(page, passkey).status, self.status(another), self.status(began)), (400, 401, 401)
        )
        stranger = self.browser()
        stranger.origin = "http://unknown.example.test"
        self.assertIn("do not work at this address", stranger.login("/echo", "carrier", PASSWORD).text)

    def test_a_reset_ends_what_came_of_the_lost_factor(self):
        user = self.enroll("loser")
        tokens = self.party("web").login(user, scope=recheck.OFFLINE)
        self.assertTrue(self.users("reset-factors", "loser")["confirmed"])
        self.assertEqual((self.status(user), self.party("web").refresh(tokens["refresh_token"]).status), (401, 400))
        self.assertEqual(heading(user.login("/echo/admin", "loser", PASSWORD)), ENROLLS)
        entries = Api(self.admin_ports["a"]).get("/audit/log?kind=change&search=corp:loser")["entries"]
        self.assertLessEqual({"factor.added", "factor.reset"}, {entry["action"] for entry in entries})

    def test_a_user_no_longer_holds_what_a_reset_has_ended(self):
        def held():
            settle(*self.provider.nodes)
            shown = self.users("show", "lister")
            return len(shown["sessions"]), len(shown["grants"])

        self.party("web").login(self.enroll("lister"), scope=recheck.OFFLINE)
        self.assertEqual(held(), (1, 1))
        self.assertTrue(self.users("reset-factors", "lister")["confirmed"])
        self.assertEqual(held(), (0, 0))
        self.party("web").login(self.enroll("lister"), scope=recheck.OFFLINE)
        self.assertEqual(held(), (1, 1))

    def test_who_joins_a_group_needs_a_factor_from_then_on(self):
        browser = self.begin("promoted")[0]
        tokens = self.party("web").login(browser, scope=recheck.OFFLINE)
        group = f"objectClass: groupOfNames\ncn: wheel\nmember: {user_dn('promoted')}\n"
        self.slapd.modify(f"dn: cn=wheel,{GROUPS}\nchangetype: add\n{group}")
        self.until(lambda: self.status(browser) == 401, "the session ends")
        self.assertEqual(self.party("web").refresh(tokens["refresh_token"]).status, 400)
        self.assertEqual((heading(self.begin("promoted")[1]), self.bind("promoted", PASSWORD)), (ENROLLS, 49))
        user = self.enroll("promoted")
        page = self.manage(user)
        self.assert_refused(user.step(page, "remove", id=self.ids(page)[0]), 409, "needs a second factor")

    def test_a_passkey_alone_logs_in_with_present_claims_if_it_verifies_the_user(self):
        passkey = self.with_passkey("mover")
        self.change(f"cn=staff,{GROUPS}", "delete", "member", user_dn("mover"))
        browser, page = self.by_passkey(passkey, "/echo/admin")
        self.assertEqual((seen_headers(page)["x-sub"], seen_headers(page)["x-amr"]), ("mover", "hwk,mfa"))
        self.assertEqual(self.status(browser, "/echo/staff"), 403)
        passkey.flags = factors.PRESENT
        self.assert_refused(self.by_passkey(passkey)[1], 403, "did not verify")

    def test_a_passkey_lets_in_neither_a_leaver_nor_a_disabled_user(self):
        passkeys = [self.with_passkey("leaver"), self.with_passkey("alone")]
        self.delete("leaver")
        self.users("disable", "alone")
        for passkey in passkeys:
            self.assertIn("Your account is disabled.", self.by_passkey(passkey)[1].text)


class WithLocalSessions(WithFactors, recheck.Directory):
    """The links are slow, so no node learns of a code's use from the user's record in time."""

    names = ["stayer", "racer"]
    test_one_code_at_all_nodes_at_once_has_one_winner = InACluster.test_one_code_at_all_nodes_at_once_has_one_winner

    @classmethod
    def customize(cls, config, node):
        super().customize(config, node)
        del config["http"]["routing"], config["session"]["store"]
        proxy = FaultProxy(cls.run_.ports.next(), node.data_port)
        cls.addClassCleanup(proxy.close)
        proxy.delay = 0.1
        config["clusters"][0]["addresses"]["advertise"] = {"membership": node.membership, "data": loopback(proxy.port)}

    def browser(self, *nodes):
        return super().browser(*(nodes or self.provider.nodes[:1]))
