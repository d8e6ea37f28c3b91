"""Nodes that are an OpenID provider, and a small relying party that checks what they send."""

import base64
import hashlib
import http.server
import json
import pathlib
import secrets
import subprocess
import threading
import time
import urllib.parse
from typing import Any, Callable, Optional

from . import balancer, redis, rsa_keys
from .browser import Browser, Response
from .cluster import PASSWORD, Cluster, Node, new_psk, password_hash
from .process import Run, run_tool

Json = dict[str, Any]

SECRET = "a+b%2F c:secret"  # what clients encode in different ways
CALLBACK = "https://app.example.test/cb"
AFTER_LOGOUT = "https://app.example.test/bye"
API = "https://api.example.test"
EXCHANGE = "urn:ietf:params:oauth:grant-type:token-exchange"
DEVICE = "urn:ietf:params:oauth:grant-type:device_code"
ACCESS_TOKEN = "urn:ietf:params:oauth:token-type:access_token"
SHA256_DIGEST_INFO = bytes.fromhex("3031300d060960864801650304020105000420")


def encode(data: bytes) -> str:
    return base64.urlsafe_b64encode(data).decode().rstrip("=")


def decode(text: str) -> bytes:
    return base64.urlsafe_b64decode(text + "=" * (-len(text) % 4))


def sha256(text: str) -> str:
    return encode(hashlib.sha256(text.encode()).digest())


def header_of(token: str) -> Json:
    return dict(json.loads(decode(token.split(".")[0])))


def claims_of(token: str) -> Json:
    return dict(json.loads(decode(token.split(".")[1])))


def verified(token: str, jwks: Json) -> Json:
    """The claims of an RS256 token that one of the keys has signed."""
    signed, _, signature = token.rpartition(".")
    (key,) = [key for key in jwks["keys"] if key["kid"] == header_of(token)["kid"]]
    base, exponent, modulus = (int.from_bytes(decode(text), "big") for text in (signature, key["e"], key["n"]))
    size = len(decode(key["n"]))
    digest = SHA256_DIGEST_INFO + hashlib.sha256(signed.encode()).digest()
    if pow(base, exponent, modulus).to_bytes(size, "big") != b"\0\1" + (b"\0" + digest).rjust(size - 2, b"\xff"):
        raise AssertionError("the signature is wrong")
    return claims_of(token)


class RsaKey:
    def __init__(self, run: Run, name: str):
        self.file = run.path(f"{name}.pem", rsa_keys.take())
        self.public_pem = run_tool(["openssl", "rsa", "-in", self.file, "-pubout"])
        modulus = run_tool(["openssl", "rsa", "-in", self.file, "-noout", "-modulus"]).strip().partition("=")[2]
        self.jwk = {"e": "AQAB", "kty": "RSA", "n": encode(bytes.fromhex(modulus))}
        self.thumbprint = sha256(json.dumps(self.jwk, separators=(",", ":")))

    def sign(self, claims: Json, **header: Any) -> str:
        signed = ".".join(encode(json.dumps(part).encode()) for part in ({"alg": "RS256", **header}, claims))
        command = ["openssl", "dgst", "-sha256", "-sign", str(self.file)]
        return f"{signed}.{encode(subprocess.check_output(command, input=signed.encode()))}"

    def dpop(self, method: str, url: str, **more: Any) -> str:
        claims = {"htm": method, "htu": url, "iat": int(time.time()), "jti": secrets.token_hex(8), **more}
        return self.sign(claims, typ="dpop+jwt", jwk=self.jwk)


class ClientServer(http.server.ThreadingHTTPServer):
    """A client's own endpoints: it keeps logout tokens, after failing as often as `failures` says, and has keys."""

    def __init__(self, port: int):
        self.url = f"http://127.0.0.1:{port}"
        self.logout_tokens: list[str] = []
        self.failures = 0
        self.jwks: Json = {"keys": []}
        outer = self

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_POST(self) -> None:
                form = urllib.parse.parse_qs(self.rfile.read(int(self.headers["Content-Length"])).decode())
                if outer.failures > 0:
                    outer.failures -= 1
                    return self.respond(503, b"")
                outer.logout_tokens += form.get("logout_token", [])
                self.respond(200, b"")

            def do_GET(self) -> None:
                self.respond(200, json.dumps(outer.jwks).encode())

            def respond(self, status: int, body: bytes) -> None:
                self.send_response(status)
                self.send_header("Content-Length", str(len(body)))
                self.end_headers()
                self.wfile.write(body)

            def log_message(self, *_: Any) -> None:
                pass

        super().__init__(("127.0.0.1", port), Handler)
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def close(self) -> None:
        self.shutdown()
        self.server_close()


