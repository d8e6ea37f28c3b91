"""What a call holds of a budget: slices, waiting for room, lowered limits, fallbacks and clients that leave.

A fallback reserves only when it is about to be called. One that does not fit a budget or has no price is passed over,
and logged as `fallback skipped`.
"""

import json
import signal
import threading

from harness.billing_provider import OUTPUT_PRICE
from harness.model_provider import Answer
from harness.process import wait_until
from harness.tiers import slow
from harness.timers import real_timers
from llm_bills import CLAUDE, GPT, LLAMA, BillTest
from llm_nodes import CHAT, MESSAGES, RESPONSES, chat_body
from test_llm_limits import wait_for_voters


class EitherWay:
    """What holds with both kinds of reservations."""

    def start_held(self, team, count, **more):
        """Calls that have reached the provider, and end when the event is set."""
        go_on = threading.Event()
        self.addCleanup(go_on.set)
        scripts = [self.mock.script(team, tokens=40, go_on=go_on) for _ in range(count)]
        calls = [self.start(script, **more) for script in scripts]
        wait_until(lambda: all(script.has_arrived for script in scripts), 60, "the provider has all calls")
        return scripts, calls, go_on

    def test_a_call_that_the_provider_finishes_without_its_client_is_charged_what_it_costs(self):
        for path, model, is_stream in (
            (RESPONSES, GPT, False),
            (MESSAGES, CLAUDE, False),
            (CHAT, LLAMA, True),
            ("//p/openai/x/chat/completions", "gpt-5", False),
        ):
            with self.subTest(path=path, model=model):
                team = self.team(10)
                script = self.mock.script(team, tokens=9000, seconds=2.5)
                call = self.start(script, path, model, maximum=16_000, stream=is_stream)
                wait_until(lambda: script.has_arrived, 30, "the provider has the call")
                call.leave()
                self.assertAlmostEqual(self.settled(team), team.bill)
                self.assertGreater(team.bill, 9000 * OUTPUT_PRICE)

    def test_a_response_without_counts_that_was_read_to_its_end_is_charged_by_its_text(self):
        team = self.team(10)
        choice = {"index": 0, "message": {"role": "assistant", "content": "Hi"}, "finish_reason": "stop"}
        self.east.queue(Answer(raw=json.dumps({"id": "c", "choices": [choice]}).encode(), delay=2.5))
        call = self.start(self.mock.script(team), model="east/gpt-5")
        wait_until(lambda: self.east.requests, 30, "the provider has the call")
        call.leave()
        self.assertLess(self.settled(team), 0.001)

    def test_a_stream_that_is_left_during_hidden_reasoning_is_closed_and_charged_for_its_time(self):
        team = self.team(10)
        script = self.mock.script(team, tokens=100_000, hidden=100_000)
        self.start(script, RESPONSES, stream=True).finish_within(4)
        self.assertTrue(400 * OUTPUT_PRICE < self.settled(team) < 10_000 * OUTPUT_PRICE)
        self.assertTrue(script.was_closed)

    def test_a_model_whose_longest_answer_is_unknown_gets_the_usual_limit(self):
        script = self.mock.script(self.team(1))
        self.assertIn("max_tokens=4096;", self.start(script, CHAT, LLAMA).finish().lowered)
        self.assertEqual(script.limit, 4096)

    def test_a_limit_on_tokens_is_named_too(self):
        key = self.key(rate_limits={"tokens_per_day": 20_000})
        reply = self.chat("east/gpt-5", key=key, max_tokens=128_000)
        limit = self.east.requests[-1].body["max_completion_tokens"]
        self.assertEqual(reply.headers["X-Kith-Lowered"], f'max_tokens={limit};by="tokens_per_day"')

    def test_calls_wait_for_each_other_before_they_are_lowered(self):
        team = self.team(5)
        scripts = [self.mock.script(team, seconds=0.3) for _ in range(8)]
        calls = [self.start(script, MESSAGES, CLAUDE, maximum=128_000) for script in scripts]
        self.assertEqual([(call.finish().status, call.lowered) for call in calls], [(200, None)] * 8)
        self.assertEqual({script.limit for script in scripts}, {128_000})

    def test_a_call_that_is_left_while_it_waits_never_reaches_the_provider(self):
        team = self.team(2)
        _, [first], go_on = self.start_held(team, 1, maximum=128_000)
        script = self.mock.script(team)
        self.start(script, maximum=128_000).leave()
        left = f"/audit/log?kind=request&status_code=499&user_path={team.path}"
        wait_until(lambda: self.admin.get(left)["entries"], 60, "the call is recorded")
        go_on.set()
        self.assertEqual(first.finish().status, 200)
        self.assertAlmostEqual(self.settled(team), team.bill)
        self.assertFalse(script.has_arrived)

    def test_a_fallback_is_priced_when_it_is_called_and_skipped_if_it_does_not_fit(self):
        team, unpriced = self.team(1), self.provider(self.west, "vllm") + "/homegrown"
        self.put("model-pricing", "west/gpt-4.1", {"input_per_mtok": 1e6, "output_per_mtok": 1e6})
        self.put("model-pricing", "west/gpt-5", {"input_per_mtok": 0, "output_per_mtok": 100})
        self.put("combos", "chain", {"models": ["east/gpt-4o-mini", unpriced, "west/gpt-4.1", "west/gpt-5"]})
        first = self.assert_served(self.chat("chain", key=team.key, max_tokens=16_000), "east")
        self.assertIsNone(first.headers["X-Kith-Lowered"])
        self.east.queue(Answer(status=500))
        last = self.assert_served(self.chat("chain", key=team.key, max_tokens=16_000), "west", "gpt-5")
        [seen] = self.west.requests
        self.assertIn(seen.body["max_completion_tokens"], range(4096, 10_000))
        self.assertIn(team.budget_id, last.headers["X-Kith-Lowered"])
        self.assertAlmostEqual(self.settled(team), sum(float(one.headers["X-Kith-Cost"]) for one in (first, last)))

    def test_a_timeout_is_charged_once_whether_its_fallback_answers_or_is_skipped(self):
        silent = self.provider(self.west, timeout="200ms") + "/gpt-4.1"
        self.west.default = lambda seen: Answer(is_held=True)
        for model, price in ((silent, 100), ("east/gpt-4.1", 100), ("east/gpt-5", 1e6)):
            self.put("model-pricing", model, {"input_per_mtok": 0, "output_per_mtok": price})
        for fallback, status, spent in (("east/gpt-4.1", 200, 0.102), ("east/gpt-5", 504, 0.1)):
            team = self.team(1)
            combo = self.put("combos", f"after{status}", {"models": [silent, fallback]})
            self.assertEqual(self.chat(combo, key=team.key, max_tokens=1000).status, status)
            self.assertAlmostEqual(self.settled(team), spent)


