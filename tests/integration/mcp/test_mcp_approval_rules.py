"""Rules and Rego say which calls need an approval."""

import json
import pathlib
import re
import subprocess

from agent_scene import AgentTest
from harness import mcp, oidc
from harness.process import wait_until
from harness.testing import program
from mcp_scene import echo
from test_mcp_accounts import link_in

WAITS, DENIED = "needs an approval", "Access denied by policy."
AMOUNT = "{{ arguments.amount }}"
NO_NUMBERS = ({}, *({"amount": one} for one in (None, True, "much", "5,000", "0x10", "NaN", {}, [], [5, "x"], [[5]])))
REGO = """package orchestrator
import rego.v1
arguments := input.request.mcp.tool.params.arguments
result["allowed"] := true
result["approval"] := arguments.verdict
"""
GUIDE = pathlib.Path(__file__).resolve().parents[3] / "docs" / "guides" / "mcp-policies.md"


def rules(operator, left, right):
    return [{"and": [{operator: [left, right]}]}]


POLICIES = [
    {"tools": "pay", "approval": {"when": rules("greaterThan", AMOUNT, 100)}},
    {"tools": "refund", "rules": rules("atMost", AMOUNT, 100)},
    {"tools": "deploy", "approval": {"when": rules("equals", "{{ arguments.to }}", "production")}},
]


