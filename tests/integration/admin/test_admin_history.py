"""The history at every door: what it says of a refusal, who sees it, and what a restart, a flood or an erasure does."""

import csv
import datetime
import io
import json
import socket
import unittest
import urllib.parse

import regions_scene
import test_identity_recheck as recheck
from drill.world import LOGGED_IN
from harness import ldap, mcp, oidc
from harness.admin import MASTER_KEY, Api
from harness.cluster import PASSWORD, password_hash
from harness.levels import newest_level
from harness.mcp_server import MODERN
from harness.model_provider import ModelProvider
from harness.settle import settle
from harness.tiers import heavy
from ldap_scene import SERVICE, allow, user_dn
from llm_nodes import CHAT, chat_body
from test_gateway_app_passwords import ACCOUNT, SCRIPT, basic, make_password

STAFF = {"rules": [{"and": [recheck.STAFF]}]}


class HistoryScene(recheck.Scene):
    """Only ann and erased-eve are staff."""

    history = {}

    @classmethod
    def prepare(cls):
        cls.east = ModelProvider(cls.run_.ports.next())
        cls.addClassCleanup(cls.east.close)

    @classmethod
    def connector(cls):
        shared = password_hash(PASSWORD)
        groups = {"ann": "staff", "erased-eve": "staff", "bob": "guests", "gone": "guests", "asker": "guests"}
        users = [{"username": n, "passwordHash": shared, "claims": {"groups": [g]}} for n, g in groups.items()]
        return {"type": "local", "enabled": True, "users": users}

    @classmethod
    def customize(cls, config, node):
        super().customize(config, node)
        config |= {"compatibility": newest_level(), "server": {"master_key": MASTER_KEY}, "history": cls.history}
        config["storage"] = {"sqlite": {"path": str(cls.run_.path(f"{node.name}.db"))}}
        config["http"]["trustedProxies"] = ["127.0.0.1"]
        config["providers"] = {"east": cls.east.config("openai", models=["gpt-5", "gpt-4o-mini"])}
        config["account"] = {"authentication": {"idps": ["corp"]}}
        config["llm"] = {"selfService": {"enabled": True, "terms": [{"authorization": STAFF}]}}
        [wiki] = [app for app in config["apps"] if app["name"] == "wiki"]
        wiki["authorization"] = STAFF
        policies = [allow("/", "corp", rule=recheck.STAFF)]
        config["apps"].append(
            {"name": "vault", "type": "forwardAuth", "routePatterns": ["/vault"], "policies": policies}
        )

    def api(self, name="a", key=MASTER_KEY):
        return Api(self.admin_ports[name], key)

    def entries(self, at="a", **filters):
        for node in filter(lambda node: node.process.alive(), self.provider.nodes):
            settle(node)  # an entry is made after the response
        return self.api(at).get("/history?" + urllib.parse.urlencode(filters))["entries"]

    def new_browser(self, index=0):
        browser = self.provider.browser(self.provider.nodes[index])
        self.addCleanup(browser.close)
        return browser

    def make_key(self, name, **fields):
        return self.api().call("POST", "/auth-keys", {"name": name, **fields})

    def chat(self, key, model="east/gpt-5", index=0):
        return Api(self.provider.nodes[index].http_port, key).send("POST", CHAT, chat_body(model))

    def bind(self, dn, password, at="a"):
        client = ldap.Client(self.ldap_ports[at])
        self.addCleanup(client.close)
        return client.bind(dn, password)

    def try_password(self, name, password, index=0):
        browser = self.new_browser(index)
        page = oidc.follow(browser, browser.get("/echo"))
        return oidc.submit(browser, page, username=name, password=password)


