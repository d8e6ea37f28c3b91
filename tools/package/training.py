"""python3 -m package.training PROGRAM: the workload from which the packages' program gets its profile.

It is what the nodes of the five journeys mostly do, against the mocks of the tests. Code that it misses is optimized
less, so each kind of request that comes in numbers belongs here. Only the proportions count, so an unoptimized program
will do. It shares the files of `kith init` with the benchmarks, but no request.
"""

import json
import pathlib
import re
import sys
import time
from collections.abc import Callable
from typing import Any

from harness import front, journey_files, ldap, mcp, oidc, process, resp, saml
from harness.admin import Api
from harness.cluster import PASSWORD, Cluster, Node, local_users, new_psk
from harness.journey_files import ASKING_HOST, JourneyNode
from harness.levels import newest_level
from harness.mcp_server import LEGACY, MODERN, McpServer, text_result
from harness.model_gateway import CHAT, CLAUDE, GEMINI, OPENAI, PATHS, simple_request
from harness.model_provider import Answer, ModelProvider
from harness.mock_provider import WELL_KNOWN, MockProvider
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
CLAIMS: Json = {"email": "bob@example.test", "email_verified": True, "name": "Bob", "groups": ["support", "sweden"]}
HOOK = 'function mailbox(api, req) return {["X-Mailbox"] = string.lower(api.session.get("oidc.email"))} end'
PROSE = 'The customer wrote: "The parcel has not arrived."\nIt left the depot in Malmö on Monday, and is due today. '
CODE = 'def total(items):\n\t"""Of the prices, in cents."""\n\treturn sum(item["price"] for item in items)\n\n'


def load(run: process.Run, count: int, url: str, headers: Json, body: str | None = None, *options: str) -> None:
    """All requests have to succeed, or the profile would be that of refusals."""
    command = ["h2load", "-n", str(count), *(options or ("--h1", "-c8"))]
    for name, value in headers.items():
        command += ["-H", f"{':authority' if name == 'Host' else name}: {value}"]
    if body is not None:
        command += ["-d", str(run.path("body", body))]
    told = process.run_tool([*command, url], timeout=600)
    if not re.search(rf"status codes: {count} 2xx", told):
        raise process.Failure(f"{url}: {told}")


def stop(nodes: list[Any]) -> None:
    """A program writes its counts when it exits, and so none from before the restart by which it grows."""
    for node in nodes:
        if node.process.stop() != 0:
            raise process.Failure(f"a node did not stop cleanly\n{node.process.tail()}")


def train_proxy(run: process.Run, kith: pathlib.Path, secure: bool) -> None:
    """Protect: a single node behind a proxy, or two that serve HTTPS."""
    upstream, idp = Upstream(run.ports.next()), MockProvider(run.ports.next())
    realm, tls = idp.realm("staff"), front.certificate(run, "front", "localhost") if secure else None
    realm.claims = CLAIMS
    first = journey_files.protect(run, kith, realm.url, upstream.url, name=f"proxy{secure:d}", tls=tls)
    anybody = {"location": "/", "authentication": {"allowUnauthenticated": True}, "authorization": {"allowAll": True}}
    first.add({"apps": [{"host": "www.localhost", "upstream": upstream.url, "policies": [anybody]}]}).start()
    nodes = journey_files.grow(first, 2) if secure else [first]
    for realm.user in ("alice", "bob") * 50:
        headers = BROWSER | first.sign_in()
    origin = f"{'https' if secure else 'http'}://localhost:{nodes[-1].http_port}"
    load(run, 10_000, f"{origin}/echo/orders?page=2", headers)
    load(run, 1000, f"{origin}/echo", {**BROWSER, "Host": "www.localhost"})
    load(run, 1000, f"{origin}/upload", headers, PROSE * 10)
    load(run, 300, f"{origin}/download?n=200000", headers)
    for _ in range(5):
        load(run, 200, f"{origin}/echo", headers, None, "--h1", "-c200")
    if secure:
        load(run, 5000, f"{origin}/echo/orders?page=2", headers, None, "-c4", "-m4")
    stop(nodes)
    upstream.close()
    idp.close()


def train_edge(run: process.Run, kith: pathlib.Path) -> None:
    """Protect, with forward auth, bearer tokens and hooks."""
    upstream, idp = Upstream(run.ports.next()), MockProvider(run.ports.next())
    realm = idp.realm("staff")
    realm.claims = CLAIMS
    node = journey_files.protect(run, kith, realm.url, upstream.url, "--forward-auth", ASKING_HOST, name="edge")
    hook = {"name": "X-Mailbox", "createHeaderSE": {"funcName": "mailbox", "code": HOOK}}
    mail = {"host": "mail.localhost", "upstream": upstream.url, "allow": {"groups": ["support"]}, "headers": [hook]}
    node.add({"apps": [mail]}).edit("oauthClientID", "bearerTokens: { enabled: true }, oauthClientID").start()
    load(run, 5000, f"{node.origin}/oauth2/auth", BROWSER | node.subrequest("/orders"))
    load(run, 5000, f"{node.origin}/echo/mail", BROWSER | node.sign_in(host="mail.localhost"))
    bearer = {"Host": journey_files.APP_HOST, "Authorization": f"Bearer {realm.token(**CLAIMS)}"}
    load(run, 5000, f"{node.origin}/echo/api", bearer)
    stop([node])
    upstream.close()
    idp.close()


