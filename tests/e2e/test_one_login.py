"""One login opens every application, and one logout closes them all, in Chromium (one_login.js): from the files of
`kith init`, and behind NGINX, Caddy and Traefik."""

import collections
import contextlib
import json
import re
import subprocess

import proxy_scene
from harness import balancer
from harness.cluster import PASSWORD
from harness.policies import local_connector, send
from harness.process import run_tool, wait_until
from harness.testing import ProcessTest, program
from harness.tiers import heavy
from harness.upstream import Upstream
from recipe_scene import LOGIN, ROOT, RecipeTest, need, replaced
from scene import HERE, SECRET
from test_account_browser import run_script
from test_forward_auth import APP, USERS, AnyProxy

EXAMPLES = ROOT / "examples" / "forward-auth"
FIRST, NEIGHBOUR, FOREIGN = "app.example.test", "wiki.example.test", "ci.example.net"
TARGET = "/echo?a=1&b=%2F"
TRAEFIK = heavy("Traefik comes from conda-forge")


def start_node(run, file):
    run.process(file.stem, [program(), "run", "-c", file]).start()


def await_health(run, file):
    health = [program(), "health", "-c", file]
    wait_until(lambda: subprocess.run(health, capture_output=True).returncode == 0, 60, run.tails)


class Site(RecipeTest):
    user_header = "Remote-User"

    @classmethod
    def start_upstream(cls):
        cls.upstream = Upstream(cls.run_.ports.next())
        cls.addClassCleanup(cls.upstream.close)

    @classmethod
    def await_status(cls, target, *statuses):
        """Traefik listens before it has read its file."""

        def has_come():
            with contextlib.suppress(OSError):
                return cls.status(FIRST, target) in statuses

        wait_until(has_come, 30, cls.run_.tails)

    @classmethod
    def status(cls, host, target, **headers):
        return send(cls.front, "GET", target, {"Host": host, **headers}).status

    def assert_one_login(self, hosts, logout, after_arrival=lambda: None):
        need("chromium")
        cookies, logins = {}, self.logins_at_provider()

        def arrived(link, headers):
            self.assertEqual(headers.get(self.user_header.lower()), "alice", link)
            cookies[link.split("/")[2]] = headers.get("cookie", "")
            after_arrival()

        links = [f"https://{host}{TARGET}" for host in hosts]
        run_script(self, ["one_login.js", str(self.port), PASSWORD, logout, *links], {"arrived": arrived})
        self.assertEqual((list(cookies), self.logins_at_provider()), (hosts, logins + 1))
        for host, cookie in cookies.items():
            self.assertNotEqual(self.status(host, TARGET, Cookie=cookie), 200, "the application has kept the cookie")

    def logins_at_provider(self):
        return self.idp.get("/test/counts", headers={"Connection": "close"}).json()["logins"]


class Protect:
    """`kith init` and `kith run`, behind the example of a load balancer."""

    @classmethod
    def prepare(cls):
        run = cls.run_
        cls.start_upstream()
        folder = run.path("site")
        provider = ["--provider", "oidc", "--issuer", f"http://127.0.0.1:{cls.idp_port}", "--client-id", "kith"]
        site = ["--url", LOGIN, "--app", f"{FIRST}={cls.upstream.url}"]
        run_tool([program(), "init", folder, *provider, *site, *cls.flags], SECRET)
        cls.files = sorted(set(folder.glob("*.yaml")) - {folder / "secrets.yaml"})
        ports = collections.defaultdict(lambda: str(run.ports.next()))
        for file in cls.files:
            file.write_text(re.sub(r"\b(808|990|945)\d\b", lambda found: ports[found[0]], file.read_text()))
        cls.start_idp(cls.files[0].read_text())
        for file in cls.files:
            start_node(run, file)
        for file in cls.files:
            await_health(run, file)
        example = (balancer.EXAMPLES / "nginx.conf").read_text()
        nodes = iter([ports[str(8080 + number)] for number in range(len(cls.files))] * 3)
        cls.start_nginx(re.sub(r"10\.0\.0\.\d:9080", lambda _: f"127.0.0.1:{next(nodes)}", example))

    def test_one_more_line_adds_an_application_under_another_domain(self):
        line = f'  - {{ host: {FOREIGN}, upstream: "{self.upstream.url}", allow: everyone }}\n'

        def add_line():
            for file in self.files:
                if line not in file.read_text():
                    file.write_text(file.read_text() + line)
                    run_tool([program(), "reload", "-c", file])

        self.check_files()
        self.assertEqual(self.status(FOREIGN, "/"), 404)
        self.assert_one_login([FIRST, FOREIGN], f"https://{FOREIGN}/.kith/logout", add_line)