class Estimated(EitherWay, BillTest):
    limits = {"maxWait": "30s"}

    def test_calls_without_a_maximum_run_side_by_side_as_they_came(self):
        scripts, _, _ = self.start_held(self.team(5), 30)
        self.assertEqual({script.limit for script in scripts}, {None})

    def test_a_stream_at_an_unknown_provider_is_closed_when_its_client_leaves(self):
        self.put("model-pricing", "openai/homegrown", {"input_per_mtok": 1, "output_per_mtok": 1})
        [script], [call], _ = self.start_held(self.team(5), 1, model="openai/homegrown", stream=True)
        call.leave()
        wait_until(lambda: script.was_closed, 30, "the provider's connection ends")

    def test_so_is_a_call_there_that_is_not_streamed_and_no_output_is_presumed(self):
        self.put("model-pricing", "openai/homegrown", {"input_per_mtok": 0, "output_per_mtok": 1})
        team = self.team(5)
        [script], [call], _ = self.start_held(team, 1, model="openai/homegrown")
        call.leave()
        self.assertEqual((self.settled(team), script.was_closed), (0, True))


class Defaults(BillTest):
    limits = {}
    start_held = EitherWay.start_held

    def test_calls_without_a_maximum_share_the_end_of_a_budget_and_are_told_their_limit(self):
        team = self.team(1.5)
        scripts, calls, go_on = self.start_held(team, 24)
        go_on.set()
        self.assertEqual({script.limit for script in scripts}, {4096})
        self.assertEqual({call.finish().lowered for call in calls}, {f'max_tokens=4096;by="{team.budget_id}"'})

    def test_a_call_that_does_not_fit_is_lowered_or_refused(self):
        team = self.team(2)
        self.start_held(team, 1, maximum=128_000)
        [script], _, _ = self.start_held(team, 1, maximum=128_000)
        self.assertIn(script.limit, range(4096, 6000))
        refused = self.start(self.mock.script(team), maximum=128_000).finish()
        self.assertEqual((refused.status, "reserved for other calls" in refused.text), (429, True))


