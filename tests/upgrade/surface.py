"""The names that a user's files and programs are written against, as a used node of scene_0_6_0 tells them."""

import json
import re

from harness import mcp
from harness.mcp_server import MODERN
from release import json_keys
from use_0_2_0 import cookies_of
from use_0_4_0 import NAMED_BUDGET

# Routes that need a parameter, responses that are no JSON, a redirect or a stream, the document that is read for
# the routes, and the versions of a configuration, which a node that runs its own file does not have.
OTHER_ROUTES = re.compile(
    r"\{|/export$|/events$|^/configuration|^/(audit/conversation|auth/login|explain|metrics|openapi.json)$"
)
COMMAND_LINES = [
    "status -o json",
    "explain http://localhost:8080/echo/portal --user alice -o json",
    "members -o json",
    "sessions list -o json",
    "admin aliases list",
    "admin aliases get quick",
    "admin aliases get absent",
    "admin audit",
    "admin nodes",
    "validate -o json",
    "users list -o json",
    "users show dave -o json",
    "users show absent -o json",
    "cache stats -o json",
    "explain http://localhost:8080/mcp --tool tools_greet -o json",
    "admin tokens list",
    "admin teams get /crew",
    "admin prices",
    "admin backups",
    "admin personal-keys",
    "admin personal-budgets get people:dave",
    "upgrade check -o json",
    "users show tom -o json",
    "users scim -o json",
    "users export tom",
    "certificates list -o json",
    "admin usage get models",
    "access -o json",
    "upgrade rules",
    "admin usage get teams",
    "admin usage get providers",
    "history -o json",
    "apps list -o json",
    "tools list -o json",
    "secrets list -o json",
    "config history -o json",
    "roots list -o json",
]
ADMIN_PATHS = [
    *(f"/configuration{rest}" for rest in ("", "/versions/1", "/difference?from=1&to=2")),
    "/users/dave",
    "/budgets/forecast/half",
    "/explain?url=http://localhost:8080/echo/portal&user=alice",
    "/users/tom",
    "/users/kim",
    f"/budgets{NAMED_BUDGET}",
    "/personal-budgets/people%3Adave",
]


def configuration_keys(node):
    return re.findall(r"^\| `([^`]+)`", node.command("config", "schema", "-o", "markdown").stdout, re.M)


def defaults(node):
    table = node.command("config", "schema", "-o", "markdown").stdout
    return [f"{key} = {value}" for key, value in re.findall(r"^\| `([^`]+)` \|.*? \| `(.*?)` \|", table, re.M)]


def level_rules(node):
    """Lists each rule with its level, and with the default that it sets."""
    for rule in json.loads(node.ask("upgrade", "rules"))["rules"]:
        default = f": {rule['path']} = {rule['value']}" if rule.get("path") else ""
        yield f"{rule['rule']} at {rule['level'] or 'every level'}{default}"


def commands_and_flags(node, words=()):
    text = node.command(*words, "--help").stdout
    for flag in re.findall(r"(?<![\w-])--[a-zA-Z][\w-]*", text.partition("Options:")[2].split("\n\n")[0]):
        yield " ".join(("kith", *words, flag))
    for name in re.findall(r"^  ([a-z][\w-]*)", text.partition("Subcommands:")[2].split("\n\n")[0], re.M):
        yield from commands_and_flags(node, (*words, name))


def command_output(node):
    for line in COMMAND_LINES:
        done = node.command(*line.split())
        yield f"{line}: exit status {done.returncode}"
        if done.returncode == 0:
            yield from (f"{line}: {key}" for key in json_keys(json.loads(done.stdout)))


def admin_routes(node):
    paths = node.admin.get("/openapi.json")["paths"]
    return [f"{method.upper()} {path}" for path in paths for method in paths[path] if method != "parameters"]


def admin_parameters(node):
    document = node.admin.get("/openapi.json")
    for path, item in document["paths"].items():
        for method, operation in item.items():
            for parameter in operation.get("parameters", ()) if method != "parameters" else ():
                if "$ref" in parameter:
                    parameter = document["components"]["parameters"][parameter["$ref"].rpartition("/")[2]]
                yield f"{method.upper()} {path} {parameter['name']}"


def admin_schemas(node):
    """The fields that each route is documented to take and to give, also those that this node has no record for."""
    document = node.admin.get("/openapi.json")

    def fields(part, at, within=()):
        if isinstance(part, list):
            for item in part:
                yield from fields(item, at, within)
        elif isinstance(part, dict) and "$ref" in part and part["$ref"] not in within:
            section, name = part["$ref"].split("/")[-2:]
            yield from fields(document["components"][section][name], at, (*within, part["$ref"]))
        elif isinstance(part, dict):
            for name, schema in part.get("properties", {}).items():
                yield f"{at}.{name}"
                yield from fields(schema, f"{at}.{name}", within)
            yield from fields([value for key, value in part.items() if key != "properties"], at, within)

    for route in admin_routes(node):
        method, path = route.split()
        operation = document["paths"][path][method.lower()]
        yield from fields(operation.get("requestBody"), f"{route} takes ")
        successes = [response for status, response in operation["responses"].items() if status.startswith("2")]
        yield from fields(successes, f"{route} gives ")


