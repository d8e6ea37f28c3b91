"""Nodes of release 0.3.0 and of today form one cluster, and each takes over from the other. Needs KITH_0_3_0_BIN."""

import concurrent.futures
import unittest

import takeover
from beside import Beside, BesideWithRedis, catch_up
from harness import oidc
from harness.admin import Api
from harness.model_provider import Answer
from harness.process import wait_until
from harness.testing import ProcessTest, program
from kept_0_3_0 import KeptFiles, KeptState
from release import needs_program
from scene_0_2_0 import join
from scene_0_3_0 import Scene
from use_0_2_0 import cookies_of, succeeded
from use_0_3_0 import CORE, PRICES, start_batch

with_the_release = needs_program(Scene.variable)


@with_the_release
class TodayJoinsRelease030(takeover.TodayJoins, KeptState, unittest.TestCase):
    pass


@with_the_release
class Release030JoinsToday(takeover.TheReleaseJoins, KeptState, unittest.TestCase):
    def test_every_row_is_exported_as_before_with_tombstones_and_stamps(self):
        """Today's node gives each version a second row, of kind 36, and the release exports what it does not know."""
        self.assertEqual([row for row in self.export if row["kind"] != "36"], self.left["export"])
        versions, copies = ([row["body"] for row in self.export if row["kind"] == kind] for kind in ("27", "36"))
        self.assertEqual([body for body in copies if body not in versions], [])


@with_the_release
class TodayAfterACrashOfRelease030(takeover.AfterACrash, KeptFiles, unittest.TestCase):
    pass


@with_the_release
class AHotRestartFromRelease030(takeover.AHotRestart, KeptFiles, unittest.TestCase):
    pass


@with_the_release
class BackToRelease030(takeover.ADowngrade, KeptFiles, unittest.TestCase):
    pass


@with_the_release
class RedisBesideRelease030(BesideWithRedis, ProcessTest):
    scene_class = Scene


class BesideSince030(Beside):
    """This and the next two are for a TestCase with a `scene_class`."""

    def test_disabling_and_enabling(self):
        for first, second in self.directions:
            cookies = cookies_of(second.login("erin"))
            first.ask("users", "disable", "erin", "--connector", "people")
            self.assertEqual((second.who(cookies), second.can_log_in("erin")), (None, False))
            first.ask("users", "enable", "erin", "--connector", "people")
            wait_until(lambda: second.can_log_in("erin"), 60, "a login", every=0.2)

    def test_an_enable_with_a_time_ends_only_earlier_keys_whichever_release_wrote_the_status_last(self):
        def make_key(node):
            wait_until(lambda: node.can_log_in("dave"), 60, "a login", every=0.2)
            return node.account(cookies_of(node.login("dave")), "POST", "/keys", {"name": "laptop"})["value"]

        def statuses(key):
            return [node.gateway(key, "GET", "/models").status for node in (self.old, self.new)]

        keys = [make_key(self.old)]
        for disabling, enabling in ((self.new, self.new), (self.old, self.new), (self.new, self.old)):
            disabling.ask("users", "disable", "dave", "--connector", "people")
            enabling.ask("users", "enable", "dave", "--connector", "people")
            keys.append(make_key(self.old))
            self.assertEqual(self.old.admin.get("/users/dave?connector=people")["status"], "active")
            self.assertEqual([statuses(key) for key in keys], [[401, 401]] * (len(keys) - 1) + [[200, 200]])

    def test_a_deactivation_by_scim(self):
        for (first, second), name in zip(self.directions, ("frank", "grace")):
            cookies = cookies_of(second.login(name))
            user = first.scim("POST", "/Users", {"schemas": [CORE + "User"], "userName": name, "active": False})
            wait_until(lambda: second.who(cookies) is None and not second.can_log_in(name), 60, "the user is out")
            self.assertEqual(second.scim("GET", f"/Users/{user['id']}")["active"], False)

    def test_versions_of_the_configuration(self):
        for first, second in self.directions:
            applied = first.apply(f"/echo/from-{first.name}")
            self.assertEqual((applied["confirmed"], second.serves(f"/echo/from-{first.name}")), (True, True))

    def test_admin_tokens(self):
        for first, second in self.directions:
            token = first.admin.call("POST", "/tokens", {"name": first.name, "role": "viewer"})
            self.assertEqual(Api(second.admin.port, token["value"]).send("GET", "/aliases").status, 200)
            second.admin.call("POST", f"/tokens/{token['id']}/deactivate")
            self.assertEqual(Api(first.admin.port, token["value"]).send("GET", "/aliases").status, 401)

    def test_a_backup_has_both_members_and_the_other_restores_it(self):
        for first, second in self.directions:
            file = str(self.run_.path(f"{first.name}.db"))
            first.ask("backup", file)  # with a missing member it would exit with 3
            second.ask("restore", file)


