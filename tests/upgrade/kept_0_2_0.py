"""What has to hold at a node that took over the state of use_0_2_0, however it got it."""

import contextlib

from harness import mcp, oidc
from harness.admin import MASTER_KEY
from harness.model_provider import TEXT
from harness.process import Failure, wait_until
from scene_0_2_0 import Scene
from use_0_2_0 import OWN_REPORTS, ROWS, assertion_key, exported_rows, reports, succeeded, use

ALICE = "alice@example.test staff,admins /echo/portal/first"


def as_far_as(known, found):
    """`found` without the fields that `known` lacks, since a later version may add some."""
    if isinstance(known, dict) and isinstance(found, dict):
        return {name: as_far_as(known[name], value) for name, value in found.items() if name in known}
    if isinstance(known, list) and isinstance(found, list) and len(known) == len(found):
        return [as_far_as(*pair) for pair in zip(known, found)]
    return found


class KeptState:
    """For a TestCase. Its tests share one node, and none depends on what another changes."""

    maxDiff = None
    scene_class, use, own_reports = Scene, staticmethod(use), OWN_REPORTS

    @classmethod
    def take_over(cls, scene):
        """Returns the node to ask, and what use() returned."""
        raise NotImplementedError

    @classmethod
    def setUpClass(cls):
        scene = cls.enterClassContext(cls.scene_class())
        cls.run_ = scene.run
        cls.node, cls.left = cls.take_over(scene)
        cls.keys, cls.tokens = cls.left["keys"], cls.left["tokens"]
        cls.shared_reports = [path for path in cls.left["reports"] if path not in cls.own_reports]
        with contextlib.suppress(Failure):  # the tests then show what differs
            wait_until(cls.read_reports, 30, "the node has caught up", every=0.5)
        cls.export = exported_rows(cls.node)

    @classmethod
    def read_reports(cls):
        """Whether they have settled. Counts and usage may reach a node after it is ready."""
        known, cls.reports = cls.left["reports"], reports(cls.node, cls.left["reports"])
        return all(as_far_as(known[path], cls.reports[path]) == known[path] for path in cls.shared_reports)

    def assert_as_before(self, known, found, message=None):
        self.assertEqual(as_far_as(known, found), known, message)

    def assert_reports(self, paths):
        for path in paths:
            with self.subTest(path):
                self.assert_as_before(self.left["reports"][path], self.reports[path])

    def test_rows_spending_usage_and_the_audit_log_are_reported_as_before(self):
        self.assert_reports(self.shared_reports)

    def test_every_row_is_exported_as_before_with_tombstones_and_stamps(self):
        self.assertEqual(as_far_as(self.left["export"], self.export), self.left["export"])

    def test_keys_and_their_limits_decide_as_before(self):
        statuses = {name: self.node.call_model(key).status for name, key in self.keys.items()}
        self.assertEqual(statuses, {"live": 200, "cached": 200, "outsider": 403, "exhausted": 429, "deactivated": 401})

    def test_aliases_combos_pools_and_guardrails_apply(self):
        models = {"recreated": 200, "either": 200, "everything/stand-in": 200, "deleted": 404}
        statuses = {model: self.node.call_model(self.keys["live"], model=model).status for model in models}
        self.assertEqual(statuses, models)
        self.assertEqual(self.node.call_model(self.keys["live"], "My card 1234").status, 400)

    def test_a_sealed_key_reaches_its_provider(self):
        row = {"type": ROWS["/providers/sealed"]["type"], "base_url": self.node.scene.models.url + "/v1"}
        self.node.admin.call("PUT", "/providers/sealed", {**row, "models": ["gpt-5"]})
        reply = succeeded(self.node.call_model(MASTER_KEY, model="sealed/gpt-5"))
        self.assertEqual(reply["choices"][0]["message"]["content"], TEXT)

    def test_a_cached_response_is_a_hit(self):
        reply = self.node.call_model(self.keys["cached"], "Once")
        self.assertEqual((reply.headers["X-Cache"], reply.json()), ("HIT (exact)", self.left["cached"]))

    def test_a_stored_response_is_its_owners_and_can_be_continued(self):
        response = self.left["response"]
        self.assertEqual(succeeded(self.node.stored_response(self.keys["live"], response["id"])), response)
        self.assertEqual(self.node.stored_response(self.keys["cached"], response["id"]).status, 404)
        succeeded(self.node.call_model(self.keys["live"], dialect="responses", previous_response_id=response["id"]))

    def test_a_session_keeps_its_claims_and_the_values_of_hooks(self):
        self.assertEqual(self.node.who(self.left["cookies"]), ALICE)

    def test_the_same_keys_sign(self):
        self.assertEqual(as_far_as(self.left["jwks"], self.node.client().jwks()), self.left["jwks"])
        self.assertEqual(assertion_key(self.node, self.left["cookies"]), self.left["assertion key"])

    def test_access_tokens_are_live_or_revoked_as_before(self):
        live = {}
        for name, known in self.left["introspected"].items():
            if name not in ("rotated", "successor"):  # another test ends their grant
                found = self.node.client("api" if name == "jwt" else "web").introspect(
                    self.tokens[name]["access_token"]
                )
                self.assert_as_before(known, found, name)
                live[name] = found["active"]
        self.assertEqual([name for name in live if live[name]], ["opaque", "jwt", "of the client"])

    def test_a_token_for_the_mcp_gateway_opens_it(self):
        client = mcp.Client([self.node], self.tokens["jwt"]["access_token"]).initialize()
        self.assertEqual(client.text("tools_greet"), "hello")

    def test_refresh_tokens_bring_the_same_subject_unless_they_were_ended(self):
        web, former = self.node.client(), self.tokens["opaque"]
        renewed = oidc.succeeded(web.refresh(former["refresh_token"]))
        again = web.login(self.node.browser(self.left["cookies"]), scope="openid email")
        before = oidc.claims_of(former["id_token"])
        for tokens in (renewed, again):
            after = oidc.verified(tokens["id_token"], self.left["jwks"])
            for claim in ("iss", "sub", "sid", "auth_time"):
                self.assertEqual(after[claim], before[claim], claim)
            self.assertEqual(web.userinfo(tokens["access_token"]).json()["email"], "alice@example.test")
        for name in ("revoked", "of an ended login"):
            self.assertEqual(web.refresh(self.tokens[name]["refresh_token"]).json()["error"], "invalid_grant", name)

    def test_the_reuse_of_a_rotated_token_ends_its_family(self):
        web = self.node.client()
        newest = oidc.succeeded(web.refresh(self.tokens["successor"]["refresh_token"]))
        self.assertEqual(web.refresh(self.tokens["rotated"]["refresh_token"]).status, 400)
        self.assertEqual(web.refresh(newest["refresh_token"]).status, 400)

    def test_a_registered_client_keeps_its_name_its_secret_and_its_redirect_uri(self):
        client = self.node.client(*self.left["registered"].values())
        browser, verifier = self.node.browser(self.left["cookies"]), "v" * 43
        url = client.url(code_challenge=oidc.sha256(verifier), code_challenge_method="S256")
        consent = oidc.follow(browser, browser.get(url))
        self.assertIn("Agent", consent.text)
        code = oidc.result_of(oidc.submit(browser, consent, decision="allow"))["code"]
        self.assertIn("access_token", oidc.succeeded(client.redeem(code, code_verifier=verifier)))

    def test_a_persistent_name_id_stays(self):
        self.assertEqual(self.node.saml_login(self.left["cookies"], "travel")["name"], self.left["name id"])

    def test_a_saml_logout_finds_the_session_and_its_other_app(self):
        known = self.left["saml session"]
        self.assertIsNotNone(self.node.who(known["cookies"]))
        request = self.node.saml_logout(self.node.browser(), "travel", known["travel"])
        self.assertEqual(
            (request.url, request.find("saml:NameID").text, request.find("samlp:SessionIndex").text),
            ("https://payroll.test/slo", known["payroll"]["name"], known["payroll"]["index"]),
        )
        wait_until(lambda: self.node.who(known["cookies"]) is None, 60, "the session's end")

    def test_a_saml_logout_that_was_under_way_is_finished(self):
        known = self.left["saml logout"]
        response = self.node.confirm_saml_logout(self.node.browser(known["cookies"]), "payroll", known["request"])
        self.assertEqual(
            (response.url, response.statuses(), response.relay_state), ("https://travel.test/slo", ["Success"], "back")
        )

    def test_the_ldap_facade_shows_the_user_by_name_and_by_address(self):
        known = self.left["ldap entries"]
        self.assertEqual([entry["mail"] for entry in known.values()], [["alice@example.test"]])
        for attribute, value in (("uid", "alice"), ("mail", "Alice@example.test")):
            self.assertEqual(as_far_as(known, self.node.ldap_search(attribute, value)), known)


class KeptFiles(KeptState):
    """For a node that started on the files themselves."""

    restore_query = ""

    def test_its_backups_and_its_voters_are_reported_as_before(self):
        self.assert_reports(self.own_reports)

    def test_it_finds_no_damage(self):
        self.assertEqual(list(self.node.folder.rglob("*damaged*")), [])
        lines = self.node.process.log_text().splitlines()
        self.assertEqual([line for line in lines if "level=error" in line or "damage" in line], [])

    def test_a_backup_restores_a_deleted_row(self):
        path = "/models/lab%2Fstand-in"
        self.node.admin.call("DELETE", path)
        self.node.admin.call("POST", f"/backups/{self.left['backup']}/restore{self.restore_query}")
        self.assertEqual(self.node.admin.get(path)["display_name"], ROWS[path]["display_name"])
