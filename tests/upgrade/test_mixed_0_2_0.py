"""Nodes of release 0.2.0 and of today form one cluster, and each takes over from the other. Needs KITH_0_2_0_BIN."""

import os
import shutil
import subprocess
import time
import unittest

from harness import mcp, oidc, saml
from harness.admin import MASTER_KEY
from harness.cluster import new_psk
from harness.model_provider import Answer
from harness.process import run_tool, wait_until
from harness.testing import ProcessTest, program
from harness.tiers import heavy
from kept_0_2_0 import ALICE, KeptFiles, KeptState, as_far_as
from scene_0_2_0 import PASSWORD, Node, Scene, join, recorded, released_program
from use_0_2_0 import cookies_of, succeeded, use, write_rows

INVALID_CREDENTIALS = 49


def with_the_release(case):
    skips = unittest.skipUnless(released_program(), "KITH_0_2_0_BIN names no program")
    return heavy("needs the program of the release")(skips(case))


@with_the_release
class TodayJoinsRelease020(KeptState, unittest.TestCase):
    @classmethod
    def take_over(cls, scene):
        return join(Node(scene, released_program(), with_state=True).start(), program()), recorded("left.json")


@with_the_release
class Release020JoinsToday(KeptState, unittest.TestCase):
    @classmethod
    def take_over(cls, scene):
        return join(Node(scene, program(), with_state=True).start(), released_program()), recorded("left.json")


@with_the_release
class TodayAfterACrashOfRelease020(KeptFiles, unittest.TestCase):
    """The databases then have write-ahead logs, which the fixture has not."""

    @classmethod
    def take_over(cls, scene):
        node = Node(scene, released_program()).start()
        left = use(node)
        node.login("bob")  # it waits for the journal, which then has all that came before
        time.sleep(2.5)  # the release saves its spending once a second, also what it has reported
        node.process.kill()
        return node.start(program()), left


@with_the_release
class AHotRestartFromRelease020(KeptFiles, unittest.TestCase):
    @classmethod
    def take_over(cls, scene):
        installed, incoming = scene.run.path("kith"), scene.run.path("kith.new")
        shutil.copy(released_program(), installed)
        node = Node(scene, installed, with_state=True).start()
        shutil.copy(program(), incoming)
        incoming.replace(installed)
        done = node.command("restart")
        assert done.returncode == 0, done.stderr
        assert os.readlink(f"/proc/{node.process.pid}/exe") == str(installed)
        return node, recorded("left.json")


@with_the_release
class BackToRelease020(KeptFiles, unittest.TestCase):
    @classmethod
    def take_over(cls, scene):
        node = Node(scene, program()).start()
        left = use(node)
        assert node.process.stop() == 0, node.process.tail()
        return node.start(released_program()), left

    def assert_as_before(self, known, found, message=None):
        """Here it is the release that answers, without the fields that were added since."""
        self.assertEqual(found, as_far_as(found, known), message)


