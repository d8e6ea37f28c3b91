"""Rate limits and budgets of the LLM gateway, as three nodes enforce them together."""

import collections
import concurrent.futures
import http.client
import json

from harness import cluster, process
from harness.admin import MASTER_KEY, Api, quoted, wait_for_cluster
from harness.faults import FaultProxy
from harness.model_provider import Answer, ModelProvider
from harness.process import wait_until
from harness.settle import settle
from harness.testing import ProcessTest, program
from harness.tiers import heavy
from harness.timers import real_timers
from harness.windows import wait_for_room_in_window
from llm_nodes import CHAT, MESSAGES, NO_RETRIES, RESPONSES, GatewayTest, chat_body, events_of

MODEL = "east/gpt-4o-mini"
# The mock's 20 output tokens then cost one cent.
CENT_A_CALL = {"input_per_mtok": 0, "output_per_mtok": 500}


def statuses_of_parallel_calls(ports, count, key, **more):
    """Every request is sent before any response is read."""
    body = json.dumps(chat_body(MODEL, **more))
    connections = [http.client.HTTPConnection("127.0.0.1", ports[i % len(ports)], timeout=120) for i in range(count)]
    try:
        for connection in connections:
            connection.connect()
        for connection in connections:
            connection.request("POST", CHAT[1:], body, {"Authorization": f"Bearer {key}"})
        return collections.Counter(connection.getresponse().status for connection in connections)
    finally:
        for connection in connections:
            connection.close()


def wait_for_voters(nodes):
    def are_seated(node):
        voters = node.api.get("/limits/voters")["voters"]
        return [(voter["state"], voter["reachable"]) for voter in voters] == [("voting", True)] * len(nodes)

    wait_until(lambda: all(are_seated(node) for node in nodes), 30, "every node votes on limits")


def budget_status(api, budget_id, end_user=""):
    query = f"?end_user={quoted(end_user)}" if end_user else ""
    return next(one for one in api.get(f"/budgets/status{query}") if one["id"] == budget_id)


class LimitsTest(GatewayTest):
    allow_many_files = ProcessTest.allow_many_files

    def setUp(self):
        super().setUp()
        wait_for_room_in_window(86400, 120)
        wait_for_voters(self.nodes)
        self.ports = [node.api.port for node in self.nodes]

    def budgeted_key(self, path, amount):
        self.put("model-pricing", MODEL, CENT_A_CALL)
        self.put("budgets", f"{path}/daily", {"amount": amount})
        return self.key(user_path=path)


