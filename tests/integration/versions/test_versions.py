"""A cluster whose configuration is applied at one node, for all."""

import concurrent.futures
import contextlib
import json
import pathlib
import re
import shutil
import signal
import subprocess
import unittest

from harness import cluster, front, ldap, process, resp, upstream
from harness.admin import MASTER_KEY, Api
from harness.browser import Browser
from harness.process import wait_until
from harness.settle import control
from harness.testing import ProcessTest, program, seen_headers
from harness.tiers import heavy
from harness.timers import real_timers
from ldap_scene import SECRET, SERVICE, provider_block
from steady import Traffic

HOOK = 'function mark(api, request)\n  return {{["X-Mark"] = "{}"}}\nend\n'


def command(node, *words):
    argv = [str(program()), *words, "-c", str(node.config_file)]
    return subprocess.run(argv, capture_output=True, text=True, timeout=180)


class VersionsTest(unittest.TestCase):
    """The tests of a class share the nodes, and each begins with a version of its own."""

    names = ("a", "b", "c")

    @classmethod
    def setUpClass(cls):
        def customize(config, node):
            config["configuration"] = {"source": "cluster"}
            config["server"] = {"master_key": MASTER_KEY}
            config["ldapProvider"] = provider_block(cls.ldap_port[node.name], connector="local")
            endpoint = {"address": f"127.0.0.1:{cls.redis_port[node.name]}"}
            config["caches"] = [{"name": "one", "type": "cluster", "cluster": {"name": "main"}, "endpoint": endpoint}]

        cls.run_ = process.Run().__enter__()
        cls.addClassCleanup(cls.run_.close)
        cls.ldap_port, cls.redis_port = ({name: cls.run_.ports.next() for name in cls.names} for _ in range(2))
        behind = upstream.Upstream(cls.run_.ports.next())
        cls.addClassCleanup(behind.close)
        secrets = {"app-secret": SECRET}
        cls.cluster = cluster.Cluster(cls.run_, program(), cls.names, behind.url, customize=customize, secrets=secrets)
        cls.cluster.start()
        cls.nodes, cls.folder = cls.cluster.nodes, cls.run_.dir / "elsewhere"
        cls.folder.mkdir()

    def setUp(self):
        self.wait_for_all()
        self.apply(self.file(self.id()))
        self.base = self.history()["current"]

    def wait_for_all(self):
        def sees_all(node):
            return node.status()[1] == "up" and len(control(node, "/members")["clusters"][0]["members"]) == len(
                self.nodes
            )

        wait_until(lambda: all(sees_all(node) for node in self.nodes), 40, "every node sees all", every=0.2)

    def file(self, mark, change=None):
        """Node a's file, with a header that shows which version serves."""
        config = self.cluster.config_of(self.nodes[0])
        config["apps"][0]["headers"].append({"name": "X-Mark", "value": mark})
        if change:
            change(config)
        path = self.folder / f"{mark}.yaml"
        path.write_text(json.dumps(config))
        return str(path)

    def apply(self, file, *options, status=0):
        done = command(self.nodes[0], "config", "apply", file, *options)
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return done

    def history(self, node=None):
        return Api((node or self.nodes[0]).http_port).get("/configuration")

    def warnings(self, node):
        return Api(node.http_port).get("/status")["warnings"]

    def get(self, node, path="/public/echo"):
        browser = Browser(self.cluster.origin).route(node.address)
        try:
            return browser.get(path)
        finally:
            browser.close()

    def marks(self, nodes=None):
        return {seen_headers(self.get(node)).get("x-mark") for node in nodes or self.nodes}

    def assert_unchanged(self):
        self.assertEqual({self.history(node)["current"] for node in self.nodes}, {self.base})
        self.assertEqual(self.marks(), {self.id()})


