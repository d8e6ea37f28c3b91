"""python3 -m package.training PROGRAM: the workload from which the packages' program gets its profile.

It is what a cluster mostly does, against the mocks of the tests. Code that it misses is optimized less, so each kind of
request that comes in numbers belongs here. Only the proportions count, so an unoptimized program will do. It shares no
input with the benchmarks.
"""

import json
import pathlib
import re
import sys
import time
from collections.abc import Callable
from typing import Any

from harness import ldap, mcp, oidc, process, resp, saml
from harness.admin import Api
from harness.browser import Browser
from harness.cluster import PASSWORD, Cluster, Node, new_psk
from harness.mcp_server import LEGACY, MODERN, McpServer, text_result
from harness.model_gateway import CHAT, CLAUDE, GEMINI, OPENAI, PATHS, simple_request, start_gateway
from harness.model_provider import Answer, ModelProvider
from harness.mock_provider import WELL_KNOWN, MockProvider, Realm
from harness.upstream import Upstream

Json = dict[str, Any]
BROWSER = {
    "Accept": "text/html,application/xhtml+xml,*/*;q=0.8",
    "Accept-Encoding": "gzip, br",
    "Accept-Language": "en-GB,en;q=0.9",
    "User-Agent": "Mozilla/5.0 (X11; Linux x86_64; rv:140.0) Gecko/20100101 Firefox/140.0",
}
POLICY = """package orchestrator
default result["allowed"] := false
token := io.jwt.decode(trim_prefix(input.request.http.headers.Authorization, "Bearer "))[1]
result["allowed"] if {
    token.team == "support"
    input.request.mcp.tool.params.name in {"search", "read"}
    contains(input.request.oauth.scope, "tickets")
}
"""
HOOK = 'function mailbox(api, req) return {["X-Mailbox"] = string.lower(api.session.get("local.email"))} end'
PROSE = 'The customer wrote: "The parcel has not arrived."\nIt left the depot in Malmö on Monday, and is due today. '
CODE = 'def total(items):\n\t"""Of the prices, in cents."""\n\treturn sum(item["price"] for item in items)\n\n'


def load(run: process.Run, count: int, url: str, headers: Json, body: str | None = None, *options: str) -> None:
    """All requests have to succeed, or the profile would be that of refusals."""
    command = ["h2load", "-n", str(count), *(options or ("--h1", "-c8"))]
    command += [word for name, value in headers.items() for word in ("-H", f"{name}: {value}")]
    if body is not None:
        command += ["-d", str(run.path("body", body))]
    told = process.run_tool([*command, url], timeout=600)
    if not re.search(rf"status codes: {count} 2xx", told):
        raise process.Failure(f"{url}: {told}")


def stop(nodes: list[Any]) -> None:
    """A program writes its counts when it exits."""
    for node in nodes:
        if node.process.stop() != 0:
            raise process.Failure(f"a node did not stop cleanly\n{node.process.tail()}")


def train_proxy(run: process.Run, kith: pathlib.Path, secure: bool) -> None:
    upstream = Upstream(run.ports.next())
    cluster = Cluster(run, kith, "ab", upstream.url, prefix=f"proxy{secure:d}-", secure=secure).start()
    for user in ("alice", "bob") * 50:
        browser = Browser(cluster.origin).route(cluster.a.address)
        browser.login("/echo", user, PASSWORD)
    headers = {**BROWSER, "Cookie": browser.cookies.header("localhost", "/")}
    origin = f"{'https' if secure else 'http'}://localhost:{cluster.b.http_port}"
    load(run, 10_000, f"{origin}/echo/orders?page=2", headers)
    load(run, 1000, f"{origin}/public/echo", BROWSER)
    load(run, 1000, f"{origin}/upload", headers, PROSE * 10)
    load(run, 300, f"{origin}/download?n=200000", headers)
    for _ in range(5):
        load(run, 200, f"{origin}/echo", headers, None, "--h1", "-c200")
    if secure:
        load(run, 5000, f"{origin}/echo/orders?page=2", headers, None, "-c4", "-m4")
    stop(cluster.nodes)
    upstream.close()


