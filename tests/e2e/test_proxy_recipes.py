"""The recipes for applications behind Kith (docs/applications), with the real programs."""

import base64
import json
import os
import random
import shlex
import urllib.parse

from harness import peers, websocket
from harness.cluster import PASSWORD
from harness.process import run_tool, wait_until
from harness.tiers import heavy
from recipe_scene import ROOT, RecipeTest, need, recipe, replaced
from scene import HERE, SECRET


class JupyterLab:
    """The tests of either way to it. `start_front` gets the address that it listens at."""

    @classmethod
    def prepare(cls):
        cls.use(peers.conda_package("jupyterlab=4.6.4"))
        port = cls.run_.ports.next()
        command = replaced(recipe("jupyterlab", "sh")[0], {"10.0.1.5": "127.0.0.1", "8888": port})
        quiet = ["--LabApp.extension_manager=readonly", "--LabApp.news_url=None"]
        cls.serve("jupyter", port, *shlex.split(command), *quiet, *["--allow-root"] * (os.geteuid() == 0))
        cls.start_front(f"127.0.0.1:{port}")

    def setUp(self):
        self.alice = self.visitor(f"https://{self.host}")
        self.assertIn("<title>JupyterLab</title>", self.sign_in(self.alice, "/lab").text)

    def call(self, method, path, body=None):
        headers = {"X-XSRFToken": self.alice.cookies.of(self.host)["_xsrf"], "Origin": self.alice.origin}
        answer = self.alice.request(method, path, json.dumps(body) if body else None, headers)
        self.assertLess(answer.status, 300, f"{answer} {answer.text[:300]}")
        return answer.json() if answer.body else None

    def talk(self, path):
        cookie = self.alice.cookies.header(self.host, path)
        talk = websocket.Client(self.front, self.host, path, cookie, [("Origin", self.alice.origin)], timeout=120)
        self.addCleanup(talk.close)
        self.assertEqual(talk.status, 101)
        return talk

    def test_a_kernel_computes(self):
        kernel = f"/api/kernels/{self.call('POST', '/api/kernels')['id']}"
        self.addCleanup(self.call, "DELETE", kernel)
        talk = self.talk(f"{kernel}/channels")
        header = {"msg_id": "1", "msg_type": "execute_request", "session": "s", "username": "", "version": "5.3"}
        content = {"code": "6 * 7", "silent": False}
        talk.send(json.dumps(dict(header=header, content=content, channel="shell", parent_header={}, metadata={})))
        while (message := json.loads(talk.receive()))["msg_type"] != "execute_result":
            pass
        self.assertEqual(message["content"]["data"], {"text/plain": "42"})

    def test_a_terminal_answers(self):
        name = self.call("POST", "/api/terminals")["name"]
        self.addCleanup(self.call, "DELETE", f"/api/terminals/{name}")
        talk, seen = self.talk(f"/terminals/websocket/{name}"), ""
        talk.send(json.dumps(["stdin", "echo sum=$((6 * 7))\r"]))
        while "sum=42" not in seen:
            seen += str(json.loads(talk.receive())[1])

    def test_a_large_file_and_odd_names_are_saved_and_opened(self):
        for name, size in (("large.txt", 2 << 20), ("My%20Report.txt", 1), ("a;b.txt", 2), ("top 10%ab.txt", 3)):
            path = "/api/contents/" + urllib.parse.quote(name)
            self.call("PUT", path, {"type": "file", "format": "text", "content": "x" * size})
            self.assertEqual(self.run_.path(f"home/{name}").stat().st_size, size, name)
            self.assertEqual(len(self.call("GET", path)["content"]), size, name)

    def test_a_stranger_gets_no_socket(self):
        talk = websocket.Client(self.front, self.host, "/api/events/subscribe", headers=[("Origin", self.alice.origin)])
        self.addCleanup(talk.close)
        self.assertEqual(talk.status, 401)


