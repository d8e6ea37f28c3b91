"""A bind from another host needs TLS. It stands here since a host that is not loopback takes a namespace."""

from harness import front, ldap
from harness.cluster import PASSWORD, Cluster
from harness.ldap import BASE
from harness.netns import Lan
from harness.process import run_tool
from harness.testing import ProcessTest, program

ALICE = f"uid=alice,ou=users,{BASE}"


class InsecureBinds(ProcessTest):
    def test_a_password_from_another_host_is_checked_only_inside_tls_unless_allowed(self):
        lan = self.enterContext(Lan(["a", "app"]))
        port, profile = self.run_.ports.next(), front.certificate(self.run_, "ldap", "localhost")
        block = {"uri": f"ldap://{lan.address('a')}:{port}", "tls": "ldap", "baseDN": BASE, "connector": "local"}

        def customize(config, _node):
            config.update(tls={"ldap": profile}, ldapProvider=block)

        with lan.inside("app"):
            node = Cluster(self.run_, program(), "a", customize=customize, lan=lan).start().a
            plain, secured = ldap.Client(port, node.host), ldap.Client(port, node.host)
        self.addCleanup(plain.close)
        self.addCleanup(secured.close)
        self.assertEqual([plain.bind(ALICE, password) for password in (PASSWORD, "wrong")], [13, 13])
        self.assertEqual(secured.start_tls(front.context()), 0)
        self.assertEqual(secured.bind(ALICE, PASSWORD), 0)
        block["allowInsecureBinds"] = True
        node.write_config()
        run_tool([program(), "reload", "-c", node.config_file])
        self.assertEqual(plain.bind(ALICE, PASSWORD), 0)
