"""Users of Kith's own: invitations, passwords, groups, and hashes that other programs made."""

import concurrent.futures
import json
import shutil

from harness.admin import API, MASTER_KEY, Api
from harness.cluster import PASSWORD
from harness.config_keys import run_changed
from harness.mock_provider import MockProvider
from harness.process import run_tool, wait_until
from harness.testing import ProcessTest, SharedClusterTest, program, seen_headers

ORIGIN, NEW = "http://localhost:8080", "another long password"
# Of PASSWORD.
BCRYPT = "$2y$04$abcdefghijklmnopqrstuuqREtd3VJD2QVZbuFskFSLk6eRIrQoOS"
ARGON2 = "$argon2id$v=19$m=256,t=2,p=4$c29tZSBzYWx0$jWge9Wc9zJkJkUuaS585KUlJPwyUKgTAZjdeE4RqkLs"


def with_own_users(config, node):
    config["connectors"][0]["ownUsers"] = {"origin": ORIGIN}
    config["apps"][0]["headers"] += [
        {"name": f"X-{claim}", "value": "{{ local.%s }}" % claim} for claim in ("username", "groups")
    ]
    config |= {"server": {"master_key": MASTER_KEY}, "admin": {"connector": "local", "roleClaim": "groups"}}
    config["storage"] = {"sqlite": {"path": f"{node.cluster.run.dir}/disk-{node.name}/kith.db"}}


class OwnTest(ProcessTest):
    def kith(self, *words, node=0):
        node = self.cluster.nodes[node]
        return run_tool([program(), *words, "-c", node.config_file], env=node.process.env)

    def api(self, node=0):
        return Api(self.cluster.nodes[node].http_port)

    def invite(self, username, node=0, **fields):
        return self.api(node).call("POST", "/own-users", {"username": username, **fields})

    def post(self, url, password=PASSWORD, node=0, browser=None, headers=None, **fields):
        """The browser, and the page at which it ends."""
        browser = browser or self.browser(self.cluster, self.cluster.nodes[node])
        form = {"password": password, "again": password, **fields}
        return browser, browser.follow(browser.request("POST", url, form, headers))

    def subject_of(self, name, password=PASSWORD, node=-1):
        page = self.browser(self.cluster, self.cluster.nodes[node]).login("/echo", name, password)
        return seen_headers(page)["x-user"] if page.status == 200 else None

    def statuses(self, browser):
        return {
            browser.route(node.address).get("/echo", headers={"Accept": "application/json"}).status
            for node in self.cluster.nodes
        }


