"""The SAML row of `./dev bench federation`.

A node of the journey Company reads an AuthnRequest of the redirect binding from a logged-in user, and responds with the
page that posts a Response. The response and its assertion, which has four attributes, are both signed with RSA-2048.
The access log and the audit log are on. The peer is two bare signatures of `openssl speed`, measured in turns.
"""

import re
import statistics
from typing import Any

from bench_provider import Row, bare_signature_us, row
from harness import saml
from harness.cluster import PASSWORD
from harness.cpu import cpu_ns
from harness.journey_files import JourneyNode, company
from harness.process import Failure, run_tool


def start_provider(bench: Any, key: saml.KeyPair) -> JourneyNode:
    node = company(bench.run, bench.program("kith"), name="saml")
    signature = {"certificateFile": str(key.file), "privateKeyFile": str(key.key_file)}
    claims = {"mail": "staff.email", "displayName": "staff.name", "uid": "staff.sub", "source": "staff.iss"}
    app = {"name": "sp", "type": "saml", "audience": "urn:sp", "consumerServiceURLs": "https://sp.test/acs"}
    apps = [{**app, "authentication": {"idps": ["staff"]}, "claimsMapping": claims}]
    return node.add({"samlProvider": {"issuer": node.origin, "signature": signature}, "apps": apps}).start().invite()


def response_cpu_us(node: JourneyNode, url: str, cookie: str, seconds: int) -> float:
    before = cpu_ns(node.process.pid)
    told = run_tool(["wrk", "-t1", "-c16", f"-d{seconds}s", "-H", f"Cookie: {cookie}", url])
    used = cpu_ns(node.process.pid) - before
    served = re.search(r"(\d+) requests in", told)
    if "Non-2xx" in told or not served or served[1] == "0":
        raise Failure(f"the SAML provider: {told}")
    return float(used / int(served[1]) / 1000)


def measure(bench: Any) -> list[Row]:
    rounds, seconds = (1, 1) if bench.small else (5, 2)
    key = saml.KeyPair(bench.run, "saml-idp")
    node = start_provider(bench, key)
    browser = node.browser()
    url = saml.redirect_url(f"{browser.origin}/saml/sso", saml.message("AuthnRequest", "urn:sp"), "state")
    browser.login(url, "alice", PASSWORD)
    cookie = browser.cookies.header("localhost", "/")
    turns = [(response_cpu_us(node, url, cookie, seconds), 2 * bare_signature_us(seconds)) for _ in range(rounds)]
    # wrk takes a redirect to the login for a success.
    if saml.Message(browser.get(url)).check(key) != ["Response", "Assertion"]:
        raise Failure("the SAML provider does not sign twice")
    browser.close()
    node.kill()
    ours, bare = (float(statistics.median(values)) for values in zip(*turns))
    return [row("saml_response_cpu_us", "µs", ours, "openssl speed, twice", bare, goal=1.5)]
