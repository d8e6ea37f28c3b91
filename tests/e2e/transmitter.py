"""A Shared Signals transmitter for tests, in this process. Its tokens are signed by the npm jose."""

import http.server
import json
import pathlib
import secrets
import subprocess
import threading
import time
import urllib.parse

from harness.browser import Browser

HERE = pathlib.Path(__file__).resolve().parent
CAEP = "https://schemas.openid.net/secevent/caep/event-type/"
RISC = "https://schemas.openid.net/secevent/risc/event-type/"
VERIFICATION = "https://schemas.openid.net/secevent/ssf/event-type/verification"
AUDIENCE = "https://receiver.test"


class Signer:
    def __init__(self):
        command = ["node", HERE / "sign_tokens.js"]
        self._process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        self._lock = threading.Lock()
        self.keys = json.loads(self._process.stdout.readline())

    def sign(self, claims, header, stranger=False):
        with self._lock:
            print(
                json.dumps({"header": header, "claims": claims, "stranger": stranger}),
                file=self._process.stdin,
                flush=True,
            )
            return self._process.stdout.readline().strip()

    def close(self):
        self._process.communicate(timeout=30)


def push(node, path, token, **headers):
    browser = Browser(f"http://127.0.0.1:{node.http_port}")
    try:
        return browser.request("POST", path, token, {"Content-Type": "application/secevent+jwt", **headers})
    finally:
        browser.close()


class Handler(http.server.BaseHTTPRequestHandler):
    def serve(self):
        url = urllib.parse.urlsplit(self.path)
        body = self.rfile.read(int(self.headers.get("Content-Length", 0))).decode()
        is_json = self.headers.get("Content-Type") == "application/json"
        request = json.loads(body) if is_json else dict(urllib.parse.parse_qsl(body or url.query))
        status, content = self.server.owner.serve(self.command, url.path, request, self.headers.get("Authorization"))
        data = b"" if content is None else json.dumps(content).encode()
        self.send_response(status)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(data)))
        self.end_headers()
        self.wfile.write(data)

    do_GET = do_POST = do_PATCH = serve

    def log_message(self, *_):
        pass


class Transmitter:
    """One stream for each client, as Okta and Keycloak have it. The issuer has a path."""

    def __init__(self, port, signer):
        self.origin, self.signer = f"http://127.0.0.1:{port}", signer
        self.issuer = f"{self.origin}/tenant"
        self.metadata = {}
        self.stream = None
        self.requests = []  # method, path, parameters
        self.outbox, self.acknowledged, self.errors = {}, [], {}  # of the poll endpoint, by jti
        self.verifications = []  # the statuses of the receiver's responses
        self.deliver = None  # pushes a token, for verification events
        self._server = http.server.ThreadingHTTPServer(("127.0.0.1", port), Handler)
        self._server.owner = self
        threading.Thread(target=self._server.serve_forever, args=(0.05,), daemon=True).start()

    def close(self):
        self._server.shutdown()
        self._server.server_close()

    def token(self, events, header=None, stranger=False, **claims):
        """A claim that is None is left out."""
        usual = {
            "iss": self.issuer,
            "aud": AUDIENCE,
            "iat": int(time.time()),
            "jti": secrets.token_hex(8),
            "events": events,
        }
        merged = {name: value for name, value in {**usual, **claims}.items() if value is not None}
        return self.signer.sign(merged, {"typ": "secevent+jwt", **(header or {})}, stranger)

    def queue(self, events, **claims):
        jti = secrets.token_hex(8)
        self.outbox[jti] = self.token(events, jti=jti, **claims)
        return jti

    def seen(self, method, path):
        return [request for *call, request in self.requests if call == [method, path]]

    def serve(self, method, path, request, authorization):
        self.requests.append((method, path, request))
        if path == "/.well-known/ssf-configuration/tenant":
            names = {
                "jwks_uri": "keys",
                "configuration_endpoint": "stream",
                "status_endpoint": "status",
                "verification_endpoint": "verify",
            }
            return 200, {
                "issuer": self.issuer,
                **{key: f"{self.origin}/{name}" for key, name in names.items()},
                **self.metadata,
            }
        if path == "/keys":
            return 200, self.signer.keys
        if path == "/token":
            is_client = authorization == "Basic a2l0aDpzZWNyZXQ=" or "client_assertion" in request  # kith:secret
            return (
                (200, {"access_token": "granted", "expires_in": 600})
                if is_client
                else (401, {"error": "invalid_client"})
            )
        if authorization != "Bearer granted":
            return 401, None
        return getattr(self, "on_" + path[1:], lambda *_: (404, None))(method, request)

    def on_stream(self, method, request):
        if method == "GET":
            return 200, [self.stream] if self.stream else []
        if method == "POST" and (self.stream or {"iss", "aud", "stream_id"} & set(request)):
            return (409 if self.stream else 400), None
        delivery = {"endpoint_url": f"{self.origin}/poll", **request["delivery"]}
        ours = {
            "stream_id": "s1",
            "iss": self.issuer,
            "aud": [AUDIENCE],
            "events_delivered": request["events_requested"],
        }
        self.stream = {**request, **ours, "delivery": delivery}
        return (201 if method == "POST" else 200), self.stream

    def on_status(self, _, request):
        return 200, {"stream_id": request["stream_id"], "status": "enabled"}

    def on_verify(self, _, request):
        events, subject = {VERIFICATION: {"state": request["state"]}}, {"format": "opaque", "id": request["stream_id"]}
        if self.deliver:
            self.verifications.append(self.deliver(self.token(events, sub_id=subject)).status)
        else:
            self.queue(events, sub_id=subject)
        return 204, None

    def on_poll(self, _, request):
        self.acknowledged += request.get("ack", [])
        self.errors.update(request.get("setErrs", {}))
        for jti in [*request.get("ack", []), *request.get("setErrs", {})]:
            self.outbox.pop(jti, None)
        sets = dict(list(self.outbox.items())[: min(request["maxEvents"], 2)])
        return 200, {"sets": sets, "moreAvailable": len(sets) < len(self.outbox)}