class ThreeNodes(OwnTest, SharedClusterTest):
    cluster_options = {"customize": with_own_users}

    def test_a_link_outlasts_scanners_and_mistakes_and_then_works_once(self):
        link = self.kith("users", "invite", "ann", "--email", "ann@example.test", "--groups", "staff, ops").split()[-1]
        self.assertIsNone(self.subject_of("ann"))
        for method in ("HEAD", "GET"):
            self.assertEqual(self.browser(self.cluster).request(method, link).status, 200)
        for mistake, words in (
            ({"password": "ä" * 11}, "too short"),
            ({"password": "x" * 1025}, "too long"),
            ({"again": NEW}, "differ"),
            ({"password": "Ann@example.test"}, "too easy"),
            ({"headers": {"Sec-Fetch-Site": "cross-site"}}, "another site"),
        ):
            self.assertIn(words, self.post(link, **mistake)[1].text)
        browser, page = self.post(link, node=1)
        self.assertIn("Your account is ready", page.text)
        seen = seen_headers(browser.get("/echo"))
        self.assertEqual(
            (seen["x-username"], seen["x-groups"], seen["x-email"]), ("ann", "ops,staff", "ann@example.test")
        )
        self.assertEqual(self.post(link, NEW, node=2)[1].status, 404)
        self.assertEqual([self.subject_of("Ann"), self.subject_of("ann", NEW)], [seen["x-user"], None])
        self.assertFalse(any(node.find_log(link[-40:]) for node in self.cluster.nodes))

    def test_of_three_nodes_that_get_a_link_at_once_one_takes_it(self):
        link = self.invite("racer")["link"]
        with concurrent.futures.ThreadPoolExecutor() as pool:
            won = list(pool.map(lambda node: self.post(link, f"{NEW} {node}", node)[1].status == 200, range(3)))
        self.assertEqual(won.count(True), 1)
        self.assertTrue(self.subject_of("racer", f"{NEW} {won.index(True)}"))

    def test_a_link_ends_with_a_newer_one_a_disable_or_an_erasure(self):
        for name, acts in (("again", ["reset-password"]), ("barred", ["disable", "enable"]), ("gone", ["erase"])):
            link = self.invite(name)["link"]
            for act in acts:
                self.kith("users", act, name)
                self.assertEqual(self.post(link, node=1)[1].status, 404, act)
        self.assertEqual(self.post(self.invite("gone")["link"])[1].status, 200)

    def test_the_link_of_a_reset_outlasts_the_reset_of_the_factors(self):
        user = self.invite("phished", password_hash=BCRYPT)
        link = self.kith("users", "reset-password", "phished").split()[-1]
        self.kith("users", "reset-factors", "phished", node=1)
        self.assertIn("Your password was reset", self.post(link, NEW, node=2)[1].text)
        self.assertEqual(self.subject_of("phished", NEW), user["subject"])

    def test_a_link_that_a_disable_has_ended_is_not_shown_as_open(self):
        self.invite("paused", password_hash=BCRYPT)
        self.kith("users", "disable", "paused")
        self.kith("users", "disable", "early@example.test", "--connector", "local")
        for said in self.api().call("POST", "/own-users/paused/reset"), self.invite(
            "early", email="early@example.test"
        ):
            self.assertIn("the link will never work", " ".join(said.get("warnings", [])))
        self.kith("users", "enable", "paused")
        statuses = {one["username"]: one["status"] for one in self.api().get("/own-users")["users"]}
        self.assertEqual((statuses["paused"], statuses["early"]), ("link_expired", "disabled"))
        again = self.api().call("POST", "/own-users/paused/reset")
        self.assertEqual((again["status"], again.get("warnings")), ("invited", None))
        self.assertEqual(self.post(again["link"])[1].status, 200)

    def test_a_user_changes_the_password_and_only_that_browser_stays(self):
        self.invite("careful", password_hash=BCRYPT)
        own, other = self.browser(self.cluster), self.browser(self.cluster)
        self.assertIn("Change your password", own.login("/.kith/password", "careful", PASSWORD).text)
        other.login("/echo", "careful", PASSWORD)
        self.assertIn("is wrong", self.post("/.kith/password", NEW, browser=own, current="guess")[1].text)
        self.assertEqual(self.statuses(other), {200})
        page = self.post("/.kith/password", NEW, browser=own, current=PASSWORD)[1]
        self.assertIn("Your password was changed", page.text)
        self.assertEqual([self.statuses(other), self.statuses(own)], [{401}, {200}])
        self.assertEqual([bool(self.subject_of("careful", one)) for one in (PASSWORD, NEW)], [False, True])
        self.assertEqual(self.login(self.cluster).get("/.kith/password").status, 404)

    def test_a_reset_ends_the_password_and_the_sessions_and_keeps_the_subject(self):
        user = self.invite("robbed")
        thief, _ = self.post(user["link"])
        printed = self.kith("users", "reset-password", "robbed", node=1)
        self.assertRegex(printed, "^password reset: robbed at local")
        link = printed.split()[-1]
        self.assertEqual((self.statuses(thief), self.subject_of("robbed")), ({401}, None))
        self.post(link, NEW)
        self.assertEqual(self.subject_of("robbed", NEW), user["subject"])

    def test_a_reset_warns_of_the_keys_that_the_account_made(self):
        browser, _ = self.post(self.invite("maker", groups=["admin"])["link"])
        headers = {"X-Requested-With": "tests", "Content-Type": "application/json"}
        key = browser.request("POST", f"{API}/auth-keys", json.dumps({"name": "made"}), headers).json()["id"]

        def warnings(act):
            said = json.loads(self.kith("users", act, "maker", "-o", "json"))
            return [one for one in said.get("warnings", []) if "keys" in one]

        for act in ("reset-factors", "reset-password"):
            self.assertEqual(warnings(act), ["keys that this person made and that still work: 1"], act)
        self.api().call("POST", f"/auth-keys/{key}/deactivate")
        self.assertEqual([warnings("reset-factors"), warnings("reset-password")], [[], []])

    def test_a_session_follows_a_rename_and_a_lost_group(self):
        user = self.invite("mover", groups=["admin"], name="Mo Ver")
        browser, _ = self.post(user["link"])
        self.assertEqual(browser.get(f"{API}/auth/me").json()["role"], "admin")
        edited = json.loads(
            self.kith("users", "edit", "mover", "--username", "moved", "--groups", "", "-o", "json", node=2)
        )
        self.assertEqual((edited["name"], browser.get(f"{API}/auth/me").status), ("Mo Ver", 403))
        self.assertEqual(seen_headers(browser.get("/echo"))["x-username"], "moved")
        self.assertRegex(self.kith("users", "edit", "moved", "--name", "Mo Ved"), "^edited: moved at local")
        self.assertEqual([self.subject_of("mover"), self.subject_of("moved")], [None, user["subject"]])

    def test_an_administrator_signs_out_of_the_dashboard(self):
        user = self.invite("chief", groups=["admin"])
        browser, _ = self.post(user["link"])
        stolen = browser.copy()
        self.cluster.a.wait_log('"logged in"', user["subject"])
        self.assertIn("Sign out?", browser.get(f"{API}/auth/logout", headers={"Sec-Fetch-Site": "cross-site"}).text)
        left = browser.get(f"{API}/auth/logout", headers={"Sec-Fetch-Site": "same-origin"})
        self.assertEqual(left.header("Location"), f"{ORIGIN}/admin/dashboard")
        self.assertEqual(stolen.get(f"{API}/auth/me").status, 401)

    def test_bad_input_creates_nobody(self):
        self.invite("taken", password_hash=ARGON2)
        before = self.api().get("/own-users")
        self.assertNotIn(ARGON2, json.dumps(before) + self.kith("users", "export", "taken"))
        for body in (b"[]", {}, {"username": "a b"}, {"username": "x" * 201}):
            self.assertEqual(self.api().send("POST", "/own-users", body).status, 400, body)
        for fields in (
            {"name": "a\nb"},
            {"email": "x"},
            {"groups": ["a,b"]},
            {"role": "admin"},
            {"password_hash": "plain"},
        ):
            self.assertEqual(self.api().send("POST", "/own-users", {"username": "x", **fields}).status, 400, fields)
        for name in ("Taken", "alice"):
            self.assertEqual(self.api(1).send("POST", "/own-users", {"username": name}).status, 409)
        self.assertEqual(self.api().get("/own-users"), before)


