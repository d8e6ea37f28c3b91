"""Real relying parties and a real browser against three nodes behind round robin."""

import json
import pathlib

import oidc_suite
from harness import oidc, peers, upstream, web_servers
from harness.browser import Browser
from harness.cluster import PASSWORD
from harness.process import run_tool, wait_until
from harness.testing import seen_headers
from harness.tiers import heavy

HERE = pathlib.Path(__file__).resolve().parent

MOD_AUTH_OPENIDC = """\
OIDCProviderMetadataURL {issuer}/.well-known/openid-configuration
OIDCClientID apache
OIDCClientSecret "{secret}"
OIDCRedirectURI {origin}/oidc/callback
OIDCCryptoPassphrase only-for-this-test
OIDCScope "openid email"
OIDCResponseMode form_post
OIDCPKCEMethod S256
OIDCDefaultURL {origin}/echo
<Location />
  AuthType openid-connect
  Require valid-user
</Location>
ProxyPass /echo {upstream}/echo
"""


class RealClients(oidc_suite.ProviderTest):
    @classmethod
    def more_apps(cls):
        cls.ports = {name: cls.run_.ports.next() for name in ("apache", "proxy")}
        # Another site than the provider's, as browsers count.
        cls.origins = {name: f"http://localhost:{port}" for name, port in cls.ports.items()}
        cls.upstream = upstream.Upstream(cls.run_.ports.next())
        cls.addClassCleanup(cls.upstream.close)
        callback = cls.origins["apache"] + "/oidc/callback"
        return [
            oidc.client_app(
                "apache",
                redirectURLs=[callback],
                backchannelLogoutURL=callback + "?logout=backchannel",
                requireConsent=True,
            ),
            oidc.client_app("proxy", redirectURLs=[cls.origins["proxy"] + "/oauth2/callback"]),
        ]

    def start_client(self, name, command):
        process = self.run_.process(name, command, env={"HOME": str(self.run_.dir)}).start()
        self.addCleanup(process.stop)
        browser = Browser(self.origins[name]).route(("127.0.0.1", self.ports[name]))
        self.addCleanup(browser.close)

        def redirects():
            try:
                return browser.copy().get("/echo").status == 302
            except OSError:
                return False

        wait_until(redirects, 30, process.tail, every=0.1)
        return browser

    def start_apache(self):
        text = MOD_AUTH_OPENIDC.format(
            issuer=self.provider.issuer, secret=oidc.SECRET, origin=self.origins["apache"], upstream=self.upstream.url
        )
        modules = ("authn_core", "authz_user", "proxy", "proxy_http", "auth_openidc")
        return self.start_client("apache", web_servers.apache(self.run_, "apache", self.ports["apache"], modules, text))

    def test_mod_auth_openidc_logs_in_and_hears_of_the_logout(self):
        browser = self.start_apache()
        consent = browser.login("/echo", "bob", PASSWORD)
        page = browser.submit(browser.submit(consent, decision="allow"))
        self.assertEqual(seen_headers(page)["oidc_claim_email"], "bob@example.test")
        browser.request("POST", self.provider.issuer + "/logout")
        wait_until(lambda: browser.get("/echo").status == 302, 20, "the end of Apache's session")

    def test_chromium_logs_in_allows_the_client_and_is_posted_back(self):
        self.start_apache()
        told = json.loads(run_tool(["node", HERE / "oidc_login.js", self.origins["apache"], PASSWORD], timeout=120))
        self.assertEqual(told["problems"], [])
        self.assertIn("See your email address", told["consent"])
        self.assertIn("alice@example.test", told["application"])

    @heavy("oauth2-proxy comes from conda-forge")
    def test_oauth2_proxy_logs_in_with_its_defaults(self):
        options = {
            "provider": "oidc",
            "oidc-issuer-url": self.provider.issuer,
            "client-id": "proxy",
            "client-secret": oidc.SECRET,
            "cookie-secret": "0123456789abcdef" * 2,
            "cookie-secure": "false",
            "email-domain": "*",
            "http-address": f"127.0.0.1:{self.ports['proxy']}",
            "redirect-url": self.origins["proxy"] + "/oauth2/callback",
            "upstream": self.upstream.url,
            "skip-provider-button": "true",
        }
        program = peers.conda_package("oauth2-proxy=7.15.1") / "oauth2-proxy"
        browser = self.start_client("proxy", [program, *(f"--{name}={value}" for name, value in options.items())])
        page = browser.login("/echo", "alice", PASSWORD)
        self.assertEqual(seen_headers(page)["x-forwarded-email"], "alice@example.test")