class OnThreeNodes(HistoryScene):
    def cause_refusals(self):
        """Returns, for each, the filters of its query, the thing, and a part of its cause."""
        bob = recheck.Person(self, "bob")
        bob.open_mcp()
        self.api().call("POST", "/users/gone/disable?connector=corp")
        self.try_password("ann", "wrong", 1)
        self.try_password("nobody-at-all", "wrong", 2)
        self.try_password("gone", PASSWORD)
        bob.browser.route(self.provider.nodes[1].address).get("/echo/staff")
        asked = {"X-Forwarded-Host": f"127.0.0.1:{self.provider.port}", "X-Forwarded-Proto": "http"}
        for path in ("/vault", "/elsewhere"):
            bob.browser.get("/.kith/auth", headers=asked | {"X-Forwarded-Uri": path, "X-Forwarded-Method": "GET"})
        bob.browser.route(self.provider.nodes[2].address)
        oidc.follow(bob.browser, bob.browser.get(self.party("strict").url()))
        bob.browser.get(self.party("web").url(redirect_uri="https://typo.example/cb"))
        bob.browser.get(self.party("wep").url())
        wrong = oidc.RelyingParty(self.provider, "actor", "not the secret")
        self.addCleanup(wrong.http.close)
        wrong.token("client_credentials")
        self.party("web").refresh("no token")
        bob.has_assertion()
        self.bind(user_dn("bob"), "wrong", "b")
        self.bind(SERVICE, "wrong", "c")
        bob.has_mcp("staff_echo")
        bob.has_mcp("no_such_tool")
        narrow, dead = self.make_key("narrow", allowed_models=["east/gpt-4o-mini"]), self.make_key("dead")
        self.api().call("POST", f"/auth-keys/{dead['id']}/deactivate")
        self.chat(narrow["value"])
        self.chat(dead["value"])
        self.chat("no key at all", index=1)
        self.api("c", "no key at all").send("GET", "/auth-keys")
        return [
            ({"user": "ann", "kind": "sign_in"}, {"app": "app"}, "password"),
            ({"search": "knows no user"}, {"connector": "corp"}, "knows no user"),
            ({"user": "gone"}, {"kind": "sign_in"}, "disabled"),
            ({"user": "bob", "app": "app"}, {"path": "/echo/staff", "door": "proxy"}, "the group staff"),
            ({"user": "bob", "app": "vault"}, {"door": "forwardAuth"}, "the group staff"),
            ({"search": "/elsewhere"}, {"door": "forwardAuth"}, "no app of the type forwardAuth"),
            ({"user": "bob", "app": "strict"}, {"door": "oidcProvider"}, "the group staff"),
            ({"user": "bob", "app": "web"}, {}, "https://typo.example/cb"),
            ({"user": "bob", "search": "wep"}, {}, "No client has the ID"),
            ({"app": "actor"}, {}, "the secret is wrong"),
            ({"app": "web", "search": "invalid_grant"}, {}, "refresh token is invalid"),
            ({"user": "bob", "app": "wiki"}, {"door": "samlProvider"}, "the group staff"),
            ({"user": "bob", "search": "The bind"}, {"kind": "sign_in", "door": "ldapProvider"}, "password"),
            ({"key": SERVICE}, {"door": "ldapProvider"}, "password"),
            ({"user": "bob", "tool": "staff/echo"}, {"kind": "tool_call"}, "the group staff"),
            ({"user": "bob", "tool": "no_such_tool"}, {}, "No server has"),
            ({"key": "narrow"}, {"model": "east/gpt-5"}, "gpt-5"),
            ({"key": "dead"}, {"kind": "model_call"}, "deactivated"),
            ({"kind": "model_call", "search": "A key in the URL"}, {"status": 401}, "API key"),
            ({"search": '"door":"admin"'}, {"status": 401}, ""),
        ]

    def test_twenty_refusals_outlast_a_restart_and_a_node(self):
        expected = self.cause_refusals()
        for node in self.provider.nodes:
            self.assertEqual(node.stop(), 0)
            node.start()
        self.provider.nodes[1].stop()
        self.addCleanup(self.provider.nodes[1].start)
        for turn, (filters, facts, cause) in enumerate(expected):
            with self.subTest(filters):
                [entry] = self.entries("ac"[turn % 2], outcome="refused", **filters)
                self.assertEqual({name: entry.get(name) for name in facts}, facts, entry)
                self.assertIn(cause, entry["cause"])
                self.assertEqual((entry["client_ip"], entry["count"], entry["cause"][-1]), ("127.0.0.1", 1, "."))
                if "request_id" in entry:
                    self.assertEqual(self.entries(request_id=entry["request_id"]), [entry])
        self.assertEqual(self.entries(search="nobody-at-all"), [])  # it may be a password
        self.assertTrue(self.api("c").get("/users/bob")["last_sign_in"])
        latest = self.api("c").get("/history/latest?users=bob,asker")
        self.assertEqual([bool(latest["users"][name]) for name in ("bob", "asker")], [True, False])
        self.assertEqual([bool(latest["apps"][name]) for name in ("app", "web", "chat")], [True, True, False])
        self.assertIn("bob", [one["subject"] for one in self.api().get("/logins?outcome=login")["entries"]])


