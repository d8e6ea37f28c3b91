"""One person's keys and budget in two regions that have their own rows."""

import resource

from drill.features.auth_keys import chat
from drill.features.budgets import DOLLARS_A_CALL, PRICE
from drill.node import accepted
from harness.process import Run
from harness.windows import wait_for_room_in_window
from regions_scene import Scene, SceneTest, eventually, stored_text
from test_storage_full_disk import limit_files

CALLS = 4


class Traveller(SceneTest):
    @classmethod
    def setUpClass(cls):
        wait_for_room_in_window(86400, 120)
        cls.scene = Scene(cls.enterClassContext(Run()), "regions", features=("auth-keys", "personal-keys"))
        cls.scene.open()
        terms = {"authorization": {"allowAll": True}, "budget": {"amount": CALLS * DOLLARS_A_CALL}}
        cls.scene.settings["llm"]["selfService"].update(maxKeys=2, terms=[terms])
        cls.scene.settings["llm"]["limits"] = {"maxWait": "0s"}
        cls.scene.reload_all()
        cls.home, cls.neighbor, cls.abroad = cls.scene.nodes
        for node in (cls.home, cls.abroad):
            node.api("PUT", "/model-pricing/mock%2Fgpt-4o-mini", PRICE)

    def page(self, node, name):
        headers = {"Cookie": self.scene.log_in(node, name), "X_Requested_With": "test"}
        return lambda method, path="", body=None: node.send(method, f"/.kith/account/api{path}", body, **headers)

    def wait_for_count(self, page, calls):
        def counted():
            return round(accepted(page("GET"))["llm"]["budgets"][0]["spent"] / DOLLARS_A_CALL)

        eventually(lambda: counted() == calls, lambda: f"{counted()} calls count, and not {calls}")

    def test_the_page_of_another_region_lists_counts_rotates_and_deletes_the_keys(self):
        at_home, abroad = self.page(self.home, "ann"), self.page(self.abroad, "ann")
        laptop, desktop = (accepted(at_home("POST", "/keys", {"name": name})) for name in ("laptop", "desktop"))
        self.assertEqual(accepted(abroad("GET"))["llm"]["keys"], accepted(at_home("GET"))["llm"]["keys"])
        self.assertEqual(abroad("POST", "/keys", {"name": "third"}).status, 409)
        self.assertEqual(self.page(self.abroad, "bob")("DELETE", f"/keys/{desktop['id']}").status, 404)

        accepted(abroad("DELETE", f"/keys/{desktop['id']}"))
        successor = accepted(abroad("POST", f"/keys/{laptop['id']}/rotate"))
        listed = {key["id"]: (key["name"], key["rotated"]) for key in accepted(at_home("GET"))["llm"]["keys"]}
        self.assertEqual(listed, {laptop["id"]: ("laptop", True), successor["id"]: ("laptop", False)})
        self.assertEqual([chat(self.home, key["value"]) for key in (desktop, laptop, successor)], [401, 200, 200])

    def test_keys_that_a_reset_of_factors_has_ended_are_marked_and_rotated_in_another_region(self):
        at_home = self.page(self.home, "gus")
        former = [accepted(at_home("POST", "/keys", {"name": name})) for name in ("laptop", "desktop")]
        self.home.command("users", "reset-factors", "gus")
        self.assertEqual([chat(self.home, key["value"]) for key in former], [401, 401])
        abroad = self.page(self.abroad, "gus")
        eventually(
            lambda: [key.get("revoked") for key in accepted(abroad("GET"))["llm"]["keys"]] == [True, True],
            "they are not marked",
        )
        self.assertEqual(abroad("POST", "/keys", {"name": "third"}).status, 409)
        self.assertEqual(chat(self.abroad, accepted(abroad("POST", f"/keys/{former[0]['id']}/rotate"))["value"]), 200)

    def test_a_key_stays_as_it_is_when_its_successor_cannot_be_written(self):
        at_home, abroad = self.page(self.home, "flo"), self.page(self.abroad, "flo")
        laptop = accepted(at_home("POST", "/keys", {"name": "laptop"}))
        limit_files(self.abroad, 0)
        try:
            self.assertEqual(abroad("POST", f"/keys/{laptop['id']}/rotate").status, 503)
        finally:
            limit_files(self.abroad, resource.RLIM_INFINITY)
        self.assertEqual([key["rotated"] for key in accepted(at_home("GET"))["llm"]["keys"]], [False])
        eventually(lambda: abroad("POST", f"/keys/{laptop['id']}/rotate").status < 300, "it cannot be rotated")

    def test_keys_of_both_regions_have_one_budget_also_after_a_reset(self):
        pages = [self.page(node, "cy") for node in (self.home, self.abroad)]
        first, second = (accepted(page("POST", "/keys", {"name": "laptop"}))["value"] for page in pages)
        for _ in range(2):
            self.assertEqual([chat(node, first) for node in self.scene.nodes], [200] * 3)
            self.wait_for_count(pages[1], 3)
            self.assertEqual([chat(self.abroad, second) for _ in range(2)], [200, 429])
            self.wait_for_count(pages[0], CALLS)
            self.assertEqual(chat(self.home, first), 429)
            self.home.api("POST", "/personal-budgets/corp:cy/reset")
            self.wait_for_count(pages[1], 0)
            eventually(lambda: self.is_reset(first, second), "a node has not seen the reset")

    def is_reset(self, *keys):
        told = (accepted(node.send("GET", "/v1/kith/limits", bearer=key)) for node in self.scene.nodes for key in keys)
        return all(limits["budgets"][0]["spent"] == 0 for limits in told)

    def test_a_region_that_was_away_learns_the_count_and_no_name(self):
        stranded = accepted(self.page(self.abroad, "dee")("POST", "/keys", {"name": "laptop"}))
        self.scene.stop(self.abroad, in_order=False)
        try:
            at_home = self.page(self.home, "dee")
            self.assertTrue(accepted(at_home("GET"))["llm"]["keys_are_partial"])
            self.assertEqual(at_home("DELETE", f"/keys/{stranded['id']}").status, 503)
            for name in ("ingeborg", "dee"):
                self.assertEqual(chat(self.home, self.scene.personal_key(self.home, name)), 200)
        finally:
            self.scene.start(self.abroad)
            self.scene.settle()
        self.wait_for_count(self.page(self.abroad, "dee"), 1)
        self.assertNotIn("ingeborg", stored_text(self.abroad))