def train_edge(run: process.Run, kith: pathlib.Path) -> None:
    """Forward auth, bearer tokens and hooks."""
    upstream, idp = Upstream(run.ports.next()), MockProvider(run.ports.next())
    realm = idp.realm("staff")

    def customize(config: Json, _: Node) -> None:
        config["http"]["trustedProxies"] = ["127.0.0.1"]
        config["connectors"].append(realm.connector("staff", "http://localhost:8080", bearerTokens={"enabled": True}))
        app = config["apps"][0]
        same = {"headers": app["headers"], "policies": app["policies"]}
        hook = {"name": "X-Mailbox", "createHeaderSE": {"funcName": "mailbox", "code": HOOK}}
        by_token = {**app["policies"][-1], "authentication": {"idps": ["staff"]}}
        config["apps"] += [
            {**same, "name": "shop", "type": "forwardAuth", "routePatterns": ["shop.test"]},
            {**app, "name": "mail", "routePatterns": ["/echo/mail"], "headers": [hook]},
            {**app, "name": "api", "routePatterns": ["/echo/api"], "headers": [], "policies": [by_token]},
        ]

    cluster = Cluster(run, kith, "a", upstream.url, customize=customize, prefix="edge-").start()
    browser = Browser(cluster.origin).route(cluster.a.address)
    browser.login("/echo", "bob", PASSWORD)
    headers = {**BROWSER, "Cookie": browser.cookies.header("localhost", "/")}
    original = {"X-Original-URL": "http://shop.test/orders?page=2", "X-Original-Method": "GET"}
    origin = f"http://localhost:{cluster.a.http_port}"
    load(run, 10_000, f"{origin}/oauth2/auth", {**headers, **original})
    load(run, 5000, f"{origin}/echo/mail", headers)
    load(run, 5000, f"{origin}/echo/api", {"Authorization": f"Bearer {realm.token()}"})
    stop(cluster.nodes)
    upstream.close()
    idp.close()


def train_federation(run: process.Run, kith: pathlib.Path) -> None:
    key, port, service = saml.KeyPair(run, "saml"), run.ports.next(), f"cn=mail,{ldap.BASE}"

    def customize(config: Json, node: Node) -> None:
        signature = {"certificateFile": str(key.file), "privateKeyFile": str(key.key_file)}
        config["samlProvider"] = {"issuer": f"http://127.0.0.1:{node.http_port}", "signature": signature}
        app = {"name": "hr", "type": "saml", "audience": "urn:hr", "consumerServiceURLs": "https://hr.test/saml"}
        config["apps"] = [{**app, "authentication": {"idps": ["local"]}, "claimsMapping": {"email": "local.email"}}]
        config["ldapProvider"] = {"uri": f"ldap://127.0.0.1:{port}", "baseDN": ldap.BASE, "connector": "local"}
        config["ldapProvider"]["serviceAccounts"] = [{"dn": service, "password": PASSWORD}]

    cluster = Cluster(run, kith, "a", customize=customize, prefix="federation-").start()
    browser = Browser(f"http://127.0.0.1:{cluster.a.http_port}")
    url = saml.redirect_url(f"{browser.origin}/saml/sso", saml.message("AuthnRequest", "urn:hr"), "/payslips")
    browser.login(url, "bob", PASSWORD)
    load(run, 2000, url, {**BROWSER, "Cookie": browser.cookies.header("127.0.0.1", "/")})
    client = ldap.Client(port)
    for user in ("alice", "bob") * 2500:
        client.bind(service, PASSWORD)
        found = client.search(ldap.BASE, ldap.equal("uid", user), "mail", "memberOf").entries
        if not found or client.bind(next(iter(found)), PASSWORD) != 0:
            raise process.Failure(f"{user} cannot log in over LDAP")
    client.close()
    stop(cluster.nodes)


def train_cache(run: process.Run, kith: pathlib.Path) -> None:
    """A node takes writes, reads them from its journal again, and gives them to a node that joins."""
    ports = {name: run.ports.next() for name in "abc"}

    def customize(config: Json, node: Node) -> None:
        endpoint = {"address": f"127.0.0.1:{ports[node.name]}"}
        config["caches"] = [{"name": "shop", "type": "cluster", "cluster": {"name": "main"}, "endpoint": endpoint}]
        folder = run.dir / f"journal-{node.name}"
        config["clusters"][0]["journal"] = {"directory": str(folder), "keys": {"current": "<journal-key>"}}

    cluster = Cluster(
        run, kith, "abc", customize=customize, prefix="cache-", secrets={"journal-key": new_psk()}
    ).start()
    stop([cluster.c])
    with resp.Client(("127.0.0.1", ports["a"])) as client:
        for number in range(10_000):
            client.ok("SET", f"cart:{number}", PROSE, "EX", 3600)
            client.ok("GET", f"cart:{number // 2}")
            client.ok("INCR", f"visits:{number % 100}")
    stop([cluster.a])
    cluster.a.start()
    cluster.c.start()
    stop(cluster.nodes)


