"""The settings that a program finds in the examples of a release, with all defaults."""

import json
import pathlib
import re
import subprocess

from harness.process import Failure
from journeys_0_5_0 import leaves
from release import key_bytes
from scene_0_4_0 import WithOneHash

TLS = pathlib.Path(__file__).resolve().parents[1] / "config/tls"
VARIABLES = {"NODE_IP": "10.0.0.1", "SITE": "1", "N": "1", "OPENAI_API_KEY": "none", "ANTHROPIC_API_KEY": "none"}


def secret(name):
    if name.startswith("saml."):
        return (TLS / name.replace("saml", "front")).read_text()
    return WithOneHash.password_hash() if name.startswith("demo.") else key_bytes(name).hex()


def settings(program, file):
    """Returns what `kith config show` prints. It runs in the file's folder, so that no path depends on the machine."""
    environment = {**VARIABLES, "KITH_SECRET_PROVIDER": "env://", "KITH_NODE_NAME": "example"}
    for name in re.findall(r"<([\w.-]+)>", file.read_text()):
        environment["KITH_SECRET_" + re.sub(r"\W", "_", name).upper()] = secret(name)
    command = [program, "config", "show", "-o", "json", "-c", file.name]
    done = subprocess.run(command, cwd=file.parent, env=environment, capture_output=True, text=True, timeout=60)
    if done.returncode != 0:
        raise Failure(f"{file}: {done.stdout}{done.stderr}")
    return leaves(json.loads(done.stdout))
