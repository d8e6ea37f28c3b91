"""The SAML connector in Chromium, with samlp and SimpleSAMLphp: three nodes behind NGINX, round robin.

Kith is at a *.localhost name, where its cookies have their default attributes, and the providers are at 127.0.0.1,
which is another site.
"""

import json
import pathlib
import socket
import unittest

from harness import balancer, saml
from harness.cluster import Cluster
from harness.process import Run, run_tool, wait_until
from harness.testing import program
from harness.upstream import Upstream

PEERS = pathlib.Path(__file__).parent / "saml"
SIMPLESAMLPHP = "/usr/share/simplesamlphp"


def is_listening(port):
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


def php_file(path, variable, value):
    text = json.dumps(value).replace("\\", "\\\\").replace("'", "\\'")
    path.write_text(f"<?php\n${variable} = json_decode('{text}', true);\n")


def simplesamlphp(run, port, key, kith_metadata_file):
    """It knows Kith from Kith's own metadata, signs all and encrypts assertions."""
    folder, origin = run.path("php"), f"http://127.0.0.1:{port}"
    folder.mkdir()
    config = {
        "baseurlpath": f"{origin}/",
        "certdir": str(run.dir),
        "tempdir": str(folder),
        "metadatadir": str(folder),
        "secretsalt": "a salt for tests",
        "timezone": "UTC",
        "admin.checkforupdates": False,
        "logging.handler": "errorlog",
        "enable.saml20-idp": True,
        "module.enable": {"exampleauth": True, "core": True, "saml": True},
        "session.phpsession.savepath": str(folder),
        "session.cookie.secure": False,
        "store.type": "phpsession",
        "trusted.url.domains": [f"127.0.0.1:{port}"],
        "metadata.sources": [{"type": "flatfile"}, {"type": "xml", "file": str(kith_metadata_file)}],
    }
    user = {"mail": ["bea@php.test"]}
    hosted = {"host": "__DEFAULT__", "privatekey": key.key_file.name, "certificate": key.file.name, "auth": "users"}
    hosted.update({"sign.logout": True, "validate.logout": True, "validate.authnrequest": True})
    php_file(folder / "config.php", "config", config)
    php_file(folder / "authsources.php", "config", {"users": {0: "exampleauth:UserPass", "bea:secret": user}})
    php_file(folder / "saml20-idp-hosted.php", "metadata", {"urn:php": {**hosted, "assertion.encryption": True}})
    command = [
        "php",
        "-d",
        "error_reporting=E_ALL&~E_DEPRECATED",
        "-S",
        f"127.0.0.1:{port}",
        "-t",
        f"{SIMPLESAMLPHP}/www",
    ]
    return run.process("php", command, env={"SIMPLESAMLPHP_CONFIG_DIR": str(folder)}).start()


class InChromium(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.run_ = run = Run().__enter__()
        cls.addClassCleanup(run.close)
        port, samlp_port, php_port = (run.ports.next() for _ in range(3))
        origin, samlp, php = (
            f"http://kith.localhost:{port}",
            f"http://127.0.0.1:{samlp_port}",
            f"http://127.0.0.1:{php_port}",
        )
        upstream = Upstream(run.ports.next())
        cls.addClassCleanup(upstream.close)
        idp_key, own_key = saml.KeyPair(run, "idp"), saml.KeyPair(run, "kith")
        files = [idp_key.key_file, idp_key.file, origin, own_key.file]
        run.process("samlp", ["node", PEERS / "identity_provider.js", samlp_port, *files]).start()

        def connector(name, metadata_url, **more):
            keys = {"samlSPCertPath": str(own_key.file), "samlSPKeyPath": str(own_key.key_file)}
            urls = {"samlMetadataURL": metadata_url, "samlConsumerServiceURL": f"{origin}/{name}/acs"}
            unsolicited = {"samlIDPInitiatedLogin": {"enabled": True}}
            return {
                "name": name,
                "type": "saml",
                "samlEntityID": f"urn:kith:{name}",
                **keys,
                **urls,
                **unsolicited,
                **more,
            }

        def app(name):
            policy = {"location": "/", "authentication": {"idps": [name]}, "authorization": {"allowAll": True}}
            basics = {"name": name, "type": "proxy", "routePatterns": [f"/echo/{name}"], "upstream": upstream.url}
            return {**basics, "headers": [{"name": "X-Email", "value": "{{ %s.email }}" % name}], "policies": [policy]}

        def customize(config, _node):
            del config["session"]["cookie"]
            config["apps"] = [app("samlp"), app("php")]

        connectors = [
            connector("samlp", f"{samlp}/metadata"),
            connector("php", f"{php}/saml2/idp/metadata.php", samlLogoutCallbackURL=f"{origin}/php/slo"),
        ]
        cluster = Cluster(run, program(), origin=origin, connectors=connectors, customize=customize).start()
        balancer.nginx(run, port, cluster.nodes)
        own_metadata = saml.RoundRobinBrowser(origin, [cluster.a.address])
        simplesamlphp(run, php_port, idp_key, run.path("kith.xml", own_metadata.get("/.kith/saml/php/metadata").text))
        own_metadata.close()
        wait_until(lambda: is_listening(samlp_port) and is_listening(php_port), 60, run.tails)
        cls.seen = json.loads(run_tool(["node", PEERS / "browser.js", origin, samlp, php], timeout=300))

    def assert_saw(self, scenario, **expected):
        self.assertEqual(self.seen[scenario], expected, f"{self.seen[scenario].get('failed')}\n{self.run_.tails(8)}")

    def test_samlp_logs_in_on_request_and_unasked(self):
        self.assert_saw("samlp", target="/echo/samlp?q=1", email="ann@samlp.test")
        self.assert_saw("samlpTile", target="/echo/samlp/tile", email="ann@samlp.test")

    def test_simplesamlphp_logs_in_and_out_on_request(self):
        self.assert_saw("php", target="/echo/php?q=1", email="bea@php.test", heading="Logged out", endedAtBoth=True)

    def test_simplesamlphp_begins_a_login_and_a_logout(self):
        self.assert_saw("phpBegins", target="/echo/php/tile", email="bea@php.test", returned=True, endedAtBoth=True)