class Applying(VersionsTest):
    def test_comments_are_kept_on_request_and_never_beside_the_keys_of_a_node(self):
        api, other = (Api(node.http_port) for node in self.nodes[:2])
        text = "# Für später\n" + api.get("/configuration/versions/current")["text"]

        def after(route="apply", **body):
            is_applied = api.call("POST", f"/configuration/{route}", body)["applied"]
            return is_applied, other.get("/configuration/versions/current").get("commented_text")

        self.assertEqual(after(text=text), (False, None))
        self.assertEqual(after(text=text + "server: { master_key: secret }\n", keep_comments=True), (False, None))
        self.assertEqual([after(text=text, keep_comments=True) for _ in range(2)], [(True, text), (False, text)])
        self.assertEqual(after("rollback"), (True, None))

    def test_a_change_is_in_force_everywhere_when_the_command_ends_and_can_be_taken_back(self):
        done = self.apply(self.file("second"), "-m", "the reason")
        self.assertIn('+ "second"', done.stdout)
        self.assertIn(f"valid at a, b, c\nversion {self.base + 1} is current", done.stdout)
        self.assertEqual(self.marks(), {"second"})
        self.assertIn("the reason", command(self.nodes[1], "config", "history").stdout)
        self.assertIn("apps[app].headers[X-Mark].value", command(self.nodes[1], "config", "diff").stdout)
        self.assertIn("stays current", self.apply(self.file("second")).stdout)

        self.assertEqual(command(self.nodes[2], "config", "rollback").returncode, 0)
        self.assertEqual(self.marks(), {self.id()})
        entries = Api(self.nodes[1].http_port).get("/audit/log?kind=change")["entries"]
        self.assertEqual([one["action"] for one in entries[:2]], ["configuration.rolled_back", "configuration.applied"])
        self.assertEqual(command(self.nodes[2], "config", "rollback", "0").returncode, 0)
        self.assertEqual(self.marks(), {None})

    def test_a_version_can_be_printed_and_applied_again_and_has_none_of_a_nodes_own_keys(self):
        text = command(self.nodes[1], "config", "get").stdout
        for own in (MASTER_KEY, "clusters", str(self.nodes[0].http_port)):
            self.assertNotIn(own, text)
        (self.folder / "again.yaml").write_text(text)
        self.assertIn("no differences", self.apply(str(self.folder / "again.yaml")).stdout)
        self.assertIn("no differences\nvalid at", self.apply(str(self.folder / "again.yaml"), "--dry-run").stdout)
        done = self.apply(
            self.file("workers", lambda config: config.update(workers=7, node={"zone": "z"})), "--dry-run"
        )
        self.assertIn("these stay as each node's file has them: workers, node.zone\nTo change them, edit", done.stderr)
        done = self.apply(self.file("cut", lambda config: config.pop("apps")), "--dry-run")
        self.assertIn("it has no apps", done.stderr)
        self.assert_unchanged()

    def test_what_one_node_cannot_run_changes_nothing_anywhere(self):
        def misspelt(config):
            config["apps"][0]["policies"][0]["authorization"] = {"allowAl": True}

        self.assertIn("allowAll", self.apply(self.file("misspelt", misspelt), status=1).stderr)
        for node in self.nodes[:2]:
            node.set_secrets(self.cluster.secrets | {"rare": "a value"})
        refused = self.apply(self.file("rare", lambda config: config.update(version="<rare>")), status=1)
        self.assertRegex(refused.stderr, "at c:\nversion: the secret <rare> cannot be read")
        self.assert_unchanged()

    def test_a_secret_that_is_written_out_is_refused_and_not_repeated(self):
        def with_a_secret(config):
            config["connectors"][0]["scim"] = {"token": "written-out-" + "0123456789" * 4}

        refused = self.apply(self.file("secret", with_a_secret), status=1)
        self.assertIn("connectors[0].scim.token: a version holds no secret", refused.stderr)
        self.assertNotIn("written-out", refused.stdout + refused.stderr)
        profile = front.certificate(self.run_, "pasted", "localhost")
        pasted = {key: pathlib.Path(profile[key]).read_text() for key in ("certFile", "keyFile")}
        refused = self.apply(self.file("key", lambda config: config.update(tls={"pasted": pasted})), status=1)
        self.assertEqual(re.findall(r"(\S+): a version holds no secret", refused.stderr), ["tls.pasted.keyFile"])
        self.assert_unchanged()

    def test_a_value_that_each_node_has_for_itself_is_no_other_configuration(self):
        self.apply(self.file("{{ env.KITH_NODE_NAME }}"))
        self.assertEqual(self.marks(), set(self.names))

        def digests():
            return {member["config"] for member in self.nodes[0].members()["members"]}

        wait_until(lambda: len(digests()) == 1, 30, digests, 0.2)
        wait_until(lambda: not self.warnings(self.nodes[0]), 30, lambda: self.warnings(self.nodes[0]), 0.2)

    def test_the_commands_that_read_the_file_go_by_the_version(self):
        node = self.nodes[1]
        env = {"KITH_SECRET_PROVIDER": f"secretfile://{node.secret_file}"}
        shown = process.run_tool([program(), "config", "show", "-o", "json", "-c", node.config_file], env=env)
        self.assertEqual(json.loads(shown)["apps"][0]["headers"][-1]["value"], self.id())

    def test_a_backup_has_the_versions(self):
        file = str(self.folder / "versions.backup")
        self.assertEqual(command(self.nodes[0], "backup", file).returncode, 0)
        self.cluster.kill()
        for path in (self.run_.dir / "data").iterdir():
            shutil.rmtree(path) if path.is_dir() else path.unlink()
        self.cluster.start()
        self.assertEqual(self.marks(), {None})
        self.wait_for_all()
        done = command(self.nodes[0], "restore", file)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        wait_until(lambda: self.marks() == {self.id()}, 30, self.marks, 0.2)

    def test_the_files_that_it_names_travel_with_a_version(self):
        def with_a_hook(config):
            config["apps"][0]["headers"][-1] = {"createHeaderSE": {"funcName": "mark", "file": "mark.lua"}}

        file = self.file("hooked", with_a_hook)
        self.assertIn("mark.lua", self.apply(file, status=1).stderr)
        for mark in ("one", "two"):
            (self.folder / "mark.lua").write_text(HOOK.format(mark))
            done = self.apply(file)
            self.assertEqual(self.marks(), {mark})
        self.assertIn("mark.lua, line 2", done.stdout)

    def test_of_two_changes_to_one_version_exactly_one_is_made(self):
        for base in range(self.base, self.base + 5):

            def apply(node, base=base):
                with open(self.file(f"{node.name}{base}")) as file:
                    body = {"text": file.read(), "base": base}
                return Api(node.http_port).send("POST", "/configuration/apply", body).status

            with concurrent.futures.ThreadPoolExecutor() as pool:
                statuses = list(pool.map(apply, self.nodes))
            self.assertEqual(sorted(statuses), [200, 409, 409])
            self.assertEqual(self.marks(), {f"{self.nodes[statuses.index(200)].name}{base}"})

    def test_a_reload_keeps_the_version_and_says_that_edits_of_the_file_are_idle(self):
        node = self.nodes[1]
        self.addCleanup(command, node, "reload")
        self.addCleanup(node.write_config)
        node.config_file.write_text(json.dumps(self.cluster.config_of(node) | {"version": "edited"}))
        done = command(node, "reload")
        self.assertEqual(done.returncode, 1)
        self.assertRegex(done.stderr, "the edits of version, .*kith config apply")
        self.assertIn("the edits of version", " ".join(self.warnings(node)))
        warned = command(self.nodes[0], "config", "rollback", "0", "--dry-run").stderr
        self.assertEqual(re.findall(r"the file of (\w+) differs", warned), ["b"])
        self.assert_unchanged()