@with_the_release
class BesideRelease020(unittest.TestCase):
    """In each test, each node begins something that the other goes on with."""

    @classmethod
    def setUpClass(cls):
        cls.scene = cls.enterClassContext(Scene())
        cls.run_ = cls.scene.run
        cls.old = Node(cls.scene, released_program()).start()
        cls.new = join(cls.old, program())
        cls.keys = write_rows(cls.old.admin)
        cls.directions = (cls.old, cls.new), (cls.new, cls.old)

    def test_keys_deactivations_and_long_rows(self):
        for first, second in self.directions:
            key = first.admin.call("POST", "/auth-keys", {"name": "shared", "user_path": "/team"})
            self.assertEqual((key["confirmed"], second.call_model(key["value"]).status), (True, 200))
            self.assertTrue(second.admin.call("POST", f"/auth-keys/{key['id']}/deactivate")["confirmed"])
            self.assertEqual(first.call_model(key["value"]).status, 401)
            row = {"type": "system_prompt", "config": {"content": first.name * 60_000}}  # it travels in pieces
            first.admin.call("PUT", "/guardrails/long", row)
            # Today's node has more kinds of rows.
            wait_until(
                lambda: self.old.admin.digests().items() <= self.new.admin.digests().items(), 20, "equal digests"
            )
            self.assertEqual(second.admin.get("/guardrails/long")["config"]["content"], row["config"]["content"])

    def test_one_limit_one_budget_and_one_sum_of_usage(self):
        self.new.admin.call("PUT", "/budgets/team/counted/daily", {"amount": 5})
        wish = {"name": "counted", "user_path": "/team/counted", "rate_limits": {"requests_per_day": 6}}
        key = self.new.admin.call("POST", "/auth-keys", wish)["value"]
        statuses = [node.call_model(key).status for node in (self.old, self.new) * 4]
        self.assertEqual(statuses, [200] * 6 + [429] * 2)
        for node in (self.old, self.new):

            def usage(node=node):
                return node.admin.get("/usage/summary?user_path=/team/counted")

            def spent(node=node):
                return {one["id"]: one["spent"] for one in node.admin.get("/budgets/status")}["/team/counted/daily"]

            wait_until(lambda: usage()["total_requests"] == 6, 20, usage)
            self.assertGreater(usage()["total_cost"], 0)
            wait_until(lambda: abs(spent() - usage()["total_cost"]) < 1e-9, 20, lambda: (spent(), usage()))

    def test_cached_responses_and_stored_ones_in_pieces(self):
        for first, second in self.directions:
            cached = succeeded(first.call_model(self.keys["cached"], first.name))
            hit = second.call_model(self.keys["cached"], first.name)
            self.assertEqual((hit.headers["X-Cache"], hit.json()), ("HIT (exact)", cached))
            stored = succeeded(first.call_model(self.keys["live"], "long " * 30_000, dialect="responses"))
            self.assertEqual(succeeded(second.stored_response(self.keys["live"], stored["id"])), stored)

    def test_an_open_circuit_breaker(self):
        models = self.scene.models
        models.default = lambda seen: Answer(status=500)
        resilience = {"retry": {"max_retries": 0}, "circuit_breaker": {"failure_threshold": 1, "timeout": "1h"}}
        for first, second in self.directions:
            name = f"failing-{first.name}"
            first.admin.call("PUT", f"/providers/{name}", models.config("vllm", models=["m"], resilience=resilience))
            models.requests.clear()
            first.call_model(MASTER_KEY, model=f"{name}/m")
            self.assertEqual(len(models.requests), 1)
            refusal = second.call_model(MASTER_KEY, model=f"{name}/m")
            self.assertEqual((refusal.status, len(models.requests)), (503, 1))

    def test_codes_tokens_and_their_revocation(self):
        for first, second in self.directions:
            code = first.client().authorize(first.browser())["code"]
            tokens = oidc.succeeded(second.client().redeem(code))
            oidc.verified(tokens["id_token"], first.client().jwks())
            renewed = oidc.succeeded(first.client().refresh(tokens["refresh_token"]))
            self.assertTrue(second.client().introspect(renewed["access_token"])["active"])
            second.client().post("/oauth2/revoke", token=renewed["refresh_token"])
            self.assertFalse(first.client().introspect(renewed["access_token"])["active"])

    def test_sessions_and_saml_logouts(self):
        for first, second in self.directions:
            cookies = cookies_of(first.login("alice", "/echo/portal/first"))
            self.assertEqual(second.who(cookies), ALICE)
            travel, browser = first.saml_login(cookies, "travel"), second.browser(cookies)
            first.saml_login(cookies, "payroll")
            request = second.saml_logout(browser, "travel", travel)
            response = first.confirm_saml_logout(browser.route(first.address), "payroll", request.id)
            self.assertEqual((response.url, response.statuses()), ("https://travel.test/slo", ["Success"]))
            wait_until(lambda: (first.who(cookies), second.who(cookies)) == (None, None), 10, "the session's end")

    def test_a_posted_saml_logout_that_the_other_finishes_does_not_visit_its_own_app(self):
        for first, second in self.directions:
            cookies = cookies_of(first.login("alice", "/echo/portal/first"))
            self.assertEqual(second.who(cookies), ALICE)
            onward = first.post_saml_logout("travel", first.saml_login(cookies, "travel")).header("Location")
            browser = second.browser(cookies)
            response = saml.Message(oidc.follow(browser, browser.get(onward)))
            self.assertEqual((response.name, response.statuses()), ("LogoutResponse", ["Success"]))
            wait_until(lambda: (first.who(cookies), second.who(cookies)) == (None, None), 10, "the session's end")

    def test_a_saml_logout_of_the_releases_login_can_be_repeated(self):
        cookies = cookies_of(self.old.login("alice", "/echo/portal/first"))
        travel = self.old.saml_login(cookies, "travel")
        self.new.post_saml_logout("travel", travel)
        self.assertEqual(self.new.who(cookies), ALICE)
        self.assertEqual(self.new.saml_logout(self.new.browser(), "travel", travel).statuses(), ["Success"])
        wait_until(lambda: self.new.who(cookies) is None, 10, "the session's end")

    def test_a_saml_logout_ends_the_session_that_the_release_has_put_in_place_of_the_named_one(self):
        browser = self.new.login("alice", "/echo/portal/first")
        earlier = self.new.saml_login(cookies_of(browser), "travel")
        demand = saml.message("AuthnRequest", "urn:travel", ForceAuthn="true", IssueInstant=self.old.saml_instant())
        browser.route(self.old.address).login(
            saml.redirect_url(f"{browser.origin}/saml/sso", demand), "alice", PASSWORD
        )
        cookies = cookies_of(browser)
        self.assertNotIn(None, [self.new.who(cookies) for _ in range(10)])
        request = self.new.saml_logout(self.new.browser(cookies), "travel", earlier)
        self.assertEqual((request.name, request.url), ("LogoutRequest", "https://travel.test/slo"))
        wait_until(lambda: self.new.who(cookies) is None, 10, "the session's end")

    def test_a_credential_of_the_ldap_facade_binds_once(self):
        for (first, second), user in zip(self.directions, ("bob", "carol")):
            credential = first.facade_credential(cookies_of(first.login(user)))
            self.assertEqual(len(second.ldap_search("mail", f"{user}@example.test")), 1)
            self.assertEqual([node.ldap_bind(*credential) for node in (second, first)], [0, INVALID_CREDENTIALS])

    def test_a_disabled_user_is_refused_though_the_release_takes_their_login(self):
        before = cookies_of(self.old.login("bob"))
        self.assertIsNotNone(self.new.who(before))
        disabled = self.new.command("users", "disable", "bob")
        self.addCleanup(self.new.command, "users", "enable", "bob")
        self.assertEqual(disabled.returncode, 3, disabled.stderr)
        wait_until(lambda: self.old.who(before) is None, 10, "the session's end")
        self.assertIsNone(self.new.who(cookies_of(self.old.login("bob"))))

    def test_an_mcp_session(self):
        for first, second in self.directions:
            browser = first.browser()
            token = first.client("api").login(browser, resource=f"{browser.origin}/mcp")["access_token"]
            client = mcp.Client([first], token).initialize()
            self.assertTrue(client.session)
            self.assertEqual(client.at(second).text("tools_greet"), "hello")


