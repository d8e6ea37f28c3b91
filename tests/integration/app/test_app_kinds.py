"""Recipes, SAML, LDAP and tool servers by `kith apps`, `kith tools` and their routes, from the file of `kith init`."""

import json
import os
import subprocess

import yaml
from docs import recipes
from harness import front, journey_files, ldap, mcp
from harness.admin import Api
from harness.cluster import PASSWORD
from harness.json_server import JsonServer
from harness.mcp_server import McpServer, RpcError, text_result
from harness.process import Failure, run_tool, wait_until
from harness.testing import ProcessTest, program

APPS, TOOLS = "/configuration/apps", "/configuration/tools"
EVERYONE = {"allow": {"everyone": True}}
NOWHERE = "http://127.0.0.1:9"
KEY = "the-key-of-the-server"
PARTNERS = "  - { name: partners, type: local, enabled: true, loginPath: /partners, ownUsers: {} }\n"
SALES = {"allow": {"groups": ["sales"]}}
SHOP = {
    "openapi": "3.0.0",
    "info": {"title": "Shop", "version": "1"},
    "security": [{"key": []}],
    "components": {"securitySchemes": {"key": {"type": "apiKey", "in": "header", "name": "X-Shop-Key"}}},
    "paths": {"/stock": {"get": {"operationId": "stock", "responses": {"200": {"description": "OK"}}}}},
}


def items_in(node):
    return yaml.load(node.config_file.read_text(), yaml.BaseLoader).get("apps") or []


class Company(ProcessTest):
    def start(self, source="cluster"):
        self.node = journey_files.company(self.run_, program().resolve())
        self.node.edit("source: cluster", f"source: {source}").start().invite()
        self.api = self.node.api
        self.api.call("PUT", "/own-users/alice", {"groups": ["sales"]})

    def kith(self, *words, typed="", status=0):
        command = [program(), *map(str, words), "-c", self.node.config_file]
        done = subprocess.run(command, input=typed, capture_output=True, text=True, timeout=120)
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return done.stdout

    def refusal(self, method, path, body):
        before, reply = self.node.config_file.read_text(), self.api.send(method, path, body)
        self.assertEqual(self.node.config_file.read_text(), before)
        return reply.status, reply.json()["error"].get("param")

    def server(self):
        server = McpServer(self.run_.ports.next())
        self.addCleanup(server.close)
        server.tool("whoami", lambda call: text_result(call.headers.get("Authorization", "nobody")))
        return server


