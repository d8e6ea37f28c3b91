"""Real service providers against three nodes behind NGINX, round robin: node-saml, mod_auth_mellon, Shibboleth.

Every message that the provider sends on the way has to pass the OASIS schema and xmlsec1.
"""

import json
import pathlib
import urllib.parse

from harness import balancer, saml, web_servers
from harness.browser import Browser
from harness.cluster import PASSWORD, Cluster, local_users
from harness.process import Run, wait_until
from harness.saml import NS, Message
from harness.testing import ProcessTest, program
from harness.tiers import heavy

PEERS = pathlib.Path(__file__).parent / "saml"
MAIL = "urn:oid:0.9.2342.19200300.100.1.3"
USERS = [f"user{number}" for number in range(4)]
MELLON = """\
DocumentRoot {dir}/site
MellonLockFile {dir}/site/lock
<Location />
  MellonEnable info
  MellonEndpointPath /mellon
  MellonSPMetadataFile {dir}/mellon.xml
  MellonSPPrivateKeyFile {dir}/readable.key
  MellonSPCertFile {dir}/sp.crt
  MellonIdPMetadataFile {dir}/idp.xml
</Location>
<Location /me>
  AuthType Mellon
  MellonEnable auth
  Require valid-user
  Header set X-Seen "%{{MELLON_NAME_ID}}e %{{MELLON_name}}e"
</Location>
"""
SHIBBOLETH_APACHE = """\
DocumentRoot {dir}/site
ShibConfig {dir}/shibboleth2.xml
<Location /me>
  AuthType shibboleth
  ShibRequestSetting requireSession 1
  Require shib-session
  Header set X-Seen "%{{mail}}e"
</Location>
"""
SHIBBOLETH = """\
<SPConfig xmlns="urn:mace:shibboleth:3.0:native:sp:config" logger="/etc/shibboleth/console.logger">
  <UnixListener address="{dir}/shibd.sock"/>
  <ApplicationDefaults entityID="urn:shibboleth">
    <Sessions handlerSSL="false" cookieProps="http" redirectLimit="exact">
      <SSO entityID="{issuer}">SAML2</SSO>
      <Logout asynchronous="false">SAML2 Local</Logout>
      <Handler type="MetadataGenerator" Location="/Metadata"/>
    </Sessions>
    <MetadataProvider type="XML" validate="true" path="{dir}/idp.xml"/>
    <AttributeExtractor type="XML"><Attributes xmlns="urn:mace:shibboleth:2.0:attribute-map">
      <Attribute name="{mail}" id="mail"/></Attributes></AttributeExtractor>
    <CredentialResolver type="File" key="{dir}/sp.key" certificate="{dir}/sp.crt"/>
  </ApplicationDefaults>
  <SecurityPolicyProvider type="XML" path="/etc/shibboleth/security-policy.xml"/>
  <ProtocolProvider type="XML" path="/etc/shibboleth/protocols.xml"/>
</SPConfig>
"""


def responds(url, status):
    try:
        return Browser(url, timeout=5).get(url, headers={"Connection": "close"}).status == status
    except OSError:
        return False


