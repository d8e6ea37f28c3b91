"""A model call in the history, and the sums of a calendar month."""

import contextlib
import csv
import datetime
import io
import json
import sqlite3
import unittest

from harness.clock import ShiftedClock
from harness.cluster import PASSWORD, password_hash
from harness.levels import newest_level
from harness.model_provider import Answer
from harness.process import wait_until
from harness.settle import settle
from llm_nodes import GatewayTest


class HistoryTest(GatewayTest):
    names = "a"

    @classmethod
    def config(cls):
        return super().config() | {"compatibility": newest_level(), "llm": {"usage": {"retentionDays": 7}}}

    def entry_of(self, reply):
        settle(*self.nodes)
        [entry] = self.admin.get(f"/history?request_id={reply.headers['X-Request-Id']}")["entries"]
        return entry


class Explained(HistoryTest):
    def test_each_attempt_has_its_provider_and_reason(self):
        self.put("combos", "both", {"name": "both", "models": ["east/gpt-5", "west/gpt-5"]})
        self.east.queue(Answer(status=503, message="unexpected tool_result near the secret plans of Berlin"))
        reply = self.assert_served(self.chat("both", "Tell me the secret plans of Berlin", stream=True), "west")
        entry = self.entry_of(reply)
        tried = [(one["provider"], one["outcome"], one.get("status")) for one in entry["attempts"]]
        self.assertEqual(tried, [("east", "failed", 503), ("west", "ok", None)])
        self.assertIn("unexpected tool_result", entry["attempts"][0]["reason"])
        self.assertNotIn("Berlin", str(entry))
        self.assertLessEqual(entry["first_token_ms"], entry["duration_ms"])
        lines = {line["unit"]: line for line in entry["cost_lines"]}
        self.assertEqual(lines["input_tokens"]["count"], entry["input_tokens"] - entry["cached_input_tokens"])
        self.assertAlmostEqual(sum(line["cost"] for line in lines.values()), entry["cost"])
        self.assertFalse(self.admin.get(f"/audit/log/{entry['id']}")["response_body"])

    def test_a_discounted_call_has_its_counts(self):
        entry = self.entry_of(self.chat(self.provider(self.east, price_factor=0.5) + "/gpt-5"))
        counts = [line["count"] for line in entry["cost_lines"]]
        self.assertEqual(counts, [entry["input_tokens"], entry["output_tokens"]])

    def test_a_refused_provider_key_is_named_as_that(self):
        name = self.provider(self.east)
        for stream in (False, True):
            self.east.queue(Answer(status=401, message="Incorrect API key"))
            reply = self.chat(f"{name}/gpt-5", "The provider refuses the gateway's own key", stream=stream)
            self.assertIn(f"The provider {name} refuses the gateway's own key", self.entry_of(reply)["cause"])
        self.put("combos", "spare", {"name": "spare", "models": [f"{name}/gpt-5", "west/gpt-5"]})
        [skipped, _] = self.entry_of(self.chat("spare", "A rate limit, or a refusal? Who comes first?"))["attempts"]
        self.assertEqual(skipped["outcome"], "skipped")
        self.assertIn("it rests after a refusal or a rate limit", skipped["reason"])

    def test_the_command_line_spells_out_a_cost(self):
        request_id = self.chat("east/gpt-5").headers["X-Request-Id"]
        self.assertRegex(self.nodes[0].command("history", "--request-id", request_id).stdout, r"cost: \$0\.000\d+\n")

    def test_the_repeated_refusals_of_a_key_are_counted_in_one_entry(self):
        key = self.key(name="stubborn", allowed_models=["east/gpt-4o-mini"])
        # A refusal is counted after its response, so the next request can overtake the hundredth.
        for count in (100, 20):
            for _ in range(count):
                self.assertEqual(self.chat("east/gpt-5", key=key).status, 403)
            settle(*self.nodes)
        [entry] = self.admin.get("/history?key=stubborn&kind=model_call")["entries"]
        self.assertEqual((entry["outcome"], entry["count"]), ("refused", 120))
        self.assertEqual(self.admin.get("/audit/log?kind=request&status_code=403")["total"], 100)