def admin_fields(node):
    for route in admin_routes(node):
        method, path = route.split()
        if method == "GET" and not OTHER_ROUTES.search(path):
            yield from (f"{path} {key}" for key in json_keys(node.admin.get(path)))


def more_admin_fields(node):
    for path in ADMIN_PATHS:
        yield from (f"{path} {key}" for key in json_keys(node.admin.get(path)))
    for path in ("/usage/log/export", "/audit/log/export"):
        columns = node.admin.send("GET", path).body.decode().splitlines()[0].split(",")
        yield from (f"{path} column {number}: {name}" for number, name in enumerate(columns))


def fields_of_changes(node):
    documents = {"POST /own-users": node.admin.call("POST", "/own-users", {"username": "surface"})}
    documents["DELETE /users/surface"] = node.admin.call("DELETE", "/users/surface")
    return [f"{name} {key}" for name, document in documents.items() for key in json_keys(document)]


def public_fields(node):
    cookies = cookies_of(node.login("dave"))
    key = node.account(cookies, "POST", "/keys", {"name": "surface"})
    documents = {"a new personal key": key, "/.kith/account/api": node.account(cookies)}
    for path in ("/kith/limits", "/kith/login", "/models"):
        documents[f"/v1{path}"] = node.gateway(key["value"], "GET", path).json()
    for path in ("/Users", "/Groups", "/ServiceProviderConfig", "/ResourceTypes"):
        documents[f"SCIM {path}"] = node.scim("GET", path)
    for path in ("/.well-known/oauth-protected-resource", "/status"):
        documents[path] = node.browser().get(path).json()
    return [f"{name} {key}" for name, document in documents.items() for key in json_keys(document)]


def headers(node):
    """Of responses, and those that an application gets."""
    wish = {"name": "headers", "user_path": "/batches", "rate_limits": {"tokens_per_day": 10_000}}
    key, page = node.admin.call("POST", "/auth-keys", wish)["value"], node.login("alice").get("/echo/portal")
    found = {
        "a priced call": node.call_vendor(key).headers.items(),
        "a refused MCP client": mcp.Client([node], None, MODERN).send("tools/list").headers.items(),
        "a proxied response": page.headers,
        "a proxied request": page.json()["headers"],
    }
    pattern = re.compile("x-|www-|forwarded", re.I)
    return [f"{case}: {name.lower()}" for case, pairs in found.items() for name, _ in pairs if pattern.match(name)]


def metrics(node):
    text = node.admin.send("GET", "//metrics").body.decode()
    yield from re.findall(r"^# TYPE (.*)", text, re.M)
    for name, labels in re.findall(r"^(\w+)\{(.*)\} ", text, re.M):
        yield from (f"{name}{{{label}}}" for label in re.findall(r'(\w+)="(?:[^"\\]|\\.)*"', labels))


def discovery(node):
    """What it denies may become true."""
    for name, value in node.browser().get("/.well-known/openid-configuration").json().items():
        yield from (f"{name} {item}" for item in (value if isinstance(value, list) else [value]) if item is not False)


def model_headers(node):
    wish = {"name": "surface", "user_path": "/team/cached", "rate_limits": {"requests_per_day": 2}}
    key = node.admin.call("POST", "/auth-keys", wish)["value"]
    for case in ("called", "cached", "refused"):
        reply = node.call_model(key, "Which headers?")
        yield f"{case}: status {reply.status}"
        yield from (f"{case}: {name.lower()}" for name in reply.headers if re.match("x-|retry-", name, re.I))


# These need no running node.
OF_THE_PROGRAM = (configuration_keys, defaults, level_rules, commands_and_flags)
# Metrics come last, since some appear with their first event.
OF_A_NODE = (
    command_output,
    admin_routes,
    admin_parameters,
    admin_schemas,
    more_admin_fields,
    fields_of_changes,
    public_fields,
    headers,
    admin_fields,
    discovery,
    model_headers,
    metrics,
)


def surface(node, parts=OF_THE_PROGRAM + OF_A_NODE):
    """The node has to have been used: an empty list has no fields."""
    return {part.__name__: sorted(set(part(node))) for part in parts}


def missing(known, offered):
    """By part, the recorded names that are no longer offered."""
    lacking = {part: sorted(set(known[part]) - set(names)) for part, names in offered.items()}
    return {part: names for part, names in lacking.items() if names}
