"""What `./dev package` made, in bare Debian systems. KITH_PACKAGES names the folder, by default build/packages."""

import hashlib
import json
import os
import pathlib
import re
import shutil
import subprocess
import time

from harness.levels import newest_level
from harness.process import Failure, run_tool, wait_until
from harness.roots import Root
from harness.testing import ProcessTest, program
from package.image import instruction

ROOT = pathlib.Path(__file__).resolve().parents[2]
PACKAGES = pathlib.Path(os.environ.get("KITH_PACKAGES") or ROOT / "build/packages")
NOBODY = "65534:65534"


def made(pattern):
    (path,) = PACKAGES.glob(pattern)
    return path


class Artifacts(ProcessTest):
    def test_both_packages_have_checksums_and_an_sbom(self):
        sums = dict(reversed(line.split()) for line in (PACKAGES / "SHA256SUMS").read_text().splitlines())
        self.assertEqual(set(sums), {path.name for path in PACKAGES.iterdir()} - {"SHA256SUMS"})
        for name, digest in sums.items():
            self.assertEqual(hashlib.sha256((PACKAGES / name).read_bytes()).hexdigest(), digest)
        for package, linkage in ((made("*.deb"), "dynamic"), (made("*.tar.gz"), "static")):
            sbom = json.loads(made(f"{package.name}.cdx.json").read_text())
            self.assertEqual(sbom["metadata"]["component"]["hashes"][0]["content"], sums[package.name])
            components = {component["name"]: component for component in sbom["components"]}
            (sqlite,) = [component for name, component in components.items() if "sqlite" in name]
            self.assertEqual(sqlite["properties"], [{"name": "kith:linkage", "value": linkage}])
            self.assertIn("react", components)

    def test_lintian_has_no_complaint(self):
        done = subprocess.run(["lintian", "--fail-on", "error,warning", made("*.deb")], capture_output=True, text=True)
        self.assertEqual((done.returncode, done.stdout), (0, ""), done.stderr)

    def unpacked(self):
        run_tool(["tar", "-xf", made("*.tar.gz"), "-C", self.run_.dir, "--strip-components=1"])
        return self.run_.dir / "bin/kith"

    def test_the_tarballs_program_is_stripped_and_needs_only_glibc_and_openssl(self):
        described = run_tool(["readelf", "--dynamic", "--sections", self.unpacked()])
        self.assertNotIn(".symtab", described)
        needed = {name for name in re.findall(r"\(NEEDED\).*\[(.*)\]", described) if not name.startswith("ld-linux")}
        self.assertLessEqual(needed, {"libc.so.6", "libm.so.6", "libssl.so.3", "libcrypto.so.3"})

    def test_a_first_node_is_ready_within_a_second_and_idles_in_40_mib(self):
        for name, kith in (("deb", program()), ("tarball", self.unpacked())):
            config, port = self.run_.dir / name / "kith.yaml", self.run_.ports.next()
            run_tool([kith, "init", config.parent])
            config.write_text(
                config.read_text().replace(":8080", f":{port}").replace(":9900", f":{self.run_.ports.next()}")
            )
            began = time.monotonic()
            node = self.run_.process(name, [kith, "run", "-c", config]).start()
            health = [kith, "health", "-c", config]
            wait_until(lambda: subprocess.run(health, capture_output=True).returncode == 0, 30, node.tail, 0.005)
            seconds = time.monotonic() - began
            time.sleep(3)
            mib = node.resident_bytes() / 2**20
            print(f"    {name}: ready after {seconds:.2f} s, {mib:.1f} MiB when idle")
            self.assertLess(seconds, 1)
            self.assertLessEqual(mib, 40)

    def test_cmake_installs_below_any_prefix(self):
        prefix = self.run_.dir / "opt"
        run_tool(["cmake", "--install", os.environ["KITH_BIN"], "--prefix", prefix])
        self.assertIn(f"ExecStart={prefix}/bin/kith run\n", (prefix / "lib/systemd/system/kith.service").read_text())
        self.assertTrue((prefix / "share/man/man1/kith.1").exists())
        demo = [prefix / "bin/kith", "demo", "--once", "--port", self.run_.ports.next()]
        self.assertIn("All checks passed", run_tool(demo, timeout=180))


