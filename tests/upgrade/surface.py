"""The names that a user's files and programs are written against, as a running node of scene_0_2_0 tells them."""

import json
import re

from release import json_keys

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
]


def configuration_keys(node):
    return re.findall(r"^\| `([^`]+)`", node.command("config", "schema", "-o", "markdown").stdout, re.M)


def commands_and_flags(node, words=()):
    text = node.command(*words, "--help").stdout
    for flag in re.findall(r"(?<![\w-])--[a-zA-Z][\w-]*", text.partition("Options:")[2].split("\n\n")[0]):
        yield " ".join(("kith", *words, flag))
    for name in re.findall(r"^  ([a-z][\w-]*)", text.partition("Subcommands:")[2].split("\n\n")[0], re.M):
        yield from commands_and_flags(node, (*words, name))


def command_output(node, lines=COMMAND_LINES):
    for line in lines:
        done = node.command(*line.split())
        yield f"{line}: exit status {done.returncode}"
        if done.returncode == 0:
            yield from (f"{line}: {key}" for key in json_keys(json.loads(done.stdout)))


def admin_routes(node):
    paths = node.admin.get("/openapi.json")["paths"]
    return [f"{method.upper()} {path}" for path in paths for method in paths[path] if method != "parameters"]


def admin_fields(node):
    for route in admin_routes(node):
        method, path = route.split()
        if method == "GET" and not OTHER_ROUTES.search(path):
            yield from (f"{path} {key}" for key in json_keys(node.admin.get(path)))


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
OF_THE_PROGRAM = (configuration_keys, commands_and_flags)
# Metrics come last, since some appear with their first event.
OF_A_NODE = (
    command_output,
    admin_routes,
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
    lacking = {part: sorted(set(known.get(part, ())) - set(names)) for part, names in offered.items()}
    return {part: names for part, names in lacking.items() if names}