class Sliced(EitherWay, BillTest):
    limits = BillTest.limits | {"maxWait": "30s"}

    def test_ten_streams_that_may_each_cost_a_fifth_of_the_budget_run_at_once_and_unlowered(self):
        team = self.team(10)
        padding = "word " * 20_000
        scripts, calls, go_on = self.start_held(
            team, 10, path=MESSAGES, model=CLAUDE, maximum=128_000, padding=padding, stream=True
        )
        go_on.set()
        self.assertEqual([(call.finish().is_refused, call.lowered) for call in calls], [(False, None)] * 10)
        self.assertEqual({script.limit for script in scripts}, {128_000})

    def test_near_the_end_of_a_budget_a_call_may_write_what_is_affordable_and_is_told_its_limit(self):
        for amount, tools in ((1.5, []), (1.5, [{"type": "web_search"}])):
            team = self.team(amount)
            script = self.mock.script(team, tokens=6000)
            call = self.start(script, RESPONSES, tools=tools).finish()
            self.assertEqual((call.status, script.is_cut), (200, False))
            self.assertLess(script.limit * OUTPUT_PRICE, amount)
            self.assertIn(f'max_tokens={script.limit};by="{team.budget_id}"', call.lowered)
            self.assertEqual("max_tool_calls=" in call.lowered, bool(tools))
        self.assertIsNone(self.start(self.mock.script(self.team(100)), RESPONSES).finish().lowered)

    def test_parallel_calls_without_a_maximum_stay_within_the_budget(self):
        team = self.team(3)
        calls = [self.start(self.mock.script(team, tokens=20_000, seconds=0.1), RESPONSES) for _ in range(30)]
        self.assertEqual({call.finish().status for call in calls}, {200, 429})
        self.assertAlmostEqual(self.settled(team), team.bill)
        self.assertTrue(2.8 < team.bill <= 3, team.bill)

    def test_a_file_and_each_call_of_a_tool_reserve_what_they_can_cost(self):
        with_file = self.start(self.mock.script(self.team(0.5), file_tokens=200_000)).finish()
        self.assertEqual(with_file.status, 429)
        file = [{"type": "file", "file": {"file_data": "data:application/pdf;base64,JVBERg=="}}]
        refused = self.send("POST", CHAT, chat_body(GPT.replace("openai", "east"), file), self.team(0.1).key)
        self.assertIn("Its files count as 200000 tokens", refused.json()["error"]["message"])
        talk = chat_body(GPT.replace("openai", "east"), 'Is "application/pdf" a "file_id"?')
        self.assertEqual(self.send("POST", CHAT, talk, self.team(0.1).key).status, 200)
        for amount, calls in ((0.1, 1), (0.6, 3), (2, 10)):
            team = self.team(amount)
            call = self.start(self.mock.script(team, searches=40), MESSAGES, CLAUDE, maximum=200).finish()
            self.assertEqual(call.lowered, f'max_tool_calls={calls};by="{team.budget_id}"')
            self.assertTrue(calls * 0.07 < self.settled(team) <= amount, team.bill)

    def test_a_stated_number_of_calls_is_lowered_too(self):
        body = {"model": "east/gpt-5", "input": "Hi", "tools": [{"type": "web_search"}], "max_output_tokens": 100}
        for amount, calls in ((100, 50), (0.3, 3)):
            self.send("POST", RESPONSES, body | {"max_tool_calls": 50}, self.team(amount).key)
            self.assertEqual(self.east.requests[-1].body["max_tool_calls"], calls)

    def test_a_stream_gets_further_slices_until_the_budget_is_lowered_and_is_then_ended(self):
        team = self.team(0.4)
        script = self.mock.script(team, tokens=100_000, hidden=100_000)
        call = self.start(script, MESSAGES, CLAUDE, maximum=16_000, stream=True)
        wait_until(lambda: self.status(team)["reserved"] > 2400 * OUTPUT_PRICE, 60, "a further slice")
        self.write("PUT", f"/budgets{team.budget_id}", {"amount": 0.001})
        self.assertIn(f"the budget {team.budget_id} is exceeded", call.finish().text)
        self.assertGreaterEqual(self.settled(team), team.bill)
        self.assertTrue(script.was_closed)

    def test_a_stream_outlives_the_deletion_of_its_budget(self):
        team = self.team(0.2)
        script = self.mock.script(team, tokens=1800)
        call = self.start(script, stream=True)
        wait_until(lambda: script.has_arrived, 30, "the provider has the call")
        self.write("DELETE", f"/budgets{team.budget_id}")
        self.assertTrue(call.finish().text.endswith("data: [DONE]\n\n"))