class OnOneNode(HistoryScene):
    layout = "node"

    def explain(self, **question):
        return self.api().get("/explain?" + urllib.parse.urlencode(question))

    def test_a_persons_day_by_pages_and_on_the_command_line(self):
        ann = recheck.Person(self, "ann")
        ann.open_mcp()
        for _ in range(3):
            self.assertEqual(ann.statuses(), {200})
            self.assertTrue(ann.has_mcp())
        entries = self.entries(user="ann", outcome="ok", since="1h")
        day = [("tool_call", "all")] * 3 + [("access", "web"), ("access", "app"), ("sign_in", "app")]
        self.assertEqual([(one["kind"], one["app"]) for one in entries], day)
        self.assertNotIn("arguments", self.api().get(f"/history/{entries[0]['id']}"))
        paged = []
        while page := self.entries(user="ann", outcome="ok", limit=2, before=paged[-1]["id"] if paged else ""):
            paged += page
        self.assertEqual(paged, entries)
        self.assertIn("all/echo", self.provider.command("history", "--user", "ann"))
        rows = csv.DictReader(
            io.StringIO(self.provider.command("history", "--user", "ann", "--outcome", "ok", "-o", "csv"))
        )
        self.assertEqual([(row["kind"], row["app"]) for row in rows], day)

    def test_bad_filters_are_named(self):
        for query in ("usr=ann", "kind=login", "outcome=denied", "since=yesterday", "since=1h&until=2h", "limit=0"):
            reply = self.api().send("GET", f"/history?{query}")
            self.assertEqual((reply.status, query.split("=")[0] in reply.body.decode()), (400, True), query)

    def test_people_see_their_own_outcomes_without_the_rules(self):
        bob = recheck.Person(self, "bob")
        self.assertEqual(bob.statuses("/echo/staff"), {403})
        page = bob.browser.get("/.kith/account").text.partition("Recent activity")[2]
        self.assertIn("Access was refused.", page)
        self.assertIn("You signed in.", page)
        self.assertNotIn("staff", page)

    def test_a_role_in_a_team_sees_its_calls_alone(self):
        for team in ("red", "blue"):
            self.api().call("PUT", f"/teams/{team}", {"allowed_models": ["*"]})
            self.assertEqual(self.chat(self.make_key(team, user_path=f"/{team}")["value"]).status, 200)
        self.try_password("asker", "wrong")
        lead = self.api(
            key=self.api().call("POST", "/tokens", {"name": "lead", "role": "operator", "team": "/red"})["value"]
        )
        [entry] = lead.get("/history")["entries"]
        self.assertEqual((entry["user_path"], {"client_ip", "user"} & set(entry)), ("/red", set()))
        for path in ("?team=blue", "?user=asker", "/export", "/latest", f"/{entry['id']}"):
            self.assertEqual(lead.send("GET", f"/history{path}").status, 403, path)
        month = entry["timestamp"][:7]
        self.assertEqual([line["name"] for line in lead.get(f"/usage/month?month={month}")["lines"]], ["/red"])

    def test_an_erasure_leaves_no_entry_of_the_person(self):
        eve = recheck.Person(self, "erased-eve")
        eve.open_mcp()
        self.assertTrue(eve.has_mcp())
        self.assertEqual(len(self.api().get("/users/erased-eve/export")["history"]), 4)
        self.api().call("DELETE", "/users/erased-eve")
        self.until(lambda: not self.entries(search="erased-eve"), "the entries are gone")
        files = list(self.run_.dir.glob("a.db.history*"))
        self.until(lambda: files and all(b"erased-eve" not in one.read_bytes() for one in files), "and their bytes")

    def test_explain_agrees_with_the_doors(self):
        self.api().call("POST", "/users/gone/disable?connector=corp")
        for question in ({"url": "/echo"}, {"client": "web"}, {"tool": "all/echo"}):
            told = self.explain(user="gone", **question)
            self.assertEqual((told["decision"], told["users"][0]["status"]), ("deny", "disabled"), question)
        for question in (
            {"url": "/echo/staff"},
            {"client": "strict"},
            {"client": "wiki"},
            {"tool": "staff_echo"},
            {"model": "east/gpt-5"},
        ):
            self.assertEqual(
                [self.explain(user=name, **question)["decision"] for name in ("ann", "bob")],
                ["allow", "deny"],
                question,
            )
        for question in ({"url": "/echo/staff"}, {"client": "strict"}):
            told = self.explain(user="anne", claims="groups=staff", **question)
            self.assertEqual((told["decision"], told["users"][0]["status"]), ("allow", "unknown"))
            self.assertIn("no user is known as anne", told["notes"][0])
        self.assertIn(
            "decision  deny: The rules need the group staff.",
            self.provider.command("explain", "--client", "strict", "--user", "bob"),
        )
        self.assertIn("did you mean strict?", self.api().send("GET", "/explain?client=strikt&user=bob").body.decode())