class Applications(Company):
    def test_each_recipe_is_the_manuals_and_is_valid(self):
        self.assertEqual(recipes.EMBEDDED.read_text(), recipes.text(), "run python3 -m tools.docs.recipes")
        self.start()
        offered = self.api.get("/configuration/recipes")["recipes"]
        pages = {page.stem for page in (recipes.ROOT / "docs/applications").glob("*.md")} - {"README"}
        self.assertLessEqual(pages, {recipe["name"] for recipe in offered})
        for recipe in offered:
            body, route = {"recipe": recipe["name"], "type": recipe["type"], **EVERYONE}, APPS
            if "example" in recipe:
                body["address"] = NOWHERE
            if recipe["type"] == "proxy":
                body |= {"host": "app.localhost", "upstream": NOWHERE}
            if recipe["type"] == "mcpProxy":
                route = TOOLS
                del body["type"]
                body |= {field: NOWHERE for field in recipe["fields"] if field.endswith(("url", "issuer"))}
                body |= {"client_id": "kith", "client_secret": KEY} if recipe["needs_client"] else {}
            with self.subTest(recipe["name"]):
                preview = self.api.call("POST", f"{route}?dry_run=true", body)
                self.assertNotIn("reason", preview)
                self.assertNotRegex(preview["lines"], rf"example\.com|corp\.|{KEY}")
        self.assertEqual(self.api.get("/configuration")["current"], 0)

    def test_a_new_application_ignores_an_unknown_parameter_but_no_mistyped_dry_run(self):
        self.start()
        wiki = {"type": "proxy", "host": "wiki.localhost", "upstream": NOWHERE, "everyone": True}
        self.assertEqual(self.refusal("POST", f"{APPS}?dryRun=true", wiki), (400, "dryRun"))
        self.assertTrue(self.api.call("POST", f"{APPS}?trace=7", wiki)["applied"])

    def test_the_command_writes_what_init_writes(self):
        self.start()
        self.kith("apps", "add", "--recipe", "gitea", "--host", "git.localhost", "--upstream", NOWHERE, "--everyone")
        added = self.kith("apps", "add", "--recipe", "grafana", "--address", "http://g.localhost/", "--everyone")
        self.assertRegex(added, "access: .*alice gains.*grafana(.|\n)*client_secret: [0-9a-f]{64}")
        self.kith("apps", "add", "--name", "ci", "--redirect-url", "http://ci.localhost/back", "--everyone")
        self.kith("tools", "add", "ledger", "--url", f"{NOWHERE}/mcp", "--everyone")
        flags = ["--recipe", f"gitea=git.localhost,{NOWHERE}", "--recipe", "grafana=http://g.localhost/"]
        flags += ["--client", "ci=http://ci.localhost/back"]
        first = journey_files.tools(self.run_, program().resolve(), f"{NOWHERE}/mcp", *flags)
        written = [{item.get("name"): item for item in items_in(node)} for node in (self.node, first)]
        for name in ("grafana", "ci"):
            del written[0][name]["credentials"], written[1][name]["secret"]
        self.assertEqual(*written)
        self.assertEqual(written[0]["grafana"]["redirectURLs"], ["http://g.localhost/login/generic_oauth"])
        self.assertEqual(written[0][None]["headers"][0]["value"], "{{ staff.preferred_username }}")

        self.assertIn("alice loses", self.kith("apps", "change", "ci", "--group", "ops", "--dry-run"))
        self.assertRegex(self.kith("apps", "list"), "ci +oidc +everyone")
        self.kith("apps", "change", "ci", "--group", "ops", "--group", "sales")
        self.assertRegex(self.kith("apps", "new-secret", "ci"), "secret: [0-9a-f]{64}")
        self.assertRegex(self.kith("apps", "show", "ci"), "allow: ops, sales\n(.|\n)*\nsecrets: 2\n")
        self.kith("apps", "end-old-secrets", "ci")
        self.assertEqual(self.api.get(f"{APPS}/ci")["app"]["secrets"], 1)
        self.kith("apps", "remove", "ci")
        self.kith("apps", "show", "ci", status=1)

    def test_the_first_ldap_application_can_name_a_certificate(self):
        self.start()
        files, url = (
            front.certificate(self.run_, "127.0.0.1", "localhost"),
            f"ldaps://127.0.0.1:{self.run_.ports.next()}",
        )
        body = {"type": "ldap", "name": "nas", "listen": url, **EVERYONE}
        self.assertEqual(self.refusal("POST", APPS, body), (422, "certificate_file"))
        body["certificate_file"] = files["certFile"]
        self.assertEqual(self.refusal("POST", APPS, body), (400, "key_file"))
        self.assertEqual(self.refusal("POST", APPS, {**body, "key_file": "/missing.key"})[0], 422)
        values = self.api.call("POST", APPS, {**body, "key_file": files["keyFile"]})["ldap"]
        self.node.command("restart")
        words = ["ldapwhoami", "-x", "-H", values["server_url"], "-D", values["bind_dn"], "-w", values["bind_password"]]
        self.assertIn(values["bind_dn"], run_tool(words, env={"LDAPTLS_CACERT": files["certFile"]}))

    def test_an_ldap_application_sees_its_groups_and_ends_with_its_password(self):
        self.start()
        port = self.run_.ports.next()
        words = "apps", "add", "--name", "nas", "--listen", f"ldap://127.0.0.1:{port}", "--group", "sales"
        self.assertIn("nas will find only the members of sales", self.kith(*words, "--dry-run"))
        values = json.loads(self.kith(*words, "-o", "json"))["ldap"]
        self.assertNotIn(values["bind_password"], self.node.config_file.read_text())
        self.assertTrue(self.api.get(f"{APPS}/ldap:nas")["app"]["needs_restart"])
        self.node.invite("bob").command("restart")

        def seen(password, dn=values["bind_dn"]):
            client = ldap.Client(port)
            self.addCleanup(client.close)
            if client.bind(dn, password) == 0:
                return sorted(client.search(values["users_dn"], ldap.present("uid")).entries)

        alice, bob = (f"uid={name},{values['users_dn']}" for name in ("alice", "bob"))
        wait_until(lambda: seen(values["bind_password"]) == [alice], 30, "the account sees sales", 0.2)
        self.assertEqual(seen(PASSWORD, alice), [alice])
        second = self.api.call("POST", APPS, {"type": "ldap", "recipe": "jellyfin", **EVERYONE})["ldap"]
        wait_until(lambda: seen(second["bind_password"], second["bind_dn"]) == [alice, bob], 30, "all users", 0.2)
        password = self.kith("apps", "new-secret", "ldap:nas").split()[-1]
        self.assertEqual([seen(values["bind_password"]), seen(password)], [None, [alice]])
        for body, refusal in [
            ({"name": "nas"}, (422, "name")),
            ({"name": "a,ou=b"}, (400, "name")),
            ({"name": "other", "listen": "ldap://127.0.0.1:1"}, (400, "listen")),
            ({"name": "other", "allow": {"users": ["bob"]}}, (400, "allow")),
        ]:
            self.assertEqual(self.refusal("POST", APPS, {"type": "ldap", **EVERYONE, **body}), refusal)
        self.kith("apps", "remove", "ldap:nas")
        self.assertIsNone(seen(password))


