"""Uses a node of scene_0_4_0 for all that 0.3.0 could do and for what 0.4.0 added, and returns what is left of it."""

import use_0_3_0
from harness.admin import quoted
from harness.process import Failure, wait_until
from use_0_2_0 import cookies_of, succeeded, wait_for_usage

NAMED_BUDGET = "/named/name:large/monthly"
NEW_REPORTS = ["/own-users", "/mcp-tools", "/personal-budgets"]


def invite_users(node):
    """Nia has not used her link, Pat has a password, Kim only a passkey, and Tom an app."""
    links = {"open": node.invite("nia"), "used": node.invite("pat", email="pat@example.test", groups=["deck"])}
    node.accept(links["used"])
    left = {"invitations": links, "passkey": node.add_passkey("kim"), "app": node.add_app("tom")}
    if not node.by_password("tom", left["app"]["recovery codes"][0]):
        raise Failure("a recovery code does not admit")
    return left


def erase(node):
    """Returns the session that has ended."""
    cookies = cookies_of(node.login("mallory"))
    wait_until(lambda: "/users" in node.traces_of("mallory@"), 60, "the record is written")
    node.ask("users", "erase", "mallory")
    wait_until(lambda: not node.traces_of("mallory@"), 60, lambda: node.traces_of("mallory@"), every=0.2)
    return cookies


def review_tools(node, key):
    def rows():
        node.pinned_tools(key)
        found = {one["name"]: one["id"] for one in node.admin.get("/mcp-tools")}
        return len(found) == 3 and found

    ids = wait_until(rows, 60, "the tools wait for a review")
    for name in ("approved", "refused"):
        node.admin.call("PUT", f"/mcp-tools/{quoted(ids[name])}", {"approved": name == "approved"})


def spend_by_name(node):
    """One call, after which the budget has room for one more. Returns the key."""
    node.admin.call("PUT", f"/budgets{NAMED_BUDGET}", {"amount": 0.025, "models": ["large"]})
    key = node.admin.call("POST", "/auth-keys", {"name": "named", "user_path": "/named"})["value"]
    succeeded(node.call_vendor(key, "large"))
    return key


def use(node):
    left = use_0_3_0.fill(node)
    review_tools(node, left["mcp keys"]["live"])
    node.admin.call("PUT", "/personal-budgets/people%3Adave", {"amount": 9})
    left.update({**invite_users(node), "erased": erase(node), "named": spend_by_name(node)})
    wait_for_usage(node, use_0_3_0.CALLS + 1)
    left.update({"cluster id": node.status()["cluster_id"], "lineage": node.lineage()})
    return use_0_3_0.conclude(node, left, NEW_REPORTS)