class InAnAccessReview(HistoryScene):
    layout = "node"

    def test_it_says_who_has_not_used_an_application_or_a_client(self):
        self.assertEqual(recheck.Person(self, "ann").statuses(), {200})
        times = {(one["kind"], one["app"]): one["timestamp"] for one in self.entries(user="ann")}
        oldest = self.entries(limit=500)[-1]["timestamp"]
        rows = {(one["user"], one["name"]): one for one in self.api().get("/access?last_use=true")["rows"]}

        def use_of(user, name):
            return rows[user, name].get("last_used"), rows[user, name].get("unused_since")

        for name in ("app", "web"):
            self.assertEqual(use_of("ann", name), (times["access", name], None))
            first = self.entries(kind="access", outcome="ok", app=name)[-1]["timestamp"]
            self.assertEqual(use_of("bob", name), (None, first))
        self.assertEqual((use_of("ann", "vault"), use_of("ann", "llm")), ((None, oldest), (None, None)))
        printed = self.provider.command("access", "--last-use", "--user", "ann")
        self.assertRegex(printed, rf"vault +\S+ +allow +none since {oldest[:10]}")
        [row] = csv.DictReader(
            io.StringIO(self.provider.command("access", "--last-use", "--user", "ann", "--name", "web", "-o", "csv"))
        )
        self.assertEqual((row["last_used"], row["unused_since"]), (times["access", "web"], ""))
        self.assertTrue(self.provider.command("access", "-o", "csv").splitlines()[0].endswith(",access,note"))
        self.assertEqual(self.api().send("GET", "/access?last_use=yes").status, 400)

    def test_a_client_that_only_refreshes_is_in_use(self):
        eve = recheck.Person(self, "erased-eve")
        for _ in range(3):
            eve.refresh()
        *days, signed_in = self.entries(user="erased-eve", app="web")
        self.assertEqual(len({one["timestamp"][:10] for one in days}), len(days))
        self.assertIn("signed in", signed_in["cause"])
        [row] = self.api().get("/access?last_use=true&user=erased-eve&name=web")["rows"]
        self.assertEqual(row["last_used"], days[0]["timestamp"])


