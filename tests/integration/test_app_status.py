"""kith status and kith debug."""

import json
import subprocess
import tarfile

from harness import front
from harness.process import wait_until
from harness.testing import ProcessTest, program


class Status(ProcessTest):
    def kith(self, node, *words):
        command = [program(), *words, "-c", node.config_file]
        return subprocess.run(command, capture_output=True, text=True, timeout=60, cwd=self.run_.dir)

    def test_status_sums_a_node_up_and_says_what_needs_attention(self):
        made = self.make_cluster(names=("a", "b")).start()
        self.login(made)
        wait_until(lambda: "Nothing needs attention." in self.kith(made.a, "status").stdout, 30, "all is well", 0.2)
        done = self.kith(made.a, "status")
        self.assertEqual(done.returncode, 0)
        self.assertRegex(
            done.stdout, r"(?s)^a is up \(kith \d.*apps +app\n.*cluster +main: 2 members, ready.*sessions +1\n"
        )

        made.b.kill()
        good = made.a.config_file.read_text()
        made.a.config_file.write_text(good.replace('"routePatterns"', '"routPatterns"'))
        self.assertEqual(self.kith(made.a, "reload").returncode, 1)

        def warnings():
            return "\n".join(json.loads(self.kith(made.a, "status", "-o", "json").stdout)["warnings"])

        wait_until(lambda: "cluster main: b is not a member" in warnings(), 30, warnings, 0.2)
        self.assertIn("the last reload was refused", warnings())
        gone = self.kith(made.b, "status")
        self.assertEqual((gone.returncode, gone.stdout), (1, ""))
        self.assertIn("no node is running there", gone.stderr)

    def test_the_debug_bundle_has_the_node_and_none_of_its_secrets(self):
        profile = front.certificate(self.run_, "spare", "localhost")

        def customize(config, _):
            config["version"] = "<label>"
            config["tls"] = {"spare": dict(profile)}
            config["node"] = {"zone": "zone-one"}
            config["apps"][0]["headers"].append({"name": "Authorization", "value": "Bearer hush-written"})
            config["apps"][0]["errorPage"] = "https://example.test/sorry?key=hush-in-a-query"
            config["apps"][0]["unauthorizedPage"] = "https://example.test/{{ env.PLACE }}"

        made = self.make_cluster(names=("a",), customize=customize, secrets={"label": "hush-provided"})
        made.a.process.env["PLACE"] = "hush-variable"
        browser = self.login(made.start())
        done = self.kith(made.a, "debug")
        self.assertEqual(done.returncode, 0, done.stderr)
        bundle = self.run_.dir / done.stdout.strip()
        self.assertEqual(bundle.stat().st_mode & 0o777, 0o600)
        with tarfile.open(bundle) as tar:
            files = {one.name.split("/")[1]: tar.extractfile(one).read().decode() for one in tar}
        self.assertEqual(json.loads(files["status.json"])["node"], "a")
        self.assertEqual(json.loads(files["members.json"])["clusters"][0]["name"], "main")
        self.assertIn("kith_sessions 1", files["metrics.txt"])
        self.assertIn("Max open files", files["system.txt"])
        self.assertIn("\nPLACE\n", files["system.txt"])
        for kept in (made.upstream, "zone-one", "https://example.test/sorry?***"):
            self.assertIn(kept, files["config.yaml"])
        everything = "\n".join(files.values())
        cookie = browser.cookies.header("localhost", "/").split("=")[1][:30]
        for secret in ("hush", made.secrets["mesh-psk"], "$scrypt$", "PRIVATE KEY", cookie):
            self.assertNotIn(secret, everything)
        again = self.kith(made.a, "debug", "--out", bundle)
        self.assertEqual(again.returncode, 1, "a file that exists is left alone")
