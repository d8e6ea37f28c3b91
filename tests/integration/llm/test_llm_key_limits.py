"""On three nodes: parallel calls, the limits of teams and for models, a budget for each key, and sums by team."""

import json
import os
import pty
import subprocess

from harness.admin import quoted
from harness.model_provider import Answer
from harness.process import wait_until
from harness.tiers import slow
from harness.windows import wait_for_room_in_window
from llm_nodes import RESPONSES, GatewayTest, chat_body
from test_llm_limits import CENT_A_CALL, wait_for_voters

DEAR, CHEAP = "east/dear", "west/cheap"
OF_KEY, OF_TEAM = "auth_key_rate_limit_exceeded", "team_rate_limit_exceeded"


class KeyLimitsTest(GatewayTest):
    @classmethod
    def config(cls):
        config = super().config()
        config["providers"]["east"] = cls.east.config("openai", models=["dear"])
        config["providers"]["west"] = cls.west.config("openai", models=["cheap"])
        return config

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        wait_for_voters(cls.nodes)
        for model in (DEAR, CHEAP):
            cls.write(cls, "PUT", f"/model-pricing/{quoted(model)}", CENT_A_CALL)

    def setUp(self):
        super().setUp()
        wait_for_room_in_window(86400, 120)
        self.path = f"/limits{next(self.numbers)}"

    def call(self, key, model=DEAR, node=None):
        return self.chat(model, key=key, node=node, max_tokens=20)

    def statuses(self, count, key, model=DEAR):
        return [self.call(key, model).status for _ in range(count)]

    def running_call(self, key):
        """At the next node in turn. It runs until its connection is closed or the mock is released."""
        self.east.queue(Answer(fault="hold"))
        return self.open_stream(chat_body(DEAR, stream=True, max_tokens=20), key)

    def team(self, path, **fields):
        return self.put("teams", path, {"allowed_models": ["*"], **fields})


class Limits(KeyLimitsTest):
    def test_parallel_calls_are_counted_across_the_nodes_and_freed_at_their_end(self):
        key = self.key(rate_limits={"parallel_requests": 2})
        calls = [self.running_call(key) for _ in range(2)]
        for node in self.nodes:
            refusal = self.assert_refused(self.call(key, node=node), 429, OF_KEY)
            self.assertEqual(refusal.headers["X-RateLimit-Scope"], "parallel_requests")
            self.assertEqual((refusal.headers["Retry-After"], refusal.headers["x-should-retry"]), ("1", None))
        own = self.send("GET", "//v1/kith/limits", key=key).json()["rate_limits"]["parallel_requests"]
        self.assertEqual((own["reserved"], own["remaining"]), (2, 0))
        self.east.release()
        for _, response in calls:
            response.read()
        self.assertEqual(self.statuses(6, key), [200] * 6)

    def test_codex_is_told_to_stop_where_it_would_wait_for_the_end_of_the_period(self):
        key, body = self.key(budget=0.000001), {"model": DEAR, "input": "Hi"}
        for headers, kind in (({}, "rate_limit_error"), ({"originator": "codex-tui"}, "insufficient_quota")):
            refusal = self.assert_refused(self.send("POST", RESPONSES, body, key, headers), 429, "budget_exceeded")
            self.assertEqual(refusal.json()["error"]["type"], kind)

    def test_a_teams_limit_counts_all_keys_below_it_and_no_others(self):
        self.team(self.path, rate_limits={"requests_per_day": 3})
        ann, bob, other = (self.key(user_path=self.path + end) for end in ("/ann", "/web/bob", "-other"))
        self.assertEqual(self.statuses(2, ann) + self.statuses(2, bob), [200, 200, 200, 429])
        self.assertIn(self.path, self.assert_refused(self.call(ann), 429, OF_TEAM).json()["error"]["message"])
        self.assertEqual(self.statuses(4, other), [200] * 4)

    def test_a_limit_for_a_model_leaves_the_others_and_holds_for_an_alias(self):
        key = self.key(model_limits=[{"model": "dea*", "requests_per_day": 2}])
        self.put("aliases", "nickname", {"target_provider": "east", "target_model": "dear"})
        self.assertEqual([self.call(key, model).status for model in (DEAR, "nickname", DEAR)], [200, 200, 429])
        self.assertEqual(self.statuses(3, key, CHEAP), [200] * 3)

    def test_a_fallback_takes_the_limits_of_its_own_model(self):
        self.put("combos", "both", {"models": [DEAR, CHEAP]})
        key = self.key(model_limits=[{"model": CHEAP, "requests_per_day": 1}])
        self.east.queue(Answer(status=503), Answer(status=503))
        self.assert_served(self.call(key, "both"), "west")
        self.assertNotEqual(self.call(key, "both").status, 200)
        self.assertEqual(len(self.west.requests), 1)

    def test_slips_are_refused_or_named(self):
        twice = [{"model": name, "parallel_requests": 1} for name in ("dear", "DEAR")]
        self.assertEqual(self.admin.send("POST", "/auth-keys", {"name": "x", "model_limits": twice}).status, 400)
        made = self.write("POST", "/auth-keys", {"name": "x", "model_limits": [{"model": "daer"}]})
        self.assertIn("no provider lists a model like daer", made["warnings"][0])
        starred = quoted(f"{self.path}/*")
        refusal = self.admin.send("PUT", f"/budgets/{starred}%2Fdaily", {"amount": 1, "per_key": True})
        self.assertEqual(refusal.status, 400)
        self.assertIn(f"a budget on {self.path} covers", refusal.json()["error"]["message"])
        self.addCleanup(self.remove, f"/teams/{starred}")
        [warning] = self.write("PUT", f"/teams/{starred}", {"allowed_models": ["*"]})["warnings"]
        self.assertIn(f"{self.path} covers all paths below it", warning)

    def test_the_list_of_providers_names_those_of_the_file_only_at_a_terminal(self):
        node, words = self.nodes[0], ("admin", "providers", "list")
        listed = node.command(*words)
        self.assertEqual((listed.returncode, json.loads(listed.stdout), listed.stderr), (0, [], ""))
        ours, theirs = pty.openpty()
        self.addCleanup(os.close, ours)
        with open(theirs, "wb") as terminal:
            outputs = {"stdout": terminal, "stderr": terminal}
            subprocess.run([node.kith, *words], env=node.env, cwd=node.process.cwd, timeout=120, check=True, **outputs)
        shown = b""
        while b"provider east of the type openai" not in shown:
            piece = os.read(ours, 4096)
            self.assertTrue(piece, shown)
            shown += piece