class Verdicts(AgentTest):
    layout = "node"

    @classmethod
    def prepare(cls):
        for name in ("pay", "refund", "deploy"):
            cls.upstream.tool(name, echo)

    @classmethod
    def configure(cls, config):
        opa = {"name": "verdicts", "rego": REGO}
        example = re.search(r"```rego\n(.*?)```", GUIDE.read_text(), re.S).group(1)
        guide = {"name": "guide", "rego": 'package orchestrator\nresult["allowed"] := true\n' + example}
        config["apps"] += [
            mcp.proxy_app("guide", cls.upstream.url, {"opa": guide, "regoApprovals": True}),
            mcp.proxy_app("bank", cls.upstream.url, {"policies": POLICIES}),
            mcp.proxy_app("rego", cls.upstream.url, {"opa": opa, "regoApprovals": True}),
            mcp.proxy_app("released", cls.upstream.url, {"opa": opa}),
            mcp.proxy_app("both", cls.upstream.url, {"policies": POLICIES, "opa": opa, "regoApprovals": True}),
        ]

    def validate(self, *policies):
        config = json.loads(self.nodes[0].config_file.read_text())
        config["apps"][-4]["authorization"]["inbound"]["policies"] = policies
        file = self.run_.path("tried.json", json.dumps(config))
        done = subprocess.run(
            [program(), "validate", "-c", file], env=self.nodes[0].process.env, capture_output=True, text=True
        )
        return done.returncode, done.stdout + done.stderr

    def test_only_a_large_payment_waits(self):
        person = self.person()
        for amount in (5, 100, "99.5", [1, 100]):
            self.assertEqual(json.loads(person.agent.text("bank_pay", amount=amount)), {"amount": amount})
        for amount in (100.01, "5000", 1e30, [5, 101]):
            told = person.agent.text("bank_pay", amount=amount)
            self.assertIn(WAITS, told, amount)
        oidc.submit(person, person.get(link_in(told)), decision="allow")
        self.assertEqual(person.agent.text("bank_pay", amount=[5, 101]), '{"amount": [5, 101]}')
        self.assertIn("bank_pay", person.agent.tools())

    def test_a_comparison_without_a_number_demands_the_approval_or_denies(self):
        agent = self.person().agent
        self.assertEqual(agent.text("bank_refund", amount=100), '{"amount": 100}')
        for arguments in ({"amount": 101}, {"amount": [5, 101]}, *NO_NUMBERS):
            self.assertIn(WAITS, agent.text("bank_pay", **arguments), arguments)
            self.assertEqual(agent.text("bank_refund", **arguments), DENIED, arguments)
        self.assertIn("differ in case alone", agent.text("bank_pay", amount=5, Amount=5000))

    def test_a_missing_argument_demands_the_approval_with_any_operator(self):
        agent = self.person().agent
        self.assertEqual(agent.text("bank_deploy", to="staging"), '{"to": "staging"}')
        for arguments in ({}, {"to": "production"}, {"to": ["staging", "production"]}):
            self.assertIn(WAITS, agent.text("bank_deploy", **arguments), arguments)

    def test_rego_chooses_the_approvers(self):
        person = self.person()
        self.assertEqual(person.agent.text("rego_pay"), "{}")
        for verdict, words in (
            (False, '{"verdict": false}'),
            ("admin", "An administrator approves"),
            ({"groups": ["leads"], "lifetime": "1h"}, "Another person of the group leads"),
            (True, "The user approves"),
        ):
            told = person.agent.text("rego_pay", verdict=verdict)
            self.assertIn(words, told)
        oidc.submit(person, person.get(link_in(told)), decision="allow")
        self.assertEqual(person.agent.text("rego_pay", verdict=True), '{"verdict": true}')

    def test_a_released_policy_keeps_its_own_use_of_the_name(self):
        self.assertEqual(self.person().agent.text("released_pay", verdict="gold"), '{"verdict": "gold"}')
        self.assertIn("set regoApprovals to true", self.validate({"tools": "pay", "allowAll": True})[1])

    def test_the_guides_rego_demands_the_approval_without_a_number(self):
        agent = self.person().agent
        self.assertEqual(agent.text("guide_pay", amount=100), '{"amount": 100}')
        self.assertEqual(agent.text("guide_refund"), "{}")
        for arguments in ({"amount": 101}, *NO_NUMBERS):
            self.assertIn(WAITS, agent.text("guide_pay", **arguments), arguments)

    def test_a_verdict_of_rego_that_is_unclear_denies(self):
        agent = self.person().agent
        for verdict in (1, "leads", "group", {"groups": []}, {"groups": [1]}, {"group": "x"}, {"lifetime": "2w"}):
            self.assertEqual(agent.text("rego_pay", verdict=verdict), DENIED, verdict)
        self.assertIn(WAITS, agent.text("both_pay", amount=500, verdict=False))
        self.assertIn(WAITS, agent.text("both_pay", amount=500, verdict="user"))
        self.assertEqual(agent.text("both_pay", amount=500, verdict="admin"), DENIED)
        wait_until(lambda: self.nodes[0].find_log("other approvers than the policy"), 20, "the line in the log")

    def test_explain_tells_whether_a_call_waits(self):
        for tool, arguments, waits in (
            ("bank_pay", {"amount": 5}, False),
            ("bank_pay", {"amount": 500}, True),
            ("rego_pay", {"verdict": True}, True),
        ):
            asked = ("--tool", tool, "--user", "user0", "--arguments", json.dumps(arguments))
            told = self.provider.command("explain", self.provider.issuer + "/mcp", *asked)
            self.assertEqual("once a person has approved" in told, waits, told)

    def test_validate_names_a_policy_that_can_never_apply(self):
        large = {"tools": "pay", "rules": rules("greaterThan", AMOUNT, 100), "approval": "user"}
        status, told = self.validate(large, {"tools": ["list", "pay"], "allowAll": True})
        self.assertEqual(status, 0)
        self.assertRegex(told, r"policies\[1\].*never applies to the tool pay, since policies\[0\].*approval.when")
        wide, narrow = ({"resources": pattern, "allowAll": True} for pattern in ("file:///*", "file:///a/*"))
        self.assertIn("never applies to the resource file:///a/*", self.validate(wide, narrow)[1])
        self.assertNotIn("never applies", self.validate(narrow, wide)[1])

    def test_validate_refuses_what_cannot_be_compared(self):
        for condition, words in (((AMOUNT, "1,000"), "a number such as"), (("{{ amount.x }}", 1), "approval.when")):
            status, told = self.validate({"tools": "pay", "approval": {"when": rules("atLeast", *condition)}})
            self.assertNotEqual(status, 0)
            self.assertIn(words, told)