def train_company(run: process.Run, kith: pathlib.Path) -> None:
    """Kith's own users reach applications by the proxy, forward auth and SAML."""
    key, upstream = saml.KeyPair(run, "saml"), Upstream(run.ports.next())
    node = journey_files.company(run, kith, upstream.url, "--forward-auth", ASKING_HOST)
    signature = {"certificateFile": str(key.file), "privateKeyFile": str(key.key_file)}
    app = {"name": "hr", "type": "saml", "audience": "urn:hr", "consumerServiceURLs": "https://hr.test/saml"}
    node.add({"samlProvider": {"issuer": node.origin, "signature": signature}})
    node.add({"apps": [{**app, "authentication": {"idps": ["staff"]}, "claimsMapping": {"email": "staff.email"}}]})
    node.start().invite("alice").invite("bob")
    load(run, 3000, f"{node.origin}/echo/orders?page=2", BROWSER | node.sign_in())
    load(run, 5000, f"{node.origin}/oauth2/auth", BROWSER | node.subrequest("/orders"))
    upstream.close()
    browser = node.browser()
    url = saml.redirect_url(f"{node.origin}/saml/sso", saml.message("AuthnRequest", "urn:hr"), "/payslips")
    browser.login(url, "bob", PASSWORD)
    load(run, 2000, url, {**BROWSER, "Cookie": browser.cookies.header("localhost", "/")})
    stop([node])


def train_ldap(run: process.Run, kith: pathlib.Path) -> None:
    """With users from the file, since each bind of an invited user takes a whole scrypt."""
    port, service = run.ports.next(), f"cn=mail,{ldap.BASE}"
    connector = {"name": "local", "type": "local", "enabled": True, "loginPath": "/local"}
    directory = {"uri": f"ldap://127.0.0.1:{port}", "baseDN": ldap.BASE, "connector": "local"}
    node = journey_files.company(run, kith, name="ldap")
    node.add({"connectors": [{**connector, "users": local_users(["alice", "bob"])}]})
    node.add({"ldapProvider": {**directory, "serviceAccounts": [{"dn": service, "password": PASSWORD}]}}).start()
    client = ldap.Client(port)
    for user in ("alice", "bob") * 2500:
        client.bind(service, PASSWORD)
        found = client.search(ldap.BASE, ldap.equal("uid", user), "mail", "memberOf").entries
        if not found or client.bind(next(iter(found)), PASSWORD) != 0:
            raise process.Failure(f"{user} cannot log in over LDAP")
    client.close()
    stop([node])


