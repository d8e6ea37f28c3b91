"""LLM usage: the dashboard's reports over 3 million records

One node has 300,000 records of usage, and then 3 million. Both times they are spread evenly over 30 days, 3,000 keys
with a user path each, 8 models, 1,000 end users and 20 tags, so no two of an hour have the same key and model. The
records are written into the node's file, and the node sums them up as it does after an upgrade. Each report of the
dashboard is asked for five times at once. Its figure is the slowest of the five, as the median of five rounds.
"""

import concurrent.futures
import contextlib
import pathlib
import sqlite3
import statistics
import time
from typing import Any

from harness.admin import Api
from harness.journey_files import JourneyNode, models
from harness.process import Failure, wait_until

KEYS, MODELS, END_USERS, TAGS, DAY_MS = 3000, 8, 1000, 20, 86_400_000
AT_ONCE = ROUNDS = 5
SUMS = ["/usage/daily", "/usage/models", "/usage/user-paths", "/usage/auth-keys", "/usage/end-users", "/usage/tags"]
TITLES = {
    "usage_report_ms": "Slowest usage report, 3,000,000 records",
    "usage_report_growth_ms": "Fastest-growing usage report, 3,000,000 records",
}
# The columns are those of docs/formats/quotas.md. With usage_sums_from ahead, the triggers leave the sums to the node.
FILL = """
PRAGMA journal_mode = OFF; PRAGMA synchronous = OFF; PRAGMA cache_size = -200000;
BEGIN;
UPDATE usage_sums_from SET hour = {last_ms} / 3600000 + 1;
DELETE FROM requests; DELETE FROM usage_hours; DELETE FROM usage_sums;
WITH RECURSIVE numbers(n) AS (SELECT 0 UNION ALL SELECT n + 1 FROM numbers WHERE n + 1 < {count})
INSERT INTO requests SELECT ({first_ms} + n * ({last_ms} - {first_ms}) / {count}) << 16, 900000, 200, 1, 1, 1, 0, 0, 0,
  100, 0, 0, 0, 0, 20, 0, 0, 0.001, 0.002, 'catalog', printf('%032x', n),
  printf('chatcmpl-%d%s{{"end_user":"user-%d","tags":["tag-%d"]}}', n, char(10), n % {end_users}, n % {tags}),
  '/v1/chat/completions', key.id, 'default', '/team/' || key.number, 'model', 'openai', 'openai',
  'model-' || (n / {keys} % {models}), '', 'api_key', '', '127.0.0.1', 'bench', 'POST', 'default-global', '', '', ''
FROM numbers CROSS JOIN temp.keys AS key WHERE key.number = n % {keys};
INSERT INTO usage_hours SELECT (id >> 16) / 3600000, key_id, tenant, user_path, provider_name, provider_type, model, 0,
  '', 1, 0, 0, 0, 1, 0, 100, 20, 0, 0, 0.001, 0.002, 900000, 900000, 900000, id >> 16 FROM requests;
CREATE TEMP TABLE days AS SELECT (id >> 16) / 86400000 * 24 AS hour,
  substr(response_id, instr(response_id, char(10)) + 1) AS labels, count(*) AS n FROM requests GROUP BY 1, 2;
WITH spans(hours) AS (VALUES (24), (96), (384)),
  kinds(kind, member) AS (VALUES ('end_user', '$.end_user'), ('tag', '$.tags[0]'))
INSERT INTO usage_sums SELECT kind, hours, hour / hours * hours, json_extract(labels, member), '', '', 0, sum(n), 0, 0,
  0, sum(n), 0, 100 * sum(n), 20 * sum(n), 0, 0, 0.001 * sum(n), 0.002 * sum(n), 900000 * sum(n)
FROM days, spans, kinds GROUP BY 1, 2, 3, 4;
COMMIT;
"""


def fill(node: JourneyNode, file: pathlib.Path, key_ids: list[str], count: int) -> None:
    node.process.stop()
    now_ms = int(time.time() * 1000)
    period = {"first_ms": (now_ms // DAY_MS - 29) * DAY_MS, "last_ms": now_ms}
    sizes = {"count": count, "keys": len(key_ids), "models": MODELS, "end_users": END_USERS, "tags": TAGS}
    with contextlib.closing(sqlite3.connect(file)) as database:
        database.execute("CREATE TEMP TABLE keys (number INTEGER PRIMARY KEY, id TEXT)")
        database.executemany("INSERT INTO keys VALUES (?, ?)", enumerate(key_ids))
        database.commit()
        database.executescript(FILL.format(**period, **sizes))
    node.start()

    def is_summed() -> bool:
        with contextlib.closing(sqlite3.connect(f"file:{file}?mode=ro", uri=True, timeout=30)) as database:
            return bool(database.execute("SELECT hour FROM usage_sums_from").fetchone() == (0,))

    wait_until(is_summed, 900, "the sums of earlier records", every=0.5)
    for report in SUMS:
        if (counted := sum(group["requests"] for group in node.api.get(report))) != count:
            raise Failure(f"{report} has {counted} of {count} records")


def slowest_ms(api: Api, report: str) -> float:
    def timed(_: int) -> float:
        began = time.monotonic()
        reply = api.send("GET", report)
        if reply.status != 200 or "X-Missing-Nodes" in reply.headers:
            raise Failure(f"{report}: {reply.status} {reply.body[:200]!r}")
        return (time.monotonic() - began) * 1000

    with concurrent.futures.ThreadPoolExecutor(AT_ONCE) as pool:
        return statistics.median(max(pool.map(timed, range(AT_ONCE))) for _ in range(ROUNDS))


def measure(bench: Any) -> list[dict[str, Any]]:
    keys, counts = (100, (3000, 30_000)) if bench.small else (KEYS, (300_000, 3_000_000))
    node = models(bench.run, bench.program("kith"), "usage", "stand-in").start()
    key_ids = [node.api.call("POST", "/auth-keys", {"name": f"key {number}"})["id"] for number in range(keys)]
    Api(node.http_port, node.api.key).send("POST", "//v1/chat/completions", {})  # the first record makes the file
    node.api.get("/usage/summary")
    file = pathlib.Path(node.folder, node.api.get("/storage")["path"] + ".usage")
    reports = [*SUMS, "/usage/summary", "/usage/daily?days=1&interval=hourly", "/cache/overview"]
    reports += [f"/auth-keys/{key_ids[0]}/stats", "/audit/log?kind=request"]
    figures = []
    for count in counts:
        fill(node, file, key_ids, count)
        figures.append({report: round(slowest_ms(node.api, report), 1) for report in reports})
        bench.say(f"{count} records: {figures[-1]} ms")
    node.process.stop()
    few, many = figures
    slowest, steepest = max(reports, key=lambda one: many[one]), max(reports, key=lambda one: many[one] / few[one])
    common = {"unit": "ms", "peer_name": f"{counts[0]:,} records", "better": "lower"}
    return [
        {"name": "usage_report_ms", "ours": many[slowest], "peer": few[slowest], "goal": None, "limit": 500, **common},
        {"name": "usage_report_growth_ms", "ours": many[steepest], "peer": few[steepest], "goal": 3, **common},
    ]