class WithTwoLogins(HistoryScene):
    layout = "node"

    @classmethod
    def customize(cls, config, node):
        super().customize(config, node)
        config["connectors"].append({**cls.connector(), "name": "other", "loginPath": "/.kith/other"})
        config["connectors"].append({"name": "any", "type": "continuity", "failover": {"idps": ["corp", "other"]}})
        config["apps"].append(oidc.client_app("client-of-any", authentication={"idps": ["any"]}))
        upstream = config["apps"][0]["upstream"]
        for name, idp in (("of-other", "other"), ("of-corp", "corp"), ("of-any", "any")):
            route = {"routePatterns": [f"/echo/{name}"], "upstream": upstream, "policies": [allow("/", idp)]}
            config["apps"].append({"name": name, "type": "proxy", **route})

    def test_a_use_counts_for_the_login_that_the_application_accepts(self):
        browser = recheck.Person(self, "ann").browser
        page = oidc.submit(
            browser, oidc.follow(browser, browser.get("/echo/of-other")), username="bob", password=PASSWORD
        )
        self.assertEqual((page.status, browser.get("/echo/of-corp").status), (200, 200))
        for app, user in (("of-other", "other:bob"), ("of-corp", "corp:ann")):
            self.assertEqual([one["user"] for one in self.entries(kind="access", outcome="ok", app=app)], [user])

    def test_a_use_through_a_continuity_connector_counts_for_its_members_user(self):
        browser = self.new_browser()
        self.assertEqual(browser.login("/echo/of-any", "erased-eve", PASSWORD).status, 200)
        self.party("client-of-any").login(browser)
        # A client knows only the continuity connector, at which one subject is one user of all its members.
        for app, connectors in (("of-any", ["corp"]), ("client-of-any", ["corp", "other"])):
            [entry] = self.entries(kind="access", outcome="ok", app=app)
            rows = self.api().get(f"/access?last_use=true&name={app}")["rows"]
            used = [(one["connector"], one["user"], one["last_used"]) for one in rows if one.get("last_used")]
            self.assertEqual(used, [(name, "erased-eve", entry["timestamp"]) for name in connectors])


