"""Nodes that run with the configuration of release 0.1.0, and with the state that it left (README.md)."""

import base64
import contextlib
import hashlib
import http.client
import http.server
import json
import os
import re
import shutil
import subprocess
import threading
import unittest
import urllib.parse

from archives import unpacked
from harness import process, resp

PASSWORD = "test-only password"
SECRETS, NODE_KEY = "test-only-secrets.yaml", "test-only-node.key"
EXAMPLE_VARIABLES = {
    "NODE_IP": "10.0.0.1",
    "DEMO_NODE_KEY": "demo.key",
    "DEMO_PORT": "8080",
    "DEMO_APP_PORT": "8081",
    "DEMO_HTTP_PORT": "9080",
    "DEMO_MEMBERSHIP_PORT": "9450",
    "DEMO_DATA_PORT": "9451",
    "DEMO_MEMBERSHIP_A": "9450",
    "DEMO_MEMBERSHIP_B": "9460",
    "DEMO_MEMBERSHIP_C": "9470",
}


def expected():
    return json.loads(unpacked("0.1.0/expected.json").read_text())


def json_keys(value, at=""):
    """All paths in a JSON value, such as .sessions[].ref"""
    if isinstance(value, list):
        return {path for item in value for path in json_keys(item, at + "[]")}
    if isinstance(value, dict):
        return {path for key, item in value.items() for path in {f"{at}.{key}", *json_keys(item, f"{at}.{key}")}}
    return set()


def key_bytes(label):
    """The fixture's keys follow from their names, so that none is stored."""
    return hashlib.sha256(f"kith 4699c55 {label}".encode()).digest()


def write_node_key(path):
    """That of the node which wrote the fixture."""
    pkcs8 = bytes.fromhex("302e020100300506032b657004220420") + key_bytes("node")
    subprocess.run(["openssl", "pkey", "-inform", "DER", "-out", path], input=pkcs8, check=True)
    path.chmod(0o600)


def fixture_secrets():
    keys = ("mesh.psk", "journal.current", "journal.old", "sessions.psk", "demo.psk")
    hashed = unpacked("0.1.0/password-hash").read_text().strip()
    passwords = {"redis.password": PASSWORD, "corp.secret": PASSWORD, "demo.alice": hashed, "demo.bob": hashed}
    return {**{name: key_bytes(name).hex() for name in keys}, **passwords}


class Application(http.server.BaseHTTPRequestHandler):
    """Responds with the identity that the gateway has sent."""

    def do_GET(self):
        body = self.headers.get("X-Identity", "").encode()
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


class Scene(contextlib.ExitStack):
    """A Run and an application."""

    def __init__(self):
        super().__init__()
        server = self.enter_context(http.server.ThreadingHTTPServer(("127.0.0.1", 0), Application))
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        self.callback(server.shutdown)
        self.app_port = server.server_port
        self.run = self.enter_context(process.Run())


