"""The real Claude Code and Codex in a streamed loop of parallel tool calls, on a strict mock of each provider."""

import re

from harness.cloud_providers import AWS_CLAUDE, AWS_NOVA, GCP_CLAUDE, GCP_GEMINI, CloudTest
from harness.coding_clients import ClaudeCode, Codex
from harness.model_checks import REASONING, need, only
from harness.model_gateway import CLAUDE, GEMINI
from harness.model_provider import Answer, ModelProvider
from harness.tiers import heavy

NOTES = {name: f"secret-{name}-4711" for name in "abcd"}
DONE = "All four notes are read."


def check_openai(body):
    need("input" in body or not body.get("tools"), "Function tools with reasoning need /v1/responses")


def check_deepseek(body):
    for message in body["messages"]:
        need(message["role"] != "developer", "role: unknown variant `developer`")
        need(not message.get("tool_calls") or "reasoning_content" in message, "reasoning_content must be passed back")


def check_mistral(body):
    fields = "model messages stream max_tokens temperature top_p stop tools tool_choice parallel_tool_calls"
    only(body, fields + " response_format prompt_cache_key metadata", "request")
    roles = [message["role"] for message in body["messages"]]
    for before, role in zip(roles, roles[1:]):
        need(before != "tool" or role in ("tool", "assistant"), f"Unexpected role '{role}' after role 'tool'")
        need(before != "assistant" or role != "system", "Unexpected role 'system' after role 'assistant'")
    need("developer" not in roles and roles[-1] in ("user", "tool"), "Expected last role User or Tool")
    for message in body["messages"]:
        only(message, "role content tool_calls tool_call_id name", "message")
        for call in message.get("tool_calls", []):
            need(re.fullmatch(r"[a-zA-Z0-9]{9}", call["id"]), "Tool call id must be a-z, A-Z, 0-9, with a length of 9")


def check_qwen(body):
    """What its chat template raises."""
    roles = [message["role"] for message in body["messages"]]
    need("system" not in roles[1:], "System message must be at the beginning")
    need("developer" not in roles, "Unexpected message role")


# By a provider's name its type, and what it refuses beyond the rules of its dialect.
PROVIDERS = {
    "openai": ("openai", check_openai),
    "claude": ("anthropic", None),
    "google": ("gemini", None),
    "deepseek": ("deepseek", check_deepseek),
    "mistral": ("mistral", check_mistral),
    "qwen": ("vllm", check_qwen),
}
# Each fails over to the next, which has another mock.
MODELS = ["openai/gpt-5.5", CLAUDE, GEMINI, "deepseek/deepseek-v4-pro", "mistral/mistral-large-latest"]
MODELS += ["qwen/qwen3.6-27b", AWS_NOVA, GCP_CLAUDE, AWS_CLAUDE, GCP_GEMINI]


def notes_in(seen):
    return sum(text.encode() in seen.raw for text in NOTES.values())


