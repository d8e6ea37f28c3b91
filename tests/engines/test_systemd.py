"""The .deb under a real systemd. The package of the previous release is made from its own packaging files."""

import json
import os
import pathlib
import re
import shutil
import subprocess
import sys

from engine_scene import PUBLISH, ROOT, EngineTest, blocks, published
from harness import front
from harness.admin import Api
from harness.hosts import Booted
from harness.levels import newest_level
from harness.process import Run, run_tool, wait_until
from harness.testing import program
from previous import COMMIT, VERSION, needs_previous, previous_program

# It precedes every package of a later commit, also one that still has the release's number (0.6.0~git...).
OLD_PACKAGE = f"{VERSION}~0"
APT = "DEBIAN_FRONTEND=noninteractive apt-get -y -qq"
# Runs in a release's own tree. Its build folder is not at hand, so the lists of its libraries are left out.
MAKE_RELEASED_DEB = """
import pathlib, sys, types
from package import common, deb
version, program, out = sys.argv[1], pathlib.Path(sys.argv[2]), pathlib.Path(sys.argv[3])
deb.sbom = types.SimpleNamespace(license_texts=lambda _: "", write_sbom=lambda *_: None)
deb.library_dependencies = lambda *_: "libc6"
deb.run = lambda *words, **options: common.run(*("-Znone" if word == "-Zxz" else word for word in words), **options)
build = types.SimpleNamespace(architecture="amd64")
built = types.SimpleNamespace(path=program, build=build, is_portable=False, static=set(), dynamic=set())
deb.make_deb(built, common.Release(version, "0", 0, "Kith <kith@kith.invalid>", program), out, pathlib.Path("work"))
"""
# It responds as the other tests' wiki does.
SERVER = r"""
use IO::Socket::INET;
my $server = IO::Socket::INET->new(LocalAddr => "127.0.0.1:$ARGV[0]", Listen => 64, ReuseAddr => 1) or die $!;
while (my $client = $server->accept) {
    my $user = "";
    while (<$client>) { $user = $1 if /^remote-user: (\S+)/i; last if /^\r$/ }
    my $page = "wiki for $user";
    print $client "HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: ", length $page, "\r\n\r\n$page";
}
"""
INIT = "kith init --provider own --url http://localhost:8080 --app wiki.localhost=http://127.0.0.1:3000 --start"


