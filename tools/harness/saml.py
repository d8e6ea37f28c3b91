"""Both sides of SAML 2.0 for tests. xmlsec1 and openssl do the cryptography, and xmllint checks the OASIS schemas."""

import base64
import datetime
import http.server
import itertools
import os
import pathlib
import subprocess
import threading
import urllib.parse
import zlib
from typing import Any, Optional, Sequence
from xml.etree import ElementTree
from xml.sax.saxutils import escape, quoteattr

from . import rsa_keys
from .browser import Browser, Response
from .process import Run, run_tool

URN = "urn:oasis:names:tc:SAML:2.0"
NS = {
    "samlp": f"{URN}:protocol",
    "saml": f"{URN}:assertion",
    "md": f"{URN}:metadata",
    "ds": "http://www.w3.org/2000/09/xmldsig#",
    "xenc": "http://www.w3.org/2001/04/xmlenc#",
}
DECLARATIONS = f'xmlns:samlp="{NS["samlp"]}" xmlns:saml="{NS["saml"]}"'
REDIRECT, POST = f"{URN}:bindings:HTTP-Redirect", f"{URN}:bindings:HTTP-POST"
EMAIL = "urn:oasis:names:tc:SAML:1.1:nameid-format:emailAddress"
MORE = "http://www.w3.org/2001/04/xmldsig-more#"
EXCLUSIVE = "http://www.w3.org/2001/10/xml-exc-c14n#"
ID_ATTRIBUTES = [
    word
    for name in (
        "Response",
        "AuthnRequest",
        "LogoutRequest",
        "LogoutResponse",
        "Assertion",
        "EntityDescriptor",
        "EntitiesDescriptor",
    )
    for word in ("--id-attr:ID", name)
]
IMPORTED_SCHEMAS = {
    "http://www.w3.org/TR/2002/REC-xmldsig-core-20020212/xmldsig-core-schema.xsd": "xmldsig-core-schema.xsd",
    "http://www.w3.org/TR/2002/REC-xmlenc-core-20021210/xenc-schema.xsd": "xenc-schema.xsd",
    "http://www.w3.org/2001/xml.xsd": "xml.xsd",
}


def new_id() -> str:
    return "_" + os.urandom(16).hex()


def instant(seconds_from_now: float = 0) -> str:
    time = datetime.datetime.now(datetime.timezone.utc) + datetime.timedelta(seconds=seconds_from_now)
    return time.strftime("%Y-%m-%dT%H:%M:%SZ")


def attributes(**values: Optional[str]) -> str:
    return "".join(f" {name}={quoteattr(value)}" for name, value in values.items() if value is not None)


def b64(data: bytes) -> str:
    return base64.b64encode(data).decode()


