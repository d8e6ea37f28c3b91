"""The admin API on a single node: callers and roles, bad bodies, export and backup, `kith admin`."""

import http.client
import json
import sqlite3
import unittest

from admin_rows import KINDS, expected, values
from harness import cluster, process, redis
from harness.admin import API, MASTER_KEY, Api, EnvironmentNode, exported_key
from harness.browser import Browser
from harness.testing import ProcessTest, program

WORKFLOW = {"workflow_payload": {}}
BAD_BODIES = [
    ("POST", "/auth-keys", {}, "name"),
    ("POST", "/auth-keys", {"name": ""}, "name"),
    ("POST", "/auth-keys", {"name": 7}, "name"),
    ("POST", "/auth-keys", {"name": "k", "secret_hash": "00"}, "secret_hash"),
    ("POST", "/auth-keys", {"name": "k", "expires_at": "2030-02-30T00:00:00Z"}, "expires_at"),
    ("POST", "/auth-keys", {"name": "k", "user_path": "/team/../root"}, "user_path"),
    ("POST", "/auth-keys", {"name": "k", "allowed_models": ["a", 1]}, "allowed_models[1]"),
    ("POST", "/auth-keys", {"name": "k", "rate_limits": {"tokens_per_day": -1}}, "rate_limits.tokens_per_day"),
    ("PUT", "/models/m", {"context_window": 1.5}, "context_window"),
    ("PUT", "/aliases/a", {"target": "m"}, "target"),
    ("POST", "/combos", {"models": ["m"]}, "name"),
    ("POST", "/combos", {"name": "no blanks", "models": ["m"]}, "name"),
    ("POST", "/combos", {"name": "c", "models": ["m"] * 21}, "models"),
    ("PUT", "/combos/c", {"name": "d", "models": ["m"]}, "name"),
    ("PUT", "/model-overrides/%2F", {"enabled": True}, "user_paths"),
    ("PUT", "/model-overrides/%2F", {"user_paths": ["/team", ""]}, "user_paths[1]"),
    ("PUT", "/guardrails/g", {"type": "magic"}, "type"),
    ("PUT", "/guardrails/g", {"type": "regex_block", "config": {"patterns": ["("]}}, "config.patterns[0]"),
    ("PUT", "/guardrails/g", {"type": "pii_redact", "config": {"content": "x"}}, "config.content"),
    ("POST", "/workflows", {**WORKFLOW, "scope_model": "m"}, "scope_model"),
    ("POST", "/workflows", {"workflow_payload": {"guardrails": [{"ref": "x"}]}}, "workflow_payload.guardrails[0].ref"),
    ("PUT", "/model-pricing/p%2Fm", {"input_per_mtok": "free"}, "input_per_mtok"),
    ("POST", "/providers", {"name": "p", "type": "azure"}, "base_url"),
    ("PUT", "/pools/p", {"members": ["a"], "weights": {"b": 1}}, "weights.b"),
    ("PUT", "/budgets/team/fortnightly", {"amount": 1}, "id"),
    ("GET", "/auth-keys?limit=many", None, "limit"),
]


def single_node(run, name):
    node = EnvironmentNode(run, program(), name)
    node.env.update(CLUSTER_ENABLED="false", SQLITE_PATH=f"{name}/rows.db")
    return node


