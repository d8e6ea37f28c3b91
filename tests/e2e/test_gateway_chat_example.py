"""examples/chat, on the official SDKs of OpenAI and MCP, behind the proxy."""

import contextlib
import http.client
import shutil

from acting_scene import MINI, ActingTest
from harness.model_provider import Answer
from recipe_scene import ROOT

EXAMPLE = ROOT / "examples" / "chat" / "chat.mjs"


def calls_the_tool_that_is_named(seen):
    """A model that then repeats the tool's result."""
    last = seen.body["messages"][-1]
    return Answer(text=last["content"]) if last["role"] == "tool" else Answer(text="", calls=[(last["content"], {})])


class ChatExample(ActingTest):
    @classmethod
    def prepare(cls):
        run, port = cls.run_, cls.run_.ports.next()
        run.path("node_modules").mkdir()
        for folder, package in (("llm_sdks", "openai"), ("mcp", "@modelcontextprotocol")):
            run.path(f"node_modules/{package}").symlink_to(ROOT / "tests" / "e2e" / folder / "node_modules" / package)
        variables = [f"KITH=http://127.0.0.1:{cls.node.http_port}", f"MODEL={MINI}", f"PORT={port}"]
        run.process("chat", ["env", "-i", *variables, shutil.which("node"), shutil.copy(EXAMPLE, run.dir)]).start()
        cls.node.add({"apps": [cls.app("example", upstream=f"http://127.0.0.1:{port}")]})

    def form_of(self, person):
        self.await_true(lambda: person.open(self.origin(person, "example")).status == 200)
        return person.open(self.origin(person, "example"))

    def test_it_has_thirty_lines(self):
        self.assertLessEqual(len(EXAMPLE.read_text().splitlines()), 30)

    def test_two_users_each_spend_their_own_budget_and_reach_their_own_account(self):
        self.provider.default = calls_the_tool_that_is_named
        people = [self.person(), self.person()]
        self.node.apply({"budgets": {f"{one.path}/monthly": {"amount": 5} for one in people}})
        for person in people:
            budget, form = f"{person.path}/monthly", self.form_of(person)
            self.assertEqual(self.spent(person.token), {budget: 0})
            self.connect(person, person.submit(form, q="notes_connect_account").text)
            self.assertEqual(person.submit(form, q="notes_whoami").json()["content"][0]["text"], person.name)
            self.await_true(lambda: self.spent(person.token)[budget] > 0)

    def test_a_refusal_of_the_gateway_keeps_its_status(self):
        person = self.person()
        self.node.apply({"budgets": {f"{person.path}/monthly": {"amount": 1e-9}}})
        form = self.form_of(person)
        refused = [person.submit(form, q="Hello") for _ in range(2)][-1]
        self.assertEqual(refused.status, 429)
        self.assertIn("budget", refused.text.lower())

    def test_the_stream_of_a_disabled_user_is_cut(self):
        person = self.person()
        self.form_of(person)
        self.provider.queue(Answer(fault="hold"))
        headers = {"Host": "example.localhost", "Cookie": person.cookies.header("example.localhost", "/")}
        with contextlib.closing(http.client.HTTPConnection(*self.node.address, timeout=60)) as connection:
            connection.request("POST", "/", "q=Hello", headers)
            response = connection.getresponse()
            self.assertEqual(response.status, 200)
            self.node.command("users", "disable", person.name)
            self.assert_cut(response)
        self.await_true(lambda: self.provider.requests[-1].abandoned)
