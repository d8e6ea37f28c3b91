"""Nodes of the five journeys, for the benchmarks and the training.

Their files are written by `kith init` and `kith join` themselves, so they have the program's newest level. Only the
ports are changed. What a caller needs beyond its journey goes into an included file.

  node = protect(run, kith, realm.url, upstream.url).add({"workers": 1}).start()
  headers = node.sign_in()
  first, second, third = grow(node)
"""

from __future__ import annotations

import contextlib
import http.client
import json
import os
import pathlib
import re
import secrets
from typing import Any

from . import front, oidc
from .admin import Api
from .browser import Browser
from .cluster import PASSWORD
from .mock_provider import WELL_KNOWN
from .process import Failure, Run, run_tool, wait_until

Json = dict[str, Any]
APP_HOST, ASKING_HOST = "wiki.localhost", "shop.localhost"  # for --app and for --forward-auth
CLIENT_SECRET = "the-secret-of-the-client-kith"
MOST_NODES = 8  # newcomers on one machine take the ports after the first node's


def run_command(*argv: Any, typed: str = "") -> str:
    """A program with counters writes none here, or the training would take a command's start for frequent work."""
    return str(run_tool(argv, typed, timeout=300, env={"LLVM_PROFILE_FILE": os.devnull}))


class ForwardAuthBrowser(Browser):
    """For ASKING_HOST it plays the proxy too, and shows Kith's verdict in place of the application's page."""

    def _send(self, origin: str, parts: Any, method: str, target: str, body: Any, headers: Json) -> Any:
        if parts.hostname == ASKING_HOST:
            original = {"Method": method, "Proto": parts.scheme, "Host": parts.netloc, "Uri": target}
            headers = headers | {f"X-Forwarded-{name}": value for name, value in original.items()}
            target = "/.kith/auth"
        return super()._send(origin, parts, method, target, body, headers)