class PeerTest(ProcessTest):
    @classmethod
    def setUpClass(cls):
        cls.run_ = run = Run().__enter__()
        cls.addClassCleanup(run.close)
        port, cls.apache_port, cls.node_port = (run.ports.next() for _ in range(3))
        cls.origin = f"http://localhost:{port}"
        cls.apache, cls.node = f"http://127.0.0.1:{cls.apache_port}", f"http://127.0.0.1:{cls.node_port}"
        cls.key, cls.sp_key = saml.KeyPair(run, "idp"), saml.KeyPair(run, "sp")
        run.path("site").mkdir(0o777)
        run.path("site/me", "private")
        run.path("site/bye", "bye")
        apps = [{"type": "saml", "authentication": {"idps": ["local"]}, **app} for app in cls.apps()]

        def customize(config, _node):
            signature = {"certificateFile": str(cls.key.file), "privateKeyFile": str(cls.key.key_file)}
            config["connectors"][0]["users"] = local_users(USERS)
            config.update(samlProvider={"issuer": cls.origin, "signature": signature}, apps=apps)

        cluster = Cluster(run, program(), origin=cls.origin, customize=customize).start()
        balancer.nginx(run, port, cluster.nodes)
        run.path("idp.xml", Browser(cls.origin).get("/saml/metadata", headers={"Connection": "close"}).text)
        cls.users = iter(USERS)
        cls.start_peers()

    @classmethod
    def start_apache(cls, modules, text, *more_lines):
        text = "\n".join([*more_lines, "LogLevel warn", text.format(dir=cls.run_.dir)])
        command = web_servers.apache(
            cls.run_, "apache", cls.apache_port, ["authn_core", "authz_user", "headers", *modules], text
        )
        cls.run_.process("apache", command).start()
        wait_until(lambda: responds(f"{cls.apache}/bye", 200), 60, cls.run_.tails)

    def setUp(self):
        self.person, self.checked = Browser(self.origin), []
        self.addCleanup(self.person.close)
        # Of several sessions with one NameID, mellon finds only the first for a LogoutRequest.
        self.user = next(self.users)
        self.name, self.email = self.user.capitalize(), f"{self.user}@example.test"

    def visit(self, url, method="GET"):
        """Goes on as a browser does, and signs in where Kith asks."""
        page = self.person.request(method, url)
        for _ in range(30):
            if page.url.startswith(self.origin) and Message.is_in(page):
                message = Message(page)
                self.assertTrue(message.check(self.key), "it is not signed")
                self.checked.append(message.name)
            if page.header("Location"):
                page = self.person.get(urllib.parse.urljoin(page.url, page.header("Location")))
            elif page.status == 200 and "<form" in page.text:
                action, _, fields = page.form()
                if "password" in fields:
                    self.checked.append("password")
                    fields.update(username=self.user, password=PASSWORD)
                page = self.person.request("POST", action, fields)
            else:
                self.assertEqual(page.status, 200, f"{page} {page.text[:1500]}\n{self.run_.tails(6)}")
                return page
        self.fail(f"a loop at {page.url}")

    def assert_exchanged(self, *names):
        self.assertEqual(self.checked, list(names))
        self.checked.clear()

    def assert_logged_out(self):
        self.assertIn(self.person.get(f"{self.apache}/me").status, (302, 303))
        self.visit(f"{self.apache}/me")
        self.assert_exchanged("password", "Response")


