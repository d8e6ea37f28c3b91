"""The pages that Kith itself shows: what happened, who is signed in, the request id and where to go next."""

import json
import subprocess
import urllib.parse

from harness.cluster import PASSWORD, local_users
from harness.process import wait_until
from harness.testing import ProcessTest, SharedClusterTest, program, seen_headers
from test_gateway_login import links

MARKUP = '<script>alert("{{ title }}")</script>'
ESCAPED = "&lt;script&gt;alert(&quot;{{ title }}&quot;)&lt;/script&gt;"


def site(config, _):
    config["pages"] = {"siteName": "R&D <portal>"}
    config["connectors"][0]["users"] += [{**local_users(["eve"])[0], "claims": {"email": MARKUP}}]
    app = config["apps"][0]
    only_bob = {"rules": [{"and": [{"equals": ["{{ local.sub }}", "bob"]}]}]}
    app["policies"].insert(
        0, {"location": "/echo/bob", "authentication": {"idps": ["local"]}, "authorization": only_bob}
    )
    down = {**app, "upstream": "http://127.0.0.1:9"}
    config["apps"] += [
        {**down, "name": "down", "routePatterns": ["/down"]},
        {**down, "name": "shop", "routePatterns": ["/shop"], "errorPage": "http://localhost:8080/shop/sorry?lang=en"},
    ]


class BuiltIn(SharedClusterTest):
    cluster_options = {"names": ("a",), "customize": site}

    def assert_leads_on(self, page, status, user):
        self.assertEqual(page.status, status)
        self.assertIn("R&amp;D &lt;portal&gt;", page.text)
        self.assertEqual(page.header("X-Request-Id") in page.text, status >= 400)
        self.assertEqual(f"<bdi>{user}</bdi>" in page.text, user is not None)
        self.assertTrue(links(page))
        self.assertNotIn("<script", page.text)
        self.assertNotIn("script-src", page.header("Content-Security-Policy"))

    def test_a_denied_user_sees_who_they_are_and_can_use_another_account(self):
        user = self.login(self.cluster)
        page = user.get("/echo/bob?x=1")
        self.assert_leads_on(page, 403, "alice@example.test")
        self.assertEqual(links(page)["Sign out"], "http://localhost:8080/logout")
        answer = user.submit(user.open(links(page)["Use another account"]), username="bob", password=PASSWORD)
        self.assertEqual((answer.json()["target"], seen_headers(answer)["x-user"]), ("/echo/bob?x=1", "bob"))

    def test_the_text_of_users_and_links_stays_text(self):
        user = self.login(self.cluster, user="eve")
        self.assert_leads_on(user.get("/echo/bob"), 403, ESCAPED)
        page = user.get('/down?q="><script>')
        self.assert_leads_on(page, 502, ESCAPED)
        self.assertEqual(links(page)["Try again"], '/down?q="><script>')

    def test_a_failed_form_leads_back_and_is_not_offered_as_a_link(self):
        user = self.login(self.cluster)
        page = user.request(
            "POST", "/down/save", body={"a": "1"}, headers={"Referer": "http://localhost:8080/down/edit"}
        )
        self.assert_leads_on(page, 502, "alice@example.test")
        self.assertEqual(links(page), {"Go back": "http://localhost:8080/down/edit", "Go to the home page": "/down"})

    def test_the_pages_of_a_logout_lead_on(self):
        user = self.login(self.cluster)
        question = user.get("/logout")
        self.assert_leads_on(question, 200, "alice@example.test")
        self.assert_leads_on(user.submit(question), 200, None)

    def test_a_program_gets_problem_details(self):
        answer = self.login(self.cluster).get("/shop", headers={"Accept": "application/json"})
        self.assertEqual((answer.status, answer.header("Content-Type")), (502, "application/problem+json"))
        self.assertEqual(answer.json()["request_id"], answer.header("X-Request-Id"))

    def test_the_error_page_of_an_app_is_told_the_status_and_does_not_loop(self):
        user = self.login(self.cluster)
        answer = user.get("/shop/cart")
        query = dict(urllib.parse.parse_qsl(urllib.parse.urlsplit(answer.header("Location")).query))
        self.assertEqual(query, {"lang": "en", "status": "502", "request_id": answer.header("X-Request-Id")})
        self.assert_leads_on(user.follow(answer), 502, "alice@example.test")


class Templates(ProcessTest):
    def test_the_logo_is_in_the_page_whose_policy_allows_it(self):
        logo = self.run_.path("logo.svg", "<svg/>")
        cluster = self.make_cluster(names=("a",), customize=lambda config, _: config.update(pages={"logo": logo.name}))
        form = self.browser(cluster.start()).open("/echo")
        self.assertIn('src="data:image/svg+xml;base64,PHN2Zy8+"', form.text)
        self.assertIn("img-src data:", form.header("Content-Security-Policy"))

    def test_a_node_serves_without_its_logo_and_says_so(self):
        cluster = self.make_cluster(names=("a",), customize=lambda config, _: config.update(pages={"logo": "gone.png"}))
        form = self.browser(cluster.start()).open("/echo")
        self.assertEqual((form.status, "data:image" in form.text), (200, False))
        self.assertRegex(cluster.a.process.log_text(), r"pages have no logo: .*gone\.png")

    def test_templates_replace_the_layout_and_follow_their_files(self):
        default = self.run_.path("default.html", "<h1>{{ site_name }}: {{title}}</h1>{{ content }}")
        error = self.run_.path("error.html")
        error.write_bytes("Oh là là {{ status }} [{{ user }}] {{ request_id }}\r\n".encode("cp1252"))

        def customize(config, node):
            site(config, node)
            config["pages"]["templates"] = {"default": default.name, "error": error.name}

        cluster = self.make_cluster(names=("a",), customize=customize).start()
        form = self.browser(cluster).open("/echo")
        self.assertTrue(form.text.startswith("<h1>R&amp;D &lt;portal&gt;: Sign in</h1><form"), form.text)
        self.assertNotIn("script-src", form.header("Content-Security-Policy"))
        user = self.login(cluster, user="eve")
        page = user.get("/echo/bob")
        self.assertEqual(page.text, f"Oh là là 403 [{ESCAPED}] {page.header('X-Request-Id')}\r\n")
        error.write_text("Sorry: {{ message }}")
        wait_until(lambda: user.get("/echo/bob").text.startswith("Sorry: You are not"), 20, "the new template", 0.1)

    def test_a_template_that_cannot_work_is_refused(self):
        for key, text, message in (
            ("error", "<p>\n{{ tilte }}", "line 2: {{ tilte }} is not a placeholder"),
            ("error", "{{ title", "line 1: {{ is not closed"),
            ("login", "{{ title }} {{ links }}", "it needs {{ content }} or {{ form }}"),
            ("choose", "{{ form }}", "it needs {{ content }} or {{ links }}"),
        ):
            self.run_.path("page.html", text)
            file = self.run_.path("kith.yaml", json.dumps({"pages": {"templates": {key: "page.html"}}}))
            done = subprocess.run([program(), "validate", "-c", file], capture_output=True, text=True, timeout=60)
            self.assertNotEqual(done.returncode, 0)
            self.assertIn(message, done.stdout + done.stderr)
