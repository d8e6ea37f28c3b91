"""What bench_gateway.py measures: kith, NGINX, HAProxy and Apache in front of one origin.

The proxies have a core of their own; the origin, the identity provider and the load share the other.
"""
import json
import pathlib

from harness import journey_files
from harness.browser import Browser
from harness.cluster import PASSWORD
from harness.cpu import cpu_ns
from harness.process import Failure, run_tool, wait_until
from harness.web_servers import apache, nginx

PROXY_CORE, LOAD_CORE = 1, 0
E2E = pathlib.Path(__file__).resolve().parent.parent / "tests" / "e2e"
SECRET = journey_files.CLIENT_SECRET

KEEP = "keepalive_requests 100000000; keepalive_timeout 600s;"

ORIGIN = """\
  server {{ listen 127.0.0.1:{port} backlog=16384; root {dir}/www; sendfile on; open_file_cache max=10 inactive=600s;
    location / {{ return 200 "{kib}"; }} location = /big {{ }} location = /counts {{ stub_status; }} }}"""

PEER = """\
  upstream origin {{ server 127.0.0.1:{origin}; keepalive 256; keepalive_requests 100000000; }}
  ssl_certificate {dir}/front.crt; ssl_certificate_key {dir}/front.key; ssl_protocols TLSv1.3;
  ssl_session_cache off; ssl_session_tickets off;
  server {{ listen 127.0.0.1:{plain} backlog=16384; listen 127.0.0.1:{tls} ssl backlog=16384;
    location / {{ proxy_pass http://origin; proxy_http_version 1.1; proxy_set_header Connection "";
      proxy_set_header X-Forwarded-For $remote_addr; proxy_set_header X-Forwarded-Proto $scheme; }} }}"""

HAPROXY = """\
global
    nbthread 1
    maxconn {connections}
    tune.ssl.cachesize 0
defaults
    mode http
    timeout connect 5s
    timeout client 600s
    timeout server 600s
    option forwardfor
    http-reuse always
frontend front
    bind 127.0.0.1:{plain} backlog 16384
    bind 127.0.0.1:{tls} backlog 16384 ssl crt {dir}/front.both ssl-min-ver TLSv1.3 no-tls-tickets
    default_backend origin
backend origin
    server origin 127.0.0.1:{origin}
"""

APACHE = """\
KeepAlive On
ServerLimit 1
ThreadsPerChild 64
MaxRequestWorkers 64
OIDCProviderMetadataURL http://127.0.0.1:{idp}/.well-known/openid-configuration
OIDCClientID apache
OIDCClientSecret {secret}
OIDCRedirectURI http://localhost:{port}/oidc/callback
OIDCCryptoPassphrase {secret}
OIDCPKCEMethod S256
OIDCScope "openid profile email"
OIDCCacheType redis
OIDCRedisCacheServer 127.0.0.1:{redis}
OIDCSessionType server-cache
# Its turn comes last, and by default its user would be logged out after five minutes without a request.
OIDCSessionInactivityTimeout 3600
OIDCPassIDTokenAs claims
<Location />
  AuthType openid-connect
  Require valid-user
  ProxyPass http://127.0.0.1:{origin}/ keepalive=On
</Location>
"""


def family(process):
    """The numbers of the process, its children, and theirs."""
    pids = [process.pid]
    for pid in pids:  # grows meanwhile
        for thread in pathlib.Path(f"/proc/{pid}/task").iterdir():
            pids += map(int, (thread / "children").read_text().split())
    return pids


def cpu_seconds(process):
    return sum(map(cpu_ns, family(process))) / 1e9


def resident_bytes(process):
    """What they share is counted once."""
    rollups = (pathlib.Path(f"/proc/{pid}/smaps_rollup").read_text() for pid in family(process))
    return sum(1024 * int(rollup.split("Pss:")[1].split()[0]) for rollup in rollups)


class Proxy:
    """One that is measured: its processes, its ports, and what a request needs to pass."""

    def __init__(self, name, processes, plain, tls=None, cookie=None, fields=None, tls_fields=None):
        self.name, self.processes, self.plain, self.tls = name, processes, plain, tls
        self.fields = fields or ({"Cookie": cookie} if cookie else {})
        self.tls_fields = tls_fields or self.fields

    def cpu_seconds(self):
        return sum(map(cpu_seconds, self.processes))

    def resident_bytes(self):
        return sum(map(resident_bytes, self.processes))

    def url(self, path="/page", tls=False):
        return f"https://localhost:{self.tls}{path}" if tls else f"http://localhost:{self.plain}{path}"

    def headers(self, tls=False):
        fields = {"Host": f"localhost:{self.tls if tls else self.plain}", **(self.tls_fields if tls else self.fields)}
        return [f"{name}: {value}" for name, value in fields.items()]


