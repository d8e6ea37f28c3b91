"""The journeys of release 0.6.0: those of 0.5.0, and what people could do only since."""

import html
import json
import re

import use_0_5_0
from archives import Fixture
from harness import oidc
from harness.process import wait_until
from journeys_0_5_0 import HOSTS, held_by
from use_0_5_0 import HASHES, expect

STORED_SECRET = "test-only-stored-secret"
NEXT_WEEK = "2026-12-08T12:00:00Z"  # by the nodes' clock
COMMENT = "# Added by hand."


def history(site, path, count):
    """Waits until that many entries are written."""
    wait_until(lambda: len(site.admin.get(path)["entries"]) == count, 60, lambda: site.admin.get(path), every=0.1)


def log_out(site, user):
    """Returns the cookies that the browser had before."""
    browser = site.login(user, "wiki")
    cookies = held_by(browser)
    expect(site.told(cookies, "wiki") is None, False)
    browser.get("/.kith/logout", headers={"Sec-Fetch-Site": "same-origin"})
    return cookies


class AtLevel06:
    """For a Journey."""

    level = "0.6"


class Protect(AtLevel06, use_0_5_0.Protect):
    """The node has no database, but keeps its sessions."""

    fixture = Fixture("0.6.0/journeys/protect")

    def use(self, site):
        return {**super().use(site), "logged out": log_out(site, "alice")}


class Company(AtLevel06, use_0_5_0.Company):
    fixture = Fixture("0.6.0/journeys/company")


class Models(AtLevel06, use_0_5_0.Models):
    """It also has a raised budget, the month's sums, and the calls in the history."""

    fixture = Fixture("0.6.0/journeys/models")
    calls = "/history?kind=model_call"
    reported = (*use_0_5_0.Models.reported, "/usage/month?month=2026-12", calls)

    def use(self, site):
        keys = super().use(site)["keys"]
        site.admin.call("PUT", "/budgets/raised/monthly", {"amount": 1})
        keys["raised"] = site.admin.call("POST", "/auth-keys", {"name": "raised", "user_path": "/raised"})["value"]
        expect(site.call(keys["raised"]), 200)
        site.admin.call(
            "POST", "/budgets/raise", {"budget_id": "/raised/monthly", "amount": 2, "expires_at": NEXT_WEEK}
        )
        history(site, self.calls, 5)
        return {"keys": keys}


class Tools(AtLevel06, use_0_5_0.Tools):
    """It also has an API key with one tool, and that key's call in the history."""

    fixture = Fixture("0.6.0/journeys/tools")
    calls = "/history?kind=tool_call&key=job"
    reported = (calls,)

    def use(self, site):
        left = super().use(site)
        key = site.admin.call("POST", "/auth-keys", {"name": "job", "allowed_tools": ["shop_*"]})["value"]
        site.tool(key, "shop_pay", amount=1)
        history(site, self.calls, 1)
        return {**left, "key with tools": key}


def give_memberships(site):
    """Of the group for the app ci, Mia's runs, Rex's was removed and Eda's has ended. Gus is a guest of that app."""
    for name, until in (("eda", "1s"), ("mia", "30d"), ("rex", "30d")):
        site.admin.call("POST", "/memberships", {"user": name, "group": "builders", "until": until})
    site.command("memberships", "remove", "rex", "--group", "builders")
    guest = {"guest": True, "apps": ["ci.localhost"], "until": "30d"}
    site.admin.call("POST", "/own-users", {"username": "gus", "password_hash": HASHES["unix"], **guest})
    wait_until(lambda: site.who("eda", "ci") is None, 60, "a membership's end", every=0.2)


def ask_for_access(site, user):
    """Returns the id of the request."""
    browser = site.login(user, "ci")
    offer = re.search(r'href="([^"]+/\.kith/access\?[^"]+)"', browser.open(HOSTS["ci"] + "/echo").text)[1]
    return browser.submit(browser.open(html.unescape(offer)), text="For the release").url.partition("?request=")[2]


def make_requests(site):
    """Wes waits, Amy's request was approved and Ray's refused."""
    site.command("requests", "open", "builders", "--owner", "ann", "--longest", "7d")
    ids = {name: ask_for_access(site, name) for name in ("wes", "amy", "ray")}
    site.command("requests", "approve", ids["amy"])
    site.command("requests", "refuse", ids["ray"])
    return ids


def make_app_passwords(site):
    browser, path = site.login("ann", "wiki"), "/.kith/account/api/app-passwords"
    headers = {"Content-Type": "application/json", "X-Requested-With": "fetch"}
    made = {
        name: oidc.succeeded(
            browser.request("POST", path, json.dumps({"app": "files.localhost", "name": name}), headers)
        )
        for name in ("live", "revoked")
    }
    oidc.succeeded(browser.request("DELETE", f"{path}/{made['revoked']['id']}", None, headers))
    return {name: one["value"] for name, one in made.items()}


class WithAccess(AtLevel06):
    """Goes before the journey Sessions or Grow.

    It adds memberships, requests, app passwords, a stored secret, sign-ins in the history, and a working copy with
    an edit that nobody has applied.
    """

    more_flags = ("--client", f"grafana={oidc.CALLBACK}")
    sign_ins, refusals = "/history?kind=sign_in&user=hal&outcome=ok", "/history?kind=sign_in&user=hal&outcome=refused"
    reported = ("/mcp-approvals", "/memberships", "/open-groups", "/access-requests", "/users/gus", sign_ins, refusals)

    def begin(self, program):
        left = super().begin(program)
        del left["reports"]["/memberships"]["apps"]  # the start of a single node applies the edit, which adds one
        return left

    def set_up(self, site):
        super().set_up(site)
        site.add_apps([self.app("ci", allow={"groups": ["builders"]}), self.app("files", basicAuth=True)])

    def use(self, site):
        left = super().use(site)
        site.import_users("".join(f"{name}:{HASHES['unix']}\n" for name in "mia rex eda wes amy ray hal".split()))
        give_memberships(site)
        left.update({"requests": make_requests(site), "app passwords": make_app_passwords(site)})
        site.command("secrets", "set", "grafana.secret", typed=STORED_SECRET + "\n")

        site.browser().login("/.kith/account", "hal", "not the password")
        site.login("hal", "wiki")
        for path in (self.sign_ins, self.refusals):
            history(site, path, 1)

        # The edit is based on the revision before the dashboard's change, so applying it takes a merge.
        site.config_file.write_text(f"{site.config_file.read_text()}  {COMMENT}\n")
        site.add_apps([self.app("edited")])
        stored = {"type": "proxy", "host": "stored.localhost", "upstream": "http://127.0.0.1:9", "everyone": True}
        site.admin.call("POST", "/configuration/apps", stored)
        return left


class Sessions(WithAccess, use_0_5_0.Sessions):
    """A single node, which keeps its sessions in its state folder."""

    fixture = Fixture("0.6.0/journeys/sessions")


class Grow(WithAccess, use_0_5_0.Grow):
    fixture = Fixture("0.6.0/journeys/grow")


class Rehearsal(AtLevel06, use_0_5_0.Rehearsal):
    fixture, original = Fixture("0.6.0/journeys/rehearsal"), Grow


JOURNEYS = (Protect, Company, Models, Tools, Sessions, Grow, Rehearsal)