class MonthTest(HistoryTest):
    @classmethod
    def variables(cls):
        cls.clock = ShiftedClock(cls.run_, "a", -70 * 86400)
        return cls.clock.environment

    def restart_at(self, offset, **variables):
        node = self.nodes[0]
        node.process.stop()
        self.clock.set(offset)
        node.process.env.update(variables)
        node.start()

    def expire_records_at(self, offset):
        self.restart_at(offset)
        self.assert_served(self.chat("east/gpt-5"), "east")
        self.nodes[0].process.stop()
        for path in self.run_.dir.rglob("*.usage"):  # or the node would doubt its clock for a day
            with contextlib.closing(sqlite3.connect(path, isolation_level=None)) as database:
                database.execute("DROP TABLE IF EXISTS sweeps")
        self.nodes[0].start()
        wait_until(lambda: len(self.admin.get("/usage/log?days=100")["entries"]) == 1, 60, "the records expire")

    def total(self, month):
        total = self.admin.get(f"/usage/month?month={month}")["total"]
        return total["requests"], round(total["total_cost"], 9)

    @staticmethod
    def day_of_month(months_ago, day):
        """Returns the month's name and the clock's offset."""
        now = then = datetime.datetime.now(datetime.UTC)
        for _ in range(months_ago):
            then = then.replace(day=1) - datetime.timedelta(days=1)
        return then.strftime("%Y-%m"), int((then.replace(day=day) - now).total_seconds())


class Months(MonthTest):
    def test_a_month_outlasts_its_records(self):
        month = (datetime.datetime.now(datetime.timezone.utc) - datetime.timedelta(days=70)).strftime("%Y-%m")
        for path, calls in (("/red/one", 2), ("/red/two", 1), ("/blue", 1)):
            key = self.key(name=f"={path}", user_path=path)
            for _ in range(calls):
                self.assert_served(self.chat("east/gpt-5", key=key), "east")

        def reports():
            kinds = ("team", "person", "key", "model", "provider")
            return {by: self.admin.get(f"/usage/month?month={month}&by={by}")["lines"] for by in kinds}

        def summed(lines):
            return {line["name"]: (line["requests"], round(line["total_cost"], 9)) for line in lines}

        live = reports()
        self.assertEqual([(line["name"], line["requests"]) for line in live["team"]], [("/red", 3), ("/blue", 1)])
        node = self.nodes[0]
        self.expire_records_at(0)
        wait_until(lambda: self.admin.get("/usage/summary?days=100")["total_requests"] == 1, 60, "the month expires")
        self.assertEqual(
            {by: summed(one) for by, one in reports().items()}, {by: summed(one) for by, one in live.items()}
        )
        text = self.admin.send("GET", f"/usage/month/export?month={month}&by=key").body.decode()
        self.assertEqual(next(csv.DictReader(io.StringIO(text)))["label"], "'=/red/one")
        listed = node.command("admin", "usage", "get", "month", f"month={month}", "-o", "csv")
        self.assertEqual(
            [row["name"] for row in csv.DictReader(io.StringIO(listed.stdout))], ["/red", "/blue"], listed.stderr
        )
        for query in ("month=2027-13", "by=colour", "days=7"):
            self.assertEqual(self.admin.send("GET", f"/usage/month?{query}").status, 400)


class ClosedMonths(MonthTest):
    def test_a_new_price_counts_and_a_new_region_counts_nothing_twice(self):
        def summaries():
            [path] = self.run_.dir.rglob("*.history")
            with contextlib.closing(sqlite3.connect(path)) as database, contextlib.suppress(sqlite3.OperationalError):
                rows = database.execute("SELECT facts FROM entries WHERE kind = 'usage'")
                return [round(json.loads(facts)["cost"], 9) for [facts] in rows]

        month, began = self.day_of_month(1, 27)
        self.restart_at(began)
        self.assert_served(self.chat("east/gpt-5"), "east")
        guessed = self.total(month)
        self.restart_at(began + 6 * 86400)
        wait_until(lambda: any(self.run_.dir.rglob("*.history")) and summaries() == [guessed[1]], 30, "a summary")
        self.admin.call("PUT", "/model-pricing/gpt-5", {"input_per_mtok": 1000, "output_per_mtok": 1000})
        self.admin.call("POST", "/usage/recalculate-pricing", {"confirmation": "recalculate", "days": 62})
        corrected = self.total(month)
        self.assertGreater(corrected[1], guessed[1])
        self.restart_at(began + 6 * 86400 + 60)
        wait_until(lambda: summaries() == [corrected[1]], 30, "the summary has the new price")

        self.restart_at(began + 6 * 86400 + 120, CLUSTER_REGION="eu")
        self.expire_records_at(began + 45 * 86400)
        wait_until(lambda: self.admin.get("/usage/summary?days=100")["total_requests"] == 1, 60, "the sums expire")
        self.assertEqual(self.total(month), corrected)