class KeyPair:
    def __init__(self, run: Run, name: str, kind: str = "rsa:2048") -> None:
        self.run, self.kind = run, kind
        self.key_file, self.file = run.path(f"{name}.key"), run.path(f"{name}.crt")
        if kind == "rsa:2048":
            key = ["-key", run.path(f"{name}.key", rsa_keys.take(), 0o600)]
        else:
            options = ["ec", "-pkeyopt", "ec_paramgen_curve:P-256"] if kind == "ec" else [kind]
            key = ["-newkey", *options, "-nodes", "-keyout", self.key_file]
        run_tool(["openssl", "req", "-x509", *key, "-subj", f"/CN={name}", "-out", self.file])
        self.pem = self.file.read_text()
        self.base64 = "".join(self.pem.splitlines()[1:-1])

    def descriptor(self, use: Optional[str] = None) -> str:
        certificate = f"<ds:X509Data><ds:X509Certificate>{self.base64}</ds:X509Certificate></ds:X509Data>"
        info = f'<ds:KeyInfo xmlns:ds="{NS["ds"]}">{certificate}</ds:KeyInfo>'
        return f"<md:KeyDescriptor{attributes(use=use)}>{info}</md:KeyDescriptor>"

    def sign(self, xml: str, element_id: str, digest: str = "sha256", by_id: bool = True) -> str:
        """Puts an enveloped signature, with the certificate in it, into the element with that ID, behind any Issuer."""
        method = (
            f"{NS['ds']}rsa-sha1" if digest == "sha1" else f"{MORE}{'ecdsa' if self.kind == 'ec' else 'rsa'}-sha256"
        )
        uri = f"#{element_id}" if by_id else ""  # the whole document
        template = (
            f'<ds:Signature xmlns:ds="{NS["ds"]}"><ds:SignedInfo><ds:CanonicalizationMethod Algorithm="{EXCLUSIVE}"/>'
            f'<ds:SignatureMethod Algorithm="{method}"/><ds:Reference URI="{uri}"><ds:Transforms>'
            f'<ds:Transform Algorithm="{NS["ds"]}enveloped-signature"/><ds:Transform Algorithm="{EXCLUSIVE}"/>'
            f'</ds:Transforms><ds:DigestMethod Algorithm="{NS["ds" if digest == "sha1" else "xenc"]}{digest}"/>'
            "<ds:DigestValue/></ds:Reference></ds:SignedInfo><ds:SignatureValue/>"
            "<ds:KeyInfo><ds:X509Data/></ds:KeyInfo></ds:Signature>"
        )
        before = "</saml:Issuer>" if "</saml:Issuer>" in xml else ">"
        at = xml.index(before, xml.index(f' ID="{element_id}"')) + len(before)
        node = ["--node-xpath", f"//*[@ID='{element_id}']/*[local-name()='Signature']"]
        command = ["xmlsec1", "--sign", "--privkey-pem", f"{self.key_file},{self.file}", *ID_ATTRIBUTES, *node, "-"]
        return run_tool(command, xml[:at] + template + xml[at:]).split("?>", 1)[1].strip()

    def verify(self, xml: str, element_id: str) -> None:
        node = ["--node-xpath", f"//*[@ID='{element_id}']/*[local-name()='Signature']"]
        only_this_key = ["--pubkey-cert-pem", self.file, "--enabled-key-data", "key-name"]
        run_tool(["xmlsec1", "--verify", *only_this_key, *ID_ATTRIBUTES, *node, "-"], xml)

    def sign_bytes(self, text: str) -> bytes:
        command = ["openssl", "dgst", "-sha256", "-sign", str(self.key_file)]
        return subprocess.run(command, input=text.encode(), capture_output=True, check=True).stdout

    def verify_bytes(self, text: str, signature: bytes) -> None:
        file = self.run.path(f"{new_id()}.signature")
        file.write_bytes(signature)
        run_tool(["openssl", "dgst", "-sha256", "-prverify", self.key_file, "-signature", file], text)

    def encrypt(self, xml: str, cipher: str = "aes128-gcm", transport: str = "rsa-oaep-mgf1p", label: str = "") -> str:
        """An EncryptedData element that holds the text. label: for OAEP, in base64."""
        params = f"<xenc:OAEPparams>{label}</xenc:OAEPparams>" if label else ""
        space = "http://www.w3.org/2009/xmlenc11#" if cipher.endswith("gcm") else NS["xenc"]
        value = "<xenc:CipherData><xenc:CipherValue/></xenc:CipherData>"
        template = (
            f'<xenc:EncryptedData xmlns:xenc="{NS["xenc"]}" Type="{NS["xenc"]}Element">'
            f'<xenc:EncryptionMethod Algorithm="{space}{cipher}"/><ds:KeyInfo xmlns:ds="{NS["ds"]}"><xenc:EncryptedKey>'
            f'<xenc:EncryptionMethod Algorithm="{NS["xenc"]}{transport}">{params}</xenc:EncryptionMethod>'
            f"{value}</xenc:EncryptedKey></ds:KeyInfo>{value}</xenc:EncryptedData>"
        )
        keys = ["--pubkey-cert-pem", self.file, "--session-key", f"aes-{cipher[3:6]}"]
        plain = self.run.path(f"{new_id()}.xml", xml)
        return run_tool(["xmlsec1", "--encrypt", *keys, "--binary-data", plain, "-"], template).split("?>", 1)[1]

    def decrypt(self, xml: str) -> str:
        return run_tool(["xmlsec1", "--decrypt", "--privkey-pem", self.key_file, "-"], xml)


def check_schema(run: Run, xml: str, schema: str = "protocol") -> None:
    """Against Debian's opensaml-schemas, whose own catalog lacks the imported ones."""
    entries = "".join(
        f'<system systemId="{url}" uri="file:///usr/share/xml/xmltooling/{file}"/>'
        for url, file in IMPORTED_SCHEMAS.items()
    )
    catalog = run.path(
        "catalog.xml", f'<catalog xmlns="urn:oasis:names:tc:entity:xmlns:xml:catalog">{entries}</catalog>'
    )
    file = f"/usr/share/xml/opensaml/saml-schema-{schema}-2.0.xsd"
    run_tool(["xmllint", "--nonet", "--noout", "--schema", file, "-"], xml, env={"XML_CATALOG_FILES": str(catalog)})


def redirect_url(url: str, xml: str, relay_state: Optional[str] = None, key: Optional[KeyPair] = None) -> str:
    compressor = zlib.compressobj(wbits=-15)
    fields = {field_of(xml): b64(compressor.compress(xml.encode()) + compressor.flush())}
    if relay_state is not None:
        fields["RelayState"] = relay_state
    if key:
        fields["SigAlg"] = f"{MORE}{'ecdsa' if key.kind == 'ec' else 'rsa'}-sha256"
        fields["Signature"] = b64(key.sign_bytes(urllib.parse.urlencode(fields)))
    return f"{url}?{urllib.parse.urlencode(fields)}"


