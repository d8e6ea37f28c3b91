"""Nodes whose files `kith init` and `kith join` of a release since 0.5.0 have written, and their clients.

The ports in kith.yaml become variables before the first start, because a stored revision cannot be edited afterwards.
"""

import json
import pathlib
import re
import shutil
import subprocess

import scene_0_5_0
from harness import journey_files, mcp, oidc
from harness.admin import Api
from harness.cluster import PASSWORD
from harness.factors import FactorBrowser
from harness.mcp_server import MODERN
from harness.model_gateway import simple_request
from harness.process import Failure, inherited_environment, run_tool, wait_until
from harness.testing import seen_headers
from scene_0_2_0 import OPENED_AT, ORIGIN, RECORDED_AT
from scene_0_4_0 import Roster
from use_0_2_0 import reports

CLUSTER_FILE = "kith.cluster.yaml"
PORT = re.compile(r"(?:(?<=127\.0\.0\.1:)|(?<=localhost:)|(?<=/tcp/))\d{5}\b")
HOSTS = {name: f"http://{name}.localhost:8080" for name in ("wiki", "ci", "chat", "shop", "files", "edited", "stored")}


def leaves(value, at=""):
    """Lists a JSON value as lines of a path and what stands there."""
    if not isinstance(value, (dict, list)):
        return [f"{at[1:]} = {value}"]
    items = value.items() if isinstance(value, dict) else enumerate(value)
    return [line for name, item in items for line in leaves(item, f"{at}.{name}")]


def held_by(browser):
    """Returns a browser's cookies by host."""
    hosts = ["localhost", *(f"{name}.localhost" for name in HOSTS)]
    return {host: cookies for host in hosts if (cookies := browser.cookies.of(host))}


class Site(Roster, journey_files.JourneyNode):
    """A node of a journey. Its program is a link, so that a hot restart can change it."""

    def __init__(self, scene, program, name):
        super().__init__(scene.run, scene.run.path(f"kith-{name}"), name)
        self.scene, self.origin = scene, ORIGIN
        self.process.argv[2:] = []
        self.process.env = {
            **scene.clock.environment,
            **scene.environment,
            "HTTP_PORT": str(self.http_port),
            "ADMIN_PORT": str(self.admin_port),
            "KITH_NODE_NAME": name,
            "KITH_CONFIG": "kith.yaml",
        }
        self.folder.mkdir(mode=0o700)
        self.install(program)

    def install(self, program):
        incoming = self.run.path("incoming")
        incoming.symlink_to(program.resolve())
        incoming.replace(self.kith)
        return self

    def upgrade(self, program):
        """Restarts the running node with that program, and leaves edits of its file unapplied, as a package does."""
        self.install(program).command("restart", "--no-edits")
        assert pathlib.Path(f"/proc/{self.process.pid}/exe").readlink() == program.resolve()
        wait_until(self.is_up, 60, self.process.tail)

    def command(self, *words, typed=""):
        """Returns the output of a command that has to succeed."""
        options = {"input": typed, "capture_output": True, "text": True, "timeout": 120, "cwd": self.folder}
        done = subprocess.run([self.kith, *words], env=inherited_environment() | self.process.env, **options)
        if done.returncode != 0:
            raise Failure(f"`{' '.join(words)}` ended with {done.returncode}: {done.stdout}{done.stderr}")
        return done.stdout

    ask = command

    @property
    def admin(self):
        return self.api

    def init(self, *flags, secret=journey_files.CLIENT_SECRET, apps=()):
        self.command("init", ".", "--url", ORIGIN, *flags, typed=secret + "\n")
        return self.add_apps(apps)

    def add_apps(self, apps):
        """Appends them to the file as a user would, and puts variables in place of its ports."""
        text = self.config_file.read_text()
        text += "apps:\n" * (bool(apps) and "\napps:" not in text) + "".join(f"  - {json.dumps(one)}\n" for one in apps)
        usual = {"8080": "HTTP_PORT", "9900": "ADMIN_PORT", "8811": "BRIDGE_PORT"}
        for port, variable in (usual | {port: name for name, port in self.scene.environment.items()}).items():
            text = text.replace(f"127.0.0.1:{port}", "127.0.0.1:{{ env.%s }}" % variable)
        self.config_file.write_text(text)
        return self

    def join(self, member):
        """Runs `kith join` with a token of that running node."""
        address = f"127.0.0.1:{self.run.ports.next(2 * journey_files.MOST_NODES)}"
        token = member.command(
            "join-token", *([] if (member.folder / CLUSTER_FILE).exists() else ["--address", address])
        )
        self.command("join", ".", "--no-start", typed=token)
        return self.read_ports()

    def take_files(self, source, ports):
        """Copies a recorded folder. `ports` has this run's port for each recorded one, and gets those that it lacks."""
        shutil.copytree(source, self.folder, dirs_exist_ok=True)
        for path in [self.folder, *self.folder.rglob("*")]:
            path.chmod(0o700 if path.is_dir() else 0o600)
        if (file := self.folder / CLUSTER_FILE).exists():
            file.write_text(
                PORT.sub(lambda old: ports.setdefault(old[0], str(self.run.ports.next())), file.read_text())
            )
            self.read_ports()
        return self

    def read_ports(self):
        shown = json.loads(self.command("config", "show", "-o", "json"))
        self.http_port, self.admin_port = (int(shown[one]["address"].rpartition(":")[2]) for one in ("http", "admin"))
        return self

    def settings(self):
        return [PORT.sub("PORT", line) for line in leaves(json.loads(self.command("config", "show", "-o", "json")))]

    def warnings(self):
        return [one["code"] for one in self.status()["warning_details"]]

    def browser(self, cookies=None):
        """Makes a browser for all hosts, with the cookies that held_by() has returned."""
        browser = super().browser()
        self.scene.callback(browser.close)
        for origin in HOSTS.values():
            browser.route(self.address, origin)
        for host, jar in (cookies or {}).items():
            for name, value in jar.items():
                browser.cookies.put(host, name, value)
        return browser

    def factor_browser(self):
        browser = FactorBrowser(ORIGIN, [self.address])
        self.scene.callback(browser.close)
        return browser

    def login(self, user, *apps, **fields):
        """Returns a browser that has tried to sign in and to open each of the apps."""
        browser = self.browser()
        for app in apps:
            page = browser.open(HOSTS[app] + "/echo")
            if oidc.asks_password(page):
                browser.submit(page, username=user, password=PASSWORD, **fields)
        return browser

    def told(self, cookies, app):
        """Returns Kith's headers for the app, or None. No redirect is followed, so no other host's session can help."""
        page = self.browser(cookies).get(HOSTS[app] + "/echo")
        if page.status != 200:
            return {302: None, 403: None}[page.status]
        headers = page.headers if f"{app}.localhost" == journey_files.ASKING_HOST else seen_headers(page).items()
        return {name.lower(): value for name, value in headers if re.match("remote-|x-kith-token", name, re.I)}

    def who(self, user, app):
        """Returns the name that the app is told after a login, or None."""
        return (self.told(held_by(self.login(user, app)), app) or {}).get("remote-user")

    def import_users(self, *files):
        names = [str(self.run.path(f"import-{number}", text)) for number, text in enumerate(files)]
        self.command("users", "import", *names)

    def client(self, client_id, secret=None):
        return oidc.RelyingParty(self.scene, client_id, secret, self)

    def secret(self, name):
        return re.findall(rf'{re.escape(name)}: "(.+?)"', (self.folder / "secrets.yaml").read_text())[0]

    def call(self, key, model="lab/small"):
        """Returns the status of a call to a model."""
        return Api(self.http_port, key).send("POST", "//v1/chat/completions", simple_request("chat", model)).status

    def tools(self, token):
        return mcp.Client([self], token, MODERN).tools()

    def tool(self, token, name, **arguments):
        return mcp.Client([self], token, MODERN).text(name, **arguments)


