"""Uses a node of scene_0_3_0 for all that 0.2.0 could do and for what 0.3.0 added, and returns what is left of it."""

import json

import use_0_2_0
from harness import oidc
from harness.admin import Api
from harness.process import Failure, wait_until
from use_0_2_0 import cookies_of, exported_rows, reports, succeeded, wait_for_usage

CORE = "urn:ietf:params:scim:schemas:core:2.0:"
PATCH = "urn:ietf:params:scim:api:messages:2.0:PatchOp"
PRICES = [
    {
        "id": "vendor",
        "models": [
            {"id": name, "match": {"equals": name}, "prices": {"output_mtok": 500}} for name in ("small", "large")
        ],
    }
]
CALLS = 13  # of models, which fill() makes
IMPORTED_KEY = "a-key-of-another-gateway"
NEW_REPORTS = [
    *"/users /teams /tokens /mcp-keys /failovers /configuration /configuration/versions/1 /roots".split(),
    *"/personal-keys /personal-budgets/people%3Adave /usage/end-users /usage/tags".split(),
    "/audit/log?search=budget.threshold_reached",
]


def replace_roots(node):
    """Both roots are accepted from then on. Returns a session that the earlier one has signed."""
    cookies = cookies_of(node.login("bob"))
    node.ask("roots", "replace", "--publish", "0s")
    return cookies


def provision(node):
    def user(name):
        return node.scim("POST", "/Users", {"schemas": [CORE + "User"], "userName": name, "externalId": name})["id"]

    def patch(resource, **operation):
        node.scim("PATCH", resource, {"schemas": [PATCH], "Operations": [operation]})

    ids = {name: user(name) for name in ("frank", "grace", "ivan", "judy")}
    members = [{"value": ids[name]} for name in ("grace", "judy")]
    group = {"schemas": [CORE + "Group"], "displayName": "Pilots", "members": members}
    path = "/Groups/" + node.scim("POST", "/Groups", group)["id"]
    for name in ("frank", "grace"):
        node.login(name)
    patch(f"/Users/{ids['frank']}", op="replace", path="active", value=False)
    patch(path, op="remove", path=f'members[value eq "{ids["judy"]}"]')
    node.scim("DELETE", f"/Users/{ids['ivan']}")
    return {path: node.scim("GET", path) for path in ("/Users", "/Groups")}


def disable_users(node):
    """Erin has logged in before, Heidi has not, and Judy is enabled again. Returns the sessions that have ended."""
    ended = [cookies_of(node.login(name)) for name in ("erin", "judy")]
    for words in ("disable erin", "disable heidi --connector people", "disable judy", "enable judy"):
        node.ask("users", *words.split())
    return ended


def log_in_at_corp(node):
    """Olga has a session. Pia has only a grant, which keeps her login at the provider."""
    session = cookies_of(node.log_in_at_corp("olga", "id-1"))
    node.scene.corp.tokens = {"expires_in": 1}  # so that a check of her is due whenever a test begins
    browser = node.log_in_at_corp("pia", "id-2")
    tokens = node.client("offline").login(browser, scope="openid email offline_access")
    node.scene.corp.tokens = {}
    browser.request("POST", "/logout", {}, {"Origin": browser.origin})
    return {"cookies": session, "refresh token": tokens["refresh_token"]}


def apply_versions(node):
    for route in ("/echo/applied", "/echo/withdrawn"):
        node.apply(route)
    node.admin.call("POST", "/configuration/rollback", {"version": 1})


def make_tokens(admin):
    admin.call("PUT", "/teams/%2Fcrew", {"operators": ["leads"], "allowed_models": ["vendor/small"]})
    wishes = {"operator": {}, "revoked": {}, "viewer": {"role": "viewer"}, "lead": {"team": "/crew"}}
    made = {name: admin.call("POST", "/tokens", {"name": name, "role": "operator", **wishes[name]}) for name in wishes}
    for name in ("operator", "revoked"):
        maker = Api(admin.port, made[name]["value"])
        made[f"child of {name}"] = maker.call("POST", "/tokens", {"name": "child", "role": "viewer", "lifetime": "24h"})
    admin.call("POST", f"/tokens/{made['revoked']['id']}/deactivate")
    return {name: token["value"] for name, token in made.items()}


def make_mcp_keys(admin):
    made = {name: admin.call("POST", "/mcp-keys", {"name": name}) for name in ("live", "deactivated")}
    admin.call("POST", f"/mcp-keys/{made['deactivated']['id']}/deactivate")
    return {name: key["value"] for name, key in made.items()}


def connect_accounts(node, cookies):
    browser = node.browser(cookies)
    with node.scene.account_server() as server:
        away = oidc.submit(browser, browser.get(node.account_link(cookies, "notes")))
        pages = [browser.get(browser.get(f"{away.header('Location')}&account=consenting").header("Location"))]
        server.access_tokens["a-personal-token"] = "typing"
        pages.append(oidc.submit(browser, browser.get(node.account_link(cookies, "typed")), token="a-personal-token"))
    if not all("Connected" in page.text for page in pages):
        raise Failure(f"an account is not connected: {pages}")