def post_form(xml: str, relay_state: Optional[str] = None) -> dict[str, str]:
    return {field_of(xml): b64(xml.encode()), **({} if relay_state is None else {"RelayState": relay_state})}


def field_of(xml: str) -> str:
    return "SAMLRequest" if "Request " in xml[:200] else "SAMLResponse"


def message(name: str, issuer: str, body: str = "", **more: Optional[str]) -> str:
    """A request or a response of the protocol's namespace."""
    values: dict[str, Optional[str]] = {"ID": new_id(), "Version": "2.0", "IssueInstant": instant(), **more}
    head = f"<samlp:{name} {DECLARATIONS}{attributes(**values)}><saml:Issuer>{escape(issuer)}</saml:Issuer>"
    return f"{head}{body}</samlp:{name}>"


def status(code: str = "Success") -> str:
    return f'<samlp:Status><samlp:StatusCode Value="{URN}:status:{code}"/></samlp:Status>'


def logout_request(issuer: str, destination: str, name: str, index: Optional[str], **more: str) -> str:
    body = f"<saml:NameID>{escape(name)}</saml:NameID>"
    body += f"<samlp:SessionIndex>{index}</samlp:SessionIndex>" if index else ""
    return message("LogoutRequest", issuer, body, Destination=destination, **more)


class Message:
    """What a redirect or a page's form carries."""

    def __init__(self, response: Response) -> None:
        self.is_posted = response.header("Location") is None
        if self.is_posted:
            self.url, _, self.fields = response.form()
        else:
            self.url, _, self.query = response.header("Location").partition("?")
            self.fields = dict(urllib.parse.parse_qsl(self.query))
        data = base64.b64decode(self.fields.get("SAMLRequest") or self.fields["SAMLResponse"])
        self.xml = (data if self.is_posted else zlib.decompress(data, -15)).decode()
        self.root = ElementTree.fromstring(self.xml)
        self.id, self.name = self.root.attrib["ID"], self.root.tag.split("}")[1]
        self.relay_state = self.fields.get("RelayState")

    @staticmethod
    def is_in(response: Response) -> bool:
        location = response.header("Location", "")
        return "SAMLRe" in location if location else 'name="SAMLRe' in response.text

    def find(self, name: str) -> Any:
        return self.root.find(f".//{name}", NS)

    def statuses(self) -> list[str]:
        return [code.attrib["Value"].split(":")[-1] for code in self.root.findall(".//samlp:StatusCode", NS)]

    def claims(self) -> dict[str, list[str]]:
        found = self.root.findall(".//saml:Attribute", NS)
        return {one.attrib["Name"]: [value.text or "" for value in one] for one in found}

    def check(self, key: KeyPair) -> list[str]:
        """Raises unless it passes the schema and all its signatures are the key's. Returns what is signed."""
        check_schema(key.run, self.xml)
        signed = [element for element in self.root.iter() if element.find("ds:Signature", NS) is not None]
        for element in signed:
            key.verify(self.xml, element.attrib["ID"])
        if "Signature" in self.fields:
            start = self.query.index("SAMLRe")
            key.verify_bytes(self.query[start:].split("&Signature=")[0], base64.b64decode(self.fields["Signature"]))
            return ["query"]
        return [element.tag.split("}")[1] for element in signed]


class RoundRobinBrowser(Browser):
    """Each request to the origin goes to the next node."""

    def __init__(self, origin: str, addresses: Sequence[Any]) -> None:
        super().__init__(origin)
        self._addresses = itertools.cycle(addresses)

    def request(self, method: str, url: str, body: Any = None, headers: Any = None, fresh: bool = False) -> Any:
        self.route(next(self._addresses))
        return super().request(method, url, body, headers, fresh)

    def post_from_elsewhere(self, url: str, fields: dict[str, str]) -> Any:
        """As a page of another site does it: without SameSite cookies."""
        return self.request("POST", url, fields, {"Cookie": "", "Sec-Fetch-Site": "cross-site"})

    def go(self, response: Response) -> Response:
        """Follows redirects and self-posting forms within the origin."""
        for _ in range(20):
            is_posting = response.header("Location") is None and "<noscript>" in response.text
            url = response.form()[0] if is_posting else response.header("Location")
            if url is None or not urllib.parse.urljoin(response.url, url).startswith(self.origin + "/"):
                return response
            response = self.request("POST", url, response.form()[2]) if is_posting else self.get(url)
        raise AssertionError(f"more than 20 steps, now at {response.url}")


