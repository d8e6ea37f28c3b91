"""An ACME authority for what Debian's pebble lacks: renewal information, profiles, and refusals on demand.

It checks no signature and validates nothing. It has the methods of Pebble that the tests of both use.
"""

from __future__ import annotations

import base64
import dataclasses
import http.server
import json
import ssl
import threading
import time
from typing import Any

from .process import Run, run_tool

Json = dict[str, Any]
# With these its first certificate has the identifier of the example in RFC 9773 section 4.1.
KEY_IDENTIFIER = "69:88:5B:6B:87:46:40:41:E1:B3:7B:84:7B:A0:AE:2C:DE:01:C8:D4"
FIRST_SERIAL = 0x87654321
FIRST_RENEWAL_ID = "aYhba4dGQEHhs3uEe6CuLN4ByNQ.AIdlQyE"


def _decoded(text: str) -> bytes:
    return base64.urlsafe_b64decode(text + "==")


@dataclasses.dataclass
class Order:
    account: str
    request: Json
    names: list[str]
    has_failed: bool = False
    chain: str = ""


@dataclasses.dataclass
class Reply:
    body: Json | str
    status: int = 200
    headers: dict[str, str] = dataclasses.field(default_factory=dict)


def _problem(kind: str, detail: str, status: int) -> Reply:
    return Reply({"type": f"urn:ietf:params:acme:error:{kind}", "detail": detail}, status)


class _Handler(http.server.BaseHTTPRequestHandler):
    server: MockAuthority

    def do_GET(self) -> None:
        self._send(self.server.get(self.path))

    def do_POST(self) -> None:
        signed = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        header, payload = json.loads(_decoded(signed["protected"])), json.loads(_decoded(signed["payload"]) or "{}")
        account = header["jwk"]["x"] if "jwk" in header else header["kid"].rpartition("/")[2]
        with self.server.lock:
            reply = self.server.post(self.path, account, payload)
        self._send(reply)

    def _send(self, reply: Reply) -> None:
        body = (reply.body if isinstance(reply.body, str) else json.dumps(reply.body)).encode()
        self.send_response(reply.status)
        for name, value in {"Replay-Nonce": "nonce", "Content-Length": str(len(body)), **reply.headers}.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_: Any) -> None:
        pass