def make_personal_keys(node, cookies):
    """Three cents are spent, of which one before a reset."""
    made = {name: node.account(cookies, "POST", "/keys", {"name": name}) for name in ("rotated", "deleted")}
    succeeded(node.call_vendor(made["rotated"]["value"]))
    node.admin.call("POST", "/personal-budgets/people%3Adave/reset")
    made["successor"] = node.account(cookies, "POST", f"/keys/{made['rotated']['id']}/rotate")
    for name in ("successor", "deleted"):
        succeeded(node.call_vendor(made[name]["value"]))
    node.account(cookies, "DELETE", f"/keys/{made['deleted']['id']}")
    return {name: key["value"] for name, key in made.items()}


def spend(node):
    """Five calls. Returns keys that are at or near their limits."""
    admin = node.admin
    admin.call("PUT", "/budgets/spent/daily", {"amount": 0.015, "thresholds": [50]})
    admin.call("PUT", "/budgets/half/weekly", {"amount": 0.025})
    wishes = {
        "spent": {"user_path": "/spent"},
        "half spent": {"user_path": "/half", "tags": ["ci"]},
        "out of tokens": {"rate_limits": {"tokens_per_day": 150}},
        "rotated": {"rate_limits": {"requests_per_day": 1}},
        "imported": {"user_path": "/crew", "value": IMPORTED_KEY},
    }
    made = {name: admin.call("POST", "/auth-keys", {"name": name, **wish}) for name, wish in wishes.items()}
    made["imported"]["value"] = IMPORTED_KEY
    for name, key in made.items():
        succeeded(node.call_vendor(key["value"], user=f"customer of {name}"))
    made["successor"] = admin.call("POST", f"/auth-keys/{made['rotated']['id']}/rotate")
    wait_until(lambda: admin.get(NEW_REPORTS[-1])["entries"], 60, "the budget's alert", every=0.1)
    return {name: key["value"] for name, key in made.items()}


def start_batch(node, key):
    body = {"model": "vendor/small", "messages": [{"role": "user", "content": "Hi"}], "max_tokens": 100}
    line = json.dumps({"custom_id": "one", "method": "POST", "url": "/v1/chat/completions", "body": body})
    head = '--b\r\nContent-Disposition: form-data; name="%s"%s\r\n\r\n'
    form = head % ("file", '; filename="in.jsonl"') + line + "\n\r\n" + head % ("purpose", "") + "batch\r\n--b--\r\n"
    upload = node.gateway(key, "POST", "/files", form.encode(), {"Content-Type": "multipart/form-data; boundary=b"})
    wish = {"input_file_id": succeeded(upload)["id"], "endpoint": "/v1/chat/completions", "completion_window": "24h"}
    return succeeded(node.gateway(key, "POST", "/batches", wish))["id"]


def run_batches(node):
    """One is booked and refunded. The other still runs, and is charged its maximum."""
    node.admin.call("PUT", "/budgets/batches/monthly", {"amount": 1})
    key = node.admin.call("POST", "/auth-keys", {"name": "batches", "user_path": "/batches"})["value"]
    booked = start_batch(node, key)
    node.scene.models.finish(booked)
    succeeded(node.gateway(key, "GET", f"/batches/{booked}"))
    cost = node.spent("/batches/monthly")
    running = start_batch(node, key)
    return {"key": key, "cost": cost, "running": running, "files": succeeded(node.gateway(key, "GET", "/files"))}


def fill(node):
    left = {"before the new roots": replace_roots(node), **use_0_2_0.use(node)}
    node.admin.call("POST", "/prices/update", PRICES)
    node.admin.call("PUT", "/failovers/either", {"connector": "people"})
    apply_versions(node)
    left.update({"scim": provision(node), "ended": disable_users(node), "corp": log_in_at_corp(node)})
    left.update({"admin tokens": make_tokens(node.admin), "mcp keys": make_mcp_keys(node.admin)})
    dave = left["dave"] = cookies_of(node.login("dave"))
    connect_accounts(node, dave)
    left.update({"personal keys": make_personal_keys(node, dave), "limited": spend(node), "batches": run_batches(node)})
    wait_for_usage(node, CALLS)
    return left


def conclude(node, left, more_reports=()):
    """Adds what has to be read when nothing changes any more."""
    left["whole backup"] = node.admin.call("POST", "/backups")["name"]
    left["reports"] = reports(node, [*left["reports"], *NEW_REPORTS, *more_reports])
    return {**left, "export": exported_rows(node), "peers": node.scene.peers()}


def use(node):
    return conclude(node, fill(node))