class BareSystems(ProcessTest):
    def test_the_tarball_runs_the_demo_on_debian_13(self):
        root = Root(self.run_, 13)
        run_tool(["tar", "-xf", made("*.tar.gz"), "-C", root.path / "usr/local", "--strip-components=1"])
        self.assertIn("All checks passed", root.sh("kith demo --once", NOBODY))

    def test_the_images_commands_work_where_only_its_volumes_can_be_written(self):
        user, volumes = instruction("USER"), " ".join(json.loads(instruction("VOLUME")))
        root = Root(self.run_, 13)
        run_tool(["tar", "-xf", made("*.tar.gz"), "-C", root.path / "usr/local", "--strip-components=1"])
        root.sh(f"find / -xdev -type d -perm -o+w -exec chmod o-w {{}} +; mkdir -p {volumes}; chown {user} {volumes}")
        before = f"cd {instruction('WORKDIR')}; export KITH_MASTER_KEY={os.urandom(32).hex()}; exec "
        start = " ".join(json.loads(instruction("ENTRYPOINT")) + json.loads(instruction("CMD")))
        check = " ".join(json.loads(instruction("HEALTHCHECK").partition("CMD")[2]))
        node = self.run_.process("node", root.command(before + start, user)).start()
        health = root.command(before + check, user)
        wait_until(lambda: subprocess.run(health, capture_output=True).returncode == 0, 60, node.tail)
        self.assertEqual(node.stop(), 0)

    def next_version(self, deb, folder):
        """The same package with a higher version."""
        run_tool(["dpkg-deb", "--raw-extract", deb, self.run_.dir / "next"])
        control = self.run_.dir / "next/DEBIAN/control"
        control.write_text(re.sub(r"(?m)^Version: .*", r"\g<0>.1", control.read_text()))
        run_tool(["dpkg-deb", "-Znone", "--build", self.run_.dir / "next", folder / "next.deb"])

    def serve(self, root):
        """As the unit does it: as the user kith, with /run/kith."""
        root.sh("install -d -o kith -g kith /run/kith")
        node = self.run_.process("node", root.command("cd /var/lib/kith; exec kith run", "kith:kith")).start()

        def is_up():
            try:
                return root.sh("kith health")
            except Failure:
                return False

        wait_until(is_up, 60, node.tail)
        return node

    def level(self, root):
        return json.loads(root.sh("kith validate -o json"))["compatibility"]["level"]

    def test_the_deb_installs_upgrades_and_goes_on_debian_12(self):
        root = Root(self.run_, 12)
        shutil.copy(made("*.deb"), root.path / "tmp/first.deb")
        self.next_version(made("*.deb"), root.path / "tmp")
        root.sh("apt-get update -qq; apt-get install -y -qq --no-install-recommends /tmp/first.deb", offline=False)
        self.assertIn("All checks passed", root.sh("kith demo --once", NOBODY))
        self.assertEqual(root.sh("stat -c '%U:%G %a' /etc/kith/secrets.yaml"), "root:kith 640\n")
        self.assertTrue((root.path / "etc/systemd/system/multi-user.target.wants/kith.service").is_symlink())

        self.assertNotIn("compatibility", root.sh("cat /etc/kith/kith.yaml"))
        self.assertEqual(self.level(root), newest_level())
        # As if an earlier package had been the first. The upgrade must not write its own level.
        root.sh("echo 0.4 > /etc/kith/compatibility-level")

        node = self.serve(root)
        root.sh("kith admin auth-keys create name=before-the-upgrade; echo 'workers: 1' >> /etc/kith/kith.yaml")
        files = "cat /etc/kith/kith.yaml /etc/kith/secrets.yaml"
        before = root.sh(files)
        root.sh("dpkg -i /tmp/next.deb")
        self.assertEqual(root.sh(files), before)
        self.assertIn("restarted, and up\nkith ", root.sh("kith restart"))
        self.assertEqual(self.level(root), "0.4")
        self.assertIn("0.4 (set at the installation", root.sh("kith status || true"))
        self.assertNotIn("deleted", os.readlink(f"/proc/{node.pid}/exe"))
        self.assertIn("before-the-upgrade", root.sh("kith admin auth-keys list"))
        self.assertEqual(node.stop(), 0)

        root.sh("dpkg --remove kith; dpkg -i /tmp/next.deb")
        node = self.serve(root)
        self.assertIn("before-the-upgrade", root.sh("kith admin auth-keys list"))
        self.assertEqual(self.level(root), "0.4")
        node.stop()
        self.assertEqual(root.sh("dpkg --purge kith 2>&1 | grep -i warning || true"), "")
        self.assertEqual(root.sh("find / -xdev -iname '*kith*'"), "")