@heavy("JupyterLab comes from conda-forge")
class JupyterLabByProxy(JupyterLab, RecipeTest):
    host = "jupyter.example.com"

    @classmethod
    def start_front(cls, address):
        cls.start_site("jupyterlab", {"10.0.1.5:8888": address})

    def test_a_user_outside_the_group_is_denied(self):
        self.assertEqual(self.sign_in(self.visitor(self.alice.origin), "/lab", "bob").status, 403)


@heavy("JupyterLab comes from conda-forge")
class JupyterLabByForwardAuth(JupyterLab, RecipeTest):
    host = "app.example.test"

    @classmethod
    def start_front(cls, address):
        folder, kith = ROOT / "examples" / "forward-auth", {"127.0.0.1:8080": f"127.0.0.1:{cls.kith_port}"}
        changes = {**kith, "https://idp.example.test": f"http://127.0.0.1:{cls.idp_port}"}
        changes["type: forwardAuth,"] = "type: forwardAuth, ambiguousPaths: true,"
        config = replaced((folder / "kith.yaml").read_text(), changes)
        cls.secrets["client-secret"] = SECRET
        cls.start_idp(config)
        cls.start_kith(config)
        cls.start_nginx(replaced((folder / "nginx.conf").read_text(), {**kith, "127.0.0.1:8000": address}))


RABBITMQ = """\
listeners.tcp = none
management.tcp.ip = 127.0.0.1
management.tcp.port = {port}
distribution.listener.interface = 127.0.0.1
"""


@heavy("RabbitMQ comes from conda-forge")
class RabbitMq(RecipeTest):
    @classmethod
    def prepare(cls):
        run = cls.run_
        cls.use(peers.conda_package("rabbitmq-server=4.2.5"))
        port, names_port, peers_port = (run.ports.next() for _ in range(3))
        # Erlang would start this as a daemon, which outlives the test.
        cls.serve("epmd", names_port, "epmd", "-address", "127.0.0.1", "-port", names_port)
        settings = {
            "CONFIG_FILE": run.path("rabbitmq.conf", RABBITMQ.format(port=port)),
            "ENABLED_PLUGINS_FILE": run.path("plugins", "[rabbitmq_management]."),
            "MNESIA_BASE": run.path("rabbitmq"),
            "LOG_BASE": run.path("rabbitmq-logs"),
            "LOGS": "-",
            "NODENAME": "rabbit@localhost",
            "DIST_PORT": peers_port,
            "SERVER_ADDITIONAL_ERL_ARGS": "+S 1",
        }
        env = {f"RABBITMQ_{name}": value for name, value in settings.items()}
        server = cls.serve("rabbitmq", port, "rabbitmq-server", ERL_EPMD_PORT=names_port, **env)
        wait_until(lambda: "startup complete" in server.log_text(), 120, server.tail)
        cls.start_site("rabbitmq", {"10.0.1.6:15672": f"127.0.0.1:{port}"})

    def test_queues_with_odd_names_in_the_default_virtual_host_carry_messages(self):
        alice = self.visitor("https://rabbitmq.example.com")
        self.assertIn("RabbitMQ Management", self.sign_in(alice, "/").text)
        headers = {"Authorization": "Basic " + base64.b64encode(b"guest:guest").decode()}
        headers["Content-Type"] = "application/json"
        self.assertEqual(alice.get("/api/overview").status, 401, "RabbitMQ asks for its own login")
        self.assertEqual(self.visitor(alice.origin).get("/api/overview", headers=headers).status, 302)
        for name in ("orders", "a/b", "a;b", "10%ab"):
            queue = "/api/queues/%2F/" + urllib.parse.quote(name, safe="")
            self.assertEqual(alice.request("PUT", queue, '{"durable": true}', headers).status, 201, name)
            message = {"properties": {}, "routing_key": name, "payload": name, "payload_encoding": "string"}
            sent = alice.request("POST", "/api/exchanges/%2F/amq.default/publish", json.dumps(message), headers)
            self.assertEqual(sent.json(), {"routed": True})
            wanted = {"count": 1, "ackmode": "ack_requeue_false", "encoding": "auto"}
            taken = alice.request("POST", f"{queue}/get", json.dumps(wanted), headers).json()
            self.assertEqual([one["payload"] for one in taken], [name])


