"""Nodes of the previous release and of today ask for, decide and spend each other's approvals."""

import itertools

from agent_scene import AgentTest
from harness import mcp, oidc
from previous import needs_previous, previous_program
from test_mcp_accounts import link_in


@needs_previous
class Approvals(AgentTest):
    @classmethod
    def configure(cls, config):
        cls.provider.nodes[2].process.argv[0] = str(previous_program())
        config["apps"].append(
            mcp.proxy_app("bank", cls.upstream.url, {"policies": [{"tools": "echo", "approval": "user"}]})
        )

    def test_each_step_works_at_either_version_and_the_call_runs_once(self):
        person, today, release = self.person(), self.nodes[0], self.nodes[2]
        for number, (asks, decides, runs) in enumerate(itertools.product((today, release), repeat=3)):
            for decision, count in (("allow", 1), ("deny", 0)):
                mark = f"{decision}-{number}"
                link = link_in(person.agent.at(asks).text("bank_echo", mark=mark))
                self.assertIn(link, str(self.api.get("/mcp-approvals")))
                oidc.submit(person, person.route(decides.address).get(link), decision=decision)
                self.assertNotIn(link, str(self.api.get("/mcp-approvals")))
                told = person.agent.at(runs).text("bank_echo", mark=mark)
                self.assertIn(mark if count else "was refused", told)
                person.agent.at(today if runs is release else release).text("bank_echo", mark=mark)
                self.assertEqual(self.calls_with(mark), count)
