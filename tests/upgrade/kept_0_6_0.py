"""What has to hold at the nodes that took over a journey of use_0_6_0, beyond what holds since 0.5.0."""

import base64
import re

import kept_0_5_0
import use_0_6_0
from harness.process import wait_until
from journeys_0_5_0 import HOSTS
from use_0_6_0 import COMMENT, STORED_SECRET


class KeptProtect(kept_0_5_0.KeptProtect):
    journey_class = use_0_6_0.Protect

    def test_a_session_goes_on_and_a_logout_holds(self):
        self.assert_told(self.left["cookies"], "wiki")
        self.assertIsNone(self.site.told(self.left["logged out"], "wiki"))


class KeptCompany(kept_0_5_0.KeptCompany):
    journey_class = use_0_6_0.Company

    def test_the_working_copy_has_the_stored_applications_and_no_edit(self):
        for name in ("wiki.localhost", "gitea"):
            self.assertIn(name, self.site.config_file.read_text())
        self.assertNotIn("config_file_edited", self.site.warnings())


class KeptModels(kept_0_5_0.KeptModels):
    journey_class = use_0_6_0.Models

    def test_a_raised_budget_has_what_was_left_of_the_raise(self):
        self.assertEqual(self.statuses("raised", "raised"), [200, 429])


class KeptTools(kept_0_5_0.KeptTools, kept_0_5_0.KeptReports):
    journey_class = use_0_6_0.Tools

    def test_a_key_has_only_its_tools(self):
        self.assertEqual(self.site.tools(self.left["key with tools"]), ["shop_pay"])


class KeptAccess:
    """For the checks of a journey with use_0_6_0.WithAccess."""

    @staticmethod
    def comparable(settings):
        """Names each app instead of counting it, since the merge puts the dashboard's app into the file."""
        names = dict(re.findall(r"(?m)^apps\.(\d+)\.name = (.*)", "\n".join(settings)))
        return {re.sub(r"^apps\.(\d+)", lambda found: f"apps.{names[found[1]]}", line) for line in settings}

    def test_only_a_running_membership_admits(self):
        self.assertEqual([self.site.who(name, "ci") for name in ("mia", "rex", "eda")], ["mia", None, None])

    def test_a_guest_has_only_the_application_that_was_given(self):
        self.assertEqual([self.site.who("gus", app) for app in ("ci", "wiki")], ["gus", None])

    def test_decided_requests_hold_and_a_waiting_one_can_be_approved(self):
        self.assertEqual([self.site.who(name, "ci") for name in ("amy", "ray", "wes")], ["amy", None, None])
        refused = self.site.admin.send("POST", f"/access-requests/{self.left['requests']['ray']}/approve")
        self.assertEqual(refused.status, 409)
        self.site.command("requests", "approve", self.left["requests"]["wes"])
        self.assertEqual(self.site.who("wes", "ci"), "wes")

    def test_app_passwords_are_live_or_revoked_as_before(self):
        def status(password):
            basic = base64.b64encode(f"ann:{password}".encode()).decode()
            return self.site.browser().get(HOSTS["files"] + "/echo", headers={"Authorization": f"Basic {basic}"}).status

        statuses = {name: status(password) for name, password in self.left["app passwords"].items()}
        self.assertEqual(statuses, {"live": 200, "revoked": 401})

    def test_a_stored_secret_wins_over_the_file(self):
        secrets = STORED_SECRET, self.site.secret("grafana.secret")
        errors = [self.site.client("grafana", one).redeem("no code").json()["error"] for one in secrets]
        self.assertEqual(errors, ["invalid_grant", "invalid_client"])

    def test_an_edit_of_the_working_copy_is_merged_with_the_later_revision(self):
        self.journey.sites[0].command("reload")
        for site in self.journey.sites:
            self.assertEqual(
                [site.browser().get(HOSTS[app] + "/echo").status for app in ("edited", "stored")], [302] * 2
            )
            wait_until(
                lambda: all(text in site.config_file.read_text() for text in (COMMENT, "stored.localhost")),
                60,
                site.config_file.read_text,
            )


class KeptSessions(KeptAccess, kept_0_5_0.KeptSessions):
    journey_class = use_0_6_0.Sessions


class KeptGrow(KeptAccess, kept_0_5_0.KeptGrow):
    journey_class = use_0_6_0.Grow

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.edited = [site.name for site in cls.journey.sites if "config_file_edited" in site.warnings()]

    def test_a_members_start_leaves_the_edit_unapplied_and_names_it(self):
        self.assertEqual(self.edited, ["first"])