class Apart(OwnTest):
    def start(self, names="a", customize=with_own_users):
        self.cluster = self.make_cluster(names=names, customize=customize).start()

    def provider(self, name):
        mock = MockProvider(self.run_.ports.next())
        self.addCleanup(mock.close)
        return mock.realm(name).connector(name, ORIGIN)

    def test_two_nodes_that_give_one_name_away_make_two_users_and_warn(self):
        self.start("ab")
        a, b = self.cluster.nodes
        b.stop()
        first = self.invite("twin", password_hash=BCRYPT)
        a.stop()
        b.start()
        second = self.invite("twin", 1, password_hash=ARGON2)
        a.start()
        wait_until(lambda: "user_name_twice" in json.dumps(self.api(1).get("/status")), 30, "the warning")
        self.assertEqual(self.subject_of("twin"), first["subject"])
        self.kith("users", "edit", second["id"], "--username", "other", node=1)
        self.assertEqual(self.subject_of("other"), second["subject"])

    def test_a_backup_has_passwords_and_links(self):
        self.start()
        user, link = self.invite("ann", password_hash=ARGON2), self.invite("bea")["link"]
        self.kith("backup", self.run_.dir / "backup.db")
        self.cluster.a.stop()
        shutil.rmtree(self.run_.dir / "disk-a")
        self.cluster.a.start()
        self.kith("restore", self.run_.dir / "backup.db")
        self.assertEqual((self.subject_of("ann"), self.post(link)[1].status), (user["subject"], 200))

    def test_a_disable_names_the_applications_with_sessions_of_their_own(self):
        other = self.provider("other")

        def with_clients(config, node):
            with_own_users(config, node)
            config["url"] = ORIGIN
            config["connectors"].append(other)
            client = {"type": "oidc", "allow": "everyone", "idps": ["local"]}
            site = {**client, "redirectURLs": ["https://app.example.test/cb"], "secret": NEW * 2}
            config["apps"] += [
                {**site, "name": "git"},
                {**site, "name": "of-others", "idps": ["other"]},
                {**client, "name": "agents", "public": True, "registration": {"dynamic": True}},
                {**client, "name": "cli", "public": True, "redirectURLs": ["http://127.0.0.1/callback"]},
            ]

        self.start(customize=with_clients)
        self.invite("leaver")
        [warning] = self.api().call("POST", "/users/leaver/disable")["warnings"]
        self.assertRegex(warning, "keep their own sessions and tokens.*: git$")
        self.assertEqual(self.api().call("POST", "/users/leaver/enable")["warnings"], [])

    def test_a_disabled_user_gives_no_attributes_to_a_login_elsewhere(self):
        def as_directory(config, node):
            with_own_users(config, node)
            config["connectors"].append(
                {
                    "name": "staff",
                    "type": "local",
                    "enabled": True,
                    "loginPath": "/.kith/staff",
                    "ownUsers": {"origin": ORIGIN},
                }
            )
            config["apps"][0]["attrProviders"] = [{"connector": "staff", "usernameMapping": "local.sub"}]
            config["apps"][0]["headers"].append({"name": "X-Staff", "value": "{{ staff.groups }}"})

        def groups_after(verb):
            self.api().call("POST", f"/users/alice/{verb}?connector=staff")
            return seen_headers(browser.get("/echo")).get("x-staff", "")

        self.start(customize=as_directory)
        self.invite("alice", connector="staff", groups=["sales"])
        browser = self.browser(self.cluster, self.cluster.nodes[0])
        self.assertEqual(seen_headers(browser.login("/echo", "alice", PASSWORD))["x-staff"], "sales")
        self.assertEqual([groups_after("disable"), groups_after("enable")], ["", "sales"])

    def test_a_link_expires(self):
        def briefly(config, node):
            with_own_users(config, node)
            config["connectors"][0]["ownUsers"]["linkLifetime"] = "1s"

        self.start(customize=briefly)
        link = self.invite("late")["link"]
        wait_until(lambda: self.api().get("/own-users")["users"][0]["status"] == "link_expired", 30, "the expiry")
        self.assertEqual(self.post(link)[1].status, 404)

    def test_an_invitation_at_another_provider_says_what_to_do_there(self):
        corp = self.provider("corp")
        self.start(customize=lambda config, node: (with_own_users(config, node), config["connectors"].append(corp)))
        for connector, words in (("corp", "at that provider.*allow: .*SCIM"), ("crop", "there is no connector crop")):
            refusal = self.api().send("POST", "/own-users", {"username": "eve", "connector": connector})
            self.assertEqual(refusal.status, 404)
            self.assertRegex(refusal.body.decode(), words)

    def test_an_htpasswd_file_is_read_as_it_is(self):
        path = self.run_.path("htpasswd", f"# moved\nann:{BCRYPT}\r\nbea:{ARGON2}:a comment\n")
        self.start(customize=lambda config, _: config["connectors"][0].update(usersFile=str(path)))
        for name in ("ann", "bea"):
            self.assertEqual([self.subject_of(name, one) for one in (PASSWORD, NEW)], [name, None])
        config = {"connectors": self.cluster.config_of(self.cluster.a)["connectors"]}
        for bad in (
            "$apr1$abcdefgh$" + "x" * 22,
            BCRYPT[:-1],
            BCRYPT.replace("$04", "$31"),
            ARGON2.replace("256", "9" * 9),
        ):
            path.write_text(f"ann:{bad}\n")
            done = run_changed(self.run_, config, ["validate"])
            self.assertIn("line 1: password hash", done.stdout + done.stderr)

    def test_init_writes_a_configuration_that_needs_no_provider(self):
        for file, words in (("kith.yaml", ["https://login.example.test"]), ("node-1.yaml", [ORIGIN, "--nodes", "3"])):
            self.assertIn("kith users invite", run_tool([program(), "init", self.run_.dir, "--own-users", *words]))
            self.assertIn(words[0], run_tool([program(), "config", "show", "-c", self.run_.dir / file]))

    def test_init_offers_passkeys_where_browsers_do(self):
        for origin, has_passkeys in (("http://localhost:8080", True), ("http://192.0.2.1:8080", False)):
            run_tool([program(), "init", self.run_.dir, "--force", "--own-users", origin])
            shown = run_tool([program(), "config", "show", "-c", self.run_.dir / "kith.yaml"])
            self.assertIn(f"passkeyLogin: {str(has_passkeys).lower()}", shown)
