"""What the tests of the compatibility level share."""

import json
import shutil
import subprocess

from archives import unpacked
from harness import oidc
from harness.admin import MASTER_KEY
from harness.testing import ProcessTest, program


class LevelTest(ProcessTest):
    def provider(self, layout, has_database=True):
        """Nodes of an OpenID provider. What is in a node's `extra` is added to its file."""

        def customize(config, node):
            if has_database:
                config["server"] = {"master_key": "<master-key>"}
            config.update(getattr(node, "extra", {}))

        web = oidc.client_app("web", idToken={"signingAlgorithm": "ES256"})
        web["credentials"] = {"secrets": ["<client-secret>"]}  # a version holds no secret
        return oidc.Provider(self.run_, program(), layout, [web], customize, False, {"master-key": MASTER_KEY})

    def give_data_of_0_2_0(self, node):
        (self.run_.dir / "data").mkdir(exist_ok=True)
        shutil.copyfile(unpacked("0.2.0/data/kith.db"), self.run_.dir / "data" / f"{node.name}.db")

    def install(self, node, installed):
        """Chooses the program of the node's next start or hot restart."""
        link, incoming = self.run_.dir / f"kith-{node.name}", self.run_.dir / "incoming"
        incoming.symlink_to(installed)
        incoming.replace(link)
        node.process.argv[0] = str(link)
        return node

    def kith(self, node, *words):
        command = [program(), *words, "-c", node.config_file]
        return subprocess.run(command, capture_output=True, text=True, timeout=120, env=node.process.env)

    def does(self, node, *words):
        done = self.kith(node, *words)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done

    def status(self, node):
        return json.loads(self.kith(node, "status", "-o", "json").stdout)

    def level(self, node):
        shown = self.status(node)["compatibility"]
        return shown["level"], shown["source"]

    def warns_of_levels(self, node):
        return any("compatibility level" in warning for warning in self.status(node)["warnings"])

    def files(self):
        """Of the nodes' data, each with its time and content."""
        found = (path for path in (self.run_.dir / "data").rglob("*") if path.is_file())
        return {path: (path.stat().st_mtime_ns, path.read_bytes()) for path in found}
