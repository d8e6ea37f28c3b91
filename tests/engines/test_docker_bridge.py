"""The recipes of the guide to stdio servers: a Kith in a container, a bridge on its host, and a server in an image."""

import json
import re
import shutil
import types

from engine_scene import LOGIN, ROOT, blocks
from harness import mcp
from harness.process import wait_until
from test_docker import KITH, SINGLE, UP, DockerTest

GUIDE = "docs/guides/mcp-stdio.md"
(SERVERS,) = (block for block in blocks(GUIDE, "yaml") if "docker run" in block)
ADDRESS, EXTRA_HOSTS, URL = re.findall(r"`(.*?)`", re.search("If Kith runs in Docker.*", (ROOT / GUIDE).read_text())[0])
INITIAL_URL = "http://127.0.0.1:8811/ledger"
IMAGE = 'FROM nginx:local\nCOPY stdio_server.sh /\nCMD ["sh", "/stdio_server.sh"]\n'


class BridgeOnTheHost(DockerTest):
    def start_bridge(self):
        """Runs it under a user of its own, with one process, so that each conversation ends another's container."""
        self.sh(
            "docker compose cp kith:/usr/local/bin/kith /usr/bin; docker compose cp kith:/var/lib/kith/bridge.yaml ."
        )
        token_hash = re.search("tokenHash: .*", (self.folder / "bridge.yaml").read_text())[0]
        self.sh(
            "cat >/etc/bridge.yaml; useradd -m -G docker bridge", f"{token_hash}\n{ADDRESS}\nmaxProcesses: 1\n{SERVERS}"
        )
        as_its_user = "HOME=/home/bridge exec setpriv --reuid bridge --regid bridge --init-groups"
        bridge = self.host.spawn("bridge", f"LEDGER_KEY=sesame {as_its_user} kith bridge /etc/bridge.yaml")
        wait_until(lambda: "bridge listening" in bridge.log_text(), 60, bridge.tail)
        return bridge

    def test_the_server_has_its_secret_and_no_network_and_leaves_no_container(self):
        shutil.copy(ROOT / "tests/engines/stdio_server.sh", self.folder)
        self.sh("docker build -t ledger-mcp -f - .", IMAGE)
        self.assertIn(EXTRA_HOSTS, SINGLE)
        self.save(override="")
        self.sh(f"docker compose run --rm kith init --url {LOGIN} --stdio ledger=cat; {UP}")
        bridge = self.start_bridge()
        written = self.sh("docker compose exec kith cat kith.yaml")  # the image has no sed
        self.assertIn(INITIAL_URL, written)
        self.sh("docker compose exec -T kith tee kith.yaml", written.replace(INITIAL_URL, URL))
        self.sh(f"{KITH} reload")
        wait_until(lambda: "server started" in bridge.log_text(), 60, bridge.tail)  # the try after a reload

        key = json.loads(self.sh(f"{KITH} admin mcp-keys create name=ci"))["value"]
        for _ in range(3):
            agent = mcp.Client([types.SimpleNamespace(address=("localhost", 8080))], key).initialize()
            self.assertEqual(agent.text("ledger_now"), "key sesame, 0 routes")
        self.assertIn("Nothing needs attention", self.sh(f"{KITH} status"))
        self.assertNotIn("sesame", self.sh("ps -eww -o args"))
        agent.http("DELETE")
        self.host.wait_for('test -z "$(docker ps -aq -f ancestor=ledger-mcp)"', 60)