class Stage:
    """Starts them all; each answers when the constructor returns. `connections` are expected at a time."""

    def __init__(self, bench, connections):
        self.bench, self.run = bench, bench.run
        self.connections, self.files = connections, 2 * connections + 500
        self.origin_port, self.idp_port = self.run.ports.next(), self.run.ports.next()
        self._certificate()
        self._start_origin()
        self.nginx, self.haproxy = self._start_nginx(), self._start_haproxy()
        profile = {"certFile": str(self.run.dir / "front.crt"), "keyFile": str(self.run.dir / "front.key"),
                   "minVersion": "1.3"}
        apache, plain, tls = self.run.ports.next(), self._protect(), self._protect(name="tls", tls=profile)
        self._start_idp({"apache": [f"http://localhost:{apache}"], "kith": [plain.origin, tls.origin]})
        self.kith, self.apache = self._start_kith(plain, tls), self._start_apache(apache)

    def answered(self):
        """How many requests the origin has had."""
        counts = Browser(f"http://localhost:{self.origin_port}").get("/counts").text
        return int(counts.splitlines()[2].split()[2])

    def _process(self, name, argv, core=PROXY_CORE, **options):
        return self.run.process(name, ["taskset", "-c", core, *argv], **options).start()

    def _certificate(self):
        run_tool(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes",
                  "-days", "2", "-subj", "/CN=localhost", "-addext", "subjectAltName=DNS:localhost",
                  "-keyout", self.run.dir / "front.key", "-out", self.run.dir / "front.crt"])
        self.run.path("front.both", (self.run.dir / "front.crt").read_text() + (self.run.dir / "front.key").read_text())

    def _nginx(self, name, http, core=PROXY_CORE):
        command = nginx(self.run, name, KEEP + http, connections=self.files, log="crit")
        return self._process(name, command, core)

    def _start_origin(self):
        (self.run.dir / "www").mkdir()
        (self.run.dir / "www" / "big").write_bytes(b"x" * 65536)
        self._nginx("origin", ORIGIN.format(port=self.origin_port, dir=self.run.dir, kib="x" * 1024), LOAD_CORE)
        self._wait(self.origin_port, "the origin")

    def _start_nginx(self):
        plain, tls = self.run.ports.next(), self.run.ports.next()
        process = self._nginx("nginx", PEER.format(dir=self.run.dir, origin=self.origin_port, plain=plain, tls=tls))
        self._wait(plain, "NGINX")
        return Proxy("NGINX", [process], plain, tls)

    def _start_haproxy(self):
        plain, tls = self.run.ports.next(), self.run.ports.next()
        config = self.run.path("haproxy.cfg", HAPROXY.format(
            dir=self.run.dir, origin=self.origin_port, plain=plain, tls=tls, connections=self.connections + 100))
        process = self._process("haproxy", ["haproxy", "-db", "-f", config])
        self._wait(plain, "HAProxy")
        return Proxy("HAProxy", [process], plain, tls)

    def _start_idp(self, origins):
        clients = self.run.path("clients.json", json.dumps([{
            "client_id": name, "client_secret": SECRET, "redirect_uris": [f"{one}/oidc/callback" for one in own],
            "grant_types": ["authorization_code"], "response_types": ["code"]} for name, own in origins.items()]))
        idp = self._process("idp", ["node", E2E / "idp.js", self.idp_port, clients], LOAD_CORE, cwd=E2E)
        wait_until(lambda: "listening" in idp.log_text() or not idp.alive(), 30, idp.tail)

    def _protect(self, *flags, **options):
        issuer, upstream = f"http://127.0.0.1:{self.idp_port}", f"http://127.0.0.1:{self.origin_port}"
        node = journey_files.protect(self.run, self.bench.program("kith"), issuer, upstream, *flags, **options)
        return node.pin(PROXY_CORE)

    @staticmethod
    def _start_kith(plain, tls):
        """Two nodes, since a front speaks HTTP or TLS."""
        return Proxy("kith", [plain.process, tls.process], plain.http_port, tls.http_port,
                     fields=plain.start().sign_in("/page"), tls_fields=tls.start().sign_in("/page"))

    def _start_apache(self, port):
        """Apache with mod_auth_openidc, its sessions in Redis: what the same job is often done with today."""
        redis_port = self.run.ports.next()
        redis = self._process("redis", ["redis-server", "--port", redis_port, "--bind", "127.0.0.1", "--save", ""])
        modules = ["authn_core", "authz_user", "proxy", "proxy_http", "auth_openidc"]
        text = APACHE.format(port=port, idp=self.idp_port, secret=SECRET, redis=redis_port, origin=self.origin_port)
        process = self._process("apache", apache(self.run, "apache", port, modules, text))
        self._wait(port, "Apache")
        return Proxy("Apache", [process, redis], port, cookie=self._log_in(port))

    @staticmethod
    def _log_in(port):
        browser = Browser(f"http://localhost:{port}")
        page = browser.login("/page", "alice", PASSWORD)
        if page.status != 200 or page.body != b"x" * 1024:
            raise Failure(f"no page after the login at port {port}: {page}\n{page.text[:400]}")
        return browser.cookies.header("localhost", "/page")

    def _wait(self, port, what):
        def answers():
            try:
                return Browser(f"http://localhost:{port}").get("/page").status in (200, 302)
            except OSError:
                return False
        wait_until(answers, 20, f"an answer from {what}")