class RootsAndCrashesBeside:
    """Each test has a cluster of its own."""

    def setUp(self):
        scene = self.enterContext(self.scene_class())
        self.run_, self.old = scene.run, scene.node(scene.released_program()).start()
        self.new = join(self.old, program())
        self.directions = (self.old, self.new), (self.new, self.old)

    def test_each_replaces_the_roots_of_both(self):
        for first, second in self.directions:
            before = cookies_of(second.login("alice"))
            first.ask("roots", "replace", "--now")
            wait_until(lambda: second.who(before) is None, 60, "the former root has ended")
            tokens = first.client().login(first.browser())
            catch_up(first, second)
            self.assertTrue(second.client().introspect(tokens["access_token"])["active"])
            oidc.verified(tokens["id_token"], second.client().jwks())

    def assert_reservations_return(self, crashing, witness):
        """A node dies in a call that has reserved $50, and comes back as the other version."""
        witness.admin.call("POST", "/prices/update", PRICES)
        witness.admin.call("PUT", "/budgets/crash/daily", {"amount": 100})
        key = witness.admin.call("POST", "/auth-keys", {"name": "crash", "user_path": "/crash"})["value"]
        models = witness.scene.models
        models.queue(Answer(fault="hold"))

        def budget():
            return witness.admin.get("/budgets/status")[0]

        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            pool.submit(crashing.call_model, key, model="vendor/small", max_tokens=100_000, stream=True)
            wait_until(lambda: models.requests and budget()["reserved"] >= 50, 60, budget)
            crashing.process.kill()
        crashing.start(witness.program)
        wait_until(lambda: budget()["reserved"] == 0, 60, budget)
        self.assertTrue(0 < budget()["presumed"] == budget()["spent"] < 50, budget())

    def test_today_frees_what_the_release_had_reserved_at_its_crash(self):
        self.assert_reservations_return(self.old, self.new)

    def test_the_release_frees_what_today_had_reserved_at_its_crash(self):
        self.assert_reservations_return(self.new, self.old)


class LimitsBeside:
    @classmethod
    def setUpClass(cls):
        scene = cls.enterClassContext(cls.scene_class())
        cls.run_, cls.old = scene.run, scene.node(scene.released_program()).start()
        cls.new = join(cls.old, program())
        cls.directions = (cls.old, cls.new), (cls.new, cls.old)
        cls.old.admin.call("POST", "/prices/update", PRICES)

    def key(self, node, path, amount=None, **more):
        if amount:
            node.admin.call("PUT", f"/budgets{path}/daily", {"amount": amount})
        return node.admin.call("POST", "/auth-keys", {"name": path, "user_path": path, **more})["value"]

    def assert_spent(self, path, dollars):
        for node in (self.old, self.new):
            wait_until(
                lambda: abs(node.spent(f"{path}/daily") - dollars) < 1e-9, 60, lambda: node.spent(f"{path}/daily")
            )

    def use_up(self, key):
        """How many calls pass, of many at once at both nodes, and then of single ones in turn."""
        with concurrent.futures.ThreadPoolExecutor(8) as pool:
            statuses = list(pool.map(lambda node: node.call_vendor(key).status, (self.old, self.new) * 8))

        def is_refused_for_good():
            replies = [node.call_vendor(key) for node in (self.old, self.new)]
            statuses.extend(reply.status for reply in replies)
            return all(int(reply.headers.get("Retry-After", 0)) > 60 for reply in replies)

        wait_until(is_refused_for_good, 60, lambda: statuses)
        self.assertEqual(set(statuses), {200, 429})
        return statuses.count(200)

    def test_a_budget_is_used_up_and_not_exceeded_and_a_reset_begins_a_new_count(self):
        key = self.key(self.new, "/budgeted", 0.105)
        for node in (self.old, self.new):
            self.assertEqual(self.use_up(key), 10)
            self.assert_spent("/budgeted", 0.1)
            node.admin.call("POST", "/budgets/reset-one", {"user_path": "/budgeted", "period": "daily"})

    def test_a_limit_on_requests_is_used_up_and_not_exceeded(self):
        self.assertEqual(self.use_up(self.key(self.old, "/requests", rate_limits={"requests_per_day": 11})), 11)

    def test_a_limit_on_tokens_counts_the_calls_of_both(self):
        key = self.key(self.new, "/tokens", rate_limits={"tokens_per_day": 4 * 120 + 30})
        self.assertEqual([node.call_vendor(key).status for node in (self.old, self.new) * 3], [200] * 4 + [429] * 2)

    def test_a_persons_budget_counts_the_keys_that_either_has_made(self):
        for first, second in self.directions:
            key = first.account(cookies_of(first.login("dave")), "POST", "/keys", {"name": first.name})["value"]
            wait_until(lambda: second.gateway(key, "GET", "/models").status == 200, 60, "the key is known")
            for node in (first, second):
                succeeded(node.call_vendor(key))
        for node in (self.old, self.new):
            wait_until(
                lambda: succeeded(node.gateway(key, "GET", "/kith/limits"))["budgets"][0]["spent"] == 0.04, 60, "all"
            )

    def test_a_batch_that_one_has_charged_is_refunded_by_the_other(self):
        for first, second in self.directions:
            path = f"/batch-{first.name}"
            key = self.key(first, path, 1)
            batch = start_batch(first, key)
            self.assert_spent(path, most := first.spent(f"{path}/daily"))
            first.scene.models.finish(batch)
            wait_until(lambda: second.gateway(key, "GET", f"/batches/{batch}").status == 200, 60, "the batch is known")
            self.assertGreater(most, 0)
            self.assert_spent(path, most / 5)  # it has written 20 of at most 100 tokens

    def test_usage_by_end_user_has_the_calls_of_both(self):
        key = self.key(self.old, "/labelled")
        for node in (self.old, self.new):
            succeeded(node.call_vendor(key, user="ann"))
        for node in (self.old, self.new):
            path = "/usage/summary?end_user=ann"
            wait_until(lambda: node.admin.get(path)["total_requests"] == 2, 60, lambda: node.admin.get(path))


