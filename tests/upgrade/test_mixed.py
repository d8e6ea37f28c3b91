"""Nodes of the previous release and of today in one cluster. One begins something, and the other goes on with it."""

import concurrent.futures
import unittest

from harness import mcp, oidc, saml
from harness.admin import MASTER_KEY, Api
from harness.model_provider import Answer
from harness.process import wait_until
from harness.testing import ProcessTest, program
from kept_0_2_0 import ALICE
from previous import needs_previous, previous_program
from scene_0_2_0 import PASSWORD, join
from scene_0_6_0 import Scene
from use_0_2_0 import cookies_of, succeeded, write_rows
from use_0_3_0 import CORE, PRICES, start_batch

INVALID_CREDENTIALS = 49


def catch_up(first, second):
    """Until the second has the sessions and cache entries that the first has written, which come in one order."""
    first.login("alice")

    def sessions(node):
        return {one["ref"] for one in node.admin.get("/sessions?user=alice&limit=1000")["sessions"]}

    written = sessions(first)
    wait_until(lambda: sessions(second) >= written & sessions(first), 60, f"{second.name} has caught up")


class Pair(unittest.TestCase):
    """Its tests share a node of each version."""

    @classmethod
    def setUpClass(cls):
        cls.scene = cls.enterClassContext(Scene())
        cls.run_, cls.old = cls.scene.run, cls.scene.node(previous_program()).start()
        cls.new = join(cls.old, program())
        cls.directions = (cls.old, cls.new), (cls.new, cls.old)