class Tools(Company):
    def test_agents_see_the_tools_that_an_administrator_has_just_seen(self):
        self.start()
        server = self.server()
        self.kith("tools", "add", "ledger", "--url", server.url, "--everyone")
        token = self.node.agent_token()
        self.assertEqual(mcp.Client([self.node], token).initialize().tools(), ["ledger_whoami"])
        server.lists["tools"].clear()
        server.tool("fresh", server.handlers["tools/call", "whoami"])
        self.assertIn("fresh", self.kith("tools", "show", "ledger"))
        self.assertNotIn("ledger_whoami", mcp.Client([self.node], token).initialize().tools())

    def test_the_first_server_brings_the_gateway_and_the_last_takes_it_along(self):
        self.start()
        server = self.server()
        self.kith("tools", "add", "ledger", "--url", server.url, "--group", "sales", "--credential", "key", typed=KEY)
        agents = [
            mcp.Client([self.node], self.node.invite("bob").agent_token("bob")).initialize(),
            mcp.Client([self.node], self.node.agent_token()).initialize(),
        ]
        self.assertEqual([agent.tools() for agent in agents], [[], ["ledger_whoami"]])
        self.assertEqual(agents[1].text("ledger_whoami"), f"Bearer {KEY}")
        # The command's caller is in no group.
        self.assertIn("denied", self.kith("tools", "call", "ledger", "whoami", status=1))
        self.kith("tools", "change", "ledger", "--everyone", "--credential", "key", typed="Bearer another-key\n")
        self.assertEqual(self.kith("tools", "call", "ledger", "whoami", "{}"), "Bearer another-key\n")
        self.assertRegex(self.kith("tools", "show", "ledger"), "health: up(.|\n)*whoami")
        shown = [self.api.get(path) for path in (TOOLS, "/configuration/versions/1", "/history")]
        self.assertNotRegex(json.dumps(shown) + self.node.config_file.read_text(), f"{KEY}|another-key")

        other = {"name": "other", "url": server.url, **EVERYONE}
        for body, refusal in [
            ({"command": "sh"}, (400, "command")),
            ({"url": "uvx mcp-server-time"}, (422, "url")),
            ({"name": "ledger"}, (422, "name")),
            ({"name": "a b"}, (400, "name")),
            ({"document_url": "secrets.yaml"}, (400, "document_url")),
            ({"document": "not: [openapi"}, (422, "document")),
            ({"allow": {"groups": ["{{ token.sub }}"]}}, (400, "allow")),
            ({"key": "a\nb"}, (400, "key")),
            ({"key": KEY, "client_id": "kith"}, (400, "credential")),
            ({"recipe": "github", "issuer": NOWHERE}, (400, "client_id")),
        ]:
            with self.subTest(body):
                self.assertEqual(self.refusal("POST", TOOLS, other | body), refusal)
        operator = Api(self.api.port, self.api.call("POST", "/tokens", {"name": "o", "role": "operator"})["value"])
        self.assertEqual(operator.send("POST", "/mcp-servers/ledger/call", {"tool": "whoami"}).status, 403)
        # A path may hold a key.
        self.assertEqual(self.api.get(f"{TOOLS}/ledger")["server"]["url"], server.url)
        self.assertNotIn(server.url, json.dumps([operator.get(path) for path in (TOOLS, f"{TOOLS}/ledger")]))

        server.close()
        self.assertRegex(self.kith("tools", "list"), "ledger +mcpProxy +down")
        self.kith("tools", "remove", "ledger")
        self.assertEqual((items_in(self.node), self.api.get("/mcp-servers")), ([], {"servers": []}))

    def test_a_rest_api_gets_its_key_where_its_document_says_and_a_change_keeps_other_policies(self):
        self.start()
        port = self.run_.ports.next()
        shop = JsonServer(port, lambda seen: (200, {"key": seen.headers.get("x-shop-key")}))
        self.addCleanup(shop.close)
        document, url = self.run_.path("shop.json", json.dumps(SHOP)), f"http://127.0.0.1:{port}"
        words = "tools", "add", "shop", "--document", document, "--url", url, "--everyone", "--credential", "key"
        self.kith(*words, typed=KEY)
        self.assertIn(KEY, self.kith("tools", "call", "shop", "stock"))
        self.assertEqual(json.loads((self.node.folder / "shop.openapi.json").read_text()), SHOP)

        self.node.edit("policies: [", "policies: [{ tools: [stock], approval: admin }, ").command("reload")
        self.kith("tools", "change", "shop", "--group", "sales")
        shown = self.api.get(f"{TOOLS}/shop")["server"]
        self.assertEqual((shown["allow"]["groups"], shown["has_rules"]), (["sales"], True))
        self.kith("tools", "call", "shop", "stock", status=1)
        self.assertEqual(len(shop.requests), 1)
        self.kith("tools", "remove", "shop")
        self.assertEqual(self.api.get("/configuration/versions/current")["files"], {})

    def test_a_server_without_policies_keeps_its_prompts_and_resources_for_those_who_may_use_it(self):
        self.start()
        server = self.server()
        server.prompt("greet", lambda _: {"messages": []})
        server.resource("file:///books/2026", text="Balanced")
        self.kith("tools", "add", "first", "--url", self.server().url, "--everyone")
        ledger = f"{{ name: ledger, type: mcpProxy, upstream: {{ stream: {{ url: '{server.url}' }} }} }}"
        self.node.edit("\napps:\n", f"\napps:\n  - {ledger}\n").command("reload")
        tokens = self.node.agent_token(), self.node.invite("bob").agent_token("bob")

        def offered(token):
            agent = mcp.Client([self.node], token).initialize()
            return sum(len(agent.result(f"{kind}/list")[kind]) for kind in ("prompts", "resources"))

        self.assertEqual([*map(offered, tokens)], [2, 2])
        self.kith("tools", "change", "ledger", "--group", "sales")
        self.assertEqual([*map(offered, tokens)], [2, 0])
        self.kith("tools", "change", "ledger", "--everyone")
        self.assertEqual([*map(offered, tokens)], [2, 2])

    def add_partners(self):
        self.node.edit("\nconnectors:\n", f"\nconnectors:\n{PARTNERS}").command("reload")
        self.api.call("POST", "/own-users", {"username": "pat", "connector": "partners", "groups": ["sales"]})

    def users_of_ledger(self):
        table = json.loads(self.kith("access", "--kind", "tool", "-o", "json"))
        return [name for name in ("alice", "pat") if f'"{name}"' in json.dumps(table)]

    def test_a_group_that_two_connectors_may_have_is_refused_until_the_agents_have_idps(self):
        self.start()
        self.kith("tools", "add", "ledger", "--url", self.server().url, "--everyone")
        self.add_partners()
        self.assertEqual(self.refusal("PUT", f"{TOOLS}/ledger", SALES), (400, "allow"))
        self.assertEqual(self.refusal("POST", TOOLS, {"name": "more", "url": NOWHERE, **SALES}), (400, "allow"))
        self.kith("apps", "change", "agents", "--connector", "staff")
        self.api.call("PUT", f"{TOOLS}/ledger", SALES)
        self.assertEqual(self.users_of_ledger(), ["alice"])

    def test_a_later_connector_is_refused_until_the_agents_have_idps(self):
        self.start()
        self.kith("tools", "add", "ledger", "--url", self.server().url, "--group", "sales")
        before = self.node.config_file.read_text()
        doubt = 'agents lets agents reach ledger, whose policies name groups. "partners" and "staff" may each have'
        self.assertRaisesRegex(Failure, doubt, self.add_partners)

        # A file of an earlier level goes on working.
        self.node.edit('compatibility: "0.6"', 'compatibility: "0.5"')
        done = subprocess.run([program(), "validate", "-c", self.node.config_file], capture_output=True, text=True)
        self.assertEqual((done.returncode, doubt in done.stdout + done.stderr), (0, True), done.stderr)

        self.node.config_file.write_text(before)
        self.kith("apps", "change", "agents", "--connector", "staff")
        self.add_partners()
        self.assertEqual(self.users_of_ledger(), ["alice"])

    def test_the_command_says_that_a_server_refuses_its_key(self):
        def guard(call):
            if call.headers.get("Authorization") != f"Bearer {KEY}":
                raise RpcError(-32000, "Unauthorized", 401)

        self.start()
        server = self.server()
        server.guard = guard
        words = "tools", "add", "ledger", "--url", server.url, "--everyone", "--credential", "key"
        command = [program(), *words, "-c", self.node.config_file]
        done = subprocess.run(command, input="a-mistyped-key", capture_output=True, text=True, timeout=120)
        self.assertEqual((done.returncode, done.stdout.splitlines()[-1]), (0, "added: ledger, but it does not work"))
        self.assertRegex(done.stderr, "warning: .*401.*\n.*kith tools change ledger")
        self.assertNotIn("a-mistyped-key", done.stderr)
        changed = self.kith("tools", "change", "ledger", "--credential", "key", typed=KEY)
        self.assertEqual(changed.splitlines()[-1], "changed: ledger")
        # Only a person can ask such a server, so nothing is known against it.
        added = self.kith("tools", "add", "notes", "--url", server.url, "--everyone", "--credential", "account")
        self.assertEqual(added.splitlines()[-1], "added: notes")

    def test_the_first_server_for_a_group_admits_the_people_of_one_connector(self):
        self.start()
        self.add_partners()
        added = self.api.call("POST", TOOLS, {"name": "ledger", "url": self.server().url, **SALES})
        self.assertIn("Only the people of the connector partners", str(added["warnings"]))
        self.assertEqual(self.users_of_ledger(), ["pat"])

    def test_a_changed_client_of_agents_outlasts_the_last_server(self):
        self.start()
        self.node.invite("bob")
        self.kith("tools", "add", "ledger", "--url", self.server().url, "--everyone")
        self.kith("apps", "change", "agents", "--group", "sales")
        agents = items_in(self.node)[0]
        self.kith("tools", "remove", "ledger")
        self.assertEqual(items_in(self.node), [agents])
        self.kith("tools", "add", "ledger", "--url", self.server().url, "--everyone")
        self.assertEqual(items_in(self.node)[:-1], [agents])
        self.assertNotIn("ledger", self.kith("access", "--user", "bob"))
        self.assertIn("ledger", self.kith("access", "--user", "alice"))

    def test_the_cause_of_a_refusal_names_the_group_that_a_rule_excludes(self):
        self.start()
        self.kith("tools", "add", "ledger", "--url", self.server().url, "--group", "sales")
        self.node.edit("equals:", "notEquals:").command("reload")
        agent = mcp.Client([self.node], self.node.agent_token()).initialize()
        self.assertTrue(agent.result("tools/call", name="ledger_whoami")["isError"])
        cause = "The rules need somebody outside the group sales."
        wait_until(lambda: cause in self.kith("history", "--kind", "tool_call"), 60, "the refusal's entry")

    def test_where_the_files_rule_the_lines_work_and_have_no_key(self):
        self.start("file")
        added = self.api.call("POST", TOOLS, {"name": "ledger", "url": self.server().url, "key": KEY, **EVERYONE})
        self.assertNotIn(KEY, json.dumps(added))
        self.assertIn("mcp.ledger.key", added["reason"])
        secrets = self.node.folder / "secrets.yaml"
        secrets.write_text(secrets.read_text().replace("secrets:\n", f"secrets:\n  mcp.ledger.key: {KEY}\n"))
        self.node.config_file.write_text(self.node.config_file.read_text() + added["lines"])
        self.node.command("reload")
        self.assertEqual(self.kith("tools", "call", "ledger", "whoami"), f"Bearer {KEY}\n")
        self.assertIn("Remove the entry of ledger", self.kith("tools", "remove", "ledger", status=1))