class Stopping(BillTest):
    @slow("a stopping node reads on for ten seconds")
    def test_a_call_that_nobody_waits_for_does_not_keep_a_node_from_stopping(self):
        team = self.team(10)
        _, [call], _ = EitherWay.start_held(self, team, 1, maximum=10_000)
        call.leave()
        self.nodes[0].process.signal(signal.SIGTERM)
        self.assertEqual(self.nodes[0].process.wait_exit(60), 0)
        self.nodes[0].start()
        self.assertAlmostEqual(self.settled(team), 10_000 * OUTPUT_PRICE, delta=0.001)


class Cluster(BillTest):
    names = "abc"
    limits = BillTest.limits | {"maxWait": "1s"}

    def test_streams_on_three_nodes_are_ended_before_they_outrun_their_budget(self):
        team = self.team(0.15)
        scripts = [self.mock.script(team, tokens=100_000, hidden=50_000) for _ in self.nodes]
        calls = [self.start(script, node=node, stream=True) for script, node in zip(scripts, self.nodes)]
        for call in calls:
            call.finish()
        self.assertLessEqual(self.settled(team), team.amount)
        self.assertTrue(0.75 * team.amount < team.bill <= team.amount, team.bill)

    @slow("calls wait for a node that hangs")
    @real_timers
    def test_beside_a_paused_node_a_call_is_served_or_gets_429(self):
        team, (a, b, c) = self.team(0.2), self.nodes
        _, [held], go_on = EitherWay.start_held(self, team, 1, maximum=4000, node=c)
        self.addCleanup(wait_for_voters, self.nodes)
        self.addCleanup(c.process.signal, signal.SIGCONT)
        c.process.signal(signal.SIGSTOP)
        scripts = [self.mock.script(team, tokens=3000, seconds=0.5) for _ in range(12)]
        calls = [self.start(script, node=(a, b)[script.number % 2], maximum=3000) for script in scripts]
        self.assertEqual({call.finish().status for call in calls}, {200, 429})
        c.process.signal(signal.SIGCONT)
        go_on.set()
        held.finish()
        self.assertLessEqual(team.bill, team.amount)

    def test_a_stream_that_is_lost_with_its_node_costs_at_most_its_slice(self):
        team, victim = self.team(50), self.nodes[2]
        EitherWay.start_held(self, team, 1, node=victim, stream=True)
        held = self.status(team)["reserved"]
        victim.process.kill()
        victim.start()
        wait_for_voters(self.nodes)
        self.assertLess(held, 16_000 * OUTPUT_PRICE, "the longest answer has 128,000 tokens")
        self.assertTrue(team.bill <= self.settled(team) <= held + 4001 * OUTPUT_PRICE, self.status(team))