@with_the_release
class RedisBesideRelease020(ProcessTest):
    def test_sessions_codes_and_grants_are_shared(self):
        provider = oidc.Provider(self.run_, program(), "redis", [oidc.client_app("web")], balanced=False)
        provider.cluster.upstream = self.make_upstream().url
        old, new, _ = provider.nodes
        old.process.argv[0] = str(released_program())
        old.start()
        new.start()
        web = oidc.RelyingParty(provider, "web")
        self.addCleanup(web.http.close)
        for first, second in ((old, new), (new, old)):
            person = provider.browser(first)
            self.addCleanup(person.close)
            code = web.authorize(person)["code"]
            self.assert_known(person, second)
            tokens = oidc.succeeded(web.at(second).redeem(code))
            tokens = oidc.succeeded(web.at(first).refresh(tokens["refresh_token"]))
            oidc.verified(tokens["id_token"], web.at(second).jwks())
            web.post("/oauth2/revoke", token=tokens["refresh_token"])
            self.assertFalse(web.at(first).introspect(tokens["access_token"])["active"])


@with_the_release
class KeysChangeBesideRelease020(ProcessTest):
    def test_a_member_of_the_release_that_has_only_the_leaked_key_cannot_prevent_new_roots(self):
        made = self.make_cluster(names=("a", "b"))
        thief, new = made.nodes
        thief.process.argv[0] = str(released_program())
        made.start()
        replace = [program(), "roots", "replace", "--now", "-c", new.config_file]
        wait_until(lambda: len(new.members()["members"]) == 2, 30, "two members")
        stolen = self.login(made, thief)
        self.assert_known(stolen, new)
        new.set_secrets({"mesh-psk": new_psk()})
        new.wait_log("waiting until every member holds the new key")
        done = subprocess.run(replace, capture_output=True, text=True, timeout=60)
        self.assertEqual((done.returncode, "are cut off" in done.stderr), (3, True), done.stderr)
        thief.wait_log("retired_key")
        self.assert_unknown(stolen, new)

    def test_both_sign_with_the_new_key_and_the_roots_wait_for_the_upgrade(self):
        made = self.make_cluster(names=("a", "b"))
        old, new = made.nodes
        old.process.argv[0] = str(released_program())
        made.start()
        wait_until(lambda: len(new.members()["members"]) == 2, 30, "two members")
        idle, psk = self.login(made, new), new_psk()
        for node in made.nodes:
            node.set_secrets({"mesh-psk": psk})
        for node in made.nodes:
            node.wait_log("this key is offered now")
        old.stop()
        old.start()  # it has forgotten the first key
        people = [self.login(made, node) for node in made.nodes]
        self.assert_known(people[0], new)
        self.assert_known(people[1], old)

        replace = [program(), "roots", "replace", "-c", new.config_file]
        refused = subprocess.run(replace, capture_output=True, text=True, timeout=60)
        self.assertEqual((refused.returncode, "upgrade these members first" in refused.stderr), (1, True))
        old.stop()
        old.process.argv[0] = str(program())
        old.start()
        for person in (idle, *people):
            self.assert_known(person, old)
        run_tool(replace)