class Strict(LimitsTest):
    def test_of_1000_parallel_requests_a_limit_of_100_admits_100(self):
        self.allow_many_files()
        key = self.key(rate_limits={"requests_per_day": 100})
        self.assertEqual(statuses_of_parallel_calls(self.ports, 1000, key), {200: 100, 429: 900})
        self.assertEqual(len(self.east.requests), 100)

    def test_a_refusal_names_the_limit_and_when_to_come_again(self):
        key = self.key(rate_limits={"requests_per_minute": 2, "requests_per_day": 50})
        wait_for_room_in_window(60, 20)
        self.assertEqual([self.chat(MODEL, key=key).headers["X-RateLimit-Limit"] for _ in range(2)], ["2", "2"])
        refused = self.assert_refused(self.chat(MODEL, key=key), 429, "auth_key_rate_limit_exceeded")
        headers = [refused.headers[f"X-RateLimit-{name}"] for name in ("Limit", "Remaining", "Scope")]
        self.assertEqual(headers, ["2", "0", "requests_per_minute"])
        self.assertIn(int(refused.headers["Retry-After"]), range(1, 61))
        self.assertEqual(refused.json()["error"]["type"], "rate_limit_error")
        as_messages = self.send("POST", MESSAGES, chat_body(MODEL, max_tokens=5), key)
        self.assertEqual((as_messages.status, as_messages.json()["type"]), (429, "error"))

    def test_tokens_are_reserved_before_a_call_and_settled_after_it(self):
        made = self.write("POST", "/auth-keys", {"name": "tokens", "rate_limits": {"tokens_per_day": 500}})
        too_large = self.assert_refused(self.chat(MODEL, key=made["value"], max_tokens=600), 429)
        self.assertEqual(too_large.headers["x-should-retry"], "false")
        statuses = [self.chat(MODEL, key=made["value"], max_tokens=100).status for _ in range(5)]
        self.assertEqual(statuses, [200] * 4 + [429])
        status = self.admin.get(f"/auth-keys/{made['id']}/stats")["rate_limit_status"]["tokens_per_day"]
        self.assertEqual((status["used"], status["reserved"], status["remaining"]), (480, 0, 20))

    def test_parallel_calls_do_not_overspend_a_budget(self):
        key = self.budgeted_key("/parallel", 0.5)
        self.east.default = lambda seen: Answer(delay=0.2)
        self.assertEqual(statuses_of_parallel_calls(self.ports, 200, key, max_tokens=20), {200: 50, 429: 150})
        status = budget_status(self.nodes[1].api, "/parallel/daily")
        self.assertEqual((status["spent"], status["remaining"], status["usage_ratio"]), (0.5, 0, 1))
        refused = self.assert_refused(self.chat(MODEL, key=key, max_tokens=20), 429, "budget_exceeded")
        self.assertEqual(refused.headers["x-should-retry"], "false")

    def test_what_a_call_consumed_beyond_its_reservation_counts_for_the_next(self):
        key = self.key(rate_limits={"tokens_per_day": 10_000})
        self.east.default = lambda seen: Answer(input_tokens=2000)
        statuses = [self.chat(MODEL, key=key, max_tokens=20).status for _ in range(7)]
        self.assertEqual(statuses, [200] * 4 + [429] * 3)

    def test_a_budget_covers_the_paths_below_it_and_a_reset_begins_a_new_count(self):
        self.budgeted_key("/team", 0.02)
        self.put("budgets", "/team/alpha/monthly", {"amount": 1})
        alpha, sibling = self.key(user_path="/team/alpha/ci"), self.key(user_path="/team-alpha")
        self.assertEqual([self.chat(MODEL, key=alpha, max_tokens=20).status for _ in range(3)], [200, 200, 429])
        self.assertEqual(self.chat(MODEL, key=sibling, max_tokens=20).status, 200)
        forecast = self.admin.get("/budgets/forecast/team/alpha")
        self.assertEqual(
            {one["id"]: one["spent"] for one in forecast}, {"/team/daily": 0.02, "/team/alpha/monthly": 0.02}
        )
        self.assertTrue(all(one["projected_spend"] > 0.02 for one in forecast))
        self.assertIn(b'"spent":0.02,"reserved":0.0,', self.admin.send("GET", "/budgets/forecast/team").body)

        self.write("POST", "/budgets/reset-one", {"user_path": "/team", "period": "daily"})
        self.assertEqual(self.chat(MODEL, key=alpha, max_tokens=20).status, 200)
        self.write("PUT", f"/budgets/{quoted('/team/daily')}", {"amount": 0.03})
        self.assertEqual(budget_status(self.admin, "/team/daily")["spent"], 0.01)
        self.assertEqual(budget_status(self.admin, "/team/alpha/monthly")["spent"], 0.03)
        self.assertEqual(self.admin.send("POST", "/budgets/reset", {}).status, 400)
        self.write("POST", "/budgets/reset", {"confirmation": "reset"})
        self.assertEqual({one["spent"] for one in self.admin.get("/budgets/status")}, {0})

    def test_the_settings_move_the_start_of_periods(self):
        self.put("budgets", "/moved/monthly", {"amount": 1})
        refused = self.admin.send("PUT", "/budgets/settings", {"monthly_reset_day": 32})
        self.assertEqual((refused.status, refused.json()["error"]["param"]), (400, "monthly_reset_day"))
        self.addCleanup(self.write, "PUT", "/budgets/settings", {"monthly_reset_day": 1, "monthly_reset_hour": 0})
        self.write("PUT", "/budgets/settings", {"monthly_reset_day": 15, "monthly_reset_hour": 6})
        self.assertEqual(self.nodes[2].api.get("/budgets/settings")["monthly_reset_day"], 15)
        self.assertIn("-15T06:00:00", budget_status(self.nodes[2].api, "/moved/monthly")["period_end"])

    def test_a_large_max_tokens_is_lowered_to_what_the_budget_covers(self):
        key = self.budgeted_key("/large", 10)
        self.assertEqual(self.chat(MODEL, key=key, max_tokens=16_000).status, 200)
        self.assertEqual(self.chat(MODEL, key=key, max_tokens=128_000).status, 200)
        bodies = [seen.body for seen in self.east.requests]
        fits, lowered = [body.get("max_tokens") or body["max_completion_tokens"] for body in bodies]
        self.assertEqual(fits, 16_000)
        self.assertIn(lowered, range(4096, 10_000))

    def test_n_predict_is_lowered_too_and_makes_no_reservation_smaller(self):
        for fields in ({"max_tokens": 20, "n_predict": 128_000}, {"max_tokens": 128_000, "n_predict": 20}):
            self.chat(MODEL, key=self.key(rate_limits={"tokens_per_day": 20_000}), **fields)
            self.assertLess(max(self.east.requests[-1].body[name] for name in fields), 20_000)
        self.assertEqual(self.east.requests[-1].body["n_predict"], 20)

    def test_a_thinking_budget_stays_below_a_lowered_max_tokens(self):
        model = self.provider(self.west, "anthropic") + "/claude-sonnet-4-5"
        body = chat_body(model, max_tokens=32_000, thinking={"type": "enabled", "budget_tokens": 31_999})
        for path in (MESSAGES, CHAT):
            reply = self.send("POST", path, body, self.key(rate_limits={"tokens_per_day": 20_000}))
            sent = self.west.requests[-1].body
            self.assertIn(sent["thinking"]["budget_tokens"], range(1024, sent["max_tokens"]))
            self.assertEqual(reply.status, 200)

    def test_a_background_response_costs_its_reservation(self):
        key = self.budgeted_key("/background", 0.02)
        queued = {"id": "resp_later", "object": "response", "status": "queued", "output": [], "usage": None}
        self.east.default = lambda seen: Answer(raw=json.dumps(queued).encode())
        body = {"model": MODEL, "input": "Hi", "max_output_tokens": 20, "background": True}
        self.assertEqual([self.send("POST", RESPONSES, body, key).status for _ in range(3)], [200, 200, 429])

    def test_an_answer_that_cannot_be_translated_is_charged_and_opens_no_breaker(self):
        name = self.provider(self.west, resilience={"circuit_breaker": {"failure_threshold": 1}})
        call = {"id": "c", "type": "function", "function": {"name": "f", "arguments": "no JSON"}}
        choice = {"message": {"tool_calls": [call]}, "finish_reason": "tool_calls"}
        answer = {"id": "c", "choices": [choice], "usage": {"prompt_tokens": 100, "completion_tokens": 400}}
        for model in (f"{name}/gpt-5", self.put("combos", "with-fallback", {"models": [f"{name}/gpt-5", MODEL]})):
            self.west.queue(Answer(raw=json.dumps(answer).encode()))
            key, body = self.key(rate_limits={"tokens_per_day": 600}), chat_body(model, max_tokens=400)
            self.assertEqual([self.send("POST", MESSAGES, body, key).status for _ in range(2)], [502, 429])
        self.assert_served(self.chat(f"{name}/gpt-5"), name)

    def test_the_counts_in_a_stream_that_gemini_sends_as_an_array_are_charged(self):
        name, key = self.provider(self.west, "gemini"), self.key(rate_limits={"tokens_per_day": 1000})
        counts = {"promptTokenCount": 100, "candidatesTokenCount": 900}
        self.west.queue(Answer(raw=json.dumps([{"candidates": []}, {"usageMetadata": counts}]).encode()))
        path = f"//p/{name}/models/gemini-2.5-flash:generateContent"
        body = {"contents": [{"role": "user", "parts": [{"text": "Hi"}]}]}
        self.assertEqual(self.send("POST", path, body, key, node=self.nodes[0]).status, 200)
        settle(self.nodes[0])
        self.assertEqual(self.send("POST", path, body, key, node=self.nodes[0]).status, 429)

    def test_the_reservation_covers_the_price_of_audio(self):
        key = self.budgeted_key("/audio", 0.02)
        self.put("model-pricing", MODEL, CENT_A_CALL | {"audio_output_per_mtok": 5000})
        self.assert_refused(self.chat(MODEL, key=key, max_tokens=20), 429, "budget_exceeded")

    def test_a_small_limit_admits_a_call_that_states_no_maximum_or_has_a_large_image(self):
        self.assertEqual(self.chat(MODEL, key=self.key(rate_limits={"tokens_per_day": 1000})).status, 200)
        image = [{"type": "image_url", "image_url": {"url": "data:image/png;base64," + "QUJD" * 100_000}}]
        key = self.key(rate_limits={"tokens_per_day": 20_000})
        self.assertEqual(self.chat(MODEL, image, key, max_tokens=20).status, 200)
        self.assert_refused(self.chat(MODEL, "word " * 80_000, key, max_tokens=20), 429)
        quoting = "data:image/png;base64," + "QUJD" * 3000 + "\nword" * 80_000
        self.assert_refused(self.chat(MODEL, quoting, key, max_tokens=20), 429)

    def test_a_failed_call_costs_nothing_and_a_model_without_a_price_is_refused(self):
        key = self.budgeted_key("/careful", 0.01)
        self.east.queue(Answer(status=400))
        self.assertEqual([self.chat(MODEL, key=key, max_tokens=20).status for _ in range(2)], [400, 200])
        unpriced = self.provider(self.west, "vllm", models=["homegrown"])
        self.assert_refused(self.chat(f"{unpriced}/homegrown", key=key), 403, "model_has_no_price")
        self.assertEqual(self.west.requests, [])