class ProtectOnOneNode(Protect, Site):
    flags = []

    def check_files(self):
        (file,) = self.files
        self.assertLessEqual(len(file.read_text().splitlines()), 8)


class ProtectOnThreeNodes(Protect, Site):
    flags = ["--nodes", "3"]

    def check_files(self):
        self.assertEqual(len(self.files), 3)


class Company(ProcessTest):
    def test_the_first_administrator_opens_the_dashboard_with_a_passkey(self):
        port, admin_port = self.run_.ports.next(), self.run_.ports.next()
        site = ["--url", f"http://localhost:{port}", "--app", f"wiki.localhost={self.make_upstream().url}"]
        run_tool([program(), "init", self.run_.dir, "--provider", "own", *site])
        file = self.run_.dir / "kith.yaml"
        file.write_text(replaced(file.read_text(), {":9900": f":{admin_port}"}))
        start_node(self.run_, file)
        await_health(self.run_, file)
        link = run_tool([program(), "users", "invite", "ann", "--groups", "admin", "-c", file]).split()[-1]
        places = [f"http://127.0.0.1:{admin_port}", link, f"http://wiki.localhost:{port}/echo"]
        run_script(self, ["first_admin.js", *places], {})


class BehindProxy(Site):
    """The example's kith.yaml, with a second application."""

    second, more = FOREIGN, ""

    @classmethod
    def prepare(cls):
        cls.start_upstream()
        addresses = {":8080": f":{cls.kith_port}", "https://idp.example.test": f"http://127.0.0.1:{cls.idp_port}"}
        config = replaced((EXAMPLES / "kith.yaml").read_text(), addresses)
        config += f"  - {{ type: forwardAuth, host: {cls.second}, allow: everyone }}\n{cls.more}"
        cls.secrets["client-secret"] = SECRET
        cls.start_idp(config)
        cls.start_kith(config)
        cls.start_proxy()
        cls.await_status("/", 302, 401, 403)


class WithTheExample:
    def test_one_login_opens_two_domains_and_one_logout_closes_both(self):
        self.assert_one_login([FIRST, FOREIGN], f"https://{FOREIGN}/.kith/logout")

    def test_the_login_host_tells_no_client_an_applications_headers(self):
        alice = self.visitor(f"https://{FIRST}")
        self.assertEqual(self.sign_in(alice, "/echo").status, 200)
        cookie = alice.cookies.header(FIRST, "/")
        by_url = {"X-Original-URL": f"https://{FIRST}/", "X-Original-Method": "GET"}
        by_parts = {"X-Forwarded-Host": FIRST, "X-Forwarded-Uri": "/", "X-Forwarded-Method": "GET"}
        for target in ("/.kith/auth", "/oauth2/auth", "/api/authz/auth-request", "/.kith/ext-authz/"):
            for told in (by_url, by_parts):
                self.assertEqual(self.status("login.example.test", target, Cookie=cookie, **told), 403, (target, told))


class NginxExample(WithTheExample, BehindProxy):
    @classmethod
    def start_proxy(cls):
        text = (EXAMPLES / "nginx.conf").read_text()
        proxy_scene.nginx(cls, text + replaced(text[text.rindex("server {") :], {FIRST: FOREIGN}))

    def test_no_spelling_of_the_check_is_open_to_clients(self):
        alice = self.visitor(f"https://{FIRST}")
        self.assertEqual(self.sign_in(alice, "/echo").status, 200)
        told = {"Cookie": alice.cookies.header(FIRST, "/"), "X-Original-URL": f"https://{FIRST}/"}
        for path in ("auth", "/auth", "auth/", "auth;a", "%61uth", "AUTH", "a/../auth"):
            self.assertIn(self.status(FIRST, f"/oauth2/{path}", **told), (400, 404), path)

    def test_the_logout_may_begin_at_an_application(self):
        self.assert_one_login([FIRST, FOREIGN], f"https://{FOREIGN}/oauth2/sign_out")


