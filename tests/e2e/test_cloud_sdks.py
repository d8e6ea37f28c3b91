"""The SDKs of AWS and Google find the identities that a node finds, and work as clients of the LLM gateway."""

import json
import pathlib
import shutil
import subprocess

from harness import cloud_environments, peers
from harness.cloud_providers import AWS_CLAUDE, AWS_NOVA, GCP_GEMINI, CloudTest
from harness.model_gateway import CLAUDE, OPENAI
from harness.model_provider import TEXT, Answer
from harness.tiers import heavy

SDKS = pathlib.Path(__file__).resolve().parent / "cloud_sdks"


@heavy("its peers come from npm")
class CloudSdks(CloudTest):
    @classmethod
    def settings(cls):
        return {"llm": {"heartbeat": "500ms"}}

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        peers.npm_install(SDKS)
        cls.services = cloud_environments.CloudServices(cls.run_)
        cls.addClassCleanup(cls.services.close)

    def node(self, *words, environment=cloud_environments.Environment("", "")):
        env = self.services.enter(environment)
        return subprocess.run(
            [shutil.which("node"), *words], cwd=SDKS, env=env, capture_output=True, text=True, timeout=120
        )

    def play(self, scene, *models):
        ran = self.node("clients.js", scene, f"http://127.0.0.1:{self.admin.port}", self.key, *models)
        self.assertEqual(ran.returncode, 0, ran.stderr)
        return json.loads(ran.stdout)

    def test_each_environment_gives_the_identity_of_the_table(self):
        for cloud in ("aws", "google"):
            for row in getattr(cloud_environments, f"{cloud}_environments")(self.services.url):
                with self.subTest(cloud=cloud, environment=row.name):
                    ran = self.node("identity.js", cloud, environment=row)
                    self.assertEqual(ran.stdout.strip(), row.in_sdk or row.identity, ran.stderr)

    def test_converse_runs_a_tool_loop_with_any_model(self):
        for calling, answering in self.play("tools", AWS_NOVA[4:], AWS_CLAUDE[4:], GCP_GEMINI, OPENAI, CLAUDE):
            self.assertEqual((calling["stop"], calling["input"].count("city")), ("tool_use", 2))
            self.assertEqual(answering, {"text": TEXT, "input": "", "stop": "end_turn", "tokens": 120})

    def test_converse_reads_heartbeats_and_errors(self):
        self.provider.queue(Answer(delay=1.2), Answer(status=400, message="No."), Answer(fault="cut"))
        late, refused, cut = self.play("stream", CLAUDE, CLAUDE, CLAUDE)
        self.assertEqual((late, refused), (TEXT, "ValidationException: No."))
        self.assertRegex(cut, "^InternalServerException: .*stream ended")

    def test_googles_sdk_streams_in_its_mode_for_vertex(self):
        self.assertEqual(self.play("vertex", GCP_GEMINI, CLAUDE), [TEXT, TEXT])