class Restarts(LimitsTest):
    def restart_all(self, stop):
        for node in self.nodes:
            stop(node.process)
        for node in self.nodes:
            node.start(ready=False)
        wait_for_cluster(self.nodes)
        wait_for_voters(self.nodes)

    def admitted(self, key, count, nodes=None):
        ports = [node.api.port for node in nodes or self.nodes]
        return statuses_of_parallel_calls(ports, count, key, max_tokens=20)[200]

    def test_limits_and_budgets_outlive_restarts_and_the_loss_of_nodes(self):
        a, b, c = self.nodes
        keys = [self.key(rate_limits={"requests_per_day": 20}), self.budgeted_key("/lasting", 0.2)]
        self.assertEqual([self.admitted(key, 6) for key in keys], [6, 6])
        self.restart_all(process.Process.kill)
        self.assertEqual([self.admitted(key, 3) for key in keys], [3, 3])
        self.restart_all(process.Process.stop)
        a.process.kill()
        self.assertEqual([self.admitted(key, 3, [b, c]) for key in keys], [3, 3])

        wait_until(lambda: self.admitted(keys[0], 1, [c]) == 1, 30, "c has a claim")
        b.process.kill()
        wait_until(lambda: not c.api.get("/limits/voters")["has_quorum"], 30, "c is alone")
        self.assert_refused(self.chat(MODEL, key=keys[0], node=c), 503, "limits_unavailable")
        self.assertEqual(self.chat(MODEL, node=c).status, 200)
        self.assertEqual(sorted(c.api.call("POST", "/limits/voters/drop-unreachable")["dropped"]), ["a", "b"])
        self.assertEqual([self.admitted(key, 30, [c]) for key in keys], [7, 8])
        a.start(), b.start()
        wait_for_voters(self.nodes)
        self.assertEqual([self.admitted(key, 6) for key in keys], [0, 0])