class WithScriptsAndKeys(HistoryScene):
    layout = "node"

    @classmethod
    def customize(cls, config, node):
        super().customize(config, node)
        app = config["apps"][0]
        app["basicAuth"] = True
        app["policies"].append(allow("/echo/office", "corp") | {"networks": ["192.0.2.0/24"]})
        config["apps"].append({"host": "plain.test", "upstream": app["upstream"], "allow": "everyone"})
        config["mcpProvider"]["personalKeys"] = True

    def entry_of(self, request_id):
        [entry] = self.entries(request_id=request_id)
        return entry

    def test_an_app_password_names_its_user_and_its_fault(self):
        ann = recheck.Person(self, "ann")
        password = make_password(ann.browser, "app").json()["value"]

        def sent(name, secret, path="/echo", **headers):
            headers = {"Authorization": basic(name, secret), "Accept": "*/*", **headers}
            return self.new_browser().get(path, headers=headers).header("X-Request-Id")

        for request_id, cause in (
            (sent("ann", password), "An app password has used"),
            (sent("ann", password + "x"), "mistyped, or was revoked"),
            (sent("bob", password), "not that of the password's owner"),
            (sent("ann", PASSWORD), "is no app password"),
            (sent("ann", password, Host="plain.test"), "has no basicAuth"),
        ):
            entry = self.entry_of(request_id)
            self.assertIn(cause, entry["cause"])
            self.assertEqual(entry["user"], "corp:ann", entry)
        self.assertEqual(self.entries(request_id=sent("ann", password + "x", "/public"), outcome="refused"), [])
        sent(password, "")
        self.assertEqual(self.entries(search=password), [])
        self.assertIn("wrong app password", [one["cause"] for one in self.api().get("/logins")["entries"]])

    def test_the_history_and_explain_agree_about_a_network(self):
        bob = recheck.Person(self, "bob")
        for address, status, decision in (
            ("192.0.2.7", 200, "allow"),
            ("198.51.100.7", 403, "deny"),
            ("127.0.0.1", 403, "deny"),
        ):
            reply = bob.browser.get("/echo/office", headers={"X-Forwarded-For": address})
            told = self.api().get(f"/explain?url=/echo/office&user=bob&client_ip={address}")
            self.assertEqual((reply.status, told["decision"]), (status, decision))
            self.assertIn("admits only from 192.0.2.0/24", told["why"])
            if status == 403:
                cause = self.entry_of(reply.header("X-Request-Id"))["cause"]
                self.assertIn("admits only from 192.0.2.0/24", cause)
                self.assertEqual("http.trustedProxies" in cause, address == "127.0.0.1")
        words = ("explain", "/echo/office", "--user", "bob", "--client-ip", "198.51.100.7")
        self.assertIn("decision  deny: the policy admits only from", self.provider.command(*words))
        self.assertEqual(self.api().send("GET", "/explain?url=/echo&client_ip=office").status, 400)

    def call_tool(self, key, tool):
        return mcp.Client(self.provider.nodes, key["value"], MODERN).send("tools/call", name=tool, arguments={}).all()

    def test_a_key_has_its_tool_calls_and_refusals(self):
        job, bare = self.make_key("job", allowed_tools=["all_echo"]), self.make_key("bare")
        for key, tool in ((job, "all_echo"), (job, "all_other"), (job, "staff_echo"), (bare, "all_echo")):
            self.call_tool(key, tool)
        [served] = self.entries(key="job", kind="tool_call", outcome="ok")
        self.assertEqual((served["key"], served.get("user")), (job["id"], None))
        self.assertIn("allowed_tools", self.entries(key="job", tool="staff/echo")[0]["cause"])
        self.assertIn("has no allowed_tools", self.entries(key="bare", kind="tool_call")[0]["cause"])

    def test_a_key_that_has_ended_is_named_at_both_gateways(self):
        soon = datetime.datetime.now(datetime.UTC) + datetime.timedelta(seconds=2)
        key = self.make_key("brief", allowed_tools=["*"], expires_at=soon.strftime("%Y-%m-%dT%H:%M:%SZ"))
        self.until(lambda: self.chat(key["value"]).status == 401, "the key expires")
        self.call_tool(key, "all_echo")
        refusals = self.entries(key="brief", outcome="refused")
        self.assertEqual([one["kind"] for one in refusals], ["tool_call", "model_call"])
        self.assertTrue(all("expired on" in one["cause"] for one in refusals), refusals)

    def test_a_personal_key_is_named_with_its_holder(self):
        eve = recheck.Person(self, "erased-eve")
        key = eve.browser.request("POST", f"{ACCOUNT}/api/keys", json.dumps({"name": "laptop"}), SCRIPT).json()
        self.call_tool(key, "all_echo")
        [entry] = self.entries(user="erased-eve", key=key["id"], kind="tool_call")
        self.assertIn("made without tools", entry["cause"])
        self.api().call("POST", "/users/erased-eve/disable")
        entry = self.entry_of(self.chat(key["value"]).headers["X-Request-Id"])
        self.assertEqual((entry["key"], "holder was disabled" in entry["cause"]), (key["id"], True))

    def test_a_wrong_key_counts_in_any_header(self):
        node = Api(self.provider.nodes[0].http_port, None)
        reply = node.send("POST", CHAT, chat_body("east/gpt-5"), {"x-goog-api-key": "wrong"})
        self.assertEqual(self.entry_of(reply.headers["X-Request-Id"])["status"], 401)

    def test_a_period_has_the_repeats_of_an_earlier_refusal(self):
        self.try_password("asker", "wrong")
        [first] = self.entries(user="asker")
        between = datetime.datetime.now(datetime.UTC).isoformat()
        self.assertEqual(self.entries(user="asker", since=between), [])
        self.try_password("asker", "wrong")
        [entry] = self.entries(user="asker", since=between)
        self.assertEqual((entry["id"], entry["count"]), (first["id"], 2))


