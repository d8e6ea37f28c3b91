"""`kith upgrade check` names what a level takes back from the release that a file comes from."""

import json
import subprocess

from harness.testing import ProcessTest, program

HEADER = "# This node's place in its cluster. Keep this file.\n"
RULES = {
    "unknown_names_charged",
    "refusal_after_timeouts",
    "views_follow_tools",
    "accept_from_document",
    "foreign_cluster_file_ignored",
    "drafted_cluster_file",
}
OF_MCP = {"views_follow_tools", "accept_from_document"}
DOCUMENT = {
    "openapi": "3.0.0",
    "info": {"title": "Shop", "version": "1"},
    "paths": {"/order": {"get": {"operationId": "order"}}},
}


class WithAFile(ProcessTest):
    def write(self, level, **settings):
        config = {"version": "1", "http": {"address": "127.0.0.1:8001"}, **settings}
        self.file = self.run_.path("kith.yaml", json.dumps(config | ({"compatibility": level} if level else {})))

    def kith(self, *words):
        command = [program(), *words, "-c", self.file]
        return subprocess.run(command, capture_output=True, text=True, timeout=60, env={})

    def report(self, *words):
        report = json.loads(self.kith("upgrade", "check", "-o", "json", *words).stdout)
        self.assertTrue(report["valid"], report["problems"])
        return report

    def named(self, release, part="changes"):
        return {one["rule"] for one in self.report("--from", release)[part]} & RULES


class Gateways(WithAFile):
    def write_gateways(self, level, limits={"unpricedModels": "estimate"}, **provider):
        rules = {"inbound": {"policies": [{"tools": ["read"], "allowAll": True}]}, "outbound": {"type": "unprotected"}}
        issuer = {
            "wellKnownEndpoint": "http://127.0.0.1:9/.well-known/openid-configuration",
            "tokenValidation": {"expectedAudiences": ["mcp"]},
        }
        api = {"spec": {"data": json.dumps(DOCUMENT)}, "baseURL": "http://127.0.0.1:9"}
        self.write(
            level,
            llm={"limits": limits},
            providers={"lab": {"type": "openai", "base_url": "http://127.0.0.1:9/v1", **provider}},
            mcpProvider={"authorization": {"oauth": {"servers": [issuer]}}},
            apps=[
                {"name": "wiki", "type": "mcpProxy", "upstream": {"stream": {"url": "http://127.0.0.1:9/"}}}
                | {"authorization": rules},
                {"name": "shop", "type": "mcpBridge", "openapi": api},
            ],
        )

    def test_each_release_hears_of_what_changes_for_it_at_each_level(self):
        prices, breaker = {"unknown_names_charged"}, {"refusal_after_timeouts"}
        for level, from_0_4, from_0_5, higher in (
            ("0.2", breaker, prices | OF_MCP, OF_MCP),
            (None, breaker, prices | OF_MCP, OF_MCP),
            ("0.4", set(), prices | breaker | OF_MCP, breaker | OF_MCP),
            ("0.5", prices | breaker | OF_MCP, set(), prices),
            ("0.6", breaker | OF_MCP, prices, set()),
        ):
            with self.subTest(level):
                self.write_gateways(level)
                found = self.named("0.4.0"), self.named("0.5.0"), self.named("0.5.0", "higher_levels")
                self.assertEqual(found, (from_0_4, from_0_5, higher))
                self.assertEqual(self.named("0.6.0"), set())

    def test_only_a_paid_server_with_estimates_has_the_risk_of_unknown_names(self):
        def has_risk(*limits, **provider):
            self.write_gateways("0.5", *limits, **provider)
            risks = json.loads(self.kith("validate", "-o", "json").stdout)["compatibility"]["risks"]
            return "unknown_names_charged" in {one["rule"] for one in risks}

        self.assertTrue(has_risk())
        self.assertFalse(has_risk(price_factor=0))
        self.assertFalse(has_risk(type="vllm"))
        self.assertFalse(has_risk({"unpricedModels": "allow"}))
        self.assertFalse(has_risk({"unpricedModels": "estimate", "estimateUnknownNames": True}))

    def test_an_open_passthrough_is_a_risk_until_its_callers_are_chosen(self):
        def has_risk(level, **passthrough):
            self.write(level, providers={"lab": {"type": "vllm"}}, llm={"passthrough": passthrough})
            risks = json.loads(self.kith("validate", "-o", "json").stdout)["compatibility"]["risks"]
            return "passthrough_closed" in {one["rule"] for one in risks}

        self.assertTrue(has_risk("0.5"))
        self.assertFalse(has_risk("0.5", enabled=False))
        self.assertFalse(has_risk("0.5", userPaths=["/"]))
        self.assertFalse(has_risk("0.6"))

    def test_a_list_that_is_empty_against_its_default_is_shown(self):
        for level, passthrough, shown in (("0.5", {}, ["/"]), ("0.5", {"userPaths": []}, []), ("0.6", {}, [])):
            self.write(level, providers={"lab": {"type": "vllm"}}, llm={"passthrough": passthrough})
            llm = json.loads(self.kith("config", "show", "-o", "json").stdout)["llm"]
            self.assertEqual(llm["passthrough"]["userPaths"], shown)
            self.assertNotIn("types", llm["passthrough"])

    def test_the_defaults_also_reach_a_file_without_the_block_llm(self):
        self.write("0.6", providers={"lab": {"type": "vllm"}})
        llm = json.loads(self.kith("config", "show", "-o", "json").stdout)["llm"]
        shown = llm["prices"]["deriveOutputRate"], llm["limits"]["estimateUnknownNames"], llm["fallback"]["wildcards"]
        self.assertEqual(shown, (True, True, True))


class ClusterFile(WithAFile):
    OTHER_PORT = "http: {address: '127.0.0.1:8002'}\n"

    def address_beside(self, text):
        self.write("0.5")
        self.run_.path("kith.cluster.yaml", text)
        return json.loads(self.kith("config", "show", "-o", "json").stdout)["http"]["address"]

    def test_a_draft_of_that_name_is_not_read_and_the_commands_say_so(self):
        for text in (self.OTHER_PORT, f"# clusters: later\n{self.OTHER_PORT}", "not: [yaml", ""):
            self.assertEqual(self.address_beside(text), "127.0.0.1:8001", text)
        self.assertIn("kith.cluster.yaml is not read", self.kith("validate").stdout)
        self.assertEqual((self.named("0.4.0"), self.named("0.5.0")), (set(), {"foreign_cluster_file_ignored"}))

    def test_the_header_or_the_key_clusters_makes_it_the_nodes_own(self):
        for start in (HEADER, f"\ufeff# Ours.\r\n{HEADER}", "clusters: []\n"):
            self.assertEqual(self.address_beside(start + self.OTHER_PORT), "127.0.0.1:8002", start)
            drafted = {"drafted_cluster_file"} if start.startswith("clusters") else set()
            self.assertEqual(self.named("0.4.0") & {"drafted_cluster_file"}, drafted, start)
        self.assertEqual(self.named("0.5.0"), set())

    def test_a_damaged_one_is_an_error_and_leaves_no_node_alone(self):
        self.write("0.5")
        for content in (b"clusters: [", (HEADER + "node: [").encode("utf-16")):
            (self.run_.dir / "kith.cluster.yaml").write_bytes(content)
            self.assertEqual(self.kith("validate").returncode, 1, content)
