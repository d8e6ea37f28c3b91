"""The journeys of release 0.5.0: what `kith init` is asked for, and what people then do at its node."""

import base64
import contextlib
import json
import re
import shutil

from archives import Fixture
from harness import journey_files, oidc, stdio_server
from harness.factors import cbor
from harness.mail import MailServer, link_in
from harness.mcp_server import McpServer, text_result
from harness.model_provider import API_KEY
from harness.process import Failure, wait_until
from journeys_0_5_0 import HOSTS, Journey, held_by
from scene_0_2_0 import OPENED_AT, ORIGIN, RECORDED_AT
from scene_0_3_0 import ACCOUNT_SERVER_PORT, listen_in_turn
from scene_0_4_0 import held_in
from use_0_2_0 import wait_for_usage

# An approval is bound to its server's address, as an account is.
LEDGER_PORT = ACCOUNT_SERVER_PORT + 1
# Of PASSWORD, by the user who is imported with it.
HASHES = {
    "apache": "$apr1$saltsalt$ZdO9ajrUOSz9es9I0fQZB.",
    "unix": "$6$saltsalt$G9wFFnnUFCPffgjGaIp8t6onbqx3zGbMIn93ecLfBFGJpBV3/0HPLZ17qYbjb.WJDtXbmuMlQ9NnvzVms5ZXj.",
    "django": "pbkdf2_sha256$1000$saltsalt$2vLrmxK8YFROnGTL6oinO4bfT02gvTppeFbz7HWz5X0=",
}
ANN = f"""username,email,first name,last name,groups,subject,password hash,claims.color
ann,ann@example.test,Ann,Lee,web,former-subject,{HASHES["unix"]},blue
"""
SEED = base64.b32encode(bytes(range(20))).decode()
AMOUNT = {"application/json": {"schema": {"type": "object", "properties": {"amount": {"type": "number"}}}}}
PAY = {"operationId": "pay", "requestBody": {"content": AMOUNT}, "responses": {"200": {"description": "Paid"}}}
SHOP = {"openapi": "3.0.3", "info": {"title": "Shop", "version": "1"}, "paths": {"/pay": {"post": PAY}}}


def ticket_in(text):
    return re.findall(r"http\S+ticket=[\w-]+", text)[0]


def expect(found, wanted):
    if found != wanted:
        raise Failure(f"expected {wanted}, and found {found}")


def authelia_files(name, passkey):
    """Returns the files of a user who has an authenticator app and a passkey."""

    def encoded(data):
        return base64.b64encode(data).decode()

    user = {"password": HASHES["unix"], "displayname": name.capitalize(), "email": f"{name}@example.test"}
    app = {"username": name, "algorithm": "SHA1", "digits": 6, "period": 30, "secret": encoded(SEED.encode())}
    key = {"username": name, "rpid": "localhost", "description": "Phone", "discoverable": True, "verified": True}
    key.update(kid=encoded(passkey.id), public_key=encoded(cbor(passkey.key)), sign_count=0)
    files = {"users": {name: user}, "totp_configurations": [app], "webauthn_credentials": [key]}
    return [f"{title}: {json.dumps(content)}\n" for title, content in files.items()]


class Protect(Journey):
    """An application behind an outside provider. The node stores nothing."""

    fixture = Fixture("0.5.0/journeys/protect")

    def __init__(self, begins=OPENED_AT):
        super().__init__(begins)
        self.corp.issuer = self.corp.url
        self.corp.claims.update(name="Alice Lee", email="alice@example.test", email_verified=True, groups=["web"])

    def set_up(self, site):
        site.init(*journey_files.provider_flags(self.corp.url), "--app", f"wiki.localhost={self.upstream}")

    def use(self, site):
        cookies = held_by(site.login("alice", "wiki"))
        return {"cookies": cookies, "told": {"wiki": site.told(cookies, "wiki")}}