def client_app(client_id: str, **more: Any) -> Json:
    """An app of the type oidc: confidential unless it is public, with users of the connector `local`."""
    app = {"name": client_id, "type": "oidc", "clientID": client_id, "redirectURLs": [CALLBACK]}
    credentials = {} if more.get("public") else {"credentials": {"secrets": ["another", "<client-secret>"]}}
    return {**app, **credentials, "authentication": {"idps": ["local"]}, **more}


def users() -> list[Json]:
    shared = password_hash(PASSWORD)
    more = {"email_verified": "true", "updated_at": "1700000000", "phone_number": "+1 555 0100", "address": "1 Main St"}
    return [
        {
            "username": name,
            "passwordHash": shared,
            "claims": {"email": f"{name}@example.test", "name": name.capitalize(), "groups": groups, **more},
        }
        for name, groups in (("alice", ["staff", "admins"]), ("bob", ["staff"]), ("carol", ["x" * 60] * 200))
    ]


class Provider:
    """layout: "node" (one, alone), "cluster" (three) or "redis" (three without a cluster). Three are behind HAProxy
    unless `balanced` is false. `customize(config, node)` comes last."""

    def __init__(
        self,
        run: Run,
        kith: pathlib.Path,
        layout: str,
        apps: list[Json],
        customize: Optional[Callable[[Json, Node], None]] = None,
        balanced: bool = True,
        more_secrets: Optional[Json] = None,
    ):
        self.run, self.layout, self.apps, self.customize = run, layout, apps, customize
        self.redis = redis.Server(run, password="sesame") if layout == "redis" else None
        self.cluster = Cluster(
            run,
            kith,
            names=["a"] if layout == "node" else ["a", "b", "c"],
            connectors=[{"name": "local", "type": "local", "enabled": True, "users": users()}],
            customize=self._configure,
            secrets={"client-secret": SECRET, "redis-key": new_psk(), **(more_secrets or {})},
        )
        self.nodes = self.cluster.nodes
        self.is_balanced = balanced and layout != "node"
        self.port = run.ports.next() if self.is_balanced else self.nodes[0].http_port
        self.issuer = self.cluster.origin = f"http://127.0.0.1:{self.port}"

    def start(self) -> "Provider":
        self.cluster.start()
        if self.is_balanced:
            balancer.haproxy(self.run, self.port, self.nodes)
        return self

    def _configure(self, config: Json, node: Node) -> None:
        config["oidcProvider"] = {"discovery": {"issuer": self.issuer}, "deviceCode": {"intervalSeconds": 1}}
        config["apps"] += self.apps
        config["session"]["lifetime"] = {"idleTimeout": "1h"}
        if self.layout != "cluster":
            del config["features"], config["clusters"], config["http"]["routing"], config["session"]["store"]
        if self.redis:
            server = {"addresses": ["%s:%d" % self.redis.address], "password": "sesame"}
            encryption = {"keys": {"current": "<redis-key>"}}
            config["caches"] = [{"name": "my-redis", "type": "redis", "redis": server, "encryption": encryption}]
            config["session"]["store"] = {"type": "redis", "redis": {"cache": "my-redis"}}
            config["oidcProvider"]["cache"] = "my-redis"
        if self.customize:
            self.customize(config, node)

    def browser(self, node: Optional[Node] = None) -> Browser:
        return Browser(self.issuer).route(node.address if node else None)

    def command(self, *arguments: str, node: Optional[Node] = None) -> str:
        node = node or self.nodes[0]
        return str(run_tool([self.cluster.kith, *arguments, "-c", node.config_file], env=node.process.env))