class Budgets(KeyLimitsTest):
    def spent(self):
        found = self.admin.get(f"/budgets/keys?search={quoted(self.path + '/')}")
        return [(one["name"], one["amount"], one["spent"]) for one in found]

    def test_one_rule_gives_each_key_its_amount_and_a_key_can_get_another(self):
        self.put("budgets", f"{self.path}/name:each/daily", {"amount": 0.02, "per_key": True})
        ann, bob = (self.write("POST", "/auth-keys", {"name": n, "user_path": f"{self.path}/x"}) for n in "ab")
        self.assertEqual(self.statuses(3, ann["value"]) + self.statuses(1, bob["value"]), [200, 200, 429, 200])
        self.assertEqual(self.spent(), [("a", 0.02, 0.02), ("b", 0.02, 0.01)])
        self.write("PUT", f"/auth-keys/{ann['id']}", {"budget": 0.03, "budget_period": "daily"})
        self.assertEqual(self.statuses(2, ann["value"]), [200, 429])
        self.assertEqual(self.spent(), [("a", 0.03, 0.03), ("b", 0.02, 0.01)])

    def test_one_command_makes_a_key_with_a_budget_that_outlasts_its_rotation(self):
        words = ("admin", "auth-keys", "create", "name=a", f"user_path={self.path}/a", "budget:=0.02")
        key = json.loads(self.nodes[0].command(*words).stdout)
        self.assertEqual(self.call(key["value"], node=self.nodes[0]).status, 200)
        successor = self.write("POST", f"/auth-keys/{key['id']}/rotate", {"overlap": "0s"})
        self.assertEqual(self.statuses(2, successor["value"]), [200, 429])
        self.write("PUT", f"/auth-keys/{successor['id']}", {"budget": None})
        self.assertEqual(self.statuses(1, successor["value"]), [200])

    def test_usage_sums_by_the_nearest_team(self):
        self.team(f"{self.path}/web")
        self.team(f"{self.path}/web/shop")
        for end in ("/web/ann", "/web/bob", "/web/shop/cy", "/data/di"):
            self.assert_served(self.call(self.key(user_path=self.path + end)), "east")

        def sums(more=""):
            found = self.admin.get(f"/usage/teams?user_path={quoted(self.path)}{more}")
            return {one["team"].removeprefix(self.path): one["requests"] for one in found}

        wait_until(lambda: sums() == {"/web": 2, "/web/shop": 1, "": 1}, 30, sums)
        self.assertEqual(sums("&depth=2"), {"/web": 2, "/web/shop": 1, "/data": 1})


@slow("a lost node is written off after half a minute")
class Crash(KeyLimitsTest):
    def test_a_crashed_node_gives_its_places_back(self):
        key = self.key(rate_limits={"parallel_requests": 1})
        connection, _ = self.running_call(key)
        [lost] = [node for node in self.nodes if node.api.port == connection.port]
        left = next(node for node in self.nodes if node is not lost)
        self.assert_refused(self.call(key, node=left), 429, OF_KEY)
        lost.process.kill()
        wait_until(lambda: self.call(key, node=left).status == 200, 120, "the place is free", every=1)


class ListedModels(GatewayTest):
    names = "a"

    def test_the_list_passes_on_what_a_provider_states_and_a_row_overrides_it(self):
        first = self.west.models["chat"][0]
        self.west.model_fields[first] = {"max_model_len": 32768, "capabilities": {"vision": True}}
        self.addCleanup(self.west.model_fields.clear)
        model = f"{self.provider(self.west)}/{first}"

        def entry():
            return next((one for one in self.send("GET", "//v1/models").json()["data"] if one["id"] == model), {})

        wait_until(entry, 30, "the model is listed")
        self.assertEqual([entry()[name] for name in ("context_length", "max_input_tokens")], [32768, 32768])
        self.assertEqual(entry()["capabilities"]["image_input"], {"supported": True})
        self.put("models", model, {"context_window": 8192, "max_output_tokens": 512})
        self.assertEqual([entry()[name] for name in ("max_model_len", "max_tokens")], [8192, 512])

    def test_the_catalog_gives_the_size_of_a_known_model_and_no_other_gets_one(self):
        name = self.provider(self.west, models=["gpt-4o-mini", "homegrown"])
        self.assertEqual(self.send("GET", f"//v1/models/{name}/gpt-4o-mini").json()["context_window"], 128000)
        self.assertNotIn("context_window", self.send("GET", f"//v1/models/{name}/homegrown").json())
