"""The conformance suite's scenarios of authorization, with Kith as the client of a server."""

import json
import pathlib
import shlex
import subprocess
import sys

from harness import peers
from harness.testing import ProcessTest, program
from harness.tiers import heavy
from test_mcp_sdk import PACKAGES

HERE = pathlib.Path(__file__).resolve().parent
# The suite also has dpop, dpop-nonce and wif-jwt-bearer, which Kith does not do as a client.
SCENARIOS = """
    metadata-default metadata-var1 metadata-var2 metadata-var3 metadata-issuer-mismatch resource-mismatch
    2025-03-26-oauth-metadata-backcompat 2025-03-26-oauth-endpoint-fallback authorization-server-migration
    basic-cimd pre-registration token-endpoint-auth-basic token-endpoint-auth-post token-endpoint-auth-none
    scope-from-www-authenticate scope-from-scopes-supported scope-omitted-when-undefined scope-step-up scope-retry-limit
    offline-access-scope offline-access-not-supported
    iss-supported iss-not-advertised iss-supported-missing iss-wrong-issuer iss-unexpected iss-normalized
    client-credentials-basic client-credentials-jwt enterprise-managed-authorization
""".split()


@heavy("the suite needs Node 22, from conda-forge")
class ClientConformance(ProcessTest):
    def test_no_check_fails(self):
        suite = [peers.conda_package("nodejs=22") / "node", PACKAGES / "conformance" / "dist" / "index.js", "client"]
        client = shlex.join([sys.executable, str(HERE / "mcp_conformance_client.py"), str(program())])
        env = {"PATH": "/usr/bin:/bin", "PYTHONPATH": str(HERE.parents[1] / "tools")}
        failures = []
        for name in SCENARIOS:
            results = self.run_.dir / name
            options = ["--command", client, "--scenario", f"auth/{name}", "--timeout", "90000", "--output-dir", results]
            done = subprocess.run([*suite, *options], capture_output=True, text=True, timeout=120, env=env)
            checks = [check for path in results.glob("**/checks.json") for check in json.loads(path.read_text())]
            wrong = [check["description"] for check in checks if check["status"] in ("FAILURE", "WARNING")]
            if wrong or done.returncode != 0 or not checks:
                said = "".join(path.read_text() for path in results.glob("**/std*.txt"))
                failures.append(f"{name}: {wrong}\n{said or done.stderr}")
        if failures:
            self.fail("\n".join(failures))