class NodeSamlAndMellon(PeerTest):
    @classmethod
    def apps(cls):
        services = (
            f'<md:SingleLogoutService Binding="{saml.REDIRECT}" Location="{cls.apache}/mellon/logout"/>'
            f'<md:AssertionConsumerService Binding="{saml.POST}" Location="{cls.apache}/mellon/postResponse" '
            'index="0"/>'
        )
        mellon = cls.run_.path(
            "mellon.xml",
            f'<md:EntityDescriptor xmlns:md="{NS["md"]}" entityID="urn:mellon"><md:SPSSODescriptor '
            f'AuthnRequestsSigned="true" protocolSupportEnumeration="{NS["samlp"]}">{cls.sp_key.descriptor("signing")}'
            f'{cls.sp_key.descriptor("encryption")}{services}</md:SPSSODescriptor></md:EntityDescriptor>',
        )
        certificate, claims = {"certificateFile": str(cls.sp_key.file)}, {"claimsMapping": {"name": "local.name"}}
        node = {"name": "node", "audience": "urn:node", "consumerServiceURLs": f"{cls.node}/acs", **claims}
        node.update(logoutServiceURL=f"{cls.node}/slo", requestVerification=certificate, encryption=certificate)
        node["idpInitiatedLogin"] = {"loginURL": f"{cls.origin}/go/node", "relayStateURL": "/me?unsolicited"}
        described = {"metadata": {"file": str(mellon)}, "nameID": {"attrMapping": "local.email"}}
        return [node, {"name": "mellon", **described, "encryption": {"enabled": True}, **claims}]

    @classmethod
    def start_peers(cls):
        secret = cls.sp_key.key_file.read_text()
        options = {
            "issuer": "urn:node",
            "callbackUrl": f"{cls.node}/acs",
            "privateKey": secret,
            "decryptionPvk": secret,
        }
        options.update(entryPoint=f"{cls.origin}/saml/sso", logoutUrl=f"{cls.origin}/saml/slo")
        options.update(idpCert=cls.key.pem, idpIssuer=cls.origin)
        file = cls.run_.path("node.json", json.dumps(options))
        cls.run_.process("node", ["node", PEERS / "service_provider.js", cls.node_port, file]).start()
        cls.run_.path("readable.key", secret, 0o644)
        cls.start_apache(["auth_mellon"], MELLON)
        wait_until(lambda: responds(f"{cls.node}/me", 401), 60, cls.run_.tails)

    def log_in_to_both(self):
        self.assertEqual(self.visit(f"{self.node}/login").json()["name"], self.email)
        self.assertEqual(self.visit(f"{self.apache}/me").header("X-Seen"), f"{self.email} {self.name}")
        self.assert_exchanged("password", "Response", "Response")

    def test_node_saml_logs_in_by_both_bindings_and_unasked(self):
        for url in (f"{self.node}/login", f"{self.node}/login-by-post", "/go/node"):
            self.assertEqual(self.visit(url).json()["attributes"], {"name": self.name})
        self.assert_exchanged("password", "Response", "Response", "Response")

    def test_node_samls_logout_reaches_mellon(self):
        self.log_in_to_both()
        self.assertEqual(self.visit(f"{self.node}/logout").text, "node-saml: bye")
        self.assert_exchanged("LogoutRequest", "LogoutResponse")
        self.assert_logged_out()

    def test_mellons_logout_reaches_node_saml(self):
        self.log_in_to_both()
        self.assertEqual(self.visit(f"{self.apache}/mellon/logout?ReturnTo=/bye").text, "bye")
        self.assert_exchanged("LogoutRequest", "LogoutResponse")
        self.assertEqual(self.person.get(f"{self.node}/me").status, 401)
        self.assert_logged_out()

    def test_a_logout_at_kith_reaches_both(self):
        self.log_in_to_both()
        self.assertIn("You have been logged out.</p>", self.visit("/logout", "POST").text)
        self.assert_exchanged("LogoutRequest", "LogoutRequest")
        self.assertEqual(self.person.get(f"{self.node}/me").status, 401)
        self.assert_logged_out()


@heavy("a further daemon with large libraries")
class Shibboleth(PeerTest):
    @classmethod
    def apps(cls):
        described = {"audience": "urn:shibboleth", "metadata": {"url": f"{cls.apache}/Shibboleth.sso/Metadata"}}
        return [
            {"name": "shibboleth", **described, "encryption": {"enabled": True}, "claimsMapping": {MAIL: "local.email"}}
        ]

    @classmethod
    def start_peers(cls):
        run = cls.run_
        config = run.path("shibboleth2.xml", SHIBBOLETH.format(dir=run.dir, issuer=cls.origin, mail=MAIL))
        run.process("shibd", ["shibd", "-F", "-f", "-c", config, "-p", run.path("shibd.pid")]).start()
        wait_until(run.path("shibd.sock").exists, 60, run.tails)
        module = "LoadModule mod_shib /usr/lib/apache2/modules/mod_shib.so"
        cls.start_apache([], SHIBBOLETH_APACHE, module)

    def test_it_logs_in_and_out_and_is_logged_out(self):
        self.assertEqual(self.visit(f"{self.apache}/me").header("X-Seen"), self.email)
        self.assertEqual(self.visit(f"{self.apache}/Shibboleth.sso/Logout?return={self.apache}/bye").text, "bye")
        self.assert_exchanged("password", "Response", "LogoutResponse")
        self.assert_logged_out()
        self.assertIn("You have been logged out.</p>", self.visit("/logout", "POST").text)
        self.assert_exchanged("LogoutRequest")
        self.assert_logged_out()
