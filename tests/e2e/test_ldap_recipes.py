"""Unix hosts as docs/guides/ldap-provider.md has them: getent and id through the real nslcd.

The host is a mount namespace with its own /run and /etc, so this machine's accounts stay as they are.
"""

import json
import subprocess
import textwrap
import unittest

from harness.cluster import password_hash
from harness.ldap import listens
from harness.process import Failure, wait_until
from harness.tiers import heavy
from recipe_scene import ROOT, RecipeTest, blocks, need, replaced
from scene import SECRET

PAGE = "ldap-provider.md"
PEERS = ROOT / "build" / "peers"
PEOPLE = {
    "alice": {"name": "Alice", "uidNumber": "20001", "groups": ["admins", "unnumbered"]},
    "bob": {"name": "Bob", "uidNumber": "20002", "gidNumber": "2001", "loginShell": "/bin/sh"},
    "carol": {"name": "Carol"},
}


@heavy("runs a recipe")
class Nslcd(RecipeTest):
    @classmethod
    def prepare(cls):
        need("unshare", "nsenter")
        daemon, module = PEERS / "nslcd/usr/sbin", next(PEERS.glob("libnss-ldapd/**/libnss_ldap.so.2"), None)
        if not daemon.exists() or not module:
            raise unittest.SkipTest("needs nslcd and libnss-ldapd, which ./dev test heavy unpacks")
        cls.use(daemon)
        cls.env["LD_LIBRARY_PATH"] = module.parent
        if subprocess.run(["unshare", "--mount", "true"], capture_output=True).returncode != 0:
            raise unittest.SkipTest("needs root, for a mount namespace")
        run, port = cls.run_, cls.run_.ports.next()
        cls.start_directory(port)
        changes = {"kith.example.com": f"kith.example.com:{port}", "PASSWORD": SECRET}
        changes["/etc/ssl/certs/ca-certificates.crt"] = cls.certificate["certFile"]
        run.path("etc").mkdir()
        run.path("etc/nslcd.conf", replaced(blocks("Unix hosts", "text", PAGE)[0], changes), 0o600)
        run.path("etc/nsswitch.conf", "passwd: files ldap\ngroup: files ldap\nhosts: files\n")
        run.path("etc/passwd", "root:x:0:0::/:/bin/sh\n")
        run.path("etc/group", "root:x:0:\n")
        run.path("etc/hosts", "127.0.0.1 localhost kith.example.com\n")
        script = f"mount --bind {run.path('etc')} /etc\nmount -t tmpfs none /run\nmkdir /run/nslcd\nexec nslcd --debug"
        cls.host = run.process("nslcd", cls.bare("unshare", "--mount", "sh", "-ec", script)).start()
        wait_until(lambda: "accepting connections" in cls.host.log_text(), 60, cls.host.tail)

    @classmethod
    def start_directory(cls, port):
        secret = password_hash("unused")
        users = [{"username": name, "passwordHash": secret, "claims": claims} for name, claims in PEOPLE.items()]
        around = {"version": "1", "http": {"address": f"127.0.0.1:{cls.kith_port}"}}
        around["connectors"] = [{"name": "staff", "type": "local", "enabled": True, "users": users}]
        addresses = {"0.0.0.0:389": f"127.0.0.1:{cls.run_.ports.next()}", "0.0.0.0:636": f"127.0.0.1:{port}"}
        files = {"ldap.pem": cls.certificate["certFile"], "ldap.key": cls.certificate["keyFile"]}
        config = "".join(f"{key}: {json.dumps(value)}\n" for key, value in around.items())
        config += replaced(blocks("LDAP provider and facade", "yaml", PAGE)[0], addresses | files)
        cls.secrets["wiki.password"] = SECRET
        cls.start_kith(config + textwrap.indent(blocks("Unix hosts", "yaml", PAGE)[0], "  "))
        wait_until(lambda: listens(port), 60, cls.kith.tail)

    def on_host(self, command):
        return self.shell(f"nsenter --target {self.host.pid} --mount {command}").splitlines()

    def test_getent_passwd_has_the_users_with_a_number(self):
        alice, bob = "alice:*:20001:2000:Alice:/home/alice:/bin/bash", "bob:*:20002:2001:Bob:/home/bob:/bin/sh"
        self.assertEqual(self.on_host("getent passwd")[1:], [alice, bob])
        self.assertEqual(self.on_host("getent passwd alice 20002"), [alice, bob])
        self.assertRaisesRegex(Failure, "exit status 2", self.on_host, "getent passwd carol")

    def test_getent_group_and_id_have_the_groups_with_a_number(self):
        self.assertEqual(self.on_host("getent group")[1:], ["admins:*:2001:alice", "users:*:2000:"])
        self.assertEqual(self.on_host("getent group admins 2000"), ["admins:*:2001:alice", "users:*:2000:"])
        self.assertEqual(self.on_host("id alice"), ["uid=20001(alice) gid=2000(users) groups=2000(users),2001(admins)"])