def train_cache(run: process.Run, kith: pathlib.Path) -> None:
    """A node takes writes, reads them from its journal again, and gives them to a node that joins."""
    ports = {name: run.ports.next() for name in "abc"}

    def customize(config: Json, node: Node) -> None:
        endpoint = {"address": f"127.0.0.1:{ports[node.name]}"}
        config["caches"] = [{"name": "shop", "type": "cluster", "cluster": {"name": "main"}, "endpoint": endpoint}]
        folder = run.dir / f"journal-{node.name}"
        config["clusters"][0]["journal"] = {"directory": str(folder), "keys": {"current": "<journal-key>"}}

    cluster = Cluster(
        run,
        kith,
        "abc",
        customize=customize,
        prefix="cache-",
        secrets={"journal-key": new_psk()},
        level=newest_level(kith),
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
    provider = oidc.Provider(run, kith, "cluster", apps, balanced=False)
    provider.cluster.level = newest_level(kith)
    provider.start()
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


def call_tool(run: process.Run, node: JourneyNode, token: str, version: str, tool: str) -> None:
    client = mcp.Client([node], token, version).initialize()
    arguments = {"query": "late parcels", "open": True, "page": 1}
    if client.text(tool, **arguments) != PROSE * 8:  # a refusal has the status 200 too
        raise process.Failure(f"{tool} is refused")
    headers, body = client.call_to_repeat(tool, arguments)
    load(run, 2500, f"http://127.0.0.1:{node.http_port}/mcp", headers, body)


def train_mcp(run: process.Run, kith: pathlib.Path) -> None:
    """Tools: as `kith init` writes it, and with another provider's tokens and policies."""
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
    exchange = {"idp": "oidc", "audience": "urn:tickets", "tools": [{"name": "search", "scopes": ["tickets"]}]}
    outbound = {"type": "tokenExchange", "tokenExchange": exchange}
    apps = [
        mcp.proxy_app("rego", server.url, {"opa": {"name": "tickets", "rego": POLICY}}, outbound),
        mcp.proxy_app("rules", server.url, {"policies": rules}),
    ]
    plain = journey_files.tools(run, kith, server.url).start().invite()
    strict = journey_files.tools(run, kith, server.url, *journey_files.provider_flags(realm.url), name="policies")
    strict.add({"mcpProvider": mcp.provider_block(realm.url + WELL_KNOWN), "apps": apps}).start()
    for version in (LEGACY, MODERN):
        call_tool(run, plain, plain.agent_token(), version, "ledger_search")
        for tool in ("rego_search", "rules_search"):
            token = realm.token(aud=mcp.AUDIENCE, scope="openid tickets", team="support", client_id="assistant")
            call_tool(run, strict, token, version, tool)
    stop([plain, strict])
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


def start_models(node: JourneyNode, mock: ModelProvider) -> list[str]:
    """Returns a key, and one whose calls pass a guardrail."""
    types = {"vllm": "vllm", "claude": "anthropic", "google": "gemini"}
    providers = {name: mock.config(kind) for name, kind in types.items()}
    node.add({"providers": {"openai": {"models": ["gpt-5"]}}})  # so that a call can name it without its provider
    node.start().apply(
        {"providers": providers, "budgets": {"/name:each/monthly": {"amount": 10**5, "per_key": True}}}
    )
    admin = node.api
    admin.call("PUT", "/model-pricing/gpt-5", {"input_per_mtok": 1, "output_per_mtok": 8})
    admin.call("PUT", "/budgets/monthly", {"amount": 10**6})
    admin.call("PUT", "/guardrails/pii", {"type": "pii_redact", "user_path": "/careful", "config": {}})
    limits = {"requests_per_minute": 10**6, "tokens_per_minute": 10**10}
    return [
        admin.call("POST", "/auth-keys", {"name": path, "user_path": path, "rate_limits": limits})["value"]
        for path in ("/team", "/careful")
    ]


def train_llm(run: process.Run, kith: pathlib.Path) -> None:
    """Models: a single node, which then grows to three."""
    mock = ModelProvider(run.ports.next())
    mock.default = lambda _: Answer(text=PROSE * 3)
    node = journey_files.models(run, kith, provider=f"openai,{mock.url}/v1", key=mock.api_key)
    keys, personal = start_models(node, mock), node.invite().personal_key()

    def call(count: int, dialect: str, body: Json, key: str = keys[0]) -> None:
        headers = {"Authorization": f"Bearer {key}", "Content-Type": "application/json"}
        if dialect == "messages":
            headers["anthropic-version"] = "2023-06-01"
        load(run, count, node.origin + PATHS[dialect], headers, json.dumps(body, ensure_ascii=False))
        mock.requests.clear()

    call(3000, "chat", simple_request("chat", OPENAI, PROSE * 6, max_tokens=300), personal)
    stop([node])
    nodes = journey_files.grow(node.start())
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
    train_reports(node.api, lambda key, user: call(8, "chat", simple_request("chat", OPENAI, PROSE, user=user), key))
    stop(nodes)
    mock.close()


def count_idle_nodes(run: process.Run, kith: pathlib.Path) -> None:
    """For order.py: nodes that start, are set up by their operator and wait."""
    mock, idp = ModelProvider(run.ports.next()), MockProvider(run.ports.next())
    upstream = f"http://127.0.0.1:{run.ports.next()}"
    protect = journey_files.protect(run, kith, idp.realm("staff").url, upstream, name="idle-protect")
    models = journey_files.models(run, kith, "idle-models", f"openai,{mock.url}/v1", mock.api_key)
    for node in (protect, models):
        node.process.env = {"LLVM_PROFILE_FILE": str(kith.with_name(f"{node.name}.profraw"))}
        node.start()
    rows = {"auth-keys": {"first": {"user_path": "/team"}}, "budgets": {"/team/monthly": {"amount": 100}}}
    models.apply(rows)
    time.sleep(3)  # for their timers
    stop([protect, models])
    mock.close()
    idp.close()


def main() -> int:
    process.terminate_as_exit()
    kith = pathlib.Path(sys.argv[1]).resolve()
    with process.Run() as run:
        try:
            train_proxy(run, kith, secure=False)
            train_proxy(run, kith, secure=True)
            train_edge(run, kith)
            train_company(run, kith)
            train_ldap(run, kith)
            train_cache(run, kith)
            train_provider(run, kith)
            train_mcp(run, kith)
            train_llm(run, kith)
            count_idle_nodes(run, kith)
        except process.Failure as problem:
            print(f"the training failed: {problem}\n{run.tails()}", file=sys.stderr)
            return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