@real_timers
class Split(ProcessTest):
    """Each node is behind two proxies, which can cut it off."""

    def start(self, enforcement):
        provider = ModelProvider(self.run_.ports.next())
        self.addCleanup(provider.close)
        self.doors = {}

        def customize(config, node):
            def door(name, which):
                return f"/ip4/127.0.0.1/tcp/{self.doors[name][which].port}"

            config.pop("apps")
            config.update(server={"master_key": MASTER_KEY}, resilience=NO_RETRIES)
            config.update(providers={"east": provider.config("openai")}, llm={"limits": {"enforcement": enforcement}})
            entry = config["clusters"][0]
            entry["addresses"]["advertise"] = {"membership": door(node.name, 0), "data": door(node.name, 1)}
            entry["discovery"]["static"]["nodes"] = [{"endpoints": {"membership": door(n, 0)}} for n in self.doors]

        made = cluster.Cluster(self.run_, program(), customize=customize)
        for node in made.nodes:
            node.api = Api(node.http_port)
            self.doors[node.name] = [
                FaultProxy(self.run_.ports.next(), p) for p in (node.membership_port, node.data_port)
            ]
            for door in self.doors[node.name]:
                self.addCleanup(door.close)
        self.nodes = made.start().nodes
        wait_for_room_in_window(86400, 120)
        wait_for_voters(self.nodes)
        api = self.nodes[0].api
        api.call("PUT", f"/model-pricing/{quoted(MODEL)}", CENT_A_CALL)
        api.call("PUT", f"/budgets/{quoted('/daily')}", {"amount": 0.3})
        settle(*self.nodes)
        self.assertEqual(self.calls_at_each_node(4), [{200: 4}] * 3)
        for node in self.nodes:
            wait_until(lambda: budget_status(node.api, "/daily")["spent"] == 0.12, 30, "every node knows the spend")
        return provider

    def calls_at_each_node(self, count):
        def call(node):
            return statuses_of_parallel_calls([node.http_port], count, MASTER_KEY, max_tokens=20)

        with concurrent.futures.ThreadPoolExecutor() as pool:
            return list(pool.map(call, self.nodes))

    def split(self, is_split):
        doors = sum(self.doors.values(), [])
        for door in doors:
            door.refuse = is_split
        for door in doors if is_split else []:
            door.cut()

    def test_a_strict_budget_is_not_overspent_by_nodes_that_are_cut_off(self):
        provider = self.start("strict")
        self.split(True)
        self.assertEqual(self.calls_at_each_node(30), [{503: 30}] * 3)
        self.split(False)
        wait_for_voters(self.nodes)
        self.assertEqual(sum(statuses[200] for statuses in self.calls_at_each_node(30)), 18)
        self.assertEqual(len(provider.requests), 30)

    @heavy("waits until the lease of the nodes has run out")
    def test_a_node_that_is_cut_off_ends_the_calls_that_could_outgrow_what_is_presumed(self):
        provider = self.start("strict")
        api = self.nodes[0].api
        api.call("PUT", f"/budgets/{quoted('/daily')}", {"amount": 100})
        provider.reset()
        provider.default = lambda seen: Answer(fault="hold", delay=0 if seen.body.get("stream") else 28)
        calls = [(CHAT, 20_000, True), (MESSAGES, 20_000, True), (CHAT, 20_000, False), (CHAT, 20, True)]
        with concurrent.futures.ThreadPoolExecutor(len(calls)) as pool:
            chat, messages, whole, small = [
                pool.submit(api.send, "POST", path, chat_body(MODEL, max_tokens=tokens, stream=stream))
                for path, tokens, stream in calls
            ]
            wait_until(lambda: len(provider.requests) == len(calls), 10, "the calls have begun")
            self.split(True)
            self.assertEqual(
                (whole.result().status, whole.result().json()["error"]["code"]), (503, "limits_unavailable")
            )
            for stream in (chat, messages):
                self.assertIn("lost the majority", events_of(stream.result())[-1]["error"]["message"])
            wait_until(lambda: sum(seen.abandoned for seen in provider.requests) >= 2, 10, "the provider stops")
            provider.release()
            self.assertEqual(events_of(small.result())[-1], "[DONE]")
        self.split(False)
        wait_for_voters(self.nodes)
        status = budget_status(self.nodes[1].api, "/daily")
        self.assertAlmostEqual(status["spent"], 0.13 + 3 * 4096 * 500e-6)
        self.assertEqual((status["reserved"], status["presumed"]), (0, 0))

    def test_each_side_spends_the_rest_of_a_lenient_budget_and_no_more(self):
        self.start("lenient")
        self.split(True)
        self.assertEqual(self.calls_at_each_node(30), [{200: 18, 429: 12}] * 3)
        self.split(False)
        wait_until(lambda: budget_status(self.nodes[0].api, "/daily")["spent"] == 0.66, 30, "the counts merge")
