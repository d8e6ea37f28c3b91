"""Hooks: what a Lua hook adds to a request, beside HAProxy's Lua

A Lua hook sets one header from the session and the path. The first peer is an app of the same node that sets it from a
template. HAProxy's Lua action has no session, and HAProxy writes no log. The last row compares the app without a hook
with the same app on a node that has no hooks. Neither runs a script, so its ratio shows the machine's noise.

Details:

Kith has the file of the journey Company, with one more header.
A logged-in user's requests go through one core, as in the gateway's benchmark. HAProxy's action sets the header from
the path and a request header. Figures are medians of the rounds.

- header_hook: against an app of the same node that sets the header from a template.
- app_without_hooks: that app, against the same app on a node whose configuration has no hook.
- hook_adds: the difference that the script makes to each proxy.
"""

import statistics
from typing import Any

from bench_gateway import Load
from gateway_proxies import KEEP, LOAD_CORE, ORIGIN, PROXY_CORE, Proxy
from harness import journey_files
from harness.browser import Browser
from harness.process import wait_until
from harness.web_servers import nginx

TITLES = {
    "header_hook_cpu_us": "CPU per hooked request",
    "header_hook_cpu_us_vs_haproxy": "CPU per hooked request",
    "hook_adds_cpu_us": "CPU that the script adds",
    "app_without_hooks_cpu_us": "CPU per request to an app without a hook",
}

HOOK_HOST = "hook.localhost"
HOOK = """
function tenant_header(api, req)
  return {["X-Tenant"] = api.session.get("staff.email") .. " " .. req.path}
end
"""

ACTION = """
core.register_action("tenant_header", {"http-req"}, function(txn)
  txn.http:req_set_header("X-Tenant", txn.f:req_hdr("Host") .. " " .. txn.f:path())
end)
"""

HAPROXY = """\
global
    nbthread 1
    lua-load {action}
defaults
    mode http
    timeout connect 5s
    timeout client 600s
    timeout server 600s
    option forwardfor
    http-reuse always
frontend front
    bind 127.0.0.1:{port}
    http-request lua.tenant_header if {{ path_beg /hook }}
    http-request set-header X-Tenant "%[req.hdr(Host)] %[path]" unless {{ path_beg /hook }}
    default_backend origin
backend origin
    server origin 127.0.0.1:{origin}
"""


def wait_for_page(port: int, browser: Browser, path: str) -> None:
    def is_served() -> bool:
        try:
            return bool(browser.get(path).status == 200)
        except OSError:
            return False

    wait_until(is_served, 20, f"a response at port {port}")


def start_kith(bench: Any, origin: int, name: str, has_hook: bool) -> list[Proxy]:
    """The app with the template, and then the one with the hook."""
    upstream, hosts = f"http://127.0.0.1:{origin}", [journey_files.APP_HOST]
    node = journey_files.company(bench.run, bench.program("kith"), upstream, name=name)
    node.edit("allow: everyone", 'allow: everyone, headers: [{ name: X-Tenant, value: "{{ staff.email }} /page" }]')
    if has_hook:
        hook = {"name": "X-Tenant", "createHeaderSE": {"funcName": "tenant_header", "code": HOOK}}
        node.add({"apps": [{"host": HOOK_HOST, "upstream": upstream, "allow": "everyone", "headers": [hook]}]})
        hosts.append(HOOK_HOST)
    node.pin(PROXY_CORE).start().invite()
    return [Proxy(name, [node.process], node.http_port, fields=node.sign_in("/page", host=host)) for host in hosts]


def start_haproxy(bench: Any, origin: int) -> Proxy:
    port = bench.run.ports.next()
    text = HAPROXY.format(action=bench.run.path("action.lua", ACTION), port=port, origin=origin)
    command = ["taskset", "-c", PROXY_CORE, "haproxy", "-db", "-f", bench.run.path("haproxy.cfg", text)]
    process = bench.run.process("haproxy", command).start()
    wait_for_page(port, Browser(f"http://localhost:{port}"), "/hook")
    return Proxy("HAProxy", [process], port)


def measure(bench: Any) -> list[dict[str, Any]]:
    rounds, seconds = (1, 1) if bench.small else (9, 2)
    origin = bench.run.ports.next()
    # Without the header the origin refuses, so a script that did not run would fail the load.
    server = ORIGIN.format(port=origin, dir=bench.run.dir, kib="x" * 1024)
    server = server.replace("location / {", "location / { if ($http_x_tenant = '') { return 400; }")
    bench.run.process(
        "origin", ["taskset", "-c", LOAD_CORE, *nginx(bench.run, "origin", KEEP + server, log="crit")]
    ).start()
    haproxy = start_haproxy(bench, origin)
    (template, hooked), (plain,) = start_kith(bench, origin, "hooked", True), start_kith(bench, origin, "plain", False)
    loads = {
        "hook": (hooked, "/hook"),
        "template": (template, "/page"),
        "no hooks": (plain, "/page"),
        "action": (haproxy, "/hook"),
        "rule": (haproxy, "/page"),
    }
    figures: dict[str, list[float]] = {name: [] for name in loads}
    for _ in range(rounds + 1):
        for name, (proxy, path) in loads.items():
            figures[name].append(Load(proxy, seconds, path=path).cpu_us)
    us = {name: statistics.median(values[1:]) for name, values in figures.items()}  # the first round warms up
    bench.say(", ".join(f"{name} {value:.1f} µs" for name, value in us.items()))
    rows = [
        ("header_hook_cpu_us", us["hook"], "kith, no hook", us["template"], 1.2),
        ("header_hook_cpu_us_vs_haproxy", us["hook"], "HAProxy, Lua", us["action"], None),
        ("hook_adds_cpu_us", us["hook"] - us["template"], "HAProxy, Lua", us["action"] - us["rule"], None),
        ("app_without_hooks_cpu_us", us["template"], "kith, no hooks", us["no hooks"], None),
    ]
    return [
        {
            "name": name,
            "unit": "µs",
            "better": "lower",
            "ours": ours,
            "peer_name": peer_name,
            "peer": peer,
            "goal": goal,
        }
        for name, ours, peer_name, peer, goal in rows
    ]
