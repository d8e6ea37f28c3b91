"""Logins in Chromium with the npm oidc-provider: three nodes behind NGINX, several hosts, one callback host.

Browsers take *.localhost for a secure site, so the cookies have their default attributes, and the provider at
127.0.0.1 is another site. KITH_SCREENSHOTS=FOLDER keeps pictures of the pages.
"""

import html
import http.server
import json
import os
import threading
import unittest

from harness import balancer
from harness.cluster import PASSWORD, Cluster, local_users
from harness.process import Run, run_tool, wait_until
from harness.testing import program
from scene import HERE, SECRET


class Application(http.server.BaseHTTPRequestHandler):
    """Says what it saw, and allows every origin."""

    def serve(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0))).decode()
        host = self.headers["X-Forwarded-Host"].split(".")[0]
        seen = json.dumps({"host": host, "target": self.path, "user": self.headers["X-User"], "body": body})
        text = (f'<pre id="seen">{html.escape(seen)}</pre>' if self.command == "GET" else seen).encode()
        self.send_response(200)
        self.send_header("Content-Type", "text/html" if self.command == "GET" else "application/json")
        self.send_header("Content-Length", str(len(text)))
        self.send_header("Access-Control-Allow-Origin", self.headers.get("Origin", "null"))
        self.send_header("Access-Control-Allow-Credentials", "true")
        self.send_header("Access-Control-Allow-Headers", "content-type")
        self.end_headers()
        self.wfile.write(text)

    do_GET = do_POST = do_OPTIONS = serve

    def log_message(self, *_):
        pass


def app(name, upstream, connector="corp", before=(), **more):
    policy = {"location": "/", "authentication": {"idps": [connector]}, "authorization": {"allowAll": True}}
    return {
        "name": name,
        "type": "proxy",
        "routePatterns": [f"{name}.kith.localhost"],
        "upstream": upstream,
        "headers": [{"name": "X-User", "value": "{{ %s.sub }}" % connector}],
        "policies": [*before, policy],
        **more,
    }


def seen(host, target, user, body=""):
    return {"host": host, "target": target, "user": user, "body": body}


class Browser(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        run = Run().__enter__()
        cls.addClassCleanup(run.close)
        port, idp_port = run.ports.next(), run.ports.next()
        server = http.server.ThreadingHTTPServer(("127.0.0.1", run.ports.next()), Application)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        cls.addClassCleanup(server.server_close)
        cls.addClassCleanup(server.shutdown)
        upstream, auth = f"http://127.0.0.1:{server.server_port}", f"http://auth.kith.localhost:{port}"

        client = {
            "client_id": "kith",
            "client_secret": SECRET,
            "redirect_uris": [f"{auth}/oidc/callback", f"{auth}/oidc/posted"],
            "post_logout_redirect_uris": [f"{auth}/oidc/logged-out"],
        }
        clients = run.path("clients.json", json.dumps([client]))
        idp = run.process("idp", ["node", HERE / "idp.js", idp_port, clients], cwd=HERE).start()
        corp = {
            "name": "corp",
            "type": "oidc",
            "oidcWellKnownURL": f"http://127.0.0.1:{idp_port}/.well-known/openid-configuration",
            "oauthClientID": "kith",
            "oauthClientSecret": "<client-secret>",
            "oauthLoginRedirect": {"urls": [f"{auth}/oidc/callback"]},
        }
        posted = {
            "oauthLoginRedirect": {"urls": [f"{auth}/oidc/posted"]},
            "oauthExtraParams": {"response_mode": "form_post"},
        }
        connectors = [
            {**corp, "oauthLogoutRedirect": {"urls": [f"{auth}/oidc/logged-out"]}},
            {**corp, "name": "posted", **posted},
            {"name": "people", "type": "local", "enabled": True, "users": local_users(["alice"])},
        ]

        def customize(config, _):
            nobody = {"rules": [{"and": [{"equals": ["{{ corp.sub }}", "root"]}]}]}
            shop = [
                {"location": "/admin", "authentication": {"idps": ["corp"]}, "authorization": nobody},
                {
                    "location": "/either",
                    "authentication": {"idps": ["corp", "people"]},
                    "authorization": {"allowAll": True},
                },
            ]
            config["session"]["cookie"] = {"domain": ".kith.localhost"}
            config["pages"] = {"siteName": "Example Corp"}
            config["apps"] = [
                app("wiki", upstream),
                app("auth", upstream),
                app("shop", upstream, before=shop, logoutPath="/logout"),
                app("forms", upstream, "posted"),
                app("api", upstream, allowPreflight=True),
            ]

        secrets = {"client-secret": SECRET}
        cls.cluster = Cluster(run, program(), connectors=connectors, customize=customize, secrets=secrets).start()
        balancer.nginx(run, port, cls.cluster.nodes)
        wait_until(lambda: "listening" in idp.log_text(), 30, idp.tail)
        folder = os.environ.get("KITH_SCREENSHOTS")
        command = ["node", HERE / "logins.js", str(port), PASSWORD, *([folder] if folder else [])]
        cls.results = json.loads(run_tool(command, timeout=400))

    def result(self, name):
        self.assertNotIn("failed", self.results[name], self.results[name].get("failed"))
        return self.results[name]

    def test_one_callback_host_serves_two_sub_domains(self):
        told = self.result("oneCallbackHost")
        self.assertEqual((told["wiki"], told["shop"]), (seen("wiki", "/page?x=1", "ann"), seen("shop", "/cart", "ann")))
        self.assertTrue(told["direct"], "the second host needs no login")
        self.assertEqual((told["denied"], told["farewell"], told["asksAgain"]), ("Access denied", "Logged out", 1))

    def test_a_form_post_from_the_providers_site_logs_in_and_keeps_the_session(self):
        told = self.result("formPost")
        self.assertEqual(told["forms"], seen("forms", "/report?year=3", "bea"))
        self.assertEqual(told["posts"], ["/oidc/posted"] * 2, "from the provider, then from our own page")
        self.assertTrue(told["direct"], "the identity of the first login came along")

    def test_the_user_chooses_a_provider_and_ends_on_the_host_that_was_asked_for(self):
        self.assertEqual(self.result("choice"), {"title": "Sign in", "seen": seen("shop", "/either?x=1", None)})

    def test_a_json_post_crosses_origins(self):
        self.assertEqual(self.result("jsonPost"), seen("api", "/items", "cleo", '{"n":1}'))

    def test_twelve_tabs_each_end_at_their_own_link(self):
        told = self.result("twelveTabs")
        wanted = [
            seen("auth" if i % 2 else "wiki", target, "dora") for i, target in enumerate(self.results["tabTargets"])
        ]
        self.assertEqual(told["typed"], wanted)
        self.assertEqual(told["restored"], wanted)
        self.assertLess(told["cookieBytes"], 4096)

    def test_all_nodes_took_part(self):
        for node in self.cluster.nodes:
            self.assertTrue(node.find_log('"login"'), node)
