"""The five steps of docs/start/login.md for a company of forty, with Chromium (journey_company.js), Caddy, aiosmtpd
and Gitea. Gitea takes Grafana's place, since conda-forge has it."""

import collections
import json
import re
import shlex
import socket
import uuid

from harness import balancer, oidc, peers
from harness.browser import Browser
from harness.cluster import PASSWORD
from harness.factors import totp
from harness.ldap import listens
from harness.mail import ACCOUNT, MAIL_PASSWORD, MailServer, link_in
from harness.process import run_tool, wait_until
from harness.tiers import heavy
from recipe_scene import ISSUER, RecipeTest, need, recipe, replaced
from test_account_browser import run_script
from test_proxy_recipes import GITEA
from test_users_import import SEED, apps, identifiers, users_file
from tutorial import ROOT, TutorialTest

GITEA_CALLBACK = re.search(r"git\.example\.com(/[^]]+)", recipe("gitea", "yaml")[1])[1]
GITEA_BY_OPENID = """\
ROOT_URL = http://localhost:{port}/
HTTP_ADDR = 127.0.0.1
HTTP_PORT = {port}
"""


@heavy("Gitea comes from conda-forge")
class Company(TutorialTest):
    def start_gitea(self, port, values, subject):
        """It knows Bob from the former provider, by his subject and under another name."""
        home = self.run_.path("gitea-home")
        home.mkdir()
        settings = GITEA_BY_OPENID.format(port=port) + recipe("gitea", "ini")[1]
        config = self.run_.path("app.ini", GITEA.format(folder=home) + settings)
        gitea = ["env", "-i", "PATH=/usr/bin:/bin", f"HOME={home}", self.gitea, "--config", config]
        run_tool([*gitea, "migrate"], timeout=300)
        given = {
            "SECRET": values["Client secret"],
            f"{ISSUER}/.well-known/openid-configuration": values["Discovery URL"],
        }
        command = replaced(recipe("gitea", "sh")[0], {"\\\n": "", **given})
        run_tool([*gitea, *shlex.split(command)[1:]], timeout=300)
        owner = ["--username", "owner", "--password", PASSWORD, "--email", "owner@example.test", "--admin"]
        run_tool([*gitea, "admin", "user", "create", *owner], timeout=300)
        server = self.run_.process("gitea", [*gitea, "web"], cwd=home).start()
        self.addCleanup(RecipeTest.end, server)
        wait_until(lambda: listens(port), 240, server.tail, every=0.2)
        client = Browser(f"http://localhost:{port}", timeout=120)
        self.addCleanup(client.close)
        bob = {"username": "bob-of-old", "email": "old@example.test", "source_id": 1, "login_name": subject}
        headers = {"Authorization": oidc.basic("owner", PASSWORD), "Content-Type": "application/json"}
        made = client.request("POST", "/api/v1/admin/users", json.dumps(bob | {"must_change_password": False}), headers)
        self.assertEqual(made.status, 201, made.text)

    def test_forty_people_move_in_and_keep_their_passwords_codes_and_subjects(self):
        if [name for _, name in socket.if_nameindex()] != ["lo"]:
            self.skipTest("needs a network namespace with loopback alone")
        need("git", "chromium", "caddy")
        self.gitea = peers.conda_package("gitea=1.25.5") / "gitea"
        smtp, upstream = MailServer(self.run_).start(), self.make_upstream().url
        self.addCleanup(smtp.stop)
        ports = collections.defaultdict(self.run_.ports.next)
        mail_flags = f"--smtp localhost:{smtp.port} --smtp-user {ACCOUNT}"
        text = replaced(
            (ROOT / "docs/start/login.md").read_text(),
            {
                "grafana=": "gitea=",
                "/login/generic_oauth": f"{GITEA_CALLBACK} {mail_flags}",
                "import -": "import users_database.yml identifiers.yml totp.yml -",
                "http://127.0.0.1:8000": upstream,
            },
        )
        text = re.sub(r":(808[01]|3000)\b", lambda found: f":{ports[found[1]]}", text)
        init, move_in = re.findall(r"```sh\n(.*?)```", text, re.S)
        self.take_usual_ports()
        folder = self.enter_empty_folder()
        self.type(f'export KITH_SMTP_PASSWORD="{MAIL_PASSWORD}" SSL_CERT_FILE={smtp.profile["certFile"]}\n')
        subjects = {name: str(uuid.uuid4()) for name in ["bob", "carol", *(f"user{n}" for n in range(37))]}
        (folder / "users_database.yml").write_text(users_file(*subjects, more="    groups: [staff]\n"))
        (folder / "identifiers.yml").write_text(identifiers(**subjects))
        (folder / "totp.yml").write_text(apps("bob"))

        values = dict(re.findall(r"(?m)^  (\w+(?: \w+)?)  +(.*)$", self.type(init)))
        self.assertIn("new users 40, authenticator apps 1", self.type(move_in))
        balancer.caddy_with(self.run_, ports["8081"], re.search(r"```text\n(.*?)```", text, re.S)[1])
        self.start_gitea(ports["3000"], values, subjects["bob"])

        actions = {
            "link": lambda name: link_in(smtp.wait_for(f"{name}@example.test")),
            "code": lambda: totp(SEED),
            "upstream": lambda: upstream,
        }
        run_script(self, ["journey_company.js", PASSWORD, *re.findall(r"\| <(.*?)> \|", text)], actions)
        self.assertEqual(smtp.wait_for("bob@example.test")["Subject"], "localhost: New second factor")
        self.assertEqual(smtp.wait_for("carol@example.test", 2)["Subject"], "localhost: New password")
        self.assertNotIn("warning", self.type("kith validate 2>&1\n"))
        self.assertIn("Nothing needs attention.", self.type("kith status\n"))
