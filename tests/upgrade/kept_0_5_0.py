"""What has to hold at the nodes that took over a journey of use_0_5_0, and the ways in which they take over."""

import json

import use_0_5_0
from harness import oidc
from harness.cluster import PASSWORD
from harness.factors import heading
from harness.process import wait_until
from harness.testing import program
from journeys_0_5_0 import HOSTS, held_by
from kept_0_2_0 import as_far_as
from previous import previous_program
from scene_0_2_0 import ORIGIN
from use_0_2_0 import reports
from use_0_5_0 import HASHES, SEED, ticket_in

ACCOUNT = "/.kith/account"


class FromTheFiles:
    """This and the next two go before a KeptJourney in a TestCase."""

    @classmethod
    def take_over(cls, journey):
        return journey.resume(program())


class AHotRestart:
    @classmethod
    def take_over(cls, journey):
        left = journey.begin(previous_program())
        for site in journey.sites:
            site.upgrade(program())
        return left


class AfterACrash:
    @classmethod
    def take_over(cls, journey):
        left = journey.begin(previous_program())
        for site in journey.sites:
            site.install(program()).kill()
        journey.start_all()
        return left


class KeptJourney:
    """For a TestCase with a `journey_class`. Its tests share the nodes, and none depends on what another changes."""

    maxDiff = None

    @classmethod
    def setUpClass(cls):
        cls.journey = cls.enterClassContext(cls.journey_class())
        cls.run_, cls.left = cls.journey.run, cls.take_over(cls.journey)
        cls.site = cls.journey.sites[-1]
        cls.reports = reports(cls.journey.sites[0], cls.left["reports"])

    comparable = set  # makes a set of the lines of Site.settings()

    def test_every_setting_has_its_value(self):
        for site in self.journey.sites:
            known = self.left["settings"][site.name]
            self.assertGreater(len(known), 50)
            self.assertEqual(sorted(self.comparable(known) - self.comparable(site.settings())), [])

    def test_the_level_is_the_releases_and_no_file_is_damaged(self):
        for site in self.journey.sites:
            self.assertEqual(site.status()["compatibility"]["level"], self.journey.level)
            self.assertEqual(list(site.folder.rglob("*damaged*")), [])

    def assert_told(self, cookies, app):
        """A later version may tell the application more."""
        known = self.left["told"][app]
        self.assertIn("remote-email", known)
        self.assertEqual(as_far_as(known, self.site.told(cookies, app)), known)


class KeptReports(KeptJourney):
    def test_the_admin_api_reports_as_before(self):
        for path, known in self.left["reports"].items():
            with self.subTest(path):
                self.assertTrue(known)
                self.assertEqual(as_far_as(known, self.reports[path]), known)


class KeptProtect(KeptJourney):
    journey_class = use_0_5_0.Protect

    def test_a_login_brings_the_same_headers(self):
        self.assert_told(held_by(self.site.login("alice", "wiki")), "wiki")


class KeptCompany(KeptReports):
    journey_class = use_0_5_0.Company

    def tokens(self, client_id, secret, user="ann", **params):
        return self.site.client(client_id, secret).login(self.site.browser(), user, **params)

    def test_each_imported_hash_admits_its_user(self):
        self.assertEqual([self.site.who(name, "shop") for name in HASHES], list(HASHES))

    def test_a_client_gets_the_imported_subject_and_names(self):
        tokens = self.tokens("grafana", self.site.secret("grafana.secret"), "ann@example.test", scope="openid profile")
        claims = oidc.claims_of(tokens["id_token"])
        self.assertEqual(
            [claims[one] for one in ("sub", "given_name", "family_name")], ["former-subject", "Ann", "Lee"]
        )

    def test_an_imported_app_gives_the_second_factor(self):
        browser = self.site.factor_browser()
        page = browser.login(ACCOUNT, "otto", PASSWORD)
        self.assertNotIn("otto@example.test", browser.get(f"{ACCOUNT}/api").text)
        browser.step(page, "code", code=self.journey.one_time_code(SEED))
        self.assertIn("otto@example.test", browser.get(f"{ACCOUNT}/api").text)

    def test_an_imported_passkey_is_the_whole_login(self):
        browser, passkey = self.site.factor_browser(), self.journey.passkey(self.left["passkey"])
        browser.present(browser.click(browser.open(ACCOUNT), "Sign in with a passkey"), passkey)
        self.assertIn("otto@example.test", browser.get(f"{ACCOUNT}/api").text)

    def test_a_mailed_invitation_and_a_mailed_reset_work_once(self):
        for name, link in self.left["links"].items():
            form = {"password": f"{name}: {PASSWORD}", "again": f"{name}: {PASSWORD}"}
            pages = [
                browser.follow(browser.request("POST", link, form)) for browser in map(self.site.browser, [{}, {}])
            ]
            self.assertEqual([page.status for page in pages], [200, 404], heading(pages[0]))
            page = self.site.browser().login(ACCOUNT, name, form["password"])
            self.assertEqual((page.status, oidc.asks_password(page)), (200, False))

    def test_the_stored_revision_runs_with_its_lineage(self):
        self.assertEqual(self.site.lineage(), self.left["lineage"])
        self.assertEqual(self.site.status()["compatibility"]["source"], "version")

    def test_a_stored_application_is_only_for_its_group(self):
        """Its upstream is not there, which only a member finds out."""
        statuses = [self.site.login(name, "wiki").get(HOSTS["wiki"] + "/echo").status for name in ("ann", "unix")]
        self.assertEqual(statuses, [502, 403])

    def test_an_application_takes_the_access_tokens_that_are_meant_for_it(self):
        def status(**params):
            token = self.tokens("cli", None, **params)["access_token"]
            return self.site.browser().get(HOSTS["ci"] + "/echo", headers={"Authorization": f"Bearer {token}"}).status

        self.assertEqual((status(resource=HOSTS["ci"]), status()), (200, 401))

    def test_a_stored_client_knows_its_secret_by_the_hash(self):
        self.assertIn("id_token", self.tokens("gitea", self.left["gitea"]))
        self.assertEqual(self.site.client("gitea", "wrong").redeem("no code").json()["error"], "invalid_client")