@with_the_release
class BesideRelease030(BesideSince030, unittest.TestCase):
    scene_class = Scene

    def test_the_release_refuses_an_erased_user_and_is_named(self):
        cookies = cookies_of(self.old.login("heidi"))
        wait_until(lambda: self.new.admin.send("GET", "/users/heidi").status == 200, 60, "the record")
        self.assertEqual(self.new.admin.call("DELETE", "/users/heidi")["waiting_for"], [self.old.name])
        for node in (self.old, self.new):
            self.assertEqual((node.who(cookies), node.can_log_in("heidi")), (None, False))
            self.assertNotIn("heidi", str(node.admin.get("/users")))


@with_the_release
class RootsAndCrashesBesideRelease030(RootsAndCrashesBeside, unittest.TestCase):
    scene_class = Scene


@with_the_release
class LimitsBesideRelease030(LimitsBeside, unittest.TestCase):
    scene_class = Scene

    def test_a_time_zone_a_persons_amount_and_the_rules_of_budgets_wait_until_the_release_is_gone(self):
        with Scene() as scene:
            old = scene.node(scene.released_program()).start()
            new = join(old, program())
            wait_until(
                lambda: new.admin.call("PUT", "/budgets/settings", {"daily_reset_hour": 3})["confirmed"], 60, "a link"
            )
            self.assertEqual(old.admin.get("/budgets/settings")["daily_reset_hour"], 3)
            writes = [
                ("/budgets/settings", {"time_zone": "Asia/Tokyo"}),
                ("/personal-budgets/people%3Adave", {"amount": 9}),
                ("/budgets/ruled/name:users/daily", {"amount": 1, "per_end_user": True}),
                ("/budgets/ruled/daily", {"amount": 1, "fallback_model": "cheap"}),
                ("/aliases/capped", {"target_model": "cheap", "max_tokens": 99}),
                ("/providers/own", {"type": "vllm", "base_url": "http://127.0.0.1:9/v1", "own_keys": "required"}),
            ]
            row = {"kind": "budget", "id": "/ruled/name:dear/daily", "state": "live", "body": {"amount": 1}}
            row |= {"generation": 0, "updated_ms": 1, "counter": 0, "created_ms": 1}
            self.assertIn(b"needs release 0.4.0", new.admin.send("POST", "/import", row).body)
            for path, body in writes:
                self.assertIn(b"needs release 0.4.0", new.admin.send("PUT", path, body).body)
            old.process.kill()
            wait_until(lambda: new.admin.send("POST", "/import", row).status == 200, 60, "the old node is away", 0.5)
            applied = new.admin.send("POST", "/apply", {"aliases": {"capped": dict(writes)["/aliases/capped"]}})
            self.assertIn(b"needs release 0.4.0", applied.body)
            old.start(scene.released_program())
            wait_until(lambda: new.admin.call("PUT", "/budgets/plain/daily", {"amount": 1})["confirmed"], 60, "a link")
            old.process.stop()
            wait_until(lambda: '"left"' in new.admin.send("GET", "/cluster/nodes").body.decode(), 60, "it has left")
            self.assertIn(b"needs release 0.4.0", new.admin.send("PUT", *writes[0]).body)
            old.start(program())
            for path, body in writes:
                wait_until(lambda path=path, body=body: new.admin.send("PUT", path, body).status == 200, 60, path, 0.5)