class JourneyNode:
    """A folder with kith.yaml, and the process that runs it. `origin` is the same for all nodes of a cluster."""

    def __init__(self, run: Run, kith: pathlib.Path, name: str) -> None:
        self.run, self.kith, self.name = run, kith, name
        self.folder: pathlib.Path = run.path(name)
        self.config_file = self.folder / "kith.yaml"
        self.http_port: int = run.ports.next(MOST_NODES)
        self.admin_port: int = run.ports.next(MOST_NODES)
        self.origin = f"http://localhost:{self.http_port}"
        self.process = run.process(name, [kith, "run", "-c", self.config_file], cwd=self.folder)
        self.is_secure = self.has_cluster = False

    @property
    def address(self) -> Any:
        return (front.TlsAddress if self.is_secure else tuple)(("127.0.0.1", self.http_port))

    @property
    def app_origin(self) -> str:
        return self.origin.replace("localhost", APP_HOST)

    @property
    def api(self) -> Api:
        """The journey Protect has no admin API."""
        return Api(self.admin_port, re.findall(r'master-key: "(.+?)"', (self.folder / "secrets.yaml").read_text())[0])

    def init(self, *flags: str, secret: str = CLIENT_SECRET) -> JourneyNode:
        run_command(self.kith, "init", self.folder, *flags, typed=secret + "\n")
        text = self.config_file.read_text().replace("127.0.0.1:8080", f"127.0.0.1:{self.http_port}")
        self.config_file.write_text(text.replace("127.0.0.1:9900", f"127.0.0.1:{self.admin_port}"))
        return self

    def add(self, more: Json) -> JourneyNode:
        """Lists are joined with those of the journey, and maps are merged."""
        count = len(list(self.folder.glob("more-*.yaml")))
        (self.folder / f"more-{count}.yaml").write_text(json.dumps(more))
        return self if count else self.edit("\ncompatibility:", '\ninclude: ["more-*.yaml"]\ncompatibility:')

    def edit(self, old: str, new: str) -> JourneyNode:
        """For what add() cannot reach, such as a further key of the journey's connector."""
        text = self.config_file.read_text()
        if old not in text:
            raise Failure(f"{old!r} is not in the file of {self.name}:\n{text}")
        self.config_file.write_text(text.replace(old, new, 1))
        return self

    def pin(self, core: int) -> JourneyNode:
        """From its next start the node has this core alone, and so one worker."""
        self.process.argv[:0] = ["taskset", "-c", str(core)]
        return self

    def command(self, *words: Any) -> str:
        return run_command(self.kith, *words, "-c", self.config_file)

    def is_up(self) -> bool:
        if not self.process.alive():
            raise Failure(f"node {self.name} ended with {self.process.exit_code}\n{self.process.tail()}")
        try:
            with contextlib.closing(front.http_connection(self.address, 5)) as connection:
                connection.request("GET", "/status")
                return bool(connection.getresponse().status == 200)
        except (OSError, http.client.HTTPException):
            return False

    def start(self, timeout: float = 300) -> JourneyNode:
        self.process.start()
        wait_until(self.is_up, timeout, self.process.tail)
        return self

    def kill(self) -> None:
        self.process.kill()

    def apply(self, rows: Json) -> list[str]:
        """Runs `kith admin apply`, and returns the values of the new API keys."""
        applied = self.command("admin", "apply", self.run.path(f"{self.name}-rows.json", json.dumps(rows)), "--yes")
        return [change["value"] for change in json.loads(applied)["changes"] if change.get("value")]

    def browser(self) -> Browser:
        """Its requests for Kith's own host and for the application's reach this node."""
        made: Browser = ForwardAuthBrowser(self.origin).route(self.address).route(self.address, self.app_origin)
        return made

    def invite(self, user: str = "alice") -> JourneyNode:
        """Adds one of Kith's own users, who chooses PASSWORD."""
        invited = self.command("users", "invite", user, "--email", f"{user}@example.test", "--name", user.capitalize())
        with contextlib.closing(self.browser()) as browser:
            page = browser.submit(browser.open(invited.split()[-1]), password=PASSWORD, again=PASSWORD)
        if page.status != 200:
            raise Failure(f"{user} cannot choose a password: {page}")
        return self

    def sign_in(self, path: str = "/echo", user: str = "alice", host: str = APP_HOST) -> dict[str, str]:
        """Host and Cookie for an application, after a login. MockProvider has no form, and its own user."""
        origin = self.origin.replace("localhost", host)
        with contextlib.closing(self.browser().route(self.address, origin)) as browser:
            page = browser.open(origin + path)
            if oidc.asks_password(page):
                page = browser.submit(page, username=user, password=PASSWORD)
        if (page.status, page.url) != (200, origin + path):
            raise Failure(f"no page after the login at {self.name}: {page}\n{page.text[-400:]}")
        return {"Host": origin.partition("//")[2], "Cookie": browser.cookies.header(host, path)}

    def subrequest(self, path: str) -> dict[str, str]:
        """The headers with which NGINX asks /oauth2/auth about a request to ASKING_HOST, after a login."""
        original = {"X-Original-URL": self.origin.replace("localhost", ASKING_HOST) + path, "X-Original-Method": "GET"}
        return {"Cookie": self.sign_in(path, host=ASKING_HOST)["Cookie"], **original}

    def personal_key(self, user: str = "alice") -> str:
        """For the LLM gateway: the user makes it on the account page."""
        headers = {"Content-Type": "application/json", "X-Requested-With": "fetch"}
        with contextlib.closing(self.browser()) as browser:
            browser.login("/.kith/account", user, PASSWORD)
            made = browser.request("POST", "/.kith/account/api/keys", json.dumps({"name": "laptop"}), headers)
        return str(oidc.succeeded(made)["value"])

    def agent_token(self, user: str = "alice") -> str:
        """For the MCP gateway: an agent registers itself, and its user signs in and consents."""
        back, verifier = "http://127.0.0.1/back", secrets.token_urlsafe(32)
        wish = json.dumps({"redirect_uris": [back], "token_endpoint_auth_method": "none", "client_name": "agent"})
        with contextlib.closing(self.browser()) as browser:
            about = browser.get(WELL_KNOWN).json()
            made = browser.request("POST", about["registration_endpoint"], wish, {"Content-Type": "application/json"})
            client = {"client_id": oidc.succeeded(made)["client_id"], "redirect_uri": back}
            client["resource"] = f"{self.origin}/mcp"
            asked = {"response_type": "code", "code_challenge": oidc.sha256(verifier), "code_challenge_method": "S256"}
            url = f"{about['authorization_endpoint']}?{oidc.form(client | asked)}"
            consent = oidc.sign_in(browser, browser.get(url), user)
            code = oidc.result_of(oidc.submit(browser, consent, decision="allow"))["code"]
            grant = {**client, "grant_type": "authorization_code", "code": code, "code_verifier": verifier}
            return str(oidc.succeeded(browser.request("POST", about["token_endpoint"], grant))["access_token"])

    def newcomer(self, name: str) -> JourneyNode:
        """A node that has run `kith join` and is not started yet. The first one restarts this node."""
        address = [] if self.has_cluster else ["--address", f"127.0.0.1:{self.run.ports.next(2 * MOST_NODES)}"]
        node = JourneyNode(self.run, self.kith, name)
        run_command(self.kith, "join", node.folder, "--no-start", typed=self.command("join-token", *address))
        shown = json.loads(node.command("config", "show", "-o", "json"))
        node.http_port = int(shown["http"]["address"].rpartition(":")[2])
        node.admin_port = self.admin_port + node.http_port - self.http_port
        node.origin, node.is_secure = self.origin, self.is_secure
        self.has_cluster = node.has_cluster = True
        return node


