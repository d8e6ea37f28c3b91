"""What the documentation shows works as it is shown."""
import pathlib
import re
import shutil
import subprocess
import tempfile
import unittest

from harness.cluster import new_psk, password_hash
from harness.testing import program

ROOT = pathlib.Path(__file__).resolve().parents[2]
WHOLE_CONFIGURATION = re.compile(r"```yaml\n((?:version|compatibility):.*?)```", re.S)


class Documentation(unittest.TestCase):
    def validate(self, path):
        text = path.read_text()
        env = {"PATH": "/usr/bin:/bin", "KITH_SECRET_PROVIDER": "env://", "NODE_IP": "10.0.0.1", "SITE": "1"}
        env["OPENAI_API_KEY"] = env["ANTHROPIC_API_KEY"] = "sk-of-this-test"
        env["N"] = "1"
        for variable in re.findall(r"{{ *env\.(DEMO_\w+) *}}", text):
            env[variable] = "/tmp/none.key" if variable.endswith("KEY") else str(20000 + len(env))
        for secret in re.findall(r"<([\w.-]+)>", text):
            value = new_psk() if "psk" in secret else password_hash("x") if secret.startswith("demo.") else "secret"
            if secret.startswith("saml."):
                value = (ROOT / "tests" / "config" / "tls" / secret.replace("saml", "front")).read_text()
            env["KITH_SECRET_" + re.sub(r"\W", "_", secret).upper()] = value
        for cert, key in re.findall(r"certFile: ([\w.-]+), keyFile: ([\w.-]+)", text):  # relative to the file
            subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1",
                            "-nodes", "-subj", "/CN=localhost", "-keyout", path.parent / key, "-out", path.parent / cert],
                           check=True, capture_output=True)
        done = subprocess.run([program(), "validate", "-c", path], env=env, capture_output=True, text=True, timeout=30)
        self.assertEqual(done.returncode, 0, f"{path}\n{done.stdout}{done.stderr}")
        return done.stdout

    def test_every_example_configuration_is_valid(self):
        paths = sorted((ROOT / "examples").glob("**/*.yaml"))
        self.assertGreaterEqual(len(paths), 2)
        warnings = [line for path in paths for line in self.validate(path).splitlines() if ": warning: " in line]
        self.assertFalse(warnings, "\n".join(warnings))

    def test_every_whole_configuration_in_the_documentation_is_valid(self):
        found = 0
        with tempfile.TemporaryDirectory() as folder:
            for name in ("front.crt", "front.key"):  # files that the pages name
                shutil.copy(ROOT / "tests" / "config" / "tls" / name, folder)
            (pathlib.Path(folder) / "front.key").chmod(0o600)
            for page in [ROOT / "README.md", *sorted((ROOT / "docs").glob("**/*.md"))]:
                for number, block in enumerate(WHOLE_CONFIGURATION.findall(page.read_text())):
                    path = pathlib.Path(folder) / f"{page.stem}-{number}.yaml"
                    path.write_text(block)
                    self.validate(path)
                    found += 1
        self.assertGreaterEqual(found, 1)

    def test_the_block_of_every_application_is_valid_in_the_shared_configuration(self):
        pages = ROOT / "docs" / "applications"
        shared = WHOLE_CONFIGURATION.search((pages / "README.md").read_text())[1]
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        without_block = []
        for page in sorted(pages.glob("*.md")):
            if block := re.search(r"```yaml\n(  - .*?)```", page.read_text(), re.S):
                path = folder / f"{page.stem}.yaml"
                path.write_text(shared + block[1])
                self.validate(path)
            else:
                without_block.append(page.stem)
        self.assertEqual(without_block, ["README", "jellyfin"])

    def test_the_steps_of_the_readme_work_as_they_are_written(self):
        page = (ROOT / "README.md").read_text()
        steps = re.search(r"```sh\n(kith init.*?)```", page, re.S).group(1)
        self.assertIn("kith run", steps)
        steps = steps.replace("kith run", "kith validate")
        with tempfile.TemporaryDirectory() as folder:
            env = {"PATH": f"{program().parent.resolve()}:/usr/bin:/bin"}
            done = subprocess.run(["sh", "-e", "-c", steps], cwd=folder, env=env, input="from the provider\n",
                                  capture_output=True, text=True, timeout=30)
            self.assertEqual(done.returncode, 0, done.stderr)
            written = (pathlib.Path(folder) / "kith.yaml").read_text()
        self.assertTrue(done.stdout.endswith("\nconfiguration is valid\n"), done.stdout)
        lines = [line.partition("#")[0].rstrip() for line in written.splitlines()]
        self.assertEqual([line for line in lines if line], WHOLE_CONFIGURATION.search(page).group(1).splitlines())

    def test_links_between_pages_lead_somewhere(self):
        for page in [*ROOT.glob("*.md"), *(ROOT / "docs").glob("**/*.md")]:
            for target in re.findall(r"\]\((?!https?:|#|mailto:)([^)#]+)", page.read_text()):
                self.assertTrue((page.parent / target).exists(), f"{page.relative_to(ROOT)}: {target}")