@needs_previous
class KeysAndSessions(Pair):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.keys = write_rows(cls.old.admin)

    def test_keys_deactivations_and_long_rows(self):
        for first, second in self.directions:
            key = first.admin.call("POST", "/auth-keys", {"name": "shared", "user_path": "/team"})
            self.assertEqual((key["confirmed"], second.call_model(key["value"]).status), (True, 200))
            self.assertTrue(second.admin.call("POST", f"/auth-keys/{key['id']}/deactivate")["confirmed"])
            self.assertEqual(first.call_model(key["value"]).status, 401)
            row = {"type": "system_prompt", "config": {"content": first.name * 60_000}}  # it travels in pieces
            first.admin.call("PUT", "/guardrails/long", row)
            # Today's node may have more kinds of rows.
            wait_until(
                lambda: self.old.admin.digests().items() <= self.new.admin.digests().items(), 60, "equal digests"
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

            wait_until(lambda: usage()["total_requests"] == 6, 60, usage)
            self.assertGreater(usage()["total_cost"], 0)
            wait_until(lambda: abs(spent() - usage()["total_cost"]) < 1e-9, 60, lambda: (spent(), usage()))

    def test_cached_responses_and_stored_ones_in_pieces(self):
        for first, second in self.directions:
            cached = succeeded(first.call_model(self.keys["cached"], first.name))
            catch_up(first, second)
            hit = second.call_model(self.keys["cached"], first.name)
            self.assertEqual((hit.headers["X-Cache"], hit.json()), ("HIT (exact)", cached))
            stored = succeeded(first.call_model(self.keys["live"], "long " * 30_000, dialect="responses"))
            catch_up(first, second)
            self.assertEqual(succeeded(second.stored_response(self.keys["live"], stored["id"])), stored)

    def test_an_open_circuit_breaker(self):
        models = self.scene.models
        models.default = lambda seen: Answer(status=500)
        breaker = {"failure_threshold": 1, "timeout": "1h", "fail_fast": True}
        resilience = {"retry": {"max_retries": 0}, "circuit_breaker": breaker}
        for first, second in self.directions:
            name = f"failing-{first.name}"
            self.new.admin.call("PUT", f"/providers/{name}", models.config("vllm", models=["m"], resilience=resilience))
            models.requests.clear()
            first.call_model(MASTER_KEY, model=f"{name}/m")
            self.assertEqual(len(models.requests), 1)
            catch_up(first, second)
            refusal = second.call_model(MASTER_KEY, model=f"{name}/m")
            self.assertEqual((refusal.status, len(models.requests)), (503, 1))

    def test_codes_tokens_and_their_revocation(self):
        for first, second in self.directions:
            code = first.client().authorize(first.browser())["code"]
            tokens = oidc.succeeded(second.client().redeem(code))
            oidc.verified(tokens["id_token"], first.client().jwks())
            renewed = oidc.succeeded(first.client().refresh(tokens["refresh_token"]))
            catch_up(first, second)
            self.assertTrue(second.client().introspect(renewed["access_token"])["active"])
            second.client().post("/oauth2/revoke", token=renewed["refresh_token"])
            catch_up(second, first)
            self.assertFalse(first.client().introspect(renewed["access_token"])["active"])

    def test_sessions_and_saml_logouts(self):
        for first, second in self.directions:
            cookies = cookies_of(first.login("alice", "/echo/portal/first"))
            self.assertEqual(second.who(cookies), ALICE)
            travel, browser = first.saml_login(cookies, "travel"), second.browser(cookies)
            first.saml_login(cookies, "payroll")
            catch_up(first, second)
            request = second.saml_logout(browser, "travel", travel)
            catch_up(second, first)
            response = first.confirm_saml_logout(browser.route(first.address), "payroll", request.id)
            self.assertEqual((response.url, response.statuses()), ("https://travel.test/slo", ["Success"]))
            wait_until(lambda: (first.who(cookies), second.who(cookies)) == (None, None), 60, "the session's end")

    def test_a_posted_saml_logout_that_the_other_finishes_does_not_visit_its_own_app(self):
        for first, second in self.directions:
            cookies = cookies_of(first.login("alice", "/echo/portal/first"))
            self.assertEqual(second.who(cookies), ALICE)
            onward = first.post_saml_logout("travel", first.saml_login(cookies, "travel")).header("Location")
            catch_up(first, second)
            browser = second.browser(cookies)
            response = saml.Message(oidc.follow(browser, browser.get(onward)))
            self.assertEqual((response.name, response.statuses()), ("LogoutResponse", ["Success"]))
            wait_until(lambda: (first.who(cookies), second.who(cookies)) == (None, None), 60, "the session's end")

    def test_a_saml_logout_of_the_releases_login_can_be_repeated(self):
        cookies = cookies_of(self.old.login("alice", "/echo/portal/first"))
        travel = self.old.saml_login(cookies, "travel")
        catch_up(self.old, self.new)
        self.new.post_saml_logout("travel", travel)
        self.assertEqual(self.new.who(cookies), ALICE)
        self.assertEqual(self.new.saml_logout(self.new.browser(), "travel", travel).statuses(), ["Success"])
        wait_until(lambda: self.new.who(cookies) is None, 60, "the session's end")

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
        wait_until(lambda: self.new.who(cookies) is None, 60, "the session's end")

    def test_a_credential_of_the_ldap_facade_binds_once(self):
        for (first, second), user in zip(self.directions, ("bob", "carol")):
            credential = first.facade_credential(cookies_of(first.login(user)))
            catch_up(first, second)
            self.assertEqual(len(second.ldap_search("mail", f"{user}@example.test")), 1)
            self.assertEqual([node.ldap_bind(*credential) for node in (second, first)], [0, INVALID_CREDENTIALS])

    def test_an_mcp_session(self):
        for first, second in self.directions:
            browser = first.browser()
            token = first.client("api").login(browser, resource=f"{browser.origin}/mcp")["access_token"]
            client = mcp.Client([first], token).initialize()
            self.assertTrue(client.session)
            self.assertEqual(client.at(second).text("tools_greet"), "hello")


@needs_previous
class UsersAndRevisions(Pair):
    def test_disabling_and_enabling(self):
        for first, second in self.directions:
            cookies = cookies_of(second.login("erin"))
            first.ask("users", "disable", "erin", "--connector", "people")
            self.assertEqual((second.who(cookies), second.can_log_in("erin")), (None, False))
            first.ask("users", "enable", "erin", "--connector", "people")
            wait_until(lambda: second.can_log_in("erin"), 60, "a login", every=0.2)

    def test_an_enable_with_a_time_ends_only_earlier_keys_whichever_release_wrote_the_status_last(self):
        def make_key(node):
            wait_until(lambda: node.can_log_in("dave"), 60, "a login", every=0.2)
            return node.account(cookies_of(node.login("dave")), "POST", "/keys", {"name": "laptop"})["value"]

        def statuses(key):
            return [node.gateway(key, "GET", "/models").status for node in (self.old, self.new)]

        keys = [make_key(self.old)]
        for disabling, enabling in ((self.new, self.new), (self.old, self.new), (self.new, self.old)):
            disabling.ask("users", "disable", "dave", "--connector", "people")
            enabling.ask("users", "enable", "dave", "--connector", "people")
            keys.append(make_key(self.old))
            self.assertEqual(self.old.admin.get("/users/dave?connector=people")["status"], "active")
            self.assertEqual([statuses(key) for key in keys], [[401, 401]] * (len(keys) - 1) + [[200, 200]])

    def test_a_deactivation_by_scim(self):
        for (first, second), name in zip(self.directions, ("frank", "grace")):
            cookies = cookies_of(second.login(name))
            user = first.scim("POST", "/Users", {"schemas": [CORE + "User"], "userName": name, "active": False})
            wait_until(lambda: second.who(cookies) is None and not second.can_log_in(name), 60, "the user is out")
            self.assertEqual(second.scim("GET", f"/Users/{user['id']}")["active"], False)

    def test_versions_of_the_configuration(self):
        for first, second in self.directions:
            applied = first.apply(f"/echo/from-{first.name}")
            self.assertEqual((applied["confirmed"], second.serves(f"/echo/from-{first.name}")), (True, True))

    def test_admin_tokens(self):
        for first, second in self.directions:
            token = first.admin.call("POST", "/tokens", {"name": first.name, "role": "viewer"})
            self.assertEqual(Api(second.admin.port, token["value"]).send("GET", "/aliases").status, 200)
            second.admin.call("POST", f"/tokens/{token['id']}/deactivate")
            self.assertEqual(Api(first.admin.port, token["value"]).send("GET", "/aliases").status, 401)

    def test_a_backup_has_both_members_and_the_other_restores_it(self):
        for first, second in self.directions:
            file = str(self.run_.path(f"{first.name}.db"))
            first.ask("backup", file)  # with a missing member it would exit with 3
            second.ask("restore", file)

    def test_passkeys_and_erasures(self):
        for first, second in self.directions:
            name = f"passkey-of-{first.name}"
            passkey = first.add_passkey(name)
            wait_until(lambda: second.by_passkey(passkey) == f"{name}:", 60, "a login", every=0.2)
            self.assertIn("/users", first.traces_of(name))
            second.ask("users", "erase", name)
            wait_until(lambda: not first.traces_of(name), 60, lambda: first.traces_of(name), every=0.2)
            self.assertIsNone(first.by_passkey(passkey))

    def test_an_invitation_and_a_recovery_code_work_once(self):
        def factors(node, name):
            return node.admin.get(f"/users/{name}")["factors"]

        for first, second in self.directions:
            link = first.invite(f"invited-by-{first.name}")
            self.assertEqual([node.accept(link)[1].status for node in (second, first)], [200, 404])
            name = f"app-of-{first.name}"
            app = first.add_app(name)
            wait_until(lambda: factors(second, name) == factors(first, name), 60, "the factors are known", every=0.2)
            code = app["recovery codes"][0]
            self.assertEqual([node.by_password(name, code) for node in (second, first)], [f"{name}:", None])
            self.assertTrue(second.grants_tokens(name, app["application password"]))

    def test_one_id_one_roster_and_one_lineage(self):
        def view(node):
            return node.status()["cluster_id"], node.roster(), node.lineage()

        for node in (self.old, self.new):
            node.apply(f"/echo/child-of-{node.name}")
        wait_until(lambda: view(self.old) == view(self.new), 60, lambda: (view(self.old), view(self.new)), every=0.2)
        cluster_id, roster, lineage = view(self.new)
        self.assertEqual((bool(cluster_id), sorted(roster), len(lineage) >= 2), (True, ["first", "second"], True))


@needs_previous
class Limits(Pair):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.old.admin.call("POST", "/prices/update", PRICES)

    def key(self, node, path, amount=None, **more):
        if amount:
            node.admin.call("PUT", f"/budgets{path}/daily", {"amount": amount})
        return node.admin.call("POST", "/auth-keys", {"name": path, "user_path": path, **more})["value"]

    def assert_spent(self, path, dollars):
        for node in (self.old, self.new):
            wait_until(
                lambda: abs(node.spent(f"{path}/daily") - dollars) < 1e-9, 60, lambda: node.spent(f"{path}/daily")
            )

    def use_up(self, key):
        """How many calls pass, of many at once at both nodes, and then of single ones in turn."""
        with concurrent.futures.ThreadPoolExecutor(8) as pool:
            statuses = list(pool.map(lambda node: node.call_vendor(key).status, (self.old, self.new) * 8))

        def is_refused_for_good():
            replies = [node.call_vendor(key) for node in (self.old, self.new)]
            statuses.extend(reply.status for reply in replies)
            return all(int(reply.headers.get("Retry-After", 0)) > 60 for reply in replies)

        wait_until(is_refused_for_good, 60, lambda: statuses)
        self.assertEqual(set(statuses), {200, 429})
        return statuses.count(200)

    def test_a_budget_is_used_up_and_not_exceeded_and_a_reset_begins_a_new_count(self):
        key = self.key(self.new, "/budgeted", 0.105)
        for node in (self.old, self.new):
            self.assertEqual(self.use_up(key), 10)
            self.assert_spent("/budgeted", 0.1)
            node.admin.call("POST", "/budgets/reset-one", {"user_path": "/budgeted", "period": "daily"})

    def test_a_limit_on_requests_is_used_up_and_not_exceeded(self):
        self.assertEqual(self.use_up(self.key(self.old, "/requests", rate_limits={"requests_per_day": 11})), 11)

    def test_a_limit_on_tokens_counts_the_calls_of_both(self):
        key = self.key(self.new, "/tokens", rate_limits={"tokens_per_day": 4 * 120 + 30})
        self.assertEqual([node.call_vendor(key).status for node in (self.old, self.new) * 3], [200] * 4 + [429] * 2)

    def test_a_persons_budget_counts_the_keys_that_either_has_made(self):
        for first, second in self.directions:
            key = first.account(cookies_of(first.login("dave")), "POST", "/keys", {"name": first.name})["value"]
            wait_until(lambda: second.gateway(key, "GET", "/models").status == 200, 60, "the key is known")
            for node in (first, second):
                succeeded(node.call_vendor(key))
        for node in (self.old, self.new):
            wait_until(
                lambda: succeeded(node.gateway(key, "GET", "/kith/limits"))["budgets"][0]["spent"] == 0.04, 60, "all"
            )

    def test_a_batch_that_one_has_charged_is_refunded_by_the_other(self):
        for first, second in self.directions:
            path = f"/batch-{first.name}"
            key = self.key(first, path, 1)
            batch = start_batch(first, key)
            self.assert_spent(path, most := first.spent(f"{path}/daily"))
            first.scene.models.finish(batch)
            wait_until(lambda: second.gateway(key, "GET", f"/batches/{batch}").status == 200, 60, "the batch is known")
            self.assertGreater(most, 0)
            self.assert_spent(path, most / 5)  # it has written 20 of at most 100 tokens

    def test_usage_by_end_user_has_the_calls_of_both(self):
        key = self.key(self.old, "/labelled")
        for node in (self.old, self.new):
            succeeded(node.call_vendor(key, user="ann"))
        for node in (self.old, self.new):
            path = "/usage/summary?end_user=ann"
            wait_until(lambda: node.admin.get(path)["total_requests"] == 2, 60, lambda: node.admin.get(path))


@needs_previous
class RootsAndCrashes(unittest.TestCase):
    """Each test has a cluster of its own."""

    def setUp(self):
        scene = self.enterContext(Scene())
        self.run_, self.old = scene.run, scene.node(previous_program()).start()
        self.new = join(self.old, program())
        self.directions = (self.old, self.new), (self.new, self.old)

    def test_each_replaces_the_roots_of_both(self):
        for first, second in self.directions:
            before = cookies_of(second.login("alice"))
            first.ask("roots", "replace", "--now")
            wait_until(lambda: second.who(before) is None, 60, "the former root has ended")
            tokens = first.client().login(first.browser())
            catch_up(first, second)
            self.assertTrue(second.client().introspect(tokens["access_token"])["active"])
            oidc.verified(tokens["id_token"], second.client().jwks())

    def test_today_frees_what_the_release_had_reserved_at_its_crash(self):
        """The node dies in a call that has reserved $50, and comes back upgraded."""
        crashing, witness = self.old, self.new
        witness.admin.call("POST", "/prices/update", PRICES)
        witness.admin.call("PUT", "/budgets/crash/daily", {"amount": 100})
        key = witness.admin.call("POST", "/auth-keys", {"name": "crash", "user_path": "/crash"})["value"]
        models = witness.scene.models
        models.queue(Answer(fault="hold"))

        def budget():
            return witness.admin.get("/budgets/status")[0]

        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            pool.submit(crashing.call_model, key, model="vendor/small", max_tokens=100_000, stream=True)
            wait_until(lambda: models.requests and budget()["reserved"] >= 50, 60, budget)
            crashing.process.kill()
        crashing.start(witness.program)
        wait_until(lambda: budget()["reserved"] == 0, 60, budget)
        self.assertTrue(0 < budget()["presumed"] == budget()["spent"] < 50, budget())


@needs_previous
class WithRedis(ProcessTest):
    def test_sessions_codes_and_grants_are_shared(self):
        provider = oidc.Provider(self.run_, program(), "redis", [oidc.client_app("web")], balanced=False)
        provider.cluster.upstream = self.make_upstream().url
        old, new, _ = provider.nodes
        old.process.argv[0] = str(previous_program())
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