class Absences(VersionsTest):
    def test_a_node_that_was_down_has_the_version_before_it_is_ready_also_without_its_disk(self):
        c = self.nodes[2]
        for mark in ("with-disk", "without-disk"):
            c.kill()
            self.assertIn("not every member has confirmed", self.apply(self.file(mark), status=3).stderr)
            for path in (self.run_.dir / "data").glob("c.db*") if mark == "without-disk" else []:
                shutil.rmtree(path) if path.is_dir() else path.unlink()
            c.start()
            self.assertEqual(self.marks(), {mark})
            self.wait_for_all()

    @real_timers
    def test_a_node_that_cannot_run_the_version_serves_nobody_and_says_why(self):
        def bind():
            with contextlib.closing(ldap.Client(self.ldap_port["c"])) as client:
                return client.bind(SERVICE, SECRET)

        def ping():
            with resp.Client(("127.0.0.1", self.redis_port["c"])) as client:
                return client.call("PING")

        def assert_shut():
            c.wait_status("wrong_configuration")
            self.assertEqual(self.get(c).status, 503)
            for ask in (bind, ping):
                self.assertRaises((EOFError, ConnectionError), ask)
            self.assertIn("the secret <late> cannot be read", command(c, "status").stdout)

        a, b, c = self.nodes
        bound = ldap.Client(self.ldap_port["c"])
        self.addCleanup(bound.close)
        self.assertEqual(bound.bind(SERVICE, SECRET), 0)
        for node in (a, b):
            node.set_secrets(self.cluster.secrets | {"late": "a value"})
        c.process.signal(signal.SIGSTOP)
        self.addCleanup(c.process.signal, signal.SIGCONT)
        wait_until(lambda: len(a.members()["members"]) == 2, 60, "c is given up", 0.2)
        self.apply(self.file("late", lambda config: config.update(version="<late>")), status=3)
        c.process.signal(signal.SIGCONT)
        assert_shut()
        self.assertEqual(bound.bind(SERVICE, SECRET), 52)  # unavailable
        c.stop()
        c.start(ready=False)
        assert_shut()
        c.set_secrets(self.cluster.secrets | {"late": "a value"})
        c.wait_status("up", 60)
        self.assertEqual((self.marks(), bind(), ping()), ({"late"}, 0, "PONG"))

    def test_a_node_that_was_stopped_is_named_and_knows_that_it_may_lack_a_version(self):
        a, b, c = self.nodes
        c.stop()
        self.assertIn("c is away", self.apply(self.file("missed")).stderr)
        a.stop()
        b.stop()
        c.start(timeout=90)
        wait_until(lambda: "may have a later one" in " ".join(self.warnings(c)), 30, lambda: self.warnings(c), 0.2)
        self.assertNotIn("strict limits", " ".join(self.warnings(c)))
        a.start(ready=False)
        b.start()
        self.wait_for_all()
        wait_until(lambda: self.marks() == {"missed"}, 30, self.marks, 0.2)

    def test_a_minority_changes_nothing_and_a_version_outlives_a_stop_of_all(self):
        for node in self.nodes[1:]:
            node.kill()
        self.assertIn("no majority", self.apply(self.file("alone"), status=1).stderr)
        self.nodes[0].kill()
        self.cluster.start()
        self.assert_unchanged()