class Journey(scene_0_5_0.Scene):
    """The peers and the nodes of one journey. A subclass has `fixture`, set_up() and use()."""

    names, recorded_at, level = ("first",), RECORDED_AT, "0.5"
    reported = ()  # paths of the admin API that have to give the same afterwards

    def __init__(self, begins=OPENED_AT):
        super().__init__(begins)
        self.environment["BRIDGE_PORT"] = str(self.run.ports.next())
        self.upstream = f"http://127.0.0.1:{self.app_port}"
        self.sites = []

    def hide_birth_times(self):
        """Lets a single node's sessions outlast the copy into a recording and out of it. Call it before site()."""
        library = self.run.path("no_birth_times.so")
        run_tool(["cc", "-shared", "-fPIC", "-o", library, pathlib.Path(__file__).with_name("no_birth_times.c")])
        self.clock.environment["LD_PRELOAD"] += f":{library}"

    def site(self, program, name):
        self.sites.append(Site(self, program, name))
        return self.sites[-1]

    def app(self, name, **more):
        return {"host": f"{name}.localhost", "upstream": self.upstream, "allow": "everyone", **more}

    def set_up(self, site):
        """Writes the first node's files."""
        raise NotImplementedError

    def use(self, site):
        """Uses the running node, and returns what its users hold."""
        raise NotImplementedError

    def begin(self, program):
        """Lets the program write the files, and makes the journey with it. Its nodes go on running."""
        site = self.site(program, self.names[0])
        self.set_up(site)
        left = self.use(site.start())
        left["reports"] = reports(site, self.reported)
        return {**left, "settings": {one.name: one.settings() for one in self.sites}, "peers": self.peers()}

    def resume(self, program):
        """Starts all nodes on the recorded files, and returns what their users were left holding."""
        self.remind_peers()
        self.hide_birth_times()
        ports = {}
        for name in self.names:
            self.site(program, name).take_files(self.fixture / name, ports)
        self.start_all()
        return self.recorded("left.json")

    def start_all(self):
        """Starts the nodes together, since each waits for the others."""
        for site in self.sites:
            site.process.start()
        for site in self.sites:
            wait_until(site.is_up, 120, self.run.tails)