class Company(Journey):
    """Imported users, mailed links, and a stored revision with applications that the admin API has added."""

    fixture = Fixture("0.5.0/journeys/company")
    reported = ("/own-users", "/users/ann", "/users/otto", "/access", "/configuration/versions/2")

    def __init__(self, begins=OPENED_AT):
        super().__init__(begins)
        self.mail = MailServer(self.run, "none").start()
        self.callback(self.mail.stop)
        self.environment["MAIL_PORT"] = str(self.mail.port)

    def set_up(self, site):
        mail = ["--smtp", f"127.0.0.1:{self.mail.port}", "--mail-from", "kith@example.test"]
        apps = ["--forward-auth", "shop.localhost:8080", "--client", f"grafana={oidc.CALLBACK}"]
        cli = {"type": "oidc", "name": "cli", "public": True, "redirectURLs": [oidc.CALLBACK], "allow": "everyone"}
        more = [self.app("ci", accessTokens=True), {**cli, "allowedAudiences": [HOSTS["ci"]]}]
        site.init("--provider", "own", *mail, *apps, apps=more)

    def use(self, site):
        passkey = self.passkey()
        passkey.handle = oidc.encode(b"the former handle")
        site.import_users(ANN)
        site.import_users("".join(f"{name}:{hashed}\n" for name, hashed in HASHES.items()))
        site.import_users(*authelia_files("otto", passkey))
        site.import_users(f"username,email,password hash\nrita,rita@example.test,{HASHES['unix']}\n")
        site.command("users", "invite", "nia", "--email", "nia@example.test")
        site.browser().request("POST", "/.kith/password?forgot=staff", {"username": "rita"})
        links = {name: link_in(self.mail.wait_for(f"{name}@example.test")) for name in ("nia", "rita")}

        # This route takes no variable, and no test knows the port of this run's application.
        wiki = {"type": "proxy", "host": "wiki.localhost", "upstream": "http://127.0.0.1:9"}
        site.admin.call("POST", "/configuration/apps", {**wiki, "groups": ["web"]})
        gitea = {"type": "oidc", "name": "gitea", "redirect_urls": [oidc.CALLBACK], "everyone": True}
        secret = site.admin.call("POST", "/configuration/apps", gitea)["client"]["client_secret"]
        expect("secretHashes" in site.command("config", "get"), True)
        return {"links": links, "passkey": held_in(passkey), "gitea": secret, "lineage": site.lineage()}


class Models(Journey):
    """Budgets and limits that are partly used up. Each call costs a dollar."""

    fixture = Fixture("0.5.0/journeys/models")
    reported = (
        *"/providers /aliases /teams /auth-keys /personal-keys /budgets /budgets/keys".split(),
        *(f"/usage/{name}" for name in ("summary", "teams", "providers", "log")),
    )

    def set_up(self, site):
        site.init("--models", f"lab=compatible,{self.models.url}/v1", "--budget", "50", secret=API_KEY)

    def use(self, site):
        site.import_users(ANN)
        free = {"input_per_mtok": 0, "output_per_mtok": 0}
        down = {"type": "openai", "api_key": "none", "base_url": "http://127.0.0.1:9/v1", "models": ["m"]}
        once = {"model": "lab/large", "requests_per_day": 1}
        rows = {
            **{f"/model-pricing/lab%2F{model}": {**free, "per_request": 1} for model in ("small", "large")},
            "/providers/down": {**down, "price_factor": 0.5, "resilience": {"retry": {"max_retries": 0}}},
            "/aliases/sturdy": {"target_model": "down/m", "fallbacks": ["lab/small"]},
            "/budgets/each/name:each/monthly": {"amount": 1, "per_key": True},
            "/teams/%2Fcapped": {
                "allowed_models": ["*"],
                "rate_limits": {"parallel_requests": 9},
                "model_limits": [once],
            },
        }
        for path, row in rows.items():
            site.admin.call("PUT", path, row)
        wishes = {name: {"user_path": "/each"} for name in ("spent", "fresh")}
        wishes.update(capped={"user_path": "/capped"}, own={"user_path": "/own", "budget": 2}, plain={})
        keys = {name: site.admin.call("POST", "/auth-keys", {"name": name, **wishes[name]})["value"] for name in wishes}
        keys["personal"] = site.personal_key("ann")
        calls = {"spent": "lab/small", "own": "lab/small", "personal": "lab/small", "capped": "lab/large"}
        expect([site.call(keys[name], model) for name, model in calls.items()], [200] * len(calls))
        wait_for_usage(site, len(calls))
        return {"keys": keys}


class Tools(Journey):
    """A stdio server, a REST API, an agent's grant, and an account that one of two applications may use."""

    fixture = Fixture("0.5.0/journeys/tools")

    def set_up(self, site):
        (site.folder / "shop.json").write_text(json.dumps(SHOP) + "\n")
        notes = {"name": "notes", "type": "mcpProxy"}
        notes["upstream"] = {"stream": {"url": f"http://127.0.0.1:{ACCOUNT_SERVER_PORT}/mcp"}}
        every_tool = {"policies": [{"tools": ["*"], "allowAll": True}]}
        notes["authorization"] = {"inbound": every_tool, "outbound": {"type": "oauth"}}
        apps = [notes, *(self.app(name, actsAsUser={"mcpServers": ["notes"]}) for name in ("chat", "ci"))]
        shop = ["--api", f"shop=shop.json,{self.upstream}", "--approve", "shop.pay:amount>1000"]
        site.init("--stdio", "local=python3 -IS stdio_server.py starts", *shop, apps=apps)

    def bridge(self, program):
        """Starts `kith bridge` with the journey's file, to which only the address is added."""
        shutil.copy(stdio_server.__file__, self.run.dir)
        text = (self.sites[0].folder / "bridge.yaml").read_text()
        file = self.run.path("bridge.yaml", f"{text}address: 127.0.0.1:{self.environment['BRIDGE_PORT']}\n")
        bridge = self.run.process("bridge", [program, "bridge", file], cwd=self.run.dir)
        bridge.log.unlink(missing_ok=True)
        bridge.start()
        wait_until(lambda: "bridge listening" in bridge.log_text(), 60, bridge.tail)
        return bridge

    def use(self, site):
        site.import_users(ANN)
        ann = site.login("ann", "chat")
        client_id, tokens = register_agent(site, ann)
        with self.account_server():
            away = oidc.submit(ann, ann.get(ticket_in(site.tool(tokens["access_token"], "notes_connect_account"))))
            ann.get(ann.get(f"{away.header('Location')}&account=anns-own").header("Location"))
            chat = site.told(held_by(ann), "chat")["x-kith-token"]
            oidc.submit(ann, ann.get(ticket_in(site.tool(chat, "notes_whoami"))))
            wait_until(lambda: site.tool(chat, "notes_whoami") == "anns-own", 60, "the consent holds")
        return {"agent": client_id, "refresh token": tokens["refresh_token"]}