@heavy("five nodes under load")
class UnderLoad(VersionsTest):
    names = tuple("abcde")

    def test_a_policy_and_its_rollback_fail_no_request_while_a_node_is_killed(self):
        def opened(config):
            policy = {"authentication": {"allowUnauthenticated": True}, "authorization": {"allowAll": True}}
            config["apps"][0]["policies"].insert(0, {"location": "/echo", **policy})

        *others, victim = self.nodes
        traffic = [Traffic(node.address) for node in others]
        self.apply(self.file("opened", opened))
        self.assertEqual({self.get(node, "/echo").status for node in self.nodes}, {200})
        with concurrent.futures.ThreadPoolExecutor() as pool:
            rolling_back = pool.submit(command, others[1], "config", "rollback")
            victim.kill()
        self.assertIn(rolling_back.result().returncode, (0, 3), rolling_back.result().stderr)
        self.assertEqual(self.marks(others), {self.id()})
        self.assertEqual([one.told()["failures"] for one in traffic], [[]] * len(others))
        victim.start()
        self.assertEqual(self.marks(), {self.id()})


class WithoutVersions(ProcessTest):
    def test_the_commands_name_the_key_that_is_missing(self):
        node = self.make_cluster(names=("a",)).start().a
        done = command(node, "config", "history")
        self.assertEqual((done.returncode, "configuration.source" in done.stderr), (1, True))
