"""Reservations and the charges for interrupted calls start from the last count of their conversation."""

import concurrent.futures
import contextlib
import dataclasses
import random

from harness.billing_provider import CACHED_PRICE, INPUT_PRICE, PRICING, PromptCache
from harness.process import wait_until
from harness.settle import control, settle
from harness.tiers import slow
from llm_bills import CLAUDE, GPT, BillTest, Call
from llm_nodes import CHAT, MESSAGES, RESPONSES

GEMINI = f"//v1beta/models/{GPT}"
WAYS = [(CHAT, GPT), (RESPONSES, GPT), (MESSAGES, CLAUDE), (GEMINI, GPT)]
LONG = 40_000  # tokens
HANG_UPS, BROKEN_STREAMS = 0.06, 0.01


def words(tokens):
    return "The quick brown fox " * (tokens // 5)


class Conversation:
    """As a client keeps it. Without `hits`, the provider never finds it in its cache."""

    def __init__(self, mock, team, path, model, opening, hits=True):
        self.mock, self.team, self.path, self.model = mock, team, path, model
        self.cache = PromptCache() if hits else None
        self.turns = [("user", opening), ("assistant", "I have read it.")]

    def request(self, stream, maximum):
        if self.path == GEMINI:
            turns = [{"role": "user" if who == "user" else "model", "parts": [{"text": t}]} for who, t in self.turns]
            method = ":streamGenerateContent?alt=sse" if stream else ":generateContent"
            return self.path + method, {"contents": turns, "generationConfig": {"maxOutputTokens": maximum}}
        turns = [{"role": who, "content": text} for who, text in self.turns]
        body = {"model": self.model, "stream": stream}
        if self.path == RESPONSES:
            return self.path, body | {"input": turns, "store": False, "max_output_tokens": maximum}
        return self.path, body | {"messages": turns, "max_tokens": maximum}

    def turn(self, node, end="whole", text="", stream=True, maximum=4000, tokens=40):
        """Returns the status. `end` is "whole", "hang-up" or "broken"."""
        tokens = maximum if end == "hang-up" else tokens
        script = self.mock.script(self.team, tokens=tokens, cache=self.cache, breaks=end == "broken")
        self.turns.append(("user", f"{text}{script}"))
        call = Call(node, self.team, *self.request(stream, maximum))
        self.turns.append(("assistant", "Done."))
        if end != "hang-up":
            return call.finish().status
        with contextlib.closing(call.connection), call.connection.getresponse() as response:
            call.leave()
            return response.status


class Estimates(BillTest):
    def setUp(self):
        super().setUp()
        cached = PRICING | {"cached_input_per_mtok": CACHED_PRICE * 1e6}
        self.put("model-pricing", GPT, cached)
        self.put("model-pricing", CLAUDE, cached | {"cache_write_per_mtok": PRICING["input_per_mtok"]})


class OneNode(Estimates):
    def cache_bytes(self):
        return control(self.nodes[0], "/members")["clusters"][0]["memory"]["caches"]

    def counted_turn(self, talk, **how):
        """A node stores a turn's count after the response, and until then estimates the next turn by its size.

        Only the first two counts of a conversation make the cache grow. A later one replaces the oldest.
        """
        before = self.cache_bytes()
        self.assertEqual(talk.turn(**how), 200)
        wait_until(lambda: self.cache_bytes() > before, 30, "the node has stored the turn's count")

    def cost_of(self, talk, end):
        before = self.settled(talk.team)
        self.assertEqual(talk.turn(self.nodes[0], end), 200)
        return self.settled(talk.team) - before

    def test_only_a_true_extension_by_the_same_key_is_reserved_at_the_last_count(self):
        miss = LONG * INPUT_PRICE
        short = {"node": self.nodes[0], "stream": False, "maximum": 100}
        for path, model in WAYS:
            with self.subTest(path=path):
                # What the first turn leaves is enough for the count, and not for three bytes a token.
                team = self.team(2.2 * miss)
                talk = Conversation(self.mock, team, path, model, words(LONG))
                self.counted_turn(talk, **short)
                history = list(talk.turns)

                def status_of(turns, key=team.key, text=""):
                    other = Conversation(self.mock, dataclasses.replace(team, key=key), path, model, "")
                    other.turns = turns
                    return other.turn(text=text, **short)

                self.assertEqual(status_of([("user", words(LONG).upper()), *history[1:]]), 429)
                self.assertEqual(status_of([history[0], ("assistant", "I have not."), *history[2:]]), 429)
                self.assertEqual(status_of(list(history), key=self.key(user_path=team.path)), 429)
                self.assertEqual(status_of(list(history), text=words(LONG // 4)), 429)
                self.counted_turn(talk, **short)

    def test_a_cached_conversation_is_reserved_as_a_miss(self):
        team = self.team(2.05 * LONG * INPUT_PRICE)
        talk = Conversation(self.mock, team, CHAT, GPT, words(LONG))
        short = {"node": self.nodes[0], "stream": False, "maximum": 100}
        for _ in range(2):
            self.counted_turn(talk, **short)
        self.assertLess(self.settled(team), 1.2 * LONG * INPUT_PRICE)  # a hit would fit, and a miss does not
        self.assertEqual(talk.turn(**short), 429)

    def test_an_interrupted_turn_is_charged_the_cached_tokens_of_the_last_one(self):
        for path, model in WAYS:
            with self.subTest(path=path):
                talk = Conversation(self.mock, self.team(100), path, model, words(LONG))
                miss, hit = self.cost_of(talk, "whole"), self.cost_of(talk, "whole")
                self.assertLess(hit, miss / 5)
                for end in ("hang-up", "broken"):
                    self.assertTrue(0.9 * hit < self.cost_of(talk, end) < miss / 2, end)

    def test_one_count_vouches_for_three_interrupted_turns(self):
        talk = Conversation(self.mock, self.team(100), CHAT, GPT, words(LONG))
        costs = [self.cost_of(talk, end) for end in ["whole"] * 2 + ["broken"] * 4]
        self.assertEqual([cost > LONG * INPUT_PRICE for cost in costs], [True, False, False, False, False, True])


class ThreeNodes(Estimates):
    names = "abc"

    def test_each_node_recognizes_the_turn_that_another_has_served(self):
        talk = Conversation(self.mock, self.team(100), CHAT, GPT, words(LONG))
        for at, end in enumerate(("whole", "whole", "broken")):
            self.assertEqual(talk.turn(self.nodes[at], end), 200)
            settle(*self.nodes)
        # One miss, and two turns that are charged as hits.
        self.assertLess(self.settled(talk.team), 1.5 * LONG * INPUT_PRICE)

    def converse(self, team, number, hits):
        """Returns how its calls have ended. It stops at a refusal."""
        draw = random.Random(number)
        path, model = WAYS[number % len(WAYS)]
        talk = Conversation(self.mock, team, path, model, f"Task {number}. {words(20_000)}", hits)
        ends = []
        for _ in range(50):
            (end,) = draw.choices(
                ["hang-up", "broken", "whole"], [HANG_UPS, BROKEN_STREAMS, 1 - HANG_UPS - BROKEN_STREAMS]
            )
            status = talk.turn(
                draw.choice(self.nodes), end, words(draw.randint(100, 600)), tokens=draw.randint(40, 120)
            )
            self.assertIn(status, (200, 429))
            ends.append(end if status == 200 else "refused")
            if status == 429:
                break
        return ends

    def run_conversations(self, amount, hits):
        team, count = self.team(amount), 12
        with concurrent.futures.ThreadPoolExecutor(count) as pool:
            ends = sum(pool.map(self.converse, [team] * count, range(count), [hits] * count), [])
        served = len(ends) - ends.count("refused")
        spent = self.settled(team)
        print(
            f"\n{served} calls, {ends.count('hang-up')} hang-ups, {ends.count('broken')} broken, caches "
            f"{'hit' if hits else 'miss'}: the budget of ${amount} counts ${spent:.4f}, the bill is ${team.bill:.4f}"
        )
        return team, spent, ends

    @slow("600 streams")
    def test_the_budget_is_within_a_tenth_of_the_bill_despite_hang_ups_and_broken_streams(self):
        team, spent, ends = self.run_conversations(100, hits=True)
        self.assertEqual(set(ends), {"whole", "hang-up", "broken"})
        self.assertAlmostEqual(spent, team.bill, delta=0.1 * team.bill)

    @slow("about 200 streams")
    def test_the_bill_stays_within_the_budget_when_every_cache_misses(self):
        team, spent, ends = self.run_conversations(15, hits=False)
        self.assertLessEqual({"hang-up", "refused"}, set(ends))
        self.assertTrue(0.8 * team.amount <= team.bill <= team.amount, team.bill)
        self.assertAlmostEqual(spent, team.bill, delta=0.1 * team.bill)