def train_provider(run: process.Run, kith: pathlib.Path) -> None:
    grants = {"grantTypes": ["client_credentials", "authorization_code", "refresh_token"]}
    signed = {"type": "jwt", "signingAlgorithm": "ES256"}
    apps = [oidc.client_app("opaque", **grants), oidc.client_app("jwt", accessToken=signed, **grants)]
    provider = oidc.Provider(run, kith, "cluster", apps, balanced=False).start()
    for name in ("opaque", "jwt"):
        client, browser = oidc.RelyingParty(provider, name), provider.browser()
        for _ in range(100):
            tokens = client.login(browser, scope="openid profile email offline_access")
            tokens = oidc.succeeded(client.refresh(tokens["refresh_token"]))
        headers = {"Authorization": oidc.basic(name, oidc.SECRET), "Content-Type": "application/x-www-form-urlencoded"}
        load(run, 3000, f"{provider.issuer}/oauth2/token", headers, "grant_type=client_credentials")
        load(run, 3000, f"{provider.issuer}/oauth2/introspect", headers, f"token={tokens['access_token']}")
        load(run, 1000, f"{provider.issuer}/oauth2/userinfo", {"Authorization": f"Bearer {tokens['access_token']}"})
    stop(provider.nodes)


def call_tool(run: process.Run, node: Node, realm: Realm, version: str, tool: str) -> None:
    token = realm.token(aud=mcp.AUDIENCE, scope="openid tickets", team="support", client_id="assistant")
    client = mcp.Client([node], token, version).initialize()
    arguments = {"query": "late parcels", "open": True, "page": 1}
    if client.text(tool, **arguments) != PROSE * 8:  # a refusal has the status 200 too
        raise process.Failure(f"{tool} is refused")
    headers, body = client.call_to_repeat(tool, arguments)
    load(run, 2500, f"http://127.0.0.1:{node.http_port}/mcp", headers, body)


def train_mcp(run: process.Run, kith: pathlib.Path) -> None:
    idp, server = MockProvider(run.ports.next()), McpServer(run.ports.next())
    realm = idp.realm("staff")
    realm.replies["token"] = lambda _: (
        200,
        {"access_token": realm.token(), "token_type": "Bearer", "expires_in": 600},
        {},
    )
    server.tool("search", lambda _: text_result(PROSE * 8))
    rules = [
        {"tools": ["search"], "scopes": ["tickets"], "rules": [{"and": [{"equals": ["{{ token.team }}", "support"]}]}]}
    ]
    exchange = {"idp": "staff", "audience": "urn:tickets", "tools": [{"name": "search", "scopes": ["tickets"]}]}

    def customize(config: Json, _: Node) -> None:
        config["connectors"].append(realm.connector("staff", "http://localhost:8080"))
        config["mcpProvider"] = mcp.provider_block(realm.url + WELL_KNOWN)
        outbound = {"type": "tokenExchange", "tokenExchange": exchange}
        config["apps"] = [
            mcp.proxy_app("rego", server.url, {"opa": {"name": "tickets", "rego": POLICY}}, outbound),
            mcp.proxy_app("rules", server.url, {"policies": rules}),
        ]

    cluster = Cluster(run, kith, "a", customize=customize, prefix="mcp-").start()
    for version in (LEGACY, MODERN):
        for tool in ("rego_search", "rules_search"):
            call_tool(run, cluster.a, realm, version, tool)
    stop(cluster.nodes)
    server.close()
    idp.close()


def agent_request(dialect: str, model: str, turns: int) -> Json:
    """A tool loop, in Messages or in chat."""
    request = simple_request(dialect, model, PROSE)
    schema = {"type": "object", "properties": {"file": {"type": "string"}}}
    for turn in range(turns):
        call_id, arguments = f"toolu_{turn:08}", {"file": f"shop/part{turn}.py"}
        if dialect == "messages":
            use = {"type": "tool_use", "id": call_id, "name": "view", "input": arguments}
            result = {"type": "tool_result", "tool_use_id": call_id, "content": CODE * (1 + turn % 20)}
            asking = {"role": "assistant", "content": [{"type": "text", "text": "I will read it."}, use]}
            request["messages"] += [asking, {"role": "user", "content": [result]}]
        else:
            call = {"id": call_id, "type": "function", "function": {"name": "view", "arguments": json.dumps(arguments)}}
            result = {"role": "tool", "tool_call_id": call_id, "content": CODE * (1 + turn % 20)}
            request["messages"] += [{"role": "assistant", "content": None, "tool_calls": [call]}, result]
    function = {"type": "function", "function": {"name": "view", "parameters": schema}}
    return {**request, "tools": [{"name": "view", "input_schema": schema} if dialect == "messages" else function]}


