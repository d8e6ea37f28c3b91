"""Edge: CPU per request for forward auth, proxying and bearer tokens, compared with oauth2-proxy

Kith and oauth2-proxy each have one core. Both check a session, authorize, set identity headers and log. Kith keeps
sessions in its memory, and oauth2-proxy in its cookie. All bearer requests carry the same JWT, and their peer is
Kith's own request with a cookie.

Details:

Kith has the file of the journey Protect, with `--forward-auth` and with `bearerTokens` turned on.
The upstream, the identity provider (npm oidc-provider) and wrk share the other core. The cookie is oauth2-proxy's
default store. There are 64 keep-alive connections. Figures are medians of the rounds, and CPU is the scheduler's
account of all threads.

- forward_auth: the subrequest of NGINX's auth_request, answered with 202 and the identity headers.
- proxied: a request with the session cookie, and a response of 1 KiB from the upstream.
- bearer: the same request with the provider's JWT (RS256) in place of the cookie. Every request has the same token, as
  those of one API client do. The peer is Kith's own request with a cookie.
"""

import base64
import hashlib
import secrets
import statistics
import urllib.parse
from typing import Any
from unittest import SkipTest

from bench_gateway import Load
from gateway_proxies import SECRET, Proxy, Stage
from harness import peers
from harness.browser import Browser
from harness.cluster import PASSWORD
from harness.journey_files import ASKING_HOST
from harness.policies import send
from harness.process import Failure

OAUTH2_PROXY = "oauth2-proxy=7.15.1"
TITLES = {
    "forward_auth_cpu_us": "CPU per forward-auth request",
    "proxied_cpu_us": "CPU per proxied request",
    "bearer_cpu_us": "CPU per bearer request",
}


class Asked(Proxy):
    """One kind of request to one program, and the status that it has to get."""

    def __init__(self, proxy: Proxy, path: str, status: int, fields: dict[str, str]) -> None:
        super().__init__(proxy.name, proxy.processes, proxy.plain, fields=fields)
        self.path, self.status = path, status

    def cpu_us(self, seconds: int) -> float:
        """wrk takes a redirect to the login for a success, so the status is checked after each turn."""
        load = Load(self, seconds, path=self.path)
        answer = send(("127.0.0.1", self.plain), "GET", self.path, {"Host": f"localhost:{self.plain}", **self.fields})
        if answer.status != self.status:
            raise Failure(f"{self.name} answered {answer.status} at {self.path}: {answer.text[:300]}")
        return float(load.cpu_us)


class Edge(Stage):
    """The upstream and the provider of the gateway benchmark, with Kith and oauth2-proxy."""

    def __init__(self, bench: Any) -> None:
        self.bench, self.run, self.files = bench, bench.run, 2000
        self.origin_port, self.idp_port, peer = (self.run.ports.next() for _ in range(3))
        self.issuer = f"http://127.0.0.1:{self.idp_port}"
        self._start_origin()
        node = self._protect("--forward-auth", ASKING_HOST)
        self._start_idp({"kith": [node.origin], "oauth2-proxy": [f"http://localhost:{peer}"]})
        node.edit("oauthClientID", "bearerTokens: { enabled: true }, oauthClientID").start()
        self.kith = Proxy("kith", [node.process], node.http_port, fields=node.sign_in("/page"))
        self.subrequest, self.peer = node.subrequest("/page"), self._start_oauth2_proxy(peer)

    def _start_oauth2_proxy(self, port: int) -> Proxy:
        try:
            program = peers.conda_package(OAUTH2_PROXY) / "oauth2-proxy"
        except SkipTest as missing:
            raise Failure(str(missing)) from None
        options = {
            "provider": "oidc",
            "oidc-issuer-url": self.issuer,
            "client-id": "oauth2-proxy",
            "client-secret": SECRET,
            "code-challenge-method": "S256",
            "cookie-secret": secrets.token_hex(16),
            "cookie-secure": "false",
            "email-domain": "*",
            "http-address": f"127.0.0.1:{port}",
            "proxy-prefix": "/oidc",
            "redirect-url": f"http://localhost:{port}/oidc/callback",
            "set-xauthrequest": "true",
            "skip-provider-button": "true",
            "upstream": f"http://127.0.0.1:{self.origin_port}/",
        }
        process = self._process("oauth2-proxy", [program, *(f"--{name}={value}" for name, value in options.items())])
        self._wait(port, "oauth2-proxy")
        return Proxy("oauth2-proxy", [process], port, cookie=self._log_in(port))

    def token(self) -> str:
        """A JWT of the provider with Kith's client as its audience, from a code flow of our own."""
        callback, verifier = f"http://localhost:{self.kith.plain}/oidc/callback", secrets.token_urlsafe(40)
        challenge = base64.urlsafe_b64encode(hashlib.sha256(verifier.encode()).digest()).rstrip(b"=")
        asked = {"client_id": "kith", "response_type": "code", "scope": "openid profile email"}
        query = {**asked, "redirect_uri": callback, "code_challenge": challenge, "code_challenge_method": "S256"}
        browser = Browser(self.issuer)
        action, method, _ = browser.open("/auth?" + urllib.parse.urlencode(query)).form()
        answer = browser.request(method, action, body={"username": "alice", "password": PASSWORD})
        back = urllib.parse.urlsplit(browser.get(answer.header("Location")).header("Location"))
        form = {
            "grant_type": "authorization_code",
            "code": dict(urllib.parse.parse_qsl(back.query))["code"],
            "redirect_uri": callback,
            "code_verifier": verifier,
        }
        basic = base64.b64encode(f"kith:{SECRET}".encode()).decode()
        tokens = browser.request("POST", "/token", body=form, headers={"Authorization": f"Basic {basic}"})
        return str(tokens.json()["id_token"])


def measure(bench: Any) -> list[dict]:
    rounds, seconds = (1, 1) if bench.small else (7, 2)  # short turns: the machine's speed changes within seconds
    stage = Edge(bench)
    kith, peer = stage.kith, stage.peer
    requests = {
        "forward_auth": Asked(kith, "/oauth2/auth", 202, stage.subrequest),
        "peer_forward_auth": Asked(peer, "/oidc/auth", 202, stage.subrequest | peer.fields),
        "proxied": Asked(kith, "/page", 200, kith.fields),
        "peer_proxied": Asked(peer, "/page", 200, peer.fields),
        "bearer": Asked(kith, "/page", 200, {"Host": kith.fields["Host"], "Authorization": f"Bearer {stage.token()}"}),
    }
    if not bench.small:
        for request in requests.values():
            request.cpu_us(1)
    turns = [{name: request.cpu_us(seconds) for name, request in requests.items()} for _ in range(rounds)]
    cpu_us = {name: statistics.median(turn[name] for turn in turns) for name in requests}
    return [
        {
            "name": f"{ours}_cpu_us",
            "unit": "µs",
            "better": "lower",
            "goal": goal,
            "ours": cpu_us[ours],
            "peer_name": peer_name,
            "peer": cpu_us[theirs],
        }
        for ours, theirs, peer_name, goal in (
            ("forward_auth", "peer_forward_auth", "oauth2-proxy", 0.2),
            ("proxied", "peer_proxied", "oauth2-proxy", 0.2),
            ("bearer", "proxied", "kith, cookie", 1.3),
        )
    ]