class Node:
    def __init__(self, scene, name, program, with_state=False, seed=None):
        self.name, self.program = name, program
        self.folder = scene.run.dir / name
        self.folder.mkdir(mode=0o700)
        shutil.copyfile(unpacked("0.1.0/kith.yaml"), self.folder / "kith.yaml")
        self.write_secrets(fixture_secrets())
        if with_state:
            self.write_node_key()
            shutil.copytree(unpacked("0.1.0/journal"), self.folder / "journal")
        for path in self.folder.rglob("*"):
            path.chmod(0o700 if path.is_dir() else 0o600)
        (self.folder / "broken.yaml").write_text('version: "1"\nhttp: { adress: ":1" }\n')
        self.http_port, self.membership_port, data_port, self.redis_port = (scene.run.ports.next() for _ in range(4))
        self.provider = f"secretfile://{self.folder / SECRETS}"
        self.environment = {
            **EXAMPLE_VARIABLES,
            "KITH_NODE_NAME": name,
            "KITH_CONFIG": str(self.folder / "kith.yaml"),
            "KITH_SECRET_PROVIDER": self.provider,
            "HTTP_PORT": str(self.http_port),
            "DATA_PORT": str(data_port),
            "MEMBERSHIP_PORT": str(self.membership_port),
            "SEED_PORT": str((seed or self).membership_port),
            "REDIS_PORT": str(self.redis_port),
            "APP_PORT": str(scene.app_port),
        }
        self.process = scene.run.process(name, [program, "run"], self.environment, self.folder)

    def write_secrets(self, secrets):
        lines = "".join(f"  {name}: {json.dumps(value)}\n" for name, value in secrets.items())
        (self.folder / SECRETS).write_text("secrets:\n" + lines)

    def write_node_key(self):
        write_node_key(self.folder / NODE_KEY)

    def start(self, program=None):
        self.program = program or self.program
        self.process.argv[0] = str(self.program)
        self.process.start()
        process.wait_until(self.is_up, 40, lambda: f"{self.name} up\n{self.process.tail()}")
        return self

    def is_up(self):
        if not self.process.alive():
            raise process.Failure(f"{self.name} ended with {self.process.exit_code}\n{self.process.tail()}")
        try:
            return self.request("GET", "/status", {})[0] == 200
        except OSError:
            return False

    def command(self, *words):
        environment = {**os.environ, **self.environment}
        options = {"input": PASSWORD + "\n", "capture_output": True, "text": True, "timeout": 60}
        return subprocess.run([self.program, *words], cwd=self.folder, env=environment, **options)

    def ask(self, *words):
        done = self.command(*words, "-o", "json")
        if done.returncode:
            raise process.Failure(f"`{' '.join(words)}` ended with {done.returncode}: {done.stderr[:200]}")
        return json.loads(done.stdout)

    def members(self):
        return self.ask("members")["clusters"][0]["members"]

    def outcome(self, line, ref):
        """The exit status of a command line and, where it prints JSON, its keys. ref: of a live session."""
        done = self.command(*[word.format(ref=ref, provider=self.provider) for word in line.split()])
        values = []
        if line.endswith("json") and done.stdout:
            values = done.stdout.splitlines() if line.startswith("monitor") else [done.stdout]
        keys = {key for text in values for key in json_keys(json.loads(text))}
        return {"status": done.returncode, "keys": sorted(keys)}

    def configuration_keys(self):
        reference = self.command("config", "schema", "-o", "markdown").stdout
        return sorted(set(re.findall(r"^\| `([^`]+)`", reference, re.M)))

    def request(self, method, target, cookies, form=None):
        """(status, Location, body); `cookies` takes what is set."""
        headers = {"Host": "localhost:8080", "Accept": "text/html"}
        if cookies:
            headers["Cookie"] = "; ".join(f"{name}={value}" for name, value in cookies.items())
        if form is not None:
            headers.update({"Content-Type": "application/x-www-form-urlencoded", "Origin": "http://localhost:8080"})
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.http_port, timeout=20)) as connection:
            connection.request(method, target, None if form is None else urllib.parse.urlencode(form), headers)
            response = connection.getresponse()
            for line in response.headers.get_all("Set-Cookie", []):
                name, _, value = line.split(";")[0].partition("=")
                cookies[name] = value
            return response.status, response.getheader("Location"), response.read().decode()

    def login(self, user):
        """The session's cookie."""
        cookies = {}
        page = self.request("GET", self.request("GET", "/", cookies)[1], cookies)[2]
        hidden = dict(re.findall(r'type="hidden" name="(\w+)" value="([^"]*)"', page))
        self.request("POST", "/.kith/login", cookies, {**hidden, "username": user, "password": PASSWORD})
        if not cookies.get("kith_session"):
            raise process.Failure(f"{user} cannot log in at {self.name}")
        return cookies["kith_session"]

    def logout(self, cookie):
        self.request("POST", "/logout", {"kith_session": cookie}, {})

    def who(self, cookie):
        """What the application is told; None for somebody who is sent to the login."""
        status, _, body = self.request("GET", "/", {"kith_session": cookie})
        return {200: body, 302: None}.get(status, f"status {status}")

    def redis(self, *words, database=0):
        with resp.Client(("127.0.0.1", self.redis_port), PASSWORD) as client:
            client.call("SELECT", database)
            return client.call(*words)


class ReleaseTest(unittest.TestCase):
    """Each test has a Scene of its own."""

    maxDiff = None

    def setUp(self):
        self.scene = Scene()
        self.addCleanup(self.scene.close)
        self.run_ = self.scene.run
        self.expected = expected()
        self.alice = self.expected["sessions"]["live in snapshot"]["identity"]

    def assert_holds_the_fixture(self, node):
        for name, session in self.expected["sessions"].items():
            self.assertEqual(node.who(session["cookie"]), session["identity"], f"{name}, at {node.name}")
            shown = node.ask("sessions", "show", session["ref"])  # an ended one is known as ended, not merely lost
            self.assertEqual({key: shown.get(key) for key in session["shown"]}, session["shown"], name)
        for entry in self.expected["cache"]:
            value = None if entry["base64"] is None else base64.b64decode(entry["base64"])
            found = [node.redis(verb, entry["key"], database=entry["database"]) for verb in ("GET", "EXPIRETIME")]
            self.assertEqual(found, [value, entry["expiretime"]], f"{entry['key']} at {node.name}")