class SingleNode(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.run_ = process.Run().__enter__()
        cls.addClassCleanup(cls.run_.close)
        cls.node = single_node(cls.run_, "one").start()
        cls.api = cls.node.api

    def another_node(self, name):
        node = single_node(self.run_, name)
        self.addCleanup(node.process.kill)
        return node

    def test_it_has_no_cluster(self):
        self.assertEqual(self.api.get("/cluster/status"), {"enabled": False})
        self.assertEqual(self.api.get("/cluster/nodes"), [])

    def test_every_documented_operation_exists_and_needs_the_master_key(self):
        key = self.api.call("POST", "/auth-keys", {"name": "not an administrator"})["value"]
        for path, item in self.api.get("/openapi.json")["paths"].items():
            for method, operation in item.items():
                url = path.replace("{id}", "none")
                if operation["x-role"] == "none":
                    continue
                with self.subTest(method=method, path=path):
                    for wrong in (None, key, MASTER_KEY[:-1]):
                        reply = Api(self.api.port, wrong).send(method.upper(), url)
                        self.assertEqual((reply.status, reply.json()["error"]["type"]), (401, "authentication_error"))
                    allowed = self.api.send("OPTIONS", url).headers["Allow"]
                    self.assertIn(method.upper(), allowed.split(", "))
        self.assertEqual(
            Api(self.api.port, None).send("GET", "/auth/me", headers={"X-API-Key": MASTER_KEY}).status, 200
        )

    def test_each_endless_response_is_named_events(self):
        endless = {
            path
            for path, item in self.api.get("/openapi.json")["paths"].items()
            for kind in item.get("get", {}).get("responses", {}).get("200", {}).get("content", {})
            if kind in ("text/event-stream", "application/x-ndjson") and not path.endswith("/export")
        }
        self.assertEqual(endless, {"/events", "/audit/log/events", "/console/events"})

    def test_a_key_is_shown_once_and_stays_deactivated(self):
        body = {"name": "Ünïcode <b>", "user_path": "team//alpha/", "expires_at": "2999-01-01T02:00:00+02:00"}
        made = self.api.send("POST", "/auth-keys", body)
        key = made.json()
        self.assertEqual(made.status, 201)
        self.assertRegex(key["value"], r"^sk_kith_[A-Za-z0-9_-]{43}$")
        self.assertEqual(
            (key["name"], key["user_path"], key["expires_at"], key["active"]),
            ("Ünïcode <b>", "/team/alpha", "2999-01-01T00:00:00.000Z", True),
        )
        url = f"/auth-keys/{key['id']}"
        self.assertEqual({"value", "secret_hash"} & set(self.api.get(url)), set())
        self.assertIs(self.api.call("PUT", url, {"expires_at": "2001-01-01T00:00:00Z"})["active"], False)
        self.assertIs(self.api.call("PUT", url, {"expires_at": None})["active"], True)
        self.assertIs(self.api.call("POST", url + "/deactivate")["active"], False)
        self.assertEqual(self.api.send("PUT", url, {"enabled": True}).status, 409)
        self.assertIn(key["id"], [one["id"] for one in self.api.get("/auth-keys?active=false")])
        self.assertEqual(self.api.send("PUT", "/auth-keys/unknown", {"name": "k"}).status, 404)

    def test_a_bad_body_is_refused_with_the_name_of_its_field(self):
        before = self.api.digests()
        for method, path, body, field in BAD_BODIES:
            with self.subTest(path=path, body=body):
                reply = self.api.send(method, path, body)
                self.assertEqual((reply.status, reply.json()["error"]["param"]), (400, field))
                self.assertIn(field, reply.json()["error"]["message"])
        for body in (b"", b"[]", b"{", b'{"name": "a", "name": "b"}', b'{"name": "\xff"}', b"[" * 5000):
            self.assertEqual(self.api.send("POST", "/auth-keys", body).status, 400, body[:30])
        self.assertEqual(self.api.send("PUT", "/aliases/%FF", {"target_model": "m"}).status, 400)
        large = {"target_model": "m", "description": "x" * 1_200_000}
        self.assertEqual(self.api.send("PUT", "/aliases/large", large).status, 413)
        self.assertEqual(self.api.send("PUT", "/aliases/large", headers={"Content-Length": "9000000"}).status, 413)
        self.assertEqual(self.api.digests(), before)

    def test_workflows_have_versions_and_hold_their_guardrails(self):
        def active():
            return [one["name"] for one in self.api.get("/workflows?active=true") if one["scope_key"] == "global"]

        self.assertEqual(active(), ["default-global"])
        self.assertEqual(self.api.send("POST", "/workflows/default-global/deactivate").status, 400)
        self.api.call("PUT", "/guardrails/held", {"type": "pii_redact"})
        self.api.call("POST", "/workflows", {**WORKFLOW, "name": "one"})
        two = self.api.call(
            "POST", "/workflows", {"name": "two", "workflow_payload": {"guardrails": [{"ref": "held"}]}}
        )
        self.assertEqual((two["version"], active()), (2, ["two"]))
        self.assertEqual(self.api.send("DELETE", "/guardrails/held").status, 409)
        self.api.call("POST", f"/workflows/{two['id']}/deactivate")
        self.assertEqual(active(), ["default-global"])
        self.api.call("DELETE", "/guardrails/held")

    def test_selectors_and_derived_fields(self):
        for path, selector in [("%2F", "/"), ("groq%2F", "groq/"), ("groq/meta/llama:8b", "groq/meta/llama:8b")]:
            self.assertEqual(self.api.call("PUT", f"/model-overrides/{path}", {"enabled": False})["selector"], selector)
        self.api.call("PUT", "/models/p%2Fm", {"pricing": {"input_per_mtok": 1, "output_per_mtok": 2}})
        price = self.api.call("PUT", "/model-pricing/p%2Fm", {"output_per_mtok": 0.6})
        self.assertEqual(price["effective_pricing"], {"input_per_mtok": 1, "output_per_mtok": 0.6})
        budget = self.api.call("PUT", "/budgets/%2F/86400", {"amount": 5})
        self.assertEqual((budget["id"], budget["user_path"], budget["period"]), ("/daily", "/", "daily"))
        self.api.call("POST", "/combos", {"name": "taken", "models": ["a", "b"]})
        self.assertEqual(self.api.send("POST", "/combos", {"name": "taken", "models": ["a"]}).status, 409)
        self.assertEqual(self.api.send("PUT", "/aliases/taken", {"target_model": "a"}).status, 409)
        self.assertEqual(len(self.api.get("/guardrails/types")), 8)

    def test_an_export_fills_another_node_and_a_bad_line_changes_nothing(self):
        rows = [kind.create(self.api, "exported") for kind in KINDS]
        KINDS[2].remove(self.api, KINDS[2].create(self.api, "tombstone"))
        self.api.call("POST", "/import", b"".join(exported_key(number) for number in range(1500)))
        exported = self.node.command("admin", "export").stdout
        self.assertNotIn("sk-provider-canary", exported)
        other = self.another_node("importer").start()
        refused = other.command(
            "admin", "import", "-", text=exported + exported_key(1).decode().replace("6b86", "0000", 1)
        )
        self.assertEqual(refused.returncode, 1)
        self.assertIn(f"line {exported.count(chr(10)) + 1}: body.secret_hash", refused.stderr)
        self.assertEqual(other.api.get("/auth-keys"), [])
        file = self.run_.path("export.jsonl", "\ufeff" + exported.replace("\n", "\r\n"))
        self.assertEqual(json.loads(other.command("admin", "import", str(file)).stdout)["unchanged"], 0)
        self.assertEqual(other.api.digests(), self.api.digests())
        self.assertEqual(values(other.api, rows), expected(0))
        self.assertEqual(other.api.call("POST", "/import", exported.encode())["written"], 0)
        page = other.api.send("GET", "/auth-keys?search=SERVICE-149&limit=2&offset=1")
        self.assertEqual([key["name"] for key in page.json()], ["service-1498", "service-1497"])
        self.assertEqual(page.headers["X-Total-Count"], "11")

    def test_a_restore_undoes_edits_and_deletions_but_no_revocation(self):
        node = self.another_node("restored").start()
        rows = [kind.create(node.api, "saved") for kind in KINDS]
        backup = json.loads(node.command("admin", "backup").stdout)
        self.assertEqual(node.api.get("/backups"), [backup])
        KINDS[1].edit(node.api, rows[1], 1)
        for kind, row in zip(KINDS, rows):
            if kind is not KINDS[1]:
                kind.remove(node.api, row)
        self.assertEqual(node.command("admin", "backups", "restore", backup["name"]).returncode, 0)
        self.assertEqual(values(node.api, rows), expected(0) | {"auth-keys": None, "workflows": None})
        self.assertEqual(node.api.send("POST", "/backups/..%2Frows/restore").status // 100, 4)
        self.assertEqual(
            [entry["action"] for entry in node.api.get("/audit/log?search=backup")["entries"]],
            ["backup.restored", "POST /backups"],
        )

    def test_days_are_stored_as_hours_which_every_release_reads(self):
        node = self.another_node("days").start()
        provider = {"name": "p", "type": "openai", "api_key": "sk-1", "enabled": False}
        node.api.call("POST", "/providers", provider | {"timeout": "1d", "drain_timeout": "90s"})
        stored = node.api.get("/providers/p")
        self.assertEqual((stored["timeout"], stored["drain_timeout"]), ("24h", "90s"))

    def test_resealing_moves_credentials_to_the_storage_key(self):
        node = self.another_node("resealed").start()
        node.api.call("POST", "/providers", {"name": "p", "type": "openai", "api_key": "sk-1", "enabled": False})
        file = self.run_.path("resealed.yaml", f"storage: {{keys: {{current: '{cluster.new_psk()}'}}}}")
        for master, credential in [("n" * 32, "unreadable"), (MASTER_KEY, "sealed"), ("n" * 32, "sealed")]:
            node.process.kill()
            (self.run_.dir / "resealed/rows.db.state/roots").unlink()  # only the configured keys are to unseal
            node.env.update(KITH_CONFIG=str(file), KITH_MASTER_KEY=master)
            node.api.key = master
            self.assertEqual(node.start().api.get("/providers/p")["credential"], credential)
            self.assertEqual(node.api.send("POST", "/providers/reseal").status, 200 if credential == "sealed" else 409)

    def test_a_database_that_is_not_ours_to_use_is_left_alone(self):
        foreign, later = self.run_.path("foreign.db"), self.run_.path("later.db")
        for path, sql in [
            (foreign, "CREATE TABLE t (x)"),
            (later, "PRAGMA application_id=1802073192; PRAGMA user_version=99"),
        ]:
            database = sqlite3.connect(path)
            database.executescript(sql)
            database.close()
        node = self.another_node("refused")
        for path, words in [
            ("one/rows.db", "another node uses"),
            (foreign, "another program"),
            (later, "later version"),
        ]:
            node.env["SQLITE_PATH"] = str(path)
            done = node.command("run")
            self.assertEqual(done.returncode, 1)
            self.assertIn(words, done.stdout)
        self.assertEqual(list(self.run_.dir.glob("**/*.damaged-*")), [])

    def test_numbers_are_plain_in_long_lists_exports_and_the_shell(self):
        done = self.node.command("admin", "budgets", "put", "/plain/daily", "amount:=0.2")
        self.assertIn('"amount":0.2,', done.stdout)
        for name in "ab":  # the list comes in several pieces
            self.api.call("PUT", f"/budgets/plain/{name}/daily", {"amount": 0.2, "description": "2E-1 " * 60_000})
        listed = self.api.send("GET", "/budgets?search=/plain/").body
        self.assertEqual((listed.count(b'"amount":0.2,'), listed.count(b"2E-1")), (3, 120_000))
        exported = self.api.send("GET", "/export?kind=budget").body
        self.assertNotIn(b'"amount":2E-1', exported)
        self.assertEqual(self.api.call("POST", "/import?overwrite=true", exported)["written"], 0)

    def test_text_that_is_not_utf8_cannot_hide_the_audit_log_or_break_a_response(self):
        long_name = "x" + "%C3%A9" * 150  # messages and the audit log cut it inside a character
        for user in ("%FF", long_name):
            self.assertEqual(self.api.call("DELETE", f"/sessions?user={user}")["ended"], 0)
            log = self.api.get("/audit/log?limit=1")
            self.assertEqual(log["missing_nodes"], [])
            self.assertEqual(log["entries"][0]["action"], "DELETE /sessions")
        for path in (f"/aliases/{long_name}", "/sessions?connector=%FF"):
            self.assertEqual(self.api.send("DELETE", path).json()["error"]["type"], "not_found_error")

    def test_parameters_that_a_route_ignores_cannot_push_the_target_out_of_the_audit_log(self):
        names = ("a", "b", "c", "client", "database", "everybody", "everything")
        self.api.call("DELETE", "/sessions?user=victim" + "".join(f"&{name}={'%01%FF' * 100}" for name in names))
        self.assertIn(" user=victim ", self.api.get("/audit/log?limit=1")["entries"][0]["target"])

    def test_kith_admin(self):
        def admin(*words, text=""):
            done = self.node.command("admin", *words, text=text)
            self.assertEqual(done.returncode, 0, done.stderr)
            return json.loads(done.stdout)

        admin("model-pricing", "put", "cli/model", "input_per_mtok:=2.5", "--data", "-", text='{"currency": "EUR"}')
        price = admin("model-pricing", "get", "cli/model")
        self.assertEqual((price["input_per_mtok"], price["currency"]), (2.5, "EUR"))
        self.assertEqual(admin("model-pricing", "search=cli/"), [price])
        admin("model-pricing", "delete", "cli/model")
        self.assertEqual(admin("audit", "limit=1")["entries"][0]["actor"], "control socket")
        for words, status, message in [
            (["model-pricing", "get", "cli/model"], 1, "there is no price cli/model"),
            (["aliases", "put", "a", "target=m"], 1, "target: unknown field"),
            (["model-pricing", "put", "cli/model", "cache_read_per_mtok:=1"], 1, "cached_input_per_mtok"),
            (["aliases", "put"], 2, "put needs an id"),
        ]:
            done = self.node.command("admin", *words)
            self.assertEqual(done.returncode, status)
            self.assertIn(message, done.stderr)


class Callers(ProcessTest):
    def start(self, customize):
        users = cluster.local_users(["ada", "otto", "vera", "nemo"])
        for user, group in zip(users, ["kith-admins", "operator", "viewer", "staff"]):
            user["claims"]["groups"] = ["everybody", group]
        connectors = [{"name": "local", "type": "local", "enabled": True, "users": users}]
        return self.make_cluster(names=["a"], connectors=connectors, customize=customize).start().a

    def test_a_configuration_without_a_master_key_serves_nothing_new(self):
        node = self.start(lambda config, _: config["apps"][0].update(routePatterns=["/app"]))
        for path in ("//health", "/cluster/status", "//admin/dashboard"):
            self.assertEqual(Api(node.http_port).send("GET", path).status, 404)
        self.assertEqual(list(self.run_.path("data").glob("*.db")), [])  # every node has a state folder there

    def test_a_revocation_that_fails_is_in_the_audit_log(self):
        server = redis.Server(self.run_)

        def customize(config, _node):
            del config["features"], config["clusters"], config["http"]["routing"]
            config["server"] = {"master_key": MASTER_KEY}
            config["apps"][0]["routePatterns"] = ["/echo"]
            config["session"]["store"] = {"type": "redis", "redis": {"cache": "shared"}}
            cache = {"name": "shared", "type": "redis", "redis": {"addresses": ["%s:%d" % server.address]}}
            config["caches"] = [{**cache, "encryption": {"keys": {"current": cluster.new_psk()}}}]

        api = Api(self.start(customize).http_port)
        server.process.kill()
        self.assertEqual(api.send("DELETE", "/sessions?user=nemo").status, 503)
        entries = [(entry["action"], entry["target"]) for entry in api.get("/audit/log")["entries"]]
        self.assertEqual(entries, [("DELETE /sessions (failed)", "user=nemo")])

    def test_a_role_goes_with_its_group_and_a_session_with_its_user(self):
        port = self.run_.ports.next()

        def customize(config, _node):
            config["admin"] = {"address": f"127.0.0.1:{port}", "connector": "local", "roleClaim": "groups"}
            config["server"] = {"master_key": MASTER_KEY}
            config["apps"][0]["routePatterns"] = ["/echo"]

        node, cookies = self.start(customize), []
        for user in ("otto", "vera"):
            browser = Browser(f"http://localhost:{port}").route(("127.0.0.1", port))
            self.addCleanup(browser.close)
            browser.login(API + "/auth/login", user, cluster.PASSWORD)
            cookies.append({"Cookie": browser.cookies.header("localhost", "/")})

        def statuses():
            return [Api(port, None).send("GET", "/sessions", headers=cookie).status for cookie in cookies]

        self.assertEqual(statuses(), [200, 200])
        users = node.cluster.connectors[0]["users"]
        users[1]["claims"]["groups"] = ["everybody"]
        del users[2]
        node.write_config()
        process.run_tool([program(), "reload", "-c", node.config_file])
        self.assertEqual(statuses(), [403, 401])

    def test_users_of_a_connector_have_roles_on_the_management_listener(self):
        port = self.run_.ports.next()
        admin = {"connector": "local", "roleClaim": "groups", "roles": {"admin": "kith-admins"}}

        def customize(config, _node):
            config["admin"] = {"address": f"127.0.0.1:{port}", **admin}
            config["server"] = {"master_key": MASTER_KEY}
            config["apps"][0]["routePatterns"] = ["/echo"]

        node = self.start(customize)
        self.assertEqual(Api(node.http_port).send("GET", "/cluster/status").status, 404)
        self.assertEqual([Api(port).send("GET", path).status for path in ("//echo", "//metrics")], [404, 200])
        alias, provider = {"target_model": "m"}, {"type": "ollama", "enabled": False}
        for user, statuses in [
            ("ada", [200] * 3),
            ("otto", [200, 200, 403]),
            ("vera", [200, 403, 403]),
            ("nemo", [403] * 3),
        ]:
            browser = Browser(f"http://localhost:{port}").route(("127.0.0.1", port))
            self.addCleanup(browser.close)
            browser.login(API + "/auth/login", user, cluster.PASSWORD)
            cookie = {"Cookie": browser.cookies.header("localhost", "/")}
            headers, api = cookie | {"X-Requested-With": "test"}, Api(port, None)
            replies = [
                api.send("GET", "/sessions", headers=cookie),
                api.send("PUT", f"/aliases/{user}", alias, headers),
                api.send("PUT", f"/providers/{user}", provider, headers),
            ]
            self.assertEqual([reply.status for reply in replies], statuses, user)
            keys = {"former_keys": ["a key of the caller's own"]}
            self.assertEqual(api.send("POST", "/backups/none/restore", keys, headers).status, 403)
            self.assertEqual(api.send("PUT", "/aliases/forged", alias, cookie).status, 403)
            self.assertEqual(
                api.send("PUT", "/aliases/forged", alias, headers | {"Sec-Fetch-Site": "same-site"}).status, 403
            )
        self.assertEqual(Api(port).get("/audit/log?search=alias")["entries"][0]["actor"], "local:otto")
        self.assertEqual(Api(port).call("DELETE", "/sessions?user=nemo")["ended"], 1)
        self.assertEqual(api.send("GET", "/auth/me", headers=cookie).status, 401)
        self.assertEqual(Api(port).call("POST", "/reload")["waiting"], [])

        stream = http.client.HTTPConnection("127.0.0.1", port, timeout=30)
        self.addCleanup(stream.close)
        stream.request("GET", API + "/events?kind=admin", headers={"X-API-Key": MASTER_KEY})
        events = stream.getresponse()
        Api(port).call("DELETE", "/aliases/ada")
        event = json.loads(next(line for line in events if line.strip()))
        self.assertEqual((event["kind"], event["action"], event["target"]), ("admin.changed", "alias.deleted", "ada"))
        self.assertEqual(node.stop(), 0, "an open stream does not keep the node from stopping")
