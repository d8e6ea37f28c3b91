"""Today's program opens the state that release 0.3.0 left."""

import json
import unittest

import folders_0_3_0
from harness import oidc
from harness.model_provider import TEXT
from harness.process import wait_until
from harness.terminal import Terminal
from harness.testing import program
from kept_0_2_0 import as_far_as
from kept_0_3_0 import KeptFiles, KeptInBackups, KeptInRows
from scene_0_2_0 import ORIGIN
from scene_0_3_0 import Scene
from takeover import FromTheFiles
from use_0_2_0 import exported_rows, import_rows, reports, succeeded


def rounded(report):
    """Drops the last digits of the sums, which depend on the order in which a node adds the calls."""
    return json.loads(json.dumps(report), parse_float=lambda text: round(float(text), 12))


class TheStateOfRelease030(FromTheFiles, KeptFiles, unittest.TestCase):
    def test_a_login_of_the_command_line_still_gives_tokens(self):
        terminal, here = Terminal(self.run_, program()), f"http://localhost:{self.node.ports['HTTP']}"
        terminal.file.parent.mkdir(mode=0o700, parents=True)
        terminal.file.write_text(json.dumps(self.left["logins"]).replace(ORIGIN, here))
        terminal.file.chmod(0o600)
        limits = succeeded(self.node.gateway(terminal.token(), "GET", "/kith/limits"))
        self.assertEqual(limits["user_path"], "/users/people/grace")


class AnEmptyNode:
    """For a TestCase whose tests share a node that is filled from a file."""

    maxDiff = None
    scene_class = Scene

    @classmethod
    def setUpClass(cls):
        scene = cls.enterClassContext(cls.scene_class())
        cls.run_, cls.left, cls.node = scene.run, scene.recorded("left.json"), scene.node(program()).start()
        scene.remind_peers()
        cls.fill()
        wait_until(lambda: cls.node.admin.get("/configuration")["running"], 60, "a version runs")


class AnExportOfRelease030(AnEmptyNode, KeptInRows, unittest.TestCase):
    @classmethod
    def fill(cls):
        import_rows(cls.node, cls.left["export"])
        cls.export = exported_rows(cls.node)

    def test_every_row_is_imported(self):
        self.assertEqual(as_far_as(self.left["export"], self.export), self.left["export"])


class ABackupOfRelease030(AnEmptyNode, KeptInBackups, unittest.TestCase):
    @classmethod
    def fill(cls):
        cls.node.ask("restore", str(cls.scene_class.fixture / f"data/kith.db.backups/{cls.left['whole backup']}.db"))
        cls.reports = reports(cls.node, [path for path in cls.left["reports"] if path.startswith("/usage/")])

    def test_usage_is_reported_as_before(self):
        known = {path: self.left["reports"][path] for path in self.reports}
        for entry in known["/usage/log"]["entries"]:
            del entry["id"]  # it names the node, and this one has another key
        self.assertEqual(rounded(as_far_as(known, self.reports)), rounded(known))

    def test_roots_and_revocations_decide_about_tokens_as_before(self):
        tokens, web = self.left["tokens"], self.node.client()
        names = ("opaque", "revoked", "revoked alone", "of an ended login")
        self.assertEqual([name for name in names if web.introspect(tokens[name]["access_token"])["active"]], ["opaque"])


class KeptFolder:
    """For a TestCase with a `scene_class` of folders_0_3_0."""

    maxDiff = None
    warnings = []  # of what the release itself has left undone

    @classmethod
    def setUpClass(cls):
        scene = cls.enterClassContext(cls.scene_class())
        cls.run_, (cls.node, cls.left) = scene.run, scene.resume(program())
        cls.web, cls.tokens = cls.node.client(), cls.left["tokens"]
        cls.settle()
        cls.status = json.loads(cls.node.ask("status", "-o", "json"))  # before a test causes a warning

    @classmethod
    def settle(cls):
        """Does what the operator has to do after the start."""

    def test_nothing_else_needs_attention(self):
        self.assertEqual((self.status["status"], self.status["warnings"]), ("up", self.warnings))

    def test_the_replaced_roots_sign_and_unseal(self):
        self.assertEqual(as_far_as(self.left["roots"], self.node.admin.get("/roots")), self.left["roots"])
        self.assertEqual(as_far_as(self.left["jwks"], self.web.jwks()), self.left["jwks"])
        self.assertEqual(oidc.succeeded(self.node.call_sealed_provider())["choices"][0]["message"]["content"], TEXT)

    def test_access_tokens_are_live_or_ended_as_before(self):
        names = [name for name in self.tokens if name not in ("rotated", "successor")]  # another test ends their grant
        self.assertEqual(
            [name for name in names if self.web.introspect(self.tokens[name]["access_token"])["active"]], ["live"]
        )

    def test_refresh_tokens_work_unless_they_were_revoked_or_their_predecessor_is_reused(self):
        def status(name):
            return self.web.refresh(self.tokens[name]["refresh_token"]).status

        self.assertEqual([status(name) for name in ("live", "revoked", "of bob", "of carol")], [200, 400, 400, 400])
        newest = oidc.succeeded(self.web.refresh(self.tokens["successor"]["refresh_token"]))
        self.assertEqual((status("rotated"), self.web.refresh(newest["refresh_token"]).status), (400, 400))

    def test_a_revoked_user_logs_in_again_and_a_disabled_one_does_not(self):
        self.assertIn("access_token", self.web.login(self.node.browser(), "bob"))
        browser = self.node.browser()
        self.assertEqual(oidc.sign_in(browser, browser.get(self.web.url()), "carol").status, 403)

    def test_a_registered_client_keeps_its_secret(self):
        client_id, secret = self.left["registered"].values()
        errors = [self.node.client(client_id, one).redeem("no code").json()["error"] for one in (secret, "wrong")]
        self.assertEqual(errors, ["invalid_grant", "invalid_client"])


class ANodeOfRelease030WithoutACluster(KeptFolder, unittest.TestCase):
    # The release answered a leak with `roots replace --now`, and kept the account. The authority is not there any more.
    warnings = ["the TLS profile front still has a certificate or an account whose key may have leaked"]
    scene_class = folders_0_3_0.Alone

    def test_it_serves_its_certificate_without_the_authority(self):
        self.assertEqual(self.node.served_certificate(), self.left["certificate"])


class AClusterOfRelease030WithoutAJournal(KeptFolder, unittest.TestCase):
    scene_class = folders_0_3_0.Unjournaled

    def test_it_keeps_its_id_and_waits_for_no_member_that_has_left(self):
        [cluster] = json.loads(self.node.ask("members", "-o", "json"))["clusters"]
        self.assertEqual([member["id"] for member in cluster["members"]], [self.left["node id"]])
        self.assertTrue(self.node.admin.call("PUT", "/aliases/new", {"target_model": "sealed/m"})["confirmed"])