class InAPodOfTheChart(ProcessTest):
    def test_each_change_is_told_as_one_of_the_values(self):
        env = os.environ | {"KITH_IN_CONTAINER": "true", "EXPECTED_PODS": "1"}
        node = journey_files.models(self.run_, program().resolve(), provider=f"east=openai,{NOWHERE}", key=KEY)
        node.edit("source: cluster", "source: file").process.env = env
        api = node.start().api
        patched = api.call("POST", "/configuration/patch", {"patch": {"providers": {"east": {"price_factor": 0.85}}}})
        self.assertEqual(patched["lines"], "  providers:\n    east:\n      price_factor: 0.85\n")
        added = api.call("POST", TOOLS, {"name": "ledger", "url": NOWHERE, "key": KEY, **EVERYONE})
        self.assertEqual(yaml.safe_load("config:\n" + added["lines"])["config"]["apps"][-1]["name"], "ledger")
        self.assertIn("add the key mcp.ledger.key to the pods' Secret", added["reason"])
        before = node.config_file.read_text()
        command = [program(), "upgrade", "level", "0.5", "-c", node.config_file]
        done = subprocess.run(command, env=env, capture_output=True, text=True, timeout=120)
        self.assertEqual((done.returncode, node.config_file.read_text()), (1, before))
        self.assertIn('compatibility: "0.5"', done.stderr)
        for words in patched["reason"], added["reason"], done.stderr:
            self.assertIn("the block `config` of your values, and run helm upgrade", words)