class KeptModels(KeptReports):
    journey_class = use_0_5_0.Models

    def statuses(self, *names, model="lab/small"):
        return [self.site.call(self.left["keys"][name], model) for name in names]

    def test_each_key_has_what_was_left_of_its_share(self):
        self.assertEqual(self.statuses("spent", "fresh", "fresh"), [429, 200, 429])

    def test_a_keys_own_budget_has_one_dollar_left(self):
        self.assertEqual(self.statuses("own", "own"), [200, 429])

    def test_a_teams_limit_for_one_model_is_used_up(self):
        self.assertEqual(self.statuses("capped") + self.statuses("capped", model="lab/large"), [200, 429])

    def test_an_alias_falls_back(self):
        self.assertEqual(self.statuses("plain", model="sturdy"), [200])

    def test_a_personal_key_counts_on_for_its_team(self):
        def cost():
            return {row["team"]: row["total_cost"] for row in self.site.admin.get("/usage/teams")}.get("/web")

        self.assertEqual(self.statuses("personal"), [200])
        wait_until(lambda: cost() == 2, 60, cost)


class KeptTools(KeptJourney):
    journey_class = use_0_5_0.Tools

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        renewed = cls.site.client(cls.left["agent"]).refresh(cls.left["refresh token"])
        cls.agent = renewed.json().get("access_token")

    @classmethod
    def bridge_program(cls):
        return program()

    def test_an_agents_grant_lasts_and_only_a_large_payment_needs_an_approval(self):
        self.assertEqual(json.loads(self.site.tool(self.agent, "shop_pay", amount=5))["target"], "/pay")
        self.assertTrue(ticket_in(self.site.tool(self.agent, "shop_pay", amount=5000)).startswith(ORIGIN))

    def test_the_bridge_reads_its_file_and_knows_the_nodes_token(self):
        self.addCleanup(self.journey.bridge(self.bridge_program()).stop)
        wait_until(lambda: "local_count" in self.site.tools(self.agent), 60, self.run_.tails, every=0.2)
        self.assertEqual(self.site.tool(self.agent, "local_count"), "1")

    def test_the_account_serves_the_agent_and_only_the_application_with_a_consent(self):
        cookies = held_by(self.site.login("ann", "chat", "ci"))
        chat, ci = (self.site.told(cookies, app)["x-kith-token"] for app in ("chat", "ci"))
        with self.journey.account_server():
            self.assertEqual([self.site.tool(one, "notes_whoami") for one in (self.agent, chat)], ["anns-own"] * 2)
            self.assertTrue(ticket_in(self.site.tool(ci, "notes_whoami")).startswith(ORIGIN))


class KeptSessions(KeptReports):
    journey_class = use_0_5_0.Sessions

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        # At once, since the token lives five minutes.
        cls.app_statuses = [cls.site.call(cls.left["app token"], f"lab/{model}") for model in ("small", "large")]

    def test_the_cookies_of_hand_overs_bring_the_same_headers(self):
        for app in ("wiki", "shop"):
            self.assert_told(self.left["cookies"], app)

    def test_a_cookie_opens_no_other_host_and_nothing_after_a_logout(self):
        self.assertIsNotNone(self.site.told(self.left["cookies"], "chat"))
        moved = {"chat.localhost": self.left["cookies"]["wiki.localhost"]}
        self.assertEqual((self.site.told(moved, "chat"), self.site.told(self.left["logged out"], "wiki")), (None, None))

    def test_a_remembered_browser_is_still_signed_in(self):
        self.assert_told(self.left["remembered"], "wiki")

    def test_an_applications_token_opens_only_its_model(self):
        self.assertEqual(self.app_statuses, [200, 403])

    def test_a_waiting_call_can_be_approved_and_then_runs_once(self):
        ann = self.site.browser(self.left["cookies"])
        self.assertIn("Approved", oidc.submit(ann, ann.get(self.left["waiting approval"]), decision="allow").text)
        with self.journey.ledger():
            results = [self.site.tool(self.left["agent token"], "ledger_pay", amount=5000) for _ in range(2)]
        self.assertEqual((results[0], self.journey.payments), ("paid", [5000]))
        self.assertIn("needs an approval", results[1])


class KeptGrow(KeptSessions):
    journey_class = use_0_5_0.Grow

    def test_the_cluster_has_its_id_its_roster_and_its_expected_size(self):
        self.assertEqual(sorted(self.left["roster"]), ["first", "second"])
        for site in self.journey.sites:
            self.assertEqual(
                (site.status()["cluster_id"], site.roster()), (self.left["cluster id"], self.left["roster"])
            )
            self.assertEqual(json.loads((site.folder / "data/kith.db.state/size").read_text())["count"], 2)