class CodingTest(CloudTest):
    node_names = "ab"

    @classmethod
    def providers(cls):
        clouds = super().providers()
        cls.mocks = {name: ModelProvider(cls.run_.ports.next()) for name in PROVIDERS}
        for mock in cls.mocks.values():
            cls.addClassCleanup(mock.close)
        own = {name: cls.mocks[name].config(kind) for name, (kind, _) in PROVIDERS.items()}
        return own | {name: clouds[name] for name in ("aws", "gcp")}

    def mock_of(self, model):
        return self.mocks.get(model.partition("/")[0]) or super().mock_of(model)

    def client(self, kind, model):
        client = kind(self.run_, f"http://127.0.0.1:{self.nodes[-1].api.port}", self.key, model)
        for name, text in NOTES.items():
            (client.work / name).write_text(text)
        return client

    def play(self, model, client, failure=None):
        """The model reads two notes at a time. failure: its answer to whoever has read the first two."""

        _, check = PROVIDERS.get(model.partition("/")[0], ("", None))

        def read(note):
            if isinstance(client, Codex):
                return "exec_command", {"cmd": f"cat {note}", "login": False}
            return "Read", {"file_path": str(client.work / note)}

        def answer(seen):
            if check:
                check(seen.body)
            count = notes_in(seen)
            if failure and count:
                return failure
            reasoning = "" if model.startswith("mistral/") or model == AWS_NOVA else REASONING
            if count == len(NOTES):
                return Answer(text=DONE, reasoning=reasoning)
            return Answer(text="", reasoning=reasoning, calls=[read(note) for note in list(NOTES)[count : count + 2]])

        self.mock_of(model).reset()
        self.mock_of(model).default = answer

    def assert_got(self, model, counts):
        """The provider has refused nothing, and got so many notes with each of its requests."""
        requests = self.mock_of(model).requests
        self.assertEqual([seen.refusal for seen in requests if seen.refusal], [])
        self.assertEqual([notes_in(seen) for seen in requests], counts)

    def run_on_each(self, kind):
        for model in MODELS:
            with self.subTest(model):
                client = self.client(kind, model)
                self.play(model, client)
                self.assertEqual(client.ask("Read the notes.").text, DONE)
                self.assert_got(model, [0, 2, 4])

    def run_with_failover(self, kind):
        failures = [Answer(status=500), Answer(status=529), Answer(events=[])]
        for index, (first, second) in enumerate(zip(MODELS, MODELS[1:] + MODELS[:1])):
            with self.subTest(first=first, second=second):
                chain = f"chain{index}"
                self.admin.call("PUT", f"/combos/{chain}", {"models": [first, second]})
                client = self.client(kind, chain)
                self.play(first, client, failures[index % len(failures)])
                self.play(second, client)
                self.assertEqual(client.ask("Read the notes.").text, DONE)
                self.assert_got(first, [0, 2, 4])
                self.assert_got(second, [2, 4])
                self.play(first, client)
                self.assertEqual(client.ask("Say it again.", resume=True).text, DONE)
                self.assert_got(first, [4])


@heavy("Claude Code and Codex come from npm, and take 700 MB")
class CodingClients(CodingTest):
    def test_claude_code_finishes_on_each_provider(self):
        self.run_on_each(ClaudeCode)

    def test_claude_code_finishes_in_its_modes_for_bedrock_and_vertex(self):
        for cloud, base, model in (
            ("BEDROCK", "", AWS_CLAUDE),
            ("BEDROCK", "", MODELS[0]),
            ("VERTEX", "/v1", GCP_CLAUDE),
        ):
            with self.subTest(cloud=cloud, model=model):
                client = self.client(ClaudeCode, model.removeprefix("aws/").removeprefix("gcp/"))
                url, key = client.env["ANTHROPIC_BASE_URL"], client.env.pop("ANTHROPIC_AUTH_TOKEN")
                client.env |= {f"CLAUDE_CODE_USE_{cloud}": "1", f"ANTHROPIC_{cloud}_BASE_URL": url + base}
                client.env |= {
                    "AWS_ENDPOINT_URL": url,
                    "AWS_EC2_METADATA_SERVICE_ENDPOINT": url,
                    "GCE_METADATA_HOST": url[7:],
                }
                if cloud == "BEDROCK":
                    client.env |= {"AWS_REGION": "us-east-1", "AWS_BEARER_TOKEN_BEDROCK": key}
                else:
                    client.env |= {
                        "CLAUDE_CODE_SKIP_VERTEX_AUTH": "1",
                        "ANTHROPIC_CUSTOM_HEADERS": f"X-Kith-Key: {key}",
                    }
                    client.env |= {"CLOUD_ML_REGION": "global", "ANTHROPIC_VERTEX_PROJECT_ID": "any"}
                self.play(model, client)
                self.assertEqual(client.ask("Read the notes.").text, DONE)
                self.assertEqual([seen.refusal for seen in self.mock_of(model).requests if seen.refusal], [])

    def test_codex_finishes_on_each_provider(self):
        self.run_on_each(Codex)

    def test_claude_code_goes_on_at_the_next_provider_when_the_first_fails_and_returns(self):
        self.run_with_failover(ClaudeCode)

    def test_codex_goes_on_at_the_next_provider_when_the_first_fails_and_returns(self):
        self.run_with_failover(Codex)