class MockAuthority(http.server.ThreadingHTTPServer):
    def __init__(self, run: Run) -> None:
        super().__init__(("127.0.0.1", run.ports.next()), _Handler)
        self._run, self._url = run, f"http://127.0.0.1:{self.server_port}"
        self._key, self._serials = run.dir / "authority.pem", list[int]()
        self.directory, self.ca_file = f"{self._url}/directory", str(run.dir / "authority.crt")
        self.lock = threading.Lock()
        self.placed: list[Order] = []
        self.accounts: dict[str, str] = {}  # their status
        self.bindings: list[str] = []  # the ids of the external keys that were sent. Each makes one account
        self.asked: list[str] = []  # the certificates whose renewal information was asked for
        self.window_days = 50.0  # from now until a window of an hour begins
        self.failing: set[str] = set()  # names that are not validated
        self.rejected: set[str] = set()  # names that cannot be ordered
        self.refuses_replaces = False
        self.age_days = 0  # of a new certificate. Any other than 0 needs faketime
        self.processing_seconds = 0  # while it is not 0, the Retry-After of an order that is finalized
        new_key = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-keyout", self._key]
        extensions = [f"subjectKeyIdentifier={KEY_IDENTIFIER}", "authorityKeyIdentifier=none", "keyUsage=keyCertSign"]
        added = [word for each in extensions for word in ("-addext", each)]
        run_tool(["openssl", "req", "-x509", *new_key, "-subj", "/CN=Mock authority", *added, "-out", self.ca_file])
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def close(self) -> None:
        self.shutdown()
        self.server_close()

    def trusting(self) -> ssl.SSLContext:
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.load_verify_locations(self.ca_file)
        return context

    def orders(self) -> int:
        return len(self.placed)

    def serials(self) -> list[int]:
        return list(self._serials)

    def get(self, path: str) -> Reply:
        if not path.startswith("/renewal/"):
            urls = {"newNonce": "nonce", "newAccount": "account", "newOrder": "order", "renewalInfo": "renewal"}
            meta = {"profiles": {"classic": "90 days", "shortlived": "6 days"}}
            return Reply({**{name: f"{self._url}/{end}" for name, end in urls.items()}, "meta": meta})
        self.asked.append(path.rpartition("/")[2])
        begins = time.time() + self.window_days * 86400
        start, end = (time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(begins + shift)) for shift in (0, 3600))
        advice = {"suggestedWindow": {"start": start, "end": end}, "explanationURL": f"{self._url}/why"}
        return Reply(advice, headers={"Retry-After": "21600"})

    def post(self, path: str, account: str, payload: Json) -> Reply:
        _, kind, *rest = path.split("/")
        if self.accounts.get(account) == "deactivated":
            return _problem("unauthorized", "The account is deactivated", 403)
        if kind == "account":
            return self._account(account, payload)
        if not rest:
            return self._new_order(account, payload)
        order = self.placed[int(rest[0])]
        if kind in ("authorization", "challenge"):
            order.has_failed |= kind == "challenge"
            return Reply(self._authorization(int(rest[0]), rest[1]))
        if kind == "finalize":
            order.chain = self._sign(_decoded(payload["csr"]), order)
        return Reply(order.chain) if kind == "chain" else self._order(int(rest[0]))

    def _account(self, account: str, payload: Json) -> Reply:
        if payload.get("onlyReturnExisting") and account not in self.accounts:
            return _problem("accountDoesNotExist", "No such account", 400)
        if binding := payload.get("externalAccountBinding"):
            self.bindings.append(json.loads(_decoded(binding["protected"]))["kid"])
            if self.bindings.count(self.bindings[-1]) > 1:
                return _problem("unauthorized", "The binding has been used", 401)
        self.accounts[account] = payload.get("status", "valid")
        return Reply({"status": self.accounts[account]}, headers={"Location": f"{self._url}/account/{account}"})

    def _new_order(self, account: str, payload: Json) -> Reply:
        names = [each["value"] for each in payload["identifiers"]]
        if "replaces" in payload and self.refuses_replaces:
            return _problem("alreadyReplaced", "Another order replaces it", 409)
        for name in self.rejected.intersection(names):
            return _problem("rejectedIdentifier", f'Cannot issue for "{name}": forbidden by policy', 400)
        self.placed.append(Order(account, payload, names))
        return dataclasses.replace(self._order(len(self.placed) - 1), status=201)

    def _order(self, number: int) -> Reply:
        order, headers = self.placed[number], {"Location": f"{self._url}/order/{number}"}
        status = "invalid" if order.has_failed else "pending" if self.failing.intersection(order.names) else "ready"
        if order.chain:
            status = "processing" if self.processing_seconds else "valid"
        if status == "processing":
            headers["Retry-After"] = str(self.processing_seconds)
        body = {
            "status": status,
            "authorizations": [f"{self._url}/authorization/{number}/{name}" for name in order.names],
            "finalize": f"{self._url}/finalize/{number}",
            "certificate": f"{self._url}/chain/{number}",
        }
        return Reply(body, headers=headers)

    def _authorization(self, number: int, name: str) -> Json:
        status = "valid" if name not in self.failing else "invalid" if self.placed[number].has_failed else "pending"
        url = f"{self._url}/challenge/{number}/{name}"
        challenge: Json = {"type": "http-01", "url": url, "token": f"token{number}", "status": status}
        if status == "invalid":
            challenge["error"] = _problem("dns", "No such name", 400).body
        return {"status": status, "identifier": {"type": "dns", "value": name}, "challenges": [challenge]}

    def _sign(self, request: bytes, order: Order) -> str:
        serial, days = (FIRST_SERIAL + len(self._serials), 6 if order.request.get("profile") == "shortlived" else 90)
        (self._run.dir / "request.der").write_bytes(request)
        issuer = ["-CA", self.ca_file, "-CAkey", self._key, "-days", days, "-set_serial", serial]
        identifier = self._run.path("extensions.cnf", "authorityKeyIdentifier=keyid\n")
        source = ["-req", "-inform", "DER", "-in", self._run.dir / "request.der", "-copy_extensions", "copy"]
        clock = ["faketime", "-f", f"-{self.age_days}d"] if self.age_days else []
        chain = str(run_tool([*clock, "openssl", "x509", *source, *issuer, "-extfile", identifier]))
        self._serials.append(serial)
        return chain
