"""The alert rules and the Grafana dashboard of packaging/monitoring, against promtool and a real Prometheus."""

import json
import pathlib
import re
import urllib.parse
import urllib.request

from harness.process import run_tool, wait_until
from harness.testing import ProcessTest
from harness.tiers import heavy, slow

ROOT = pathlib.Path(__file__).resolve().parents[3]
MONITORING = ROOT / "packaging/monitoring"
RULES = (MONITORING / "alerts.yaml").read_text()


def panel_queries():
    """The queries of each panel by its title, with the dashboard's variables filled in."""
    values = {"$job": "kith", "$instance": ".*", "$__rate_interval": "1m"}
    panels = json.loads((MONITORING / "grafana-dashboard.json").read_text())["panels"]
    return {
        panel["title"]: [re.sub(r"\$\w+", lambda name: values[name[0]], target["expr"]) for target in panel["targets"]]
        for panel in panels
        if panel["type"] != "row"
    }


def start_prometheus(run, targets):
    """Returns the process, and a function that gives the result of a query."""
    config = {
        "global": {"scrape_interval": "1s", "evaluation_interval": "1s"},
        "rule_files": [str(MONITORING / "alerts.yaml")],
        "scrape_configs": [{"job_name": "kith", "static_configs": [{"targets": list(targets)}]}],
    }
    address = f"127.0.0.1:{run.ports.next()}"
    options = [f"--config.file={run.path('prometheus.json', json.dumps(config))}"]
    options += [f"--web.listen-address={address}", f"--storage.tsdb.path={run.dir / 'tsdb'}"]
    prometheus = run.process("prometheus", ["prometheus", *options]).start()

    def query(text):
        url = f"http://{address}/api/v1/query?{urllib.parse.urlencode({'query': text})}"
        try:
            with urllib.request.urlopen(url, timeout=30) as response:
                return json.load(response)["data"]["result"]
        except OSError:
            return []

    return prometheus, query


@slow("runs promtool and Prometheus")
class Rules(ProcessTest):
    def test_promtool_passes_the_test_of_every_rule(self):
        # It computes for over five seconds, and gets a tenth of a core beside the other tests.
        run_tool(["promtool", "test", "rules", MONITORING / "alerts_test.yaml"], timeout=240)
        tested = set(re.findall(r"- alertname: (\w+)", (MONITORING / "alerts_test.yaml").read_text()))
        self.assertEqual(tested, set(re.findall(r"- alert: (\w+)", RULES)))

    def test_rules_and_panels_are_promql_over_metrics_that_the_program_has(self):
        queries = [query for queries in panel_queries().values() for query in queries]
        rules = [{"record": f"panel_{number}", "expr": query} for number, query in enumerate(queries)]
        run_tool(
            [
                "promtool",
                "check",
                "rules",
                self.run_.path("r.json", json.dumps({"groups": [{"name": "g", "rules": rules}]})),
            ]
        )
        sources = "".join(path.read_text() for kind in ("cpp", "h") for path in (ROOT / "src").glob(f"**/*.{kind}"))
        names = set(re.findall(r"\bkith_(\w+?)(?:_bucket|_count|_sum)?\b", RULES + " ".join(queries)))
        self.assertEqual([name for name in sorted(names) if f'"{name}"' not in sources], [])

    @heavy("the rule waits 30 s")
    def test_prometheus_scrapes_three_nodes_and_alerts_on_a_killed_one(self):
        admin = {name: f"127.0.0.1:{self.run_.ports.next()}" for name in "abc"}
        cluster = self.make_cluster(customize=lambda config, node: config.update(admin={"address": admin[node.name]}))
        cluster.start()
        alice = self.login(cluster)
        prometheus, query = start_prometheus(self.run_, admin.values())
        wait_until(lambda: len(query('kith_cluster_members{state="alive"} == 3')) == 3, 60, prometheus.tail, 0.2)
        self.assert_known(alice, cluster.a)
        wait_until(lambda: not query("ALERTS"), 30, lambda: f"no alert: {query('ALERTS')}", 0.2)

        cluster.b.kill()
        firing = wait_until(lambda: query('ALERTS{alertstate="firing"}'), 90, prometheus.tail, 0.5)
        self.assertEqual(
            [(one["metric"]["alertname"], one["metric"]["instance"]) for one in firing], [("KithNodeDown", admin["b"])]
        )
        cluster.b.start()
        wait_until(lambda: not query('ALERTS{alertstate="firing"}'), 30, "the alert to end", 0.5)