class Systemd(EngineTest):
    """Each test has a new system."""

    def setUp(self):
        self.run_ = self.enterContext(Run())
        self.host = Booted(self.run_)
        self.host.lend([PUBLISH])
        self.addCleanup(self.host.close)
        self.host.start()
        super().setUp()
        self.sh = self.host.sh
        self.install = f"{APT} install {published('*_amd64.deb')}"
        (self.host.shared / "server.pl").write_text(SERVER)

    def serve(self, unit, port):
        self.sh(f"systemd-run --quiet --unit={unit} perl /shared/server.pl {port}")
        self.host.wait_for(f"curl -fsS 127.0.0.1:{port}")

    def state(self):
        return self.sh("systemctl show --value -p ActiveState -p UnitFileState kith").split()

    def level(self):
        return json.loads(self.sh("kith validate -o json"))["compatibility"]["level"]

    def test_a_first_installation_makes_secrets_the_level_and_a_node(self):
        self.sh(f"{self.install}; kith status")
        self.assertEqual((self.state(), self.level()), (["active", "enabled"], newest_level()))
        self.assertEqual(self.sh("stat -c '%U:%G %a' /etc/kith/secrets.yaml"), "root:kith 640\n")
        self.assertEqual(self.sh("dpkg-query -W -f '${Conffiles}' kith"), "")

    def test_a_login_lasts_through_a_reload_a_restart_a_reinstallation_and_a_crash(self):
        self.serve("wiki", 3000)
        self.sh(self.install)
        browser = self.accept(self.sh(f"{INIT} --stdio time=cat --invite ann; systemctl is-active kith-bridge"))
        for script in ("systemctl reload kith", "kith restart", f"{self.install} --reinstall"):
            with self.subTest(script), self.no_request_fails(browser):
                self.sh(script)
        self.assertEqual(self.sh("readlink /proc/$(systemctl show -P MainPID kith)/exe"), "/usr/bin/kith\n")
        self.sh("kill -9 $(systemctl show -P MainPID kith)")
        self.host.wait_for("[ $(systemctl show -P NRestarts kith) = 1 ]; kith health")
        self.assert_signed_in(browser)

    def test_a_backup_restores_a_node_that_has_lost_its_data(self):
        self.sh(f"{self.install}; kith admin auth-keys create name=early")
        self.sh("kith backup /opt/backup; systemctl stop kith; rm -r /var/lib/kith; systemctl start kith")
        self.assertNotIn("early", self.sh("kith admin auth-keys list"))
        self.assertIn("early", self.sh("kith restore /opt/backup; kith admin auth-keys list"))

    def test_the_pages_on_growing_and_on_ldap_hold_after_the_dashboard_has_added_an_app(self):
        other = Booted(self.run_)
        other.lend([PUBLISH])
        self.addCleanup(other.close)
        other.start()
        self.host.link(other, "192.0.2.1", "192.0.2.2")
        hosts = self.host, other
        for host in hosts:
            host.sh(self.install)
        self.sh(f"{INIT} --invite ann")
        key = re.search(r'master-key: "?([^"\n]+)', self.sh("cat /etc/kith/secrets.yaml"))[1]
        app = {"type": "proxy", "host": "crm.localhost", "upstream": "http://127.0.0.1:1", "everyone": True}
        Api(9900, key).call("POST", "/configuration/apps", app)

        keys = r"trustedProxies: [10.0.0.10]\n  drain: { delay: 1s }\n  idleTimeoutSeconds: 620"
        edits = f's/address: 127.0.0.1:8080/address: ":8080"/; s/# trustedProxies: .*/{keys}/'
        self.sh(f"sed -i '{edits}' /etc/kith/kith.yaml; kith restart")
        other.sh("kith join", self.sh("kith join-token 2>/dev/null"))
        for host in hosts:
            host.wait_for("kith members | grep '2 members, ready'")
            shown = json.loads(host.sh("kith config show -o json 2>/dev/null"))
            self.assertEqual((shown["http"]["idleTimeoutSeconds"], len(shown["apps"])), (620, 2))

        profile = front.certificate(self.run_, "127.0.0.1", "localhost")  # OpenLDAP takes localhost for the machine
        for host in hosts:
            for name, source in (("ldap.pem", "certFile"), ("ldap.key", "keyFile")):
                place = f"cd /etc/kith; cat >{name}; chgrp kith {name}; chmod 640 {name}"
                host.sh(place, pathlib.Path(profile[source]).read_text())
        self.sh("kith secrets set wiki.password", "correct-horse-battery")
        self.sh("cat >>/etc/kith/kith.yaml", blocks("docs/guides/ldap-provider.md", "yaml")[0])
        for host in hosts:
            host.sh("kith restart")
        search = blocks("docs/guides/ldap-provider.md", "sh")[0].replace("alice", "ann")
        search = search.replace("kith.example.com", "127.0.0.1").replace("-W", "-w correct-horse-battery")
        for host in hosts:
            with host.network():
                found = run_tool(["sh", "-c", search], env={"LDAPTLS_CACERT": profile["certFile"]})
            self.assertIn("dn: uid=ann,ou=users,dc=example,dc=com", found)

        def warnings():
            statuses = [json.loads(host.sh("kith status -o json 2>/dev/null")) for host in hosts]
            found = [warning for status in statuses for warning in status["warning_details"]]
            return [warning for warning in found if warning["code"] != "certificate_expiring"]  # it lasts two days

        wait_until(lambda: not warnings(), 30, lambda: str(warnings()), every=0.5)
        self.assertEqual(self.sh("cat /etc/kith/kith.yaml"), other.sh("cat /etc/kith/kith.yaml"))

    def test_the_unit_gives_up_on_a_bad_file_and_kith_start_starts_it_again(self):
        self.sh(self.install)
        hurry = "cat >/etc/systemd/system/kith.service.d/hurry.conf; systemctl daemon-reload"
        self.sh(hurry, "[Service]\nRestartSec=10ms\n")
        self.sh("echo 'bogus: 1' >> /etc/kith/kith.yaml; ! systemctl restart kith")
        self.host.wait_for("systemctl is-failed kith", 180)
        self.assertGreater(int(self.sh("systemctl show -P NRestarts kith")), 100)
        self.assertIn("bogus", self.sh("journalctl -u kith -p warning -o cat"))
        self.sh("sed -i '$d' /etc/kith/kith.yaml; kith start; kith health")

    def test_another_programs_port_stays_its_own(self):
        self.serve("shop", 8080)
        self.assertIn(
            "no node was started or enabled, since another program listens at the port 8080", self.sh(self.install)
        )
        self.assertEqual(self.state(), ["inactive", "disabled"])
        self.sh(f"systemctl stop shop; {self.install} --reinstall")
        self.assertEqual(self.state(), ["inactive", "disabled"])
        self.serve("shop", 8080)
        self.sh(INIT.replace(":8080", ":8081"))
        self.assertEqual(self.state(), ["active", "enabled"])

    def test_a_purge_removes_what_kith_wrote_and_nothing_else(self):
        self.sh(f"{self.install}; {INIT}; {INIT} --force --app ci.localhost=http://127.0.0.1:3001")
        self.sh(
            "mkdir -m 700 /root/first; cd /root/first; kith init .; sed -i 's/:8080/:8180/; s/:9900/:9800/' kith.yaml"
        )
        first = "-c /root/first/kith.yaml"
        self.sh(f"kith start {first}; kith join-token --address 127.0.0.1 {first} | kith join --force")
        self.assertRegex(self.sh("touch /etc/kith/own.pem; ls /etc/kith"), "(?s)before-join-.*kith.cluster.yaml")
        self.assertEqual(
            self.sh(f"kith stop {first} &>/dev/null; {APT} purge kith >/dev/null; ls -A /etc/kith"), "own.pem\n"
        )
        self.assertEqual(json.loads(self.sh(f"{self.install} &>/dev/null; kith members -o json"))["clusters"], [])

    def install_previous_release(self):
        old, tree = previous_program(), self.run_.dir / VERSION
        tree.mkdir()
        files = ["packaging", "tools/package", "CHANGELOG.md"]
        run_tool(["git", "-C", ROOT, "archive", "-o", tree / "files.tar", COMMIT, *files])
        run_tool(["tar", "-xf", tree / "files.tar", "-C", tree])
        making = [sys.executable, "-c", MAKE_RELEASED_DEB, OLD_PACKAGE, old, self.host.shared]
        subprocess.run(making, cwd=tree, env={**os.environ, "PYTHONPATH": "tools"}, check=True)
        # That program is as its build linked it, and the host has no mirror.
        (libraries := self.host.shared / "libraries").mkdir()
        for name, path in re.findall(r"(\S+) => (/\S+)", run_tool(["ldd", old])):
            if not re.match(r"lib(c|m|resolv)\.so", name):
                shutil.copy(path, libraries / name)
        self.sh(f"cp /shared/libraries/* /usr/local/lib; ldconfig 2>/dev/null; {APT} install /shared/kith_*.deb")

    def check_upgrade(self, edit):
        self.install_previous_release()
        # Only a first installation limits the starts, so an upgrade does not bring the removed file back.
        self.sh("rm /etc/systemd/system/kith.service.d/10-start-limit.conf; systemctl daemon-reload")
        self.sh(f"kith admin auth-keys create name=early; {edit}")
        files = "cd /etc/kith; ls -A; stat -c '%i %a %U %y' *; cat *"
        before, level = self.sh(files), self.level()
        self.assertIn("restarted, and up", self.sh(self.install))
        self.assertEqual((self.sh(files), self.level()), (before, level))
        self.assertEqual(self.sh("dpkg-query -W -f '${Status}' kith"), "install ok installed")
        self.assertNotIn("StartLimit", self.sh("systemctl cat kith"))
        self.assertEqual(self.sh("readlink /proc/$(systemctl show -P MainPID kith)/exe"), "/usr/bin/kith\n")
        self.assertIn(run_tool([program(), "version"]).split()[1], self.sh("kith version"))
        self.assertIn("early", self.sh("kith admin auth-keys list"))
        self.sh(f"{self.install} --reinstall; {APT} remove kith; {self.install}; kith health")
        self.assertEqual(self.sh(files), before)
        self.sh(f"{APT} purge kith; [ ! -e /etc/kith ]")

    @needs_previous
    def test_an_upgrade_leaves_an_edited_file_alone(self):
        self.check_upgrade("echo 'workers: 1' >> /etc/kith/kith.yaml; systemctl restart kith")

    @needs_previous
    def test_an_upgrade_leaves_a_file_alone_that_nobody_has_edited(self):
        self.check_upgrade("true")