def provider_flags(issuer: str) -> list[str]:
    return ["--provider", "oidc", "--issuer", issuer, "--client-id", "kith"]


def protect(
    run: Run, kith: pathlib.Path, issuer: str, upstream: str, *flags: str, name: str = "protect", tls: Any = None
) -> JourneyNode:
    """APP_HOST behind the connector `oidc`. `tls` is a profile whose files stand in for the certificate of --acme."""
    node = JourneyNode(run, kith, name)
    if tls:
        node.origin, node.is_secure = node.origin.replace("http:", "https:"), True
    node.init("--url", node.origin, *provider_flags(issuer), "--app", f"{APP_HOST}={upstream}", *flags)
    return node.add({"tls": {"public": tls}, "http": {"tls": "public"}}) if tls else node


def company(run: Run, kith: pathlib.Path, upstream: str = "", *flags: str, name: str = "company") -> JourneyNode:
    """The connector `staff`, whose users come by invite(). With an upstream, APP_HOST is behind it."""
    node = JourneyNode(run, kith, name)
    app = ["--app", f"{APP_HOST}={upstream}"] if upstream else []
    return node.init("--url", node.origin, "--provider", "own", *app, *flags)


def models(run: Run, kith: pathlib.Path, name: str = "models", provider: str = "", key: str = "none") -> JourneyNode:
    """`provider` is a value of --models. Without one it is the plain file, whose providers and keys come by apply().

    Calls go to `http_port`, and not to the port of `api`."""
    node = JourneyNode(run, kith, name)
    flags = ["--url", node.origin, "--models", provider, "--budget", "1000000"] if provider else []
    return node.init(*flags, secret=key)


def tools(run: Run, kith: pathlib.Path, server: str, *flags: str, name: str = "tools") -> JourneyNode:
    """The MCP server at that URL as the app `ledger`. Users come by invite(), unless provider_flags() are given."""
    node = JourneyNode(run, kith, name)
    return node.init("--url", node.origin, "--mcp", f"ledger={server}", *flags)


def grow(first: JourneyNode, count: int = 3) -> list[JourneyNode]:
    """All nodes, once that running node has become so many."""
    nodes = [first, *(first.newcomer(f"{first.name}-{number}").start() for number in range(2, count + 1))]
    wait_for_members(nodes)
    return nodes


def wait_for_members(nodes: list[JourneyNode]) -> None:
    def sees_all(node: JourneyNode) -> bool:
        members = json.loads(node.command("members", "-o", "json"))["clusters"][0]["members"]
        return sum(member["state"] == "ready" for member in members) == len(nodes) and node.is_up()

    wait_until(lambda: all(map(sees_all, nodes)), 120, nodes[0].run.tails, 0.1)
