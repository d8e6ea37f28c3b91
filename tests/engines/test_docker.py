"""The image and the Compose files under a real Docker. The commands and blocks are those of the manual's pages."""

import html
import json
import os
import re
import shutil
import urllib.parse

from engine_scene import LOGIN, PASSWORD, ROOT, WIKI, EngineTest
from engine_scene import blocks, engine_host, invitation, published, submit_form, write_images
from harness import front
from harness.factors import Passkey, passkey_options
from harness.levels import newest_level
from harness.process import run_tool
from harness.roots import with_packages

PAGE = "docs/start/docker.md"
SINGLE, BEHIND_PROXY, PROXY_NETWORKS, BRIDGE = blocks(PAGE, "yaml")
QUICK_START, EDIT, BACK_UP, FILL_VOLUME, RESTORE, QUICK_START_BEHIND_PROXY, MAKE_TOKEN, JOIN = blocks(PAGE, "sh")
WIKI_SERVICE = "services: { wiki: { image: 'wiki:local', pull_policy: never } }\n"
KITH = "docker compose exec kith kith"
UP = "docker compose up -d --wait"


class DockerTest(EngineTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.host = cls.start(engine_host(cls.run_))
        cls.start_engine(cls.host)

    @classmethod
    def start_engine(cls, host, loads=True):
        host.engine = host.spawn(
            f"dockerd-{id(host)}", "exec dockerd --log-level fatal --data-root /engines/docker --dns 127.0.0.1"
        )
        host.wait_for("docker info", daemons=[host.engine])
        if loads:
            host.sh(f"docker load -i /shared/peers.tar; docker load -i {published('*-image.tar')}")
            host.skip_if_refused("a container", "docker run --rm pause:local true")

    def setUp(self):
        super().setUp()
        self.folder = self.host.shared / "home"
        self.folder.mkdir()
        self.addCleanup(shutil.rmtree, self.folder)
        removal = "docker ps -aq | xargs -r docker rm -fv; docker volume prune -af; docker network prune -f"
        self.addCleanup(self.host.sh, removal)

    def sh(self, script, text=""):
        return self.host.sh(f"cd /shared/home\n{script}", text)

    def save(self, compose=SINGLE, override=WIKI_SERVICE):
        (self.folder / "compose.yaml").write_text(compose)
        (self.folder / "compose.override.yaml").write_text(override)

    def add_passkey(self, printed, origin):
        """Opens the printed link, and chooses a passkey there. Returns it."""
        browser, passkey = self.visitor(), Passkey(self.run_)
        passkey.client_data = {"origin": origin}
        page = submit_form(browser, browser.open(invitation(printed)), 'name="passkey"')
        response = passkey.respond(passkey_options(page))
        self.assertEqual(submit_form(browser, page, "data-passkey", step="add_passkey", response=response).status, 200)
        return passkey

    def open_with(self, passkey, url):
        """Returns a new browser that has signed in with the passkey, and the page at which it has arrived."""
        browser = self.visitor()
        page = browser.open(url)
        link = re.search(r'href="([^"]*)"[^>]*>Sign in with a passkey', page.text)[1]
        page = browser.open(urllib.parse.urljoin(page.url, html.unescape(link)))
        response = passkey.respond(passkey_options(page))
        page = submit_form(browser, page, "data-passkey", step="passkey", response=response)
        while "<noscript><button" in page.text:  # a form that sends itself
            page = browser.submit(page)
        return browser, page


class Image(DockerTest):
    RUN = "docker run -d --name one --read-only --cap-drop ALL -p 127.0.0.1:8080:8080 -p 127.0.0.1:9900:9900"
    INIT = "init --provider own --url http://localhost:8080"
    SET_UP = "docker run --rm -e KITH_PUBLISH_ADMIN=true"

    def run_node(self, options, image="kith"):
        self.sh(f"docker rm -f one; {self.RUN} {options} {image}")
        self.host.wait_for("docker logs one; docker inspect -f '{{.State.Health.Status}}' one | grep -x healthy", 60)

    def version(self):
        return published("*-image.tar").name.removeprefix("kith-").removesuffix("-image.tar").replace("~", "-")

    def assert_reachable(self):
        self.sh("curl -fsS localhost:8080/status; curl -fsS 127.0.0.1:9900/admin/dashboard")

    def test_the_archive_loads_under_its_name_with_its_health_check(self):
        (image,) = json.loads(self.sh("docker image inspect kith"))
        self.assertEqual(set(image["RepoTags"]), {"kith:latest", f"kith:{self.version()}"})
        self.assertEqual(image["Config"]["Healthcheck"]["Test"][:3], ["CMD", "kith", "health"])
        self.assertIn('VERSION_ID="13"', self.sh("docker run --rm --entrypoint cat kith /etc/os-release"))

    def test_containerds_image_store_loads_it_under_the_name_that_the_guide_gives(self):
        other = engine_host(self.run_)
        self.addCleanup(other.close)
        other.start()
        other.sh("mkdir -p /etc/docker; cat >/etc/docker/daemon.json", '{"features": {"containerd-snapshotter": true}}')
        self.start_engine(other, loads=False)
        other.sh(f"docker load -i {published('*-image.tar')}; docker tag localhost/kith:{self.version()} kith")
        self.assertIn("health", other.sh("docker image inspect -f '{{.Config.Healthcheck.Test}}' kith"))
        other.sh("docker run --rm kith version")

    def test_the_guides_command_serves_and_stops_with_status_0(self):
        script = blocks("docs/guides/containers.md", "sh")[1].replace("docker run", "docker run -d --name one")
        self.sh(script)
        self.host.wait_for("curl -fsS localhost:8080/admin/dashboard")
        self.assertEqual(self.sh("docker stop one >/dev/null; docker inspect -f '{{.State.ExitCode}}' one"), "0\n")

    def test_what_init_writes_is_reachable_on_either_volume(self):
        for volumes, folder in (("-v one:/var/lib/kith", ""), ("-v two:/var/lib/kith -v conf:/etc/kith", "/etc/kith")):
            with self.subTest(folder):
                printed = self.sh(f"{self.SET_UP} {volumes} kith {self.INIT} {folder} --start --invite ann")
                self.assertNotRegex(printed, "sudo|Kith runs")
                self.assertIn("kith users invite ann --groups admin", printed)
                self.run_node(volumes)
                self.assert_reachable()

    def test_a_file_that_is_moved_off_the_volume_finds_its_data(self):
        self.sh(f"docker run --rm -v one:/var/lib/kith kith {self.INIT}")
        self.run_node("-v one:/var/lib/kith")
        self.sh("docker exec one kith admin auth-keys create name=early")
        self.sh("for name in kith secrets; do docker cp one:/var/lib/kith/$name.yaml .; done; chmod 644 *.yaml")
        self.run_node(
            "-v one:/var/lib/kith -v ./kith.yaml:/etc/kith/kith.yaml -v ./secrets.yaml:/etc/kith/secrets.yaml:ro"
        )
        self.assertIn("early", self.sh("docker exec one kith admin auth-keys list"))

    def test_a_mounted_file_hides_no_data_in_silence(self):
        keyed = f"-e KITH_MASTER_KEY={os.urandom(32).hex()} -e KITH_COMPATIBILITY={newest_level()} -v one:/var/lib/kith"
        self.run_node(keyed)
        self.sh("docker exec one kith admin auth-keys create name=early; docker stop one; echo '{}' >kith.yaml")
        keyed += " -v /shared/home/kith.yaml:/etc/kith/kith.yaml"
        refused = self.host.attempt(f"timeout 60 docker run --rm {keyed} kith")
        self.assertEqual(refused.returncode, 1)
        self.assertIn("set storage.sqlite.path to /var/lib/kith/data/kith.db", refused.stdout)
        self.sh("echo 'storage: { sqlite: { path: /var/lib/kith/data/kith.db } }' >kith.yaml")
        self.run_node(keyed)
        self.assertIn("early", self.sh("docker exec one kith admin auth-keys list"))

    def test_a_relative_path_in_a_mounted_file_leads_to_a_mount_of_its_own_and_never_to_the_layer(self):
        (self.folder / "kith.yaml").write_text("storage: { sqlite: { path: data/kith.db } }\n")
        self.sh("install -d -o 65532 data")
        mounts = "-v one:/var/lib/kith -v ./data:/etc/kith/data -v ./kith.yaml:/etc/kith/kith.yaml"
        self.run_node(f"-e KITH_MASTER_KEY={os.urandom(32).hex()} {mounts}")
        self.sh("test -s data/kith.db; docker exec one test ! -e /var/lib/kith/kith.db")
        self.sh("docker run --rm --entrypoint test kith ! -w /etc/kith/data")

    def test_tls_offers_the_post_quantum_key_exchange(self):
        self.sh(
            "openssl req -x509 -newkey ec -pkeyopt group:P-256 -nodes -subj /CN=a -keyout key -out cert; chmod 644 *"
        )
        tls = {"http": {"address": ":8080", "tls": "own"}, "tls": {"own": {"certFile": "/cert", "keyFile": "/key"}}}
        (self.folder / "kith.yaml").write_text(json.dumps({"compatibility": newest_level(), **tls}))
        self.run_node("-v ./kith.yaml:/etc/kith/kith.yaml -v ./cert:/cert:ro -v ./key:/key:ro")
        self.assertIn("group: X25519MLKEM768", self.sh("openssl s_client -brief -connect 127.0.0.1:8080"))

    def test_the_dockerfiles_last_stage_gives_the_same_image(self):
        """The tarball stands in for the first stage. The base has the packages already, since no mirror is in reach."""
        packages = re.findall(r"--no-install-recommends ([\w -]+) \\", (ROOT / "Dockerfile").read_text())[-1].split()
        write_images(self.folder / "base.tar", with_packages(13, packages), {"debian:13-slim": {}})
        (out := self.folder / "build/out").mkdir(parents=True)
        run_tool(["tar", "-xf", published("*-x86_64.tar.gz"), "-C", out, "--strip-components=1"])
        self.sh(
            f"docker load -i base.tar; docker build --build-context build=build -f {ROOT}/Dockerfile -t built build"
        )
        built, loaded = (image["Config"] for image in json.loads(self.sh("docker image inspect built kith")))
        for name in ("User", "WorkingDir", "Entrypoint", "Cmd", "Volumes", "ExposedPorts", "Healthcheck"):
            self.assertEqual(built[name], loaded[name])
        folders = "docker run --rm --entrypoint stat {} -c '%N %u %a' /etc/kith /etc/kith/data /var/lib/kith /run/kith"
        folders += " /usr/bin/nano"
        self.assertEqual(self.sh(folders.format("built")), self.sh(folders.format("kith")))
        self.sh(f"{self.SET_UP} -v one:/var/lib/kith built {self.INIT}")
        self.run_node("-v one:/var/lib/kith", "built")
        self.assert_reachable()


class QuickStart(DockerTest):
    def test_three_commands_put_an_application_behind_a_passkey(self):
        self.save()
        printed = self.sh(QUICK_START)
        self.assertNotIn("warning", printed)
        self.assertEqual(self.open_with(self.add_passkey(printed, LOGIN), WIKI)[1].text, "wiki for ann")
        self.assertIn("Nothing needs attention", self.sh(f"{KITH} status"))
        self.sh("curl -fsS http://127.0.0.1:9900/admin/dashboard")
        for port in (8080, 9900):
            self.assertEqual(self.sh(f"docker compose port kith {port}"), f"127.0.0.1:{port}\n")
        self.assertEqual(self.sh("docker volume ls -q -f label=com.docker.compose.project"), "home_kith\n")

    def test_a_login_survives_a_restart_a_new_image_and_a_restart_of_the_engine(self):
        self.save()
        browser = self.accept(self.sh(QUICK_START))
        self.sh("docker compose restart kith")
        self.assert_signed_in(browser)
        first = self.sh("docker image inspect -f '{{.Id}}' kith").strip()
        self.addCleanup(self.host.sh, f"docker tag {first} kith")
        self.sh("printf 'FROM kith\\nLABEL newer=1' | docker build -t kith -")
        self.assertIn("Recreated", self.sh(UP))
        self.assert_signed_in(browser)
        self.sh("kill $(cat /run/docker.pid)")
        self.host.engine.wait_exit(120)
        self.start_engine(self.host, loads=False)
        self.sh("docker compose start wiki")
        self.assert_signed_in(browser)

    def test_an_edit_with_the_images_editor_applies(self):
        self.save()
        browser = self.accept(self.sh(QUICK_START))
        editing, reloading = EDIT.splitlines()
        # The keys go to the end, type a line, save and leave.
        keys = '\x1b/  - { host: ci.localhost, upstream: "http://wiki:3000", allow: everyone }\r\x13\x18'
        self.host.type_into(f"cd /shared/home; {editing}", "GNU nano", keys)
        self.sh(reloading)
        self.assertEqual(browser.open("http://ci.localhost:8080/").text, "wiki for ann")

    def test_a_backup_leaves_the_volume_and_is_restored_on_an_empty_one(self):
        self.save()
        self.accept(self.sh(QUICK_START))
        self.sh(f"{KITH} apps add --host ci.localhost --upstream http://wiki:3000 --everyone")
        # Only the backup has a stored secret, so the empty node cannot become healthy.
        self.sh("docker compose exec -T kith kith secrets set mail.password", "a-password")
        mail = "mail: { webhook: 'http://wiki:3000', password: <mail.password> }\n"
        self.sh("docker compose exec -T kith sh -c 'cat >page.html'", "{{ content }}")
        pages = "pages: { templates: { default: page.html } }\n"
        self.sh("docker compose exec -T kith sh -c 'cat >>kith.yaml'", mail + pages)
        self.sh(f"{KITH} reload")
        self.sh(BACK_UP)
        packed = self.sh("tar -t -f kith-files.tar")
        self.assertLessEqual({"./kith.yaml", "./page.html", "./secrets.yaml"}, set(packed.split()))
        self.assertNotIn("kith.db", packed)
        for name in ("kith-backup.db", "kith-files.tar"):
            self.assertEqual((self.folder / name).stat().st_mode & 0o077, 0)

        self.sh("docker compose down -v -t 0")
        self.sh(FILL_VOLUME)
        self.host.wait_for(f"cd /shared/home; {KITH} status | grep started_empty")
        self.sh(RESTORE)
        self.host.wait_for(f"cd /shared/home; {KITH} health")
        self.assertEqual(self.sign_in(self.visitor(), "ann").text, "wiki for ann")

    def test_each_journey_of_init_gives_a_node_that_its_ports_reach(self):
        (self.folder / "shop.json").write_text('{"openapi": "3.1.0", "paths": {"/a": {"get": {"operationId": "a"}}}}')
        url, app = "--url http://localhost:8080", "--app wiki.localhost=http://wiki:3000"
        provider = "--provider oidc --issuer http://wiki:3000 --client-id k"
        journeys = {
            "plain": "kith init",
            "protect": f"-e KITH_CLIENT_SECRET=s kith init {url} {app} {provider}",
            "login": f"kith init {url} --provider own --client grafana=http://localhost:3000/login --start",
            "models": f"kith init {url} --models vllm,http://wiki:3000/v1 --budget 5 --start --invite ann",
            "tools": f"-v $PWD/shop.json:/shop.json kith init {url} --api shop=/shop.json,http://wiki:3000",
        }
        self.save()
        for name, words in journeys.items():
            with self.subTest(name):
                self.sh(f"docker compose down -v -t 0; docker compose run --rm {words}; docker compose up -d")
                self.host.wait_for("curl -fsS localhost:8080/status")
                if name != "protect":  # that file has no database
                    self.sh(f"curl -fsS 127.0.0.1:9900/admin/dashboard; {KITH} admin auth-keys create name=a")

    def test_with_acme_the_node_listens_at_80_and_443_without_a_capability(self):
        self.save(SINGLE.replace('- "127.0.0.1:8080:8080"', '- "80:80"\n      - "443:443"'))
        flags = "--provider own --url https://login.example.test --acme https://wiki:3000/directory"
        self.assertIn("Publish both ports", self.sh(f"docker compose run --rm kith init {flags}; docker compose up -d"))
        self.host.wait_for("curl -si -H 'Host: login.example.test' localhost | grep -i 'location: https://login'")

    def test_stdio_servers_run_in_a_container_that_has_no_secrets(self):
        shutil.copy(ROOT / "tests/engines/stdio_server.sh", self.folder)
        self.save(override="")
        self.sh(f"docker compose run --rm kith init --url {LOGIN} --stdio 'time=sh /server.sh'; {UP}")
        self.assertIn("Does kith bridge run", self.sh(f"{KITH} status || true"))
        self.sh("docker compose cp kith:/var/lib/kith/bridge.yaml .")
        self.save(override=BRIDGE.replace("volumes: [", 'volumes: ["./stdio_server.sh:/server.sh:ro", '))
        self.sh(UP)
        status = f"cd /shared/home; {KITH} status | tee status; grep 'Nothing needs attention' status"
        self.host.wait_for(status, 60)
        self.sh("docker compose exec bridge test ! -e /var/lib/kith/secrets.yaml; docker compose restart kith")
        self.host.wait_for(status, 60)

    def test_the_node_grows_by_a_token_to_a_container_on_another_machine(self):
        other = engine_host(self.run_)
        self.addCleanup(other.close)
        other.start()
        self.start_engine(other)
        self.host.link(other, "192.0.2.1", "192.0.2.2")
        compose = SINGLE.replace("    ports:\n", '    ports:\n      - "9450-9451:9450-9451"\n')
        self.save(compose.replace("127.0.0.1:8080:8080", "8080:8080"))
        shutil.copytree(self.folder, other.shared / "home")
        browser = self.accept(self.sh(QUICK_START))
        token = self.sh(f"{MAKE_TOKEN.strip()} 2>/dev/null")
        other.sh(f"cd /shared/home\n{JOIN}", token)
        for host in (self.host, other):
            host.wait_for(f"cd /shared/home; {KITH} status | grep '2 members, ready'")
        self.assertRegex(self.sh(f"{KITH} members"), r"(?s)(?=.*192\.0\.2\.1).*192\.0\.2\.2")
        self.assert_signed_in(browser.route(("192.0.2.2", 8080), WIKI))
        self.sh(f"{UP} --force-recreate kith")
        self.host.wait_for(f"cd /shared/home; {KITH} status | grep '2 members, ready'")


class BehindProxy(DockerTest):
    LOGIN, WIKI = "https://login.example.com", "https://wiki.example.com"

    def proxy_host(self, name, server, port, advanced):
        """A server block as Nginx Proxy Manager makes it when Advanced has a default location."""
        variables = f'set $forward_scheme http; set $server "{server}"; set $port {port};'
        return f"server {{ listen 443 ssl; server_name {name}; {variables} proxy_http_version 1.1;\n{advanced}}}\n"

    def start_proxy(self):
        own, application = blocks("docs/guides/nginx-proxy-manager.md", "nginx")
        (folder := self.folder / "proxy").mkdir()
        (folder / "nginx.conf").write_text(
            "events {} http { resolver 127.0.0.11; ssl_certificate /p/cert; ssl_certificate_key /p/key;\n"
            + self.proxy_host("login.example.com", "kith", 8080, own)
            + self.proxy_host("wiki.example.com", "wiki", 3000, application)
            + "}"
        )
        proxy = {
            "image": "nginx:local",
            "ports": ["443:443"],
            "volumes": [".:/p", "./nginx.conf:/etc/nginx/nginx.conf"],
        }
        (folder / "compose.yaml").write_text(
            json.dumps({"services": {"proxy": proxy, "wiki": {"image": "wiki:local"}}})
        )
        (folder / "compose.override.yaml").write_text(PROXY_NETWORKS)
        self.sh("cd proxy; openssl req -x509 -newkey ec -pkeyopt group:P-256 -nodes -subj /CN=a -keyout key -out cert")
        self.sh("cd proxy; docker compose up -d --pull never")
        self.host.wait_for("curl -ksS https://127.0.0.1/")

    def visitor(self):
        browser = super().visitor()
        for origin in (self.LOGIN, self.WIKI):
            browser.route(front.TlsAddress(("127.0.0.1", 443)), origin)
        return browser

    def test_the_pages_blocks_protect_an_application(self):
        self.save(BEHIND_PROXY, "")
        printed = self.sh(QUICK_START_BEHIND_PROXY)
        self.assertNotIn("warning", printed)
        self.start_proxy()
        passkey = self.add_passkey(printed, self.LOGIN)
        browser, page = self.open_with(passkey, f"{self.WIKI}/a%20b?c=d&e=f")
        self.assertEqual((page.url, page.text), (f"{self.WIKI}/a%20b?c=d&e=f", "wiki for ann"))
        self.assertEqual(browser.get(self.WIKI, headers={"Remote-User": "boss"}).text, "wiki for ann")
        self.assertEqual(browser.request("POST", self.WIKI, {"a": "b"}).text, "wiki for ann")
        self.assertEqual(browser.get(f"{self.WIKI}/oauth2/auth").status, 404)
        self.assertEqual(self.visitor().get(self.WIKI, headers={"Accept": "*/*", "Remote-User": "ann"}).status, 401)
        self.assertIn("Nothing needs attention", self.sh(f"{KITH} status"))
        self.assertNotIn("8080->", self.sh("docker compose ps"))
        # The proxy keeps its address, and starts without Kith.
        self.sh("docker compose stop kith; cd proxy; docker compose down; docker compose up -d --pull never")
        self.sh(UP)
        self.host.wait_for("curl -kfsS --resolve login.example.com:443:127.0.0.1 https://login.example.com/status")
        self.assertEqual(self.open_with(passkey, self.WIKI)[1].text, "wiki for ann")


class ThreeNodes(DockerTest):
    APP = (
        f'url: "{LOGIN}"\nconnectors: [{{ name: staff, type: local, enabled: true, ownUsers: {{}} }}]\n'
        'apps:\n  - { host: wiki.localhost, upstream: "http://wiki:3000", allow: everyone }\n'
    )
    KITH = "docker compose exec kith-1 kith"
    UP = "docker compose up -d --wait --pull never --no-build"

    def take_files(self, commit=None):
        for name in ("compose.yaml", "haproxy.cfg", "kith.yaml"):
            path = f"packaging/compose/{name}"
            text = run_tool(["git", "-C", ROOT, "show", f"{commit}:{path}"]) if commit else (ROOT / path).read_text()
            (self.folder / name).write_text(text + (self.APP if name == "kith.yaml" else ""))

    def install(self, commit=None):
        self.take_files(commit)
        (self.folder / "compose.override.yaml").write_text(WIKI_SERVICE)
        self.sh("\n".join(blocks("docs/guides/containers.md", "sh")[2].splitlines()[1:-1]))
        self.addCleanup(self.host.sh, "docker rmi -f kith:local")
        self.sh(f"docker tag kith kith:local; {self.UP}")
        self.wait_for_cluster()
        return self.accept(self.sh(f"{self.KITH} users invite ann"))

    def wait_for_cluster(self):
        self.host.wait_for(
            f"cd /shared/home; {self.KITH} status | grep '3 members, ready'; curl -fs localhost:8080/status"
        )

    def one_at_a_time(self):
        self.sh(f"for n in 1 2 3; do {self.UP} --force-recreate kith-$n; done")

    def assert_typos_of_another_client_lock_nobody_out(self):
        other = self.visitor()
        address = self.sh("docker inspect -f '{{.NetworkSettings.Networks.kith_default.IPAddress}}' kith-front-1")
        # From the network's gateway, while the user comes from the machine's own address.
        self.sh("ip link add own type bridge; ip address add 192.0.2.9/32 dev own; ip link set own up")
        self.addCleanup(self.host.sh, "ip link del own")
        self.sh(
            f"ip route add {address.strip()}/32 dev $(ip -o route get {address.strip()} | cut -d' ' -f3) src 192.0.2.9"
        )
        self.addCleanup(self.host.attempt, f"ip route del {address.strip()}/32")
        statuses = [self.sign_in(other, "ann", "a-wrong-password").status for _ in range(12)]
        self.assertEqual(statuses[-1], 429, statuses)
        self.sh(f"ip route del {address.strip()}/32")
        self.assertEqual(self.sign_in(self.visitor(), "ann", PASSWORD).text, "wiki for ann")

    def test_a_login_lasts_through_an_edit_a_lost_volume_and_a_full_stop(self):
        browser = self.install()
        self.sh("""sed -i '$a\\  - { host: ci.localhost, upstream: "http://wiki:3000", allow: everyone }' kith.yaml""")
        with self.no_request_fails(browser):
            self.one_at_a_time()
            self.sh(f"docker compose rm -sf kith-2; docker volume rm kith_state-2; {self.UP}")
        self.assertEqual(browser.open("http://ci.localhost:8080/").text, "wiki for ann")
        self.sh(f"docker compose down; {self.UP}")
        self.assert_signed_in(browser)
        self.assert_typos_of_another_client_lock_nobody_out()

    def test_an_installation_with_the_files_of_0_5_0_takes_todays(self):
        browser = self.install("4004e84a")
        self.take_files()
        with self.no_request_fails(browser):
            self.one_at_a_time()
        self.sh(self.UP)
        self.wait_for_cluster()
        self.assert_signed_in(browser)
        self.assert_typos_of_another_client_lock_nobody_out()