class IdentityProvider:
    """Serves metadata and an empty login page. The test makes the responses."""

    def __init__(self, run: Run, key: KeyPair) -> None:
        self.key, self.published, self.is_up = key, [key], True
        self.valid_until: Optional[str] = None
        self.url = f"http://127.0.0.1:{run.ports.next()}"
        self.entity_id = f"{self.url}/idp"
        provider = self

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self) -> None:
                body = provider.metadata().encode() if self.path == "/metadata" else b""
                self.send_response(200 if provider.is_up else 503)
                self.send_header("Content-Length", str(len(body)))
                self.end_headers()
                self.wfile.write(body)

            def log_message(self, *_: Any) -> None:
                pass

        self._server = http.server.ThreadingHTTPServer(("127.0.0.1", int(self.url.split(":")[2])), Handler)
        threading.Thread(target=self._server.serve_forever, args=(0.05,), daemon=True).start()

    def close(self) -> None:
        self._server.shutdown()
        self._server.server_close()

    def metadata(self) -> str:
        services = "".join(
            f'<md:{name} Binding="{binding}" Location="{self.url}/{path}"/>'
            for name, path in (("SingleLogoutService", "slo"), ("SingleSignOnService", "sso"))
            for binding in (REDIRECT, POST)
        )
        keys = "".join(key.descriptor("signing") for key in self.published)
        role = f'<md:IDPSSODescriptor protocolSupportEnumeration="{NS["samlp"]}">{keys}{services}</md:IDPSSODescriptor>'
        head = attributes(entityID=self.entity_id, validUntil=self.valid_until)
        return f'<md:EntityDescriptor xmlns:md="{NS["md"]}"{head}>{role}</md:EntityDescriptor>'

    def metadata_file(self, run: Run) -> pathlib.Path:
        return run.path(f"{new_id()}.xml", self.metadata())

    def assertion(self, audience: str, recipient: str, request_id: Optional[str], **changes: Any) -> tuple[str, str]:
        """The unsigned XML and its ID."""
        values: dict[str, Any] = {"name": "ann@example.test", "index": new_id(), "issuer": self.entity_id}
        values.update({"begins": -5, "ends": 300, "claims": {"mail": ["ann@corp.test"]}, "session_ends": None})
        values.update(changes)
        own_id, until = new_id(), instant(values["ends"])
        confirmation = attributes(NotOnOrAfter=until, Recipient=recipient, InResponseTo=request_id)
        session = attributes(SessionIndex=values["index"], SessionNotOnOrAfter=values["session_ends"])
        claims = "".join(
            f"<saml:Attribute Name={quoteattr(name)}>"
            + "".join(f"<saml:AttributeValue>{escape(value)}</saml:AttributeValue>" for value in texts)
            + "</saml:Attribute>"
            for name, texts in values["claims"].items()
        )
        xml = (
            f'<saml:Assertion xmlns:saml="{NS["saml"]}" ID="{own_id}" Version="2.0" IssueInstant="{instant()}">'
            f'<saml:Issuer>{values["issuer"]}</saml:Issuer><saml:Subject>'
            f'<saml:NameID Format="{EMAIL}" SPNameQualifier="q">{escape(values["name"])}</saml:NameID>'
            f'<saml:SubjectConfirmation Method="{URN}:cm:bearer"><saml:SubjectConfirmationData{confirmation}/>'
            "</saml:SubjectConfirmation></saml:Subject>"
            f'<saml:Conditions NotBefore="{instant(values["begins"])}" NotOnOrAfter="{until}">'
            f"<saml:AudienceRestriction><saml:Audience>{audience}</saml:Audience></saml:AudienceRestriction>"
            f'</saml:Conditions><saml:AuthnStatement AuthnInstant="{instant()}"{session}><saml:AuthnContext>'
            f"<saml:AuthnContextClassRef>{URN}:ac:classes:Password</saml:AuthnContextClassRef></saml:AuthnContext>"
            f"</saml:AuthnStatement><saml:AttributeStatement>{claims}</saml:AttributeStatement></saml:Assertion>"
        )
        return xml, own_id

    def response(self, body: str, destination: str, request_id: Optional[str], code: str = "Success") -> str:
        return message(
            "Response", self.entity_id, status(code) + body, ID="_r", Destination=destination, InResponseTo=request_id
        )

    def accept(self, request: Message, **changes: Any) -> dict[str, str]:
        """The form that logs the user in."""
        consumer = request.root.attrib["AssertionConsumerServiceURL"]
        signed = self.key.sign(*self.assertion(request.find("saml:Issuer").text, consumer, request.id, **changes))
        return post_form(self.response(signed, consumer, request.id), request.relay_state)