class CaddyExample(WithTheExample, BehindProxy):
    @classmethod
    def start_proxy(cls):
        proxy_scene.caddy(cls, replaced((EXAMPLES / "Caddyfile").read_text(), {FIRST: f"{FIRST}, {FOREIGN}"}))


@TRAEFIK
class TraefikExample(WithTheExample, BehindProxy):
    @classmethod
    def start_proxy(cls):
        both = {f"Host(`{FIRST}`)": f"Host(`{FIRST}`) || Host(`{FOREIGN}`)"}
        proxy_scene.traefik(cls, replaced((EXAMPLES / "traefik.yml").read_text(), both))


class WithAnotherGuide:
    """The proxy keeps the settings that it had for another product."""

    second, more = NEIGHBOUR, "session: { cookie: { domain: example.test } }\n"
    logout, changes = f"{LOGIN}/.kith/logout", {}

    @classmethod
    def start_proxy(cls):
        cls.proxy(cls, replaced((HERE / "other_guides" / cls.file).read_text(), cls.changes))

    def test_one_login_opens_two_hosts_of_the_cookie_domain_and_one_logout_closes_both(self):
        self.assert_one_login([FIRST, NEIGHBOUR], self.logout)


class AsOauth2Proxy(WithAnotherGuide):
    user_header, logout = "X-Auth-Request-User", f"https://{NEIGHBOUR}/oauth2/sign_out"


class NginxAsForAuthelia(WithAnotherGuide, BehindProxy):
    proxy, file = proxy_scene.nginx, "authelia.nginx.conf"


class CaddyAsForAuthelia(WithAnotherGuide, BehindProxy):
    proxy, file = proxy_scene.caddy, "authelia.Caddyfile"


@TRAEFIK
class TraefikAsForAuthelia(WithAnotherGuide, BehindProxy):
    proxy, file = proxy_scene.traefik, "authelia.traefik.yml"


class NginxAsForOauth2Proxy(AsOauth2Proxy, BehindProxy):
    proxy, file = proxy_scene.nginx, "oauth2-proxy.nginx.conf"


class NginxAsForOauth2ProxyWithAnErrorPage(NginxAsForOauth2Proxy):
    """Other editions of that guide give the sign-in the status 403, at which no browser follows a Location."""

    changes = {"= @sign_in": "=403 /oauth2/sign_in"}


class CaddyAsForOauth2Proxy(AsOauth2Proxy, BehindProxy):
    proxy, file = proxy_scene.caddy, "oauth2-proxy.Caddyfile"


@TRAEFIK
class TraefikAsForOauth2Proxy(AsOauth2Proxy, BehindProxy):
    proxy, file = proxy_scene.traefik, "oauth2-proxy.traefik.yml"


class Traffic(AnyProxy):
    """The unchanged example, with policies and limits."""

    user_header, email_header, origin = "Remote-User", "Remote-Email", f"https://{FIRST}"

    @classmethod
    def prepare(cls):
        cls.start_upstream()
        app = {"host": FIRST, **{key: value for key, value in APP.items() if key != "headers"}}
        http = {"address": f"127.0.0.1:{cls.kith_port}", "trustedProxies": ["127.0.0.1"]}
        cls.start_kith(
            json.dumps({"url": LOGIN, "http": http, "connectors": [local_connector(**USERS)], "apps": [app]})
        )
        cls.address = cls.front
        cls.proxy(cls, (EXAMPLES / cls.file).read_text())
        cls.await_status("/public", 200)

    def visitor(self, user=None):
        browser = super().visitor(self.origin)
        if user:
            self.assertEqual(self.sign_in(browser, "/echo", user).status, 200)
        return browser


class TrafficThroughNginx(Traffic, Site):
    proxy, file = proxy_scene.nginx, "nginx.conf"


class TrafficThroughCaddy(Traffic, Site):
    proxy, file = proxy_scene.caddy, "Caddyfile"


@TRAEFIK
class TrafficThroughTraefik(Traffic, Site):
    proxy, file = proxy_scene.traefik, "traefik.yml"