class WithToolBodies(HistoryScene):
    layout, history = "node", {"toolBodies": True, "retention": "3s"}

    def test_they_are_in_the_single_entry_until_it_expires(self):
        agent = mcp.Client(self.provider.nodes, recheck.Person(self, "ann").tokens["access_token"]).initialize()
        agent.send("tools/call", name="all_echo", arguments={"city": "Oslo"}).all()
        [listed] = self.entries(kind="tool_call")
        entry = self.api().get(f"/history/{listed['id']}")
        self.assertEqual((json.loads(entry["arguments"]), "called" in entry["result"]), ({"city": "Oslo"}, True))
        self.assertNotIn("arguments", listed)
        self.until(lambda: not self.entries(user="ann"), "the entries expire")
        self.assertTrue(self.api().get("/users/ann")["last_sign_in"])


class InAFlood(HistoryScene):
    layout = "node"

    def flood(self, count):
        """Each request has another address, path and client ID."""
        self.try_password("ann", "wrong")
        self.make_key("before the flood")
        kept, batch = self.entries(user="ann") + self.entries(kind="change"), 100

        def size():
            return sum(path.stat().st_size for path in self.run_.dir.glob("a.db*"))

        def refusals():
            rows = csv.DictReader(io.StringIO(self.api().send("GET", "/history/export?kind=access").body.decode()))
            return sum(int(row["count"]) for row in rows)

        size_before, count_before = size(), refusals()
        for first in range(0, count, batch):
            with socket.create_connection(self.provider.nodes[0].address) as connection:
                connection.sendall(
                    b"".join(
                        f"GET /oauth2/auth?client_id=c{n} HTTP/1.1\r\nHost: 127.0.0.1:{self.provider.port}\r\n"
                        f"X-Forwarded-For: 10.{n >> 16}.{n >> 8 & 255}.{n & 255}\r\n".encode()
                        + (b"Connection: close\r\n\r\n" if n == first + batch - 1 else b"\r\n")
                        for n in range(first, first + batch)
                    )
                )
                while connection.recv(1 << 20):
                    pass
        self.assertEqual(refusals() - count_before, count)
        self.assertLess(len(self.entries(limit=500)), 500)
        self.assertLess(size() - size_before, 20 << 20)
        self.assertEqual(self.entries(user="ann") + self.entries(kind="change"), kept)
        print(f"{count} refusals have added {size() - size_before} bytes")

    def test_refusals_are_counted_and_push_out_nothing(self):
        self.flood(3000)

    @heavy("a million requests")
    def test_a_million(self):
        self.flood(1_000_000)


class InTwoRegions(regions_scene.SceneTest):
    def test_a_review_calls_nothing_unused_since_the_other_region_has_its_own_history(self):
        scene = self.make_scene("regions", sites=["a", "b"], level=newest_level(), features=())
        scene.settings["apps"].append(scene.app("idle", LOGGED_IN))
        scene.open()
        here = scene.nodes[0]
        self.assertIsNotNone(scene.log_in(here, "ann"))

        def rows():
            printed = here.command("access", "--last-use", "--user", "ann", "-o", "json").stdout
            return {one["name"]: one for one in json.loads(printed)["rows"]}

        regions_scene.eventually(lambda: rows().get("site", {}).get("last_used"), "the use is not shown")
        self.assertEqual(rows()["idle"].keys() & {"last_used", "unused_since"}, set())


if __name__ == "__main__":
    unittest.main()