class ErasedInAMonth(MonthTest):
    @classmethod
    def config(cls):
        users = [{"username": "leaver", "passwordHash": password_hash(PASSWORD)}]
        return super().config() | {"connectors": [{"name": "corp", "type": "local", "enabled": True, "users": users}]}

    def test_the_team_keeps_the_calls_whose_records_have_expired(self):
        month, began = self.day_of_month(1, 2)
        self.restart_at(began)
        self.assert_served(self.chat("east/gpt-5", key=self.key(user_path="/red/corp/leaver")), "east")
        self.expire_records_at(began + 20 * 86400)
        before = self.total(month)
        self.admin.call("POST", "/users/leaver/disable?connector=corp")
        self.admin.call("DELETE", "/users/leaver?connector=corp")

        def paths():
            return {line["name"] for line in self.admin.get(f"/usage/month?month={month}&by=person")["lines"]}

        wait_until(lambda: "/red/corp/leaver" not in paths(), 30, "the name is gone")
        self.assertEqual((self.total(month), paths()), (before, {"/", "/red/corp/erased"}))


class WithoutSums(HistoryTest):
    @classmethod
    def config(cls):
        return super().config() | {"llm": {"usage": {"monthlySums": 0}}}

    def test_a_month_that_has_expired_says_so(self):
        self.assertIn("have expired", self.admin.send("GET", "/usage/month/export?month=2020-01").body.decode())
        listed = self.nodes[0].command("admin", "usage", "get", "month", "month=2020-01", "-o", "csv")
        self.assertRegex(listed.stderr, "have expired.*\n.*2020-01 has no calls")
        self.assertFalse(self.admin.get("/usage/month")["expired"])


class CorrectedMonths(HistoryTest):
    @classmethod
    def config(cls):
        return super().config() | {"llm": {"limits": {"unpricedModels": "estimate"}}}

    @classmethod
    def variables(cls):
        today = datetime.datetime.now(datetime.timezone.utc)
        cls.clock = ShiftedClock(cls.run_, "a", -(today.day + 1) * 86400)
        return cls.clock.environment

    def saved(self):
        """The cost and the guessed calls in the summaries."""
        summaries = []
        for path in self.run_.dir.rglob("*.history"):
            with contextlib.closing(sqlite3.connect(path)) as database, contextlib.suppress(sqlite3.OperationalError):
                rows = database.execute("SELECT facts FROM entries WHERE kind = 'usage'")
                summaries += [json.loads(row[0]) for row in rows]
        return [(round(one["cost"], 9), sum(line[-2] for line in one["lines"])) for one in summaries]

    def restart_and_await(self, *wanted):
        self.nodes[0].process.stop()
        self.nodes[0].start()
        wait_until(lambda: self.saved() == [wanted], 30, lambda: str(self.saved()))

    def test_a_correction_reaches_the_summary_even_if_it_only_confirms_the_guess(self):
        guess = float(self.assert_served(self.chat("east/gpt-91-sol"), "east").headers["X-Kith-Cost"])
        self.nodes[0].process.stop()
        self.clock.set(self.clock.shift + 3 * 86400)
        self.nodes[0].start()
        wait_until(lambda: self.saved() == [(round(guess, 9), 1)], 30, lambda: str(self.saved()))
        for factor in (1, 2):
            rate = factor * guess / Answer().input_tokens * 1e6
            self.admin.call("PUT", "/model-pricing/east/gpt-91-sol", {"input_per_mtok": rate, "output_per_mtok": 0})
            self.admin.call("POST", "/usage/recalculate-pricing", {"confirmation": "recalculate"})
            self.restart_and_await(round(factor * guess, 9), 0)


if __name__ == "__main__":
    unittest.main()
