"""Nodes that run with the configuration of release 0.4.0, which extends that of 0.3.0."""

import json
import time

import scene_0_3_0
from archives import Fixture, unpacked
from harness import mcp, oidc
from harness.cluster import PASSWORD
from harness.factors import SECURITY, FactorBrowser, Passkey, shown_secrets
from harness.mcp_server import MODERN, McpServer, text_result
from harness.process import run_tool
from scene_0_2_0 import OPENED_AT, ORIGIN

CREW_PAGE = "/echo/crew"


class WithOneHash:
    """For a Scene."""

    @staticmethod
    def password_hash():
        """At level 0.4 a hash with another salt is a changed password, which ends the recorded logins."""
        return unpacked("0.4.0/password-hash").read_text().strip()


class Scene(WithOneHash, scene_0_3_0.Scene):
    """It also has an MCP server whose tools are pinned."""

    fixture = Fixture("0.4.0")

    def __init__(self, begins=OPENED_AT):
        super().__init__(begins)
        port = self.run.ports.next()
        self.pinned = McpServer(port)
        self.callback(self.pinned.close)
        for name in ("approved", "refused", "waiting"):
            self.pinned.tool(name, lambda call: text_result("done"))
        self.environment["PINNED_PORT"] = str(port)

    def node(self, program, **options):
        return Node(self, program, **options)

    def one_time_code(self, seed, steps=0):
        """By the nodes' clock."""
        moment = int(time.time()) + self.clock.shift + 30 * steps
        return run_tool(["oathtool", "--totp", "-b", "-N", f"@{moment}", seed]).strip()

    def passkey(self, held=None):
        """A new one, or the one that held_in() has described."""
        passkey = Passkey(self.run)
        passkey.client_data["origin"] = ORIGIN
        if held:
            passkey.id, passkey.handle = bytes.fromhex(held["id"]), held["handle"]
            passkey.file.write_text(held["key"])
        return passkey


def held_in(passkey):
    return {"id": passkey.id.hex(), "handle": passkey.handle, "key": passkey.file.read_text()}


class Roster:
    """For a Node."""

    def status(self):
        return json.loads(self.ask("status", "-o", "json"))

    def roster(self):
        [cluster] = json.loads(self.ask("members", "-o", "json"))["clusters"]
        return {one["name"]: one["id"] for one in cluster["members"] + cluster["not_members"] if one["on_roster"]}

    def lineage(self):
        versions = self.admin.get("/configuration")["versions"]
        return [
            {name: one[name] for name in ("version", "hash", "parent", "term")} for one in versions if one["version"]
        ]


class Node(Roster, scene_0_3_0.Node):
    def crew_browser(self):
        browser = FactorBrowser(ORIGIN, [self.address])
        self.scene.callback(browser.close)
        return browser

    def invite(self, name, **fields):
        return self.admin.call("POST", "/own-users", {"username": name, **fields})["link"]

    def accept(self, link):
        """Chooses a password. Returns the browser and the page at which it ends."""
        browser = self.crew_browser()
        return browser, browser.follow(browser.request("POST", link, {"password": PASSWORD, "again": PASSWORD}))

    def add_passkey(self, name):
        """Invites a user who chooses no password."""
        browser, passkey = self.crew_browser(), self.scene.passkey()
        page = browser.follow(browser.request("POST", self.invite(name), {"passkey": "1"}))
        browser.step(browser.present(page, passkey))
        return held_in(passkey)

    def add_app(self, name):
        """Invites a user who adds an authenticator app and makes an application password."""
        browser, _ = self.accept(self.invite(name))
        page = browser.step(browser.open(SECURITY), "totp")
        [seed] = shown_secrets(page)
        page = browser.step(page, "add_totp", code=self.scene.one_time_code(seed))
        [password] = shown_secrets(browser.step(browser.step(page), "add_password"))
        return {"seed": seed, "recovery codes": shown_secrets(page), "application password": password}

    def by_password(self, name, code=None):
        """What the application is told after a login; None for somebody who does not get in."""
        browser = self.crew_browser()
        page = browser.login(CREW_PAGE, name, PASSWORD)
        if code:
            browser.step(page, "code", code=code)
        return self.who(browser.cookies.of("localhost"), CREW_PAGE)

    def by_passkey(self, held):
        browser = self.crew_browser()
        browser.present(browser.click(browser.open(CREW_PAGE), "Sign in with a passkey"), self.scene.passkey(held))
        return self.who(browser.cookies.of("localhost"), CREW_PAGE)

    def grants_tokens(self, name, password):
        reply = self.client("script", oidc.SECRET).token("password", username=name, password=password, scope="openid")
        return {200: True, 400: False}[reply.status]

    def pinned_tools(self, key):
        return [name for name in mcp.Client([self], key, MODERN).tools() if name.startswith("pinned_")]

    def traces_of(self, text):
        """The lists of the admin API that hold it."""
        paths = ("/users", "/own-users", "/logins", "/sessions", "/audit/log/export?kind=change")
        return [path for path in paths if text.encode() in self.admin.send("GET", path).body]