def train_reports(admin: Api, call: Callable[[str, str], None]) -> None:
    """The dashboard of an operator with many teams."""
    for number in range(40):
        key = admin.call("POST", "/auth-keys", {"name": f"team {number}", "user_path": f"/teams/{number}"})
        call(key["value"], f"customer-{number}")
    for _ in range(20):
        for report in ("summary", "daily", "models", "user-paths", "auth-keys", "end-users", "log"):
            admin.get(f"/usage/{report}")


def train_llm(run: process.Run, kith: pathlib.Path) -> None:
    mock = ModelProvider(run.ports.next())
    mock.default = lambda _: Answer(text=PROSE * 3)
    types = {"openai": "openai", "vllm": "vllm", "claude": "anthropic", "google": "gemini"}
    providers = {name: mock.config(kind) for name, kind in types.items()}
    providers["openai"]["models"] = ["gpt-5"]  # so that a call can name it without its provider
    nodes = start_gateway(run, kith, "xyz", {"providers": providers})
    admin = nodes[0].api
    admin.call("PUT", "/model-pricing/gpt-5", {"input_per_mtok": 1, "output_per_mtok": 8})
    admin.call("PUT", "/budgets/monthly", {"amount": 10**6})
    admin.call("PUT", "/guardrails/pii", {"type": "pii_redact", "user_path": "/careful", "config": {}})
    limits = {"requests_per_minute": 10**6, "tokens_per_minute": 10**10}
    keys = [
        admin.call("POST", "/auth-keys", {"name": path, "user_path": path, "rate_limits": limits})["value"]
        for path in ("/team", "/careful")
    ]

    def call(count: int, dialect: str, body: Json, key: str = keys[0]) -> None:
        headers = {"Authorization": f"Bearer {key}", "Content-Type": "application/json"}
        if dialect == "messages":
            headers["anthropic-version"] = "2023-06-01"
        load(
            run, count, f"http://127.0.0.1:{admin.port}{PATHS[dialect]}", headers, json.dumps(body, ensure_ascii=False)
        )
        mock.requests.clear()

    for model in (OPENAI, CHAT, "gpt-5"):
        call(3000, "chat", simple_request("chat", model, PROSE * 6, max_tokens=300))
    for dialect in PATHS:
        for model in (OPENAI, CHAT, CLAUDE, GEMINI):
            for streams in (False, True):
                call(200, dialect, simple_request(dialect, model, PROSE * 6, stream=streams))
    for dialect in ("messages", "chat"):
        for model in (CHAT, CLAUDE):
            for key in keys:
                call(60, dialect, agent_request(dialect, model, 60), key)
    # As a model writes: each event comes by itself, and the node waits in between.
    mock.default = lambda _: Answer(text=PROSE * 6, gap=0.004)
    for dialect in PATHS:
        for model in (OPENAI, CHAT, CLAUDE):
            call(24, dialect, simple_request(dialect, model, PROSE * 6, stream=True))
    mock.default = lambda _: Answer(text=PROSE)
    train_reports(admin, lambda key, user: call(8, "chat", simple_request("chat", OPENAI, PROSE, user=user), key))
    stop(nodes)
    mock.close()


def count_idle_node(run: process.Run, kith: pathlib.Path) -> None:
    """For order.py: a node that starts, is set up by its operator and waits."""
    mock = ModelProvider(run.ports.next())
    config = {"providers": {"openai": mock.config("openai", models=["gpt-5"])}}
    nodes = start_gateway(run, kith, "i", config, LLVM_PROFILE_FILE=str(kith.with_name("idle.profraw")))
    nodes[0].api.call("POST", "/auth-keys", {"name": "first", "user_path": "/team"})
    for budget in ("monthly", "%2Fteam/daily"):
        nodes[0].api.call("PUT", f"/budgets/{budget}", {"amount": 100})
    time.sleep(3)  # for its timers
    stop(nodes)
    mock.close()


def main() -> int:
    process.terminate_as_exit()
    kith = pathlib.Path(sys.argv[1]).resolve()
    with process.Run() as run:
        try:
            train_proxy(run, kith, secure=False)
            train_proxy(run, kith, secure=True)
            train_edge(run, kith)
            train_federation(run, kith)
            train_cache(run, kith)
            train_provider(run, kith)
            train_mcp(run, kith)
            train_llm(run, kith)
            count_idle_node(run, kith)
        except process.Failure as problem:
            print(f"the training failed: {problem}\n{run.tails()}", file=sys.stderr)
            return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