# What Gitea's installer would ask for, and nothing that reaches out.
GITEA = """\
I_AM_BEING_UNSAFE_RUNNING_AS_ROOT = true
WORK_PATH = {folder}
[database]
DB_TYPE = sqlite3
[security]
INSTALL_LOCK = true
[cron.update_checker]
ENABLED = false
[server]
OFFLINE_MODE = true
DISABLE_SSH = true
"""


@heavy("Gitea comes from conda-forge")
class Gitea(RecipeTest):
    origin = "https://git.example.com"

    @classmethod
    def prepare(cls):
        need("git", "chromium")
        cls.use(peers.conda_package("gitea=1.25.5"))
        port = cls.run_.ports.next()
        settings = replaced(recipe("gitea", "ini")[0], {"10.0.1.7": "127.0.0.1", "3000": port})
        cls.config = cls.run_.path("app.ini", GITEA.format(folder=cls.run_.path("home")) + settings)
        cls.server = cls.serve("gitea", port, "gitea", "web", "--config", cls.config)
        cls.start_site("gitea", {"10.0.1.7:3000": f"127.0.0.1:{port}"})

    def test_the_next_person_at_a_browser_gets_an_account_of_their_own_in_chromium(self):
        logouts = self.logouts_at_provider()
        told = json.loads(run_tool(["node", HERE / "gitea.js", self.port, PASSWORD], timeout=400))
        self.assertEqual(told, {"first": "alice", "second": "carol", "problems": []})
        self.assertEqual(self.logouts_at_provider(), logouts + 1)
        self.assertIn("POST /user/logout", self.server.log_text())

    def test_git_pushes_and_clones_with_a_token_of_gitea_and_not_without(self):
        bob = self.visitor(self.origin)
        self.assertEqual(self.sign_in(bob, "/user/settings", "bob").status, 200)
        make = f"gitea --config {self.config} admin user generate-access-token --raw -u bob --scopes all"
        token = self.shell(make).split()[-1]
        headers = {"Authorization": f"token {token}", "Content-Type": "application/json"}
        made = bob.request("POST", "/api/v1/user/repos", '{"name": "notes", "private": true}', headers)
        self.assertEqual(made.status, 201, made.text)

        work, name, content = self.run_.path("work"), "a;b 10%ab.bin", random.randbytes(5 << 20)
        work.mkdir()
        (work / name).write_bytes(content)
        url = f"https://bob:{token}@localhost:{self.port}/bob/notes.git"
        self.shell(
            f"""cd {work}
            git config --global user.name bob && git config --global user.email bob@example.test
            git config --global http.extraHeader 'Host: git.example.com'
            git config --global http.sslCAInfo "$SSL_CERT_FILE"
            git init -q -b main && git add . && git commit -q -m first && git push -q {url} main
            git clone -q {url} ../clone"""
        )
        self.assertEqual((self.run_.path("clone") / name).read_bytes(), content)
        # Gitea's pages learn of a first push from a queue, and answer 404 until then.
        wait_until(lambda: not bob.get("/api/v1/repos/bob/notes", headers=headers).json()["empty"], 30, "the push")
        self.assertEqual(bob.get("/bob/notes/raw/branch/main/" + urllib.parse.quote(name)).body, content)
        claimed = {"X-WEBAUTH-USER": "bob"}
        refs = self.visitor(self.origin).get("/bob/notes.git/info/refs?service=git-upload-pack", headers=claimed)
        self.assertEqual(refs.status, 401)
