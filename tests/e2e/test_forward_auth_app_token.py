"""The token of `actsAsUser` behind NGINX, Caddy and Traefik, which copy it as the guide says."""

import json

import proxy_scene
from harness.admin import Api
from harness.model_gateway import simple_request
from harness.policies import local_connector, send
from harness.testing import seen_headers
from recipe_scene import LOGIN, replaced
from test_forward_auth import USERS
from test_one_login import EXAMPLES, FIRST, TRAEFIK, Site


class CopiesTheToken:
    @classmethod
    def prepare(cls):
        cls.start_upstream()
        public = {"location": "/echo/public", "authentication": {"allowUnauthenticated": True}}
        app = {"type": "forwardAuth", "host": FIRST, "allow": "everyone", "actsAsUser": {"models": ["*"]}}
        app["policies"] = [{**public, "authorization": {"allowAll": True}}]
        http = {"address": f"127.0.0.1:{cls.kith_port}", "trustedProxies": ["127.0.0.1"]}
        config = {"url": LOGIN, "http": http, "connectors": [local_connector(**USERS)], "apps": [app]}
        cls.start_kith(json.dumps({**config, "providers": {"demo": {"type": "stand-in"}}}))
        cls.proxy(cls, replaced((EXAMPLES / cls.file).read_text(), cls.changes))
        cls.await_status("/echo/public", 200)

    def test_the_application_gets_it_and_the_browser_neither_sees_nor_sets_it(self):
        alice, forged = self.visitor(f"https://{FIRST}"), {"X-Kith-Token": "forged"}
        self.assertEqual(self.sign_in(alice, "/echo", "alice").status, 200)
        page = alice.get("/echo", headers=forged)
        models = Api(self.kith_port, seen_headers(page)["x-kith-token"])
        answer = models.send("POST", "//v1/chat/completions", simple_request("chat", "demo/stand-in"))
        self.assertEqual(answer.status, 200, answer.body)
        self.assertNotIn("ut_kith_", str(page.headers))
        self.assertFalse(seen_headers(alice.get("/echo/public", headers=forged)).get("x-kith-token"))
        told = {"Cookie": alice.cookies.header(FIRST, "/"), "X-Original-URL": f"https://{FIRST}/"}
        for host in (FIRST, "login.example.test"):
            for target in ("/.kith/auth", "/oauth2/auth", "/.kith/ext-authz/"):
                self.assertIsNone(send(self.front, "GET", target, {"Host": host, **told}).header("X-Kith-Token"))


class ThroughNginx(CopiesTheToken, Site):
    proxy, file = proxy_scene.nginx, "nginx.conf"
    changes = {"$upstream_http_remote_name": "$upstream_http_x_kith_token", "Remote-Name": "X-Kith-Token"}


class ThroughCaddy(CopiesTheToken, Site):
    proxy, file, changes = proxy_scene.caddy, "Caddyfile", {"Remote-Name": "X-Kith-Token"}


@TRAEFIK
class ThroughTraefik(CopiesTheToken, Site):
    proxy, file, changes = proxy_scene.traefik, "traefik.yml", {"Remote-Name": "X-Kith-Token"}