def register_agent(site, browser):
    """Returns the client ID and the tokens of an agent that the browser's user has admitted."""
    wish = json.dumps({"redirect_uris": [oidc.CALLBACK], "token_endpoint_auth_method": "none", "client_name": "Agent"})
    endpoint = browser.get("/.well-known/openid-configuration").json()["registration_endpoint"]
    client_id = oidc.succeeded(browser.request("POST", endpoint, wish, {"Content-Type": "application/json"}))[
        "client_id"
    ]
    client, verifier, resource = site.client(client_id), "v" * 43, f"{ORIGIN}/mcp"
    url = client.url(code_challenge=oidc.sha256(verifier), code_challenge_method="S256", resource=resource)
    code = oidc.result_of(oidc.submit(browser, oidc.follow(browser, browser.get(url)), decision="allow"))["code"]
    return client_id, oidc.succeeded(client.redeem(code, code_verifier=verifier, resource=resource))


class Sessions(Journey):
    """All that lasts only as long as sessions do. In this release a single node has them only in memory."""

    reported = ("/mcp-approvals",)
    more_flags = ()  # of `kith init`

    def __init__(self, begins=OPENED_AT):
        super().__init__(begins)
        self.payments = []

    @contextlib.contextmanager
    def ledger(self):
        with contextlib.closing(listen_in_turn(McpServer, LEDGER_PORT)) as server:
            server.tool("pay", self.pay)
            yield

    def pay(self, call):
        self.payments.append(call.params["arguments"]["amount"])
        return text_result("paid")

    def set_up(self, site):
        flags = [
            "--provider",
            "own",
            "--app",
            f"wiki.localhost={self.upstream}",
            "--forward-auth",
            "shop.localhost:8080",
        ]
        flags += ["--models", f"lab=compatible,{self.models.url}/v1", "--budget", "50"]
        flags += ["--mcp", f"ledger=http://127.0.0.1:{LEDGER_PORT}/mcp", "--approve", "ledger.pay:amount>1000"]
        site.init(
            *flags, *self.more_flags, secret=API_KEY, apps=[self.app("chat", actsAsUser={"models": ["lab/small"]})]
        )

    def use(self, site):
        site.import_users(ANN)
        ann, leaver = site.login("ann", "wiki", "shop", "chat"), site.login("ann", "wiki")
        left = {"cookies": held_by(ann), "logged out": held_by(leaver)}
        left["remembered"] = held_by(site.login("ann", "wiki", remember="on"))
        left["told"] = {app: site.told(left["cookies"], app) for app in ("wiki", "shop")}
        expect(site.told(left["logged out"], "wiki"), left["told"]["wiki"])
        leaver.get("/.kith/logout", headers={"Sec-Fetch-Site": "same-origin"})
        left["app token"] = site.told(left["cookies"], "chat")["x-kith-token"]
        agent = left["agent token"] = register_agent(site, ann)[1]["access_token"]
        with self.ledger():
            return {**left, "waiting approval": ticket_in(site.tool(agent, "ledger_pay", amount=5000))}


class Grow(Sessions):
    """The same, after the node has become a cluster of two, whose journals keep the sessions."""

    fixture, names = Fixture("0.5.0/journeys/grow"), ("first", "second")

    def use(self, site):
        self.site(site.kith, "second").join(site).start()
        journey_files.wait_for_members(self.sites)
        left = super().use(site)
        site.admin.call("POST", "/backups")
        return {**left, "roster": site.roster(), "cluster id": site.status()["cluster_id"]}


class Rehearsal(Journey):
    """A node that has restored the backup of the journey Grow as a rehearsal."""

    fixture, names = Fixture("0.5.0/journeys/rehearsal"), ("copy",)
    original = Grow
    recorded_at = RECORDED_AT + 30  # a copy is younger than its original

    def set_up(self, site):
        for name in ("kith.yaml", "secrets.yaml"):
            shutil.copyfile(self.original.fixture / "first" / name, site.folder / name)
            (site.folder / name).chmod(0o600)

    def use(self, site):
        site.command("restore", "--rehearsal", str(self.backup()))
        return {"cluster id": site.status()["cluster_id"]}

    def backup(self):
        return max((self.original.fixture / "first/data/kith.db.backups").glob("*.db"))


JOURNEYS = (Protect, Company, Models, Tools, Grow, Rehearsal)