class RelyingParty:
    """One client. Its requests go to the node, or to the issuer. A parameter that is None is left out."""

    def __init__(self, provider: Provider, client_id: str, secret: Optional[str] = SECRET, node: Optional[Node] = None):
        self.provider, self.client_id, self.secret = provider, client_id, secret
        self.http = provider.browser(node)

    def at(self, node: Node) -> "RelyingParty":
        self.http.route(node.address)
        return self

    def url(self, **params: Any) -> str:
        usual = {"client_id": self.client_id, "redirect_uri": CALLBACK, "response_type": "code", "scope": "openid"}
        return "/oauth2/auth?" + form({**usual, "state": "a:b/c d", "nonce": "n-1", **params})

    def authorize(self, browser: Browser, user: str = "alice", **params: Any) -> Json:
        """What comes back to the client, after a login if one is asked for."""
        return result_of(sign_in(browser, browser.get(self.url(**params)), user))

    def post(self, path: str, headers: Optional[Json] = None, **params: Any) -> Response:
        sent = {"Content-Type": "application/x-www-form-urlencoded", "Accept": "application/json"}
        if self.secret is None:
            params = {"client_id": self.client_id, **params}
        else:
            sent["Authorization"] = basic(*map(urllib.parse.quote_plus, (self.client_id, self.secret)))
        return self.http.request("POST", path, body=form(params), headers={**sent, **(headers or {})})

    def token(self, grant_type: str, **params: Any) -> Response:
        return self.post("/oauth2/token", grant_type=grant_type, **params)

    def redeem(self, code: str, **params: Any) -> Response:
        return self.token("authorization_code", **{"code": code, "redirect_uri": CALLBACK, **params})

    def refresh(self, token: str, **params: Any) -> Response:
        return self.token("refresh_token", refresh_token=token, **params)

    def login(self, browser: Browser, user: str = "alice", headers: Optional[Json] = None, **params: Any) -> Json:
        """The tokens of a code flow with PKCE."""
        verifier = secrets.token_urlsafe(32)
        result = self.authorize(browser, user, code_challenge=sha256(verifier), code_challenge_method="S256", **params)
        if "code" not in result:
            raise AssertionError(result)
        return succeeded(self.redeem(result["code"], code_verifier=verifier, headers=headers))

    def introspect(self, token: str) -> Json:
        return succeeded(self.post("/oauth2/introspect", token=token))

    def userinfo(self, token: str) -> Response:
        return self.http.get("/oauth2/userinfo", headers={"Authorization": f"Bearer {token}"})

    def jwks(self) -> Json:
        return succeeded(self.http.get("/oauth2/jwks"))


def form(params: Json) -> str:
    return urllib.parse.urlencode({name: value for name, value in params.items() if value is not None}, doseq=True)


def basic(client_id: str, secret: str) -> str:
    return "Basic " + base64.b64encode(f"{client_id}:{secret}".encode()).decode()


def succeeded(response: Response) -> Json:
    if response.status not in (200, 201):
        raise AssertionError(f"{response}: {response.text[:300]}")
    return dict(response.json())


def follow(browser: Browser, response: Response) -> Response:
    """Follows redirects as long as they stay at the provider."""
    while response.status in (302, 303):
        url = urllib.parse.urljoin(response.url, response.header("Location"))
        if not url.startswith(browser.origin + "/"):
            break
        response = browser.get(url)
    return response


def submit(browser: Browser, page: Response, **values: str) -> Response:
    action, _, fields = page.form()
    return follow(browser, browser.request("POST", action, body={**fields, **values}))


def asks_password(page: Response) -> bool:
    return 'name="password"' in page.text


def sign_in(browser: Browser, response: Response, user: str = "alice") -> Response:
    response = follow(browser, response)
    return submit(browser, response, username=user, password=PASSWORD) if asks_password(response) else response


def result_of(response: Response) -> Json:
    """The fields for the client, with `_to` (the redirect URI) and `_mode` (query, fragment or form_post)."""
    if response.status not in (302, 303):
        action, method, fields = response.form()
        if method != "POST" or action.startswith(urllib.parse.urljoin(response.url, "/")):
            raise AssertionError(f"a page in the place of a result: {response}\n{response.text[-600:]}")
        return {**fields, "_to": action, "_mode": "form_post"}
    location = response.header("Location")
    mode, mark = ("fragment", "#") if "#" in location else ("query", "?")
    to, _, fields = location.partition(mark)
    return {**dict(urllib.parse.parse_qsl(fields)), "_to": to, "_mode": mode}
