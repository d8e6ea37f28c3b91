"""Shared Signals: one security event at any node ends the sessions that it names on all of them."""

import itertools
import time
import unittest
import unittest.mock

from harness import oidc, redis, resp, websocket
from harness.admin import MASTER_KEY, Api
from harness.browser import Browser
from harness.cluster import Cluster, new_psk
from harness.mock_provider import MockProvider, RsaKey, jwt_parts
from harness.process import Run, wait_until
from harness.regions import Regions
from harness.testing import ProcessTest, program
from harness.timers import real_timers
from harness.unshared import Unshared
from harness.upstream import Upstream
from transmitter import AUDIENCE, CAEP, RISC, VERIFICATION, Signer, Transmitter, push

ORIGIN = "http://localhost:8080"
REVOKED = {CAEP + "session-revoked": {}}
NUMBERS = itertools.count()


class Stage(unittest.TestCase):
    """Nodes with a connector, "corp", and the receivers of a subclass."""

    names = ("a", "b", "c")

    @classmethod
    def setUpClass(cls):
        cls.run_ = Run().__enter__()
        cls.addClassCleanup(cls.run_.close)
        cls.signer, provider = Signer(), MockProvider(cls.run_.ports.next())
        upstream = Upstream(cls.run_.ports.next())
        for part in (cls.signer, provider, upstream):
            cls.addClassCleanup(part.close)
        cls.realm, cls.transmitter = provider.realm("corp"), cls.make_transmitter()
        options = {"connectors": [cls.realm.connector("corp", ORIGIN)], "secrets": {"redis-key": new_psk()}}
        cls.cluster = Cluster(cls.run_, program(), cls.names, upstream.url, customize=cls.customize, **options)
        cls.prepare()
        cls.cluster.start()

    @classmethod
    def make_transmitter(cls):
        made = Transmitter(cls.run_.ports.next(), cls.signer)
        cls.addClassCleanup(made.close)
        return made

    @classmethod
    def prepare(cls):
        cls.transmitter.metadata["critical_subject_members"] = ["tenant"]

    @classmethod
    def customize(cls, config, _):
        receiver = {"name": "idp", "issuer": cls.transmitter.issuer, "connectors": ["corp"], "audience": AUDIENCE}
        actions = {"token-claims-change": "log", "https://vendor.test/event/fired": "endSessions"}
        config["signals"] = {"receivers": [{**receiver, "actions": actions}]}

    def setUp(self):
        self.user = f"user-{next(NUMBERS)}"
        self.subject = {"format": "iss_sub", "iss": self.realm.issuer, "sub": self.user}

    def log_in(self, user=None, browser=None, **claims):
        self.realm.user = user or self.user
        self.realm.claims = {"email": f"{self.realm.user}@Example.test", **claims}
        browser = browser or Browser(ORIGIN).route(self.cluster.nodes[0].address)
        self.addCleanup(browser.close)
        self.assertEqual(browser.open("/echo").status, 200)
        return browser

    def statuses(self, browser):
        return {browser.copy().route(node.address).get("/echo").status for node in self.cluster.nodes}

    def assert_ended(self, *browsers):
        for browser in browsers:
            wait_until(lambda one=browser: self.statuses(one) == {302}, 20, "the session ends on all nodes")

    def assert_live(self, *browsers):
        """After a signal for somebody else has reached all nodes, so that the ones before it have, too."""
        other = f"witness-{next(NUMBERS)}"
        witness = self.log_in(other)
        self.send(REVOKED, sub_id={**self.subject, "sub": other})
        self.assert_ended(witness)
        for browser in browsers:
            self.assertEqual(self.statuses(browser), {200})

    def push(self, token, node=-1):
        return push(self.cluster.nodes[node], "/.kith/signals/idp", token)

    def send(self, events, **claims):
        token = self.transmitter.token(events, **claims)
        answer = self.push(token)
        self.assertEqual((answer.status, answer.body), (202, b""))
        return token


class EveryStore:
    def test_an_event_ends_all_sessions_of_its_user_and_cuts_their_streams(self):
        first, second, other = self.log_in(), self.log_in(sid="s"), self.log_in("somebody-else")
        stream = websocket.Client(
            self.cluster.a.address, "localhost:8080", "/ws", first.cookies.header("localhost", "/")
        )
        self.addCleanup(stream.close)
        self.send(REVOKED, sub_id=self.subject)
        self.assertRaises(ConnectionError, stream.receive)
        self.assert_ended(first, second)
        self.assert_live(other, self.log_in())

    def test_a_late_event_spares_the_sessions_that_began_after_it(self):
        before = self.log_in()
        stream = websocket.Client(
            self.cluster.a.address, "localhost:8080", "/ws", before.cookies.header("localhost", "/")
        )
        self.addCleanup(stream.close)
        happened = int(time.time() * 1000) + 1
        wait_until(lambda: time.time() * 1000 > happened + 1, 5, "a later millisecond", 0.001)
        after = self.log_in()
        for time_ms in (happened, happened - 3_600_000):  # an older one does not take it back
            self.send({CAEP + "session-revoked": {"event_timestamp": time_ms}}, sub_id=self.subject)
        self.assertRaises(ConnectionError, stream.receive)
        self.assert_ended(before)
        self.assert_live(after)

    def test_a_token_that_comes_again_is_acknowledged_and_changes_nothing(self):
        self.log_in()
        token = self.send(REVOKED, sub_id=self.subject, iat=int(time.time()) + 30)
        again = self.log_in()
        self.assertEqual(self.push(token, 0).status, 202)
        self.assert_live(again)


class RoutedLocalSessions(EveryStore, Stage):
    @classmethod
    def customize(cls, config, node):
        super().customize(config, node)
        del config["session"]["store"]
        config["connectors"][0]["frontchannelLogoutPath"] = "/logout/front"

    def test_a_front_channel_logout_at_another_node_ends_the_session(self):
        browser = self.log_in(sid=self.user)
        frame = Browser(ORIGIN).route(self.cluster.c.address)
        self.addCleanup(frame.close)
        self.assertEqual(frame.get(f"/logout/front?sid={self.user}").status, 200)
        self.assert_ended(browser)

    def test_after_a_compromise_no_node_takes_the_old_authentication(self):
        self.send({RISC + "credential-compromise": {"credential_type": "password"}}, sub_id=self.subject)
        self.realm.user, self.realm.claims = self.user, {"auth_time": int(time.time()) - 600}
        for node in self.cluster.nodes:
            browser = Browser(ORIGIN).route(node.address)
            self.addCleanup(browser.close)
            self.assertEqual(browser.open("/echo").status, 403, node)


@real_timers
class TwoRegions(Stage):
    names = ("eu1", "eu2", "us1", "us2")

    @classmethod
    def prepare(cls):
        cls.regions = Regions(cls.run_, cls.names)
        cls.addClassCleanup(cls.regions.close)

    @classmethod
    def customize(cls, config, node):
        super().customize(config, node)
        cls.regions.customize(config, node)

    def open_stream(self, first, second):
        """A browser that logs in at the first node, and its WebSocket at the second."""
        browser = self.log_in(browser=Browser(ORIGIN).route(first.address))
        stream = websocket.Client(second.address, "localhost:8080", "/ws", browser.cookies.header("localhost", "/"))
        self.addCleanup(stream.close)
        self.assertEqual(stream.status, 101)
        return browser, stream

    def test_one_event_ends_sessions_and_streams_in_both_also_in_one_that_was_cut_off(self):
        eu1, eu2, us1, us2 = self.cluster.nodes
        users = [self.open_stream(eu1, eu2), self.open_stream(us1, us2)]
        self.send(REVOKED, sub_id=self.subject)
        for browser, stream in users:
            self.assertRaises(ConnectionError, stream.receive)
            self.assert_ended(browser)

        self.setUp()
        browser, stream = self.open_stream(eu1, eu2)
        self.regions.cut_off()
        self.send(REVOKED, sub_id=self.subject)
        self.assertEqual(browser.get("/echo").status, 200)
        self.regions.repair()
        repaired = time.monotonic()
        self.assertRaises(ConnectionError, stream.receive)
        print(f"           cut {time.monotonic() - repaired:.2f} s after the repair")
        self.assert_ended(browser)


class Pushed(EveryStore, Stage):
    def test_the_three_dialects(self):
        now = time.time()
        dialects = {
            "final, by e-mail": lambda who: {
                "events": {RISC + "account-disabled": {"reason": "hijacking"}},
                "sub_id": {"format": "email", "email": f"{who['sub'].upper()}@example.TEST"},
            },
            "final, aliases": lambda who: {
                "events": REVOKED,
                "sub_id": {"format": "aliases", "identifiers": [{"format": "phone_number", "phone_number": "+1"}, who]},
            },
            "Okta": lambda who: {
                "events": {
                    CAEP
                    + "credential-change": {
                        "subject": {**who, "iss": self.transmitter.issuer},
                        "credential_type": "ALL_FACTORS",
                        "change_type": "revoke",
                        "event_timestamp": int(time.time() * 1000) + 1,
                    }
                }
            },
            "Okta, complex without a format": lambda who: {
                "events": {CAEP + "session-revoked": {"subject": {"user": who}, "initiating_entity": "admin"}}
            },
            "Keycloak": lambda who: {
                "events": {
                    CAEP + "session-revoked": {"event_timestamp": int(time.time()), "reason_admin": {"en": "Out"}}
                },
                "sub_id": {
                    "format": "complex",
                    "user": who,
                    "session": {"format": "opaque", "id": f"sid-{who['sub']}"},
                },
                "aud": ["another", AUDIENCE],
                "txn": str(now),
            },
            "a type of the configuration": lambda who: {
                "events": {"https://vendor.test/event/fired": {}},
                "sub_id": who,
            },
        }
        for name, claims in dialects.items():
            with self.subTest(name):
                user = f"user-{next(NUMBERS)}"
                browser = self.log_in(user, sid=f"sid-{user}")
                self.send(**claims({**self.subject, "sub": user}))
                self.assert_ended(browser)

    def test_an_event_about_one_session_ends_that_one(self):
        one, two, three, unnamed = *(self.log_in(sid=f"{self.user}-{i}") for i in range(3)), self.log_in()
        session = {"format": "opaque", "id": f"{self.user}-0"}
        self.send(REVOKED, sub_id={"format": "complex", "user": {**self.subject, "sub": "another"}, "session": session})
        self.assert_live(one)
        self.send(REVOKED, sub_id={"format": "complex", "user": self.subject, "session": session})
        self.send(REVOKED, sub_id={"format": "opaque", "id": f"{self.user}-1"})
        self.assert_ended(one, two, unnamed)
        self.assert_live(three)

    def test_an_event_about_one_session_of_an_address_also_ends_those_without_a_sid(self):
        one, two, unnamed = *(self.log_in(sid=f"{self.user}-{i}") for i in range(2)), self.log_in()
        user = {"format": "email", "email": f"{self.user}@example.test"}
        session = {"format": "opaque", "id": f"{self.user}-0"}
        self.send(REVOKED, sub_id={"format": "complex", "user": user, "session": session})
        self.assert_ended(one, unnamed)
        self.assert_live(two)

    def test_events_that_ask_for_nothing_are_acknowledged(self):
        browser = self.log_in()
        for events, subject in (
            ({CAEP + "token-claims-change": {"claims": {}}}, self.subject),
            ({CAEP + "device-compliance-change": {"current_status": "compliant"}}, self.subject),
            ({RISC + "account-enabled": {}}, self.subject),
            ({"https://vendor.test/event/unknown": {}}, self.subject),
            ({CAEP + "session-revoked": {"event_timestamp": int(time.time()) - 600}}, self.subject),
            (REVOKED, {**self.subject, "iss": "https://other-issuer.test"}),
            (REVOKED, {"format": "complex", "user": self.subject, "tenant": {"format": "opaque", "id": "critical"}}),
        ):
            self.send(events, sub_id=subject)
        self.assert_live(browser)
        self.cluster.c.wait_log("security event", "token-claims-change", self.user)

    def test_a_forged_or_malformed_token_gets_its_error_and_changes_nothing(self):
        browser, now = self.log_in(), int(time.time())

        def token(events=REVOKED, **changes):
            return self.transmitter.token(events, **{"sub_id": self.subject, **changes})

        for code, text in (
            ("invalid_key", token(stranger=True)),
            ("invalid_key", token(header={"kid": "unknown"})),
            ("invalid_issuer", token(iss="https://other.test")),
            ("invalid_audience", token(aud="https://other.test")),
            ("invalid_audience", token(aud=None)),
            ("invalid_request", token(header={"typ": "JWT"})),
            ("invalid_request", token(exp=now + 60)),
            ("invalid_request", token(sub=self.user)),
            ("invalid_request", token(jti=None)),
            ("invalid_request", token(iat=None)),
            ("invalid_request", token(iat=now + 3600)),
            ("invalid_request", token(iat=now - 30 * 86400)),
            ("invalid_request", token({})),
            ("invalid_request", token({CAEP + "session-revoked": "text"})),
            ("invalid_request", token({CAEP + "session-revoked": {"event_timestamp": "soon"}})),
            ("invalid_request", token(sub_id=None)),
            ("invalid_request", token(sub_id={"format": "iss_sub", "sub": self.user})),
            ("invalid_request", "eyJhbGciOiJub25lIn0." + token().split(".")[1] + "."),
            ("invalid_request", "not a token"),
            ("invalid_request", "x" * 100_000),
        ):
            with self.subTest(text[-60:]):
                answer = self.push(text)
                self.assertEqual((answer.status, answer.json()["err"]), (400, code), answer.text)
        as_json = push(self.cluster.a, "/.kith/signals/idp", token(), **{"Content-Type": "application/json"})
        self.assertEqual(as_json.json()["err"], "invalid_request")
        self.assertEqual(browser.get("/.kith/signals/idp").status, 405)
        self.assert_live(browser)

    def test_after_a_compromise_the_provider_must_authenticate_again(self):
        browser = self.log_in()
        self.send({RISC + "credential-compromise": {"credential_type": "password"}}, sub_id=self.subject)
        self.assert_ended(browser)
        self.realm.claims["auth_time"] = int(time.time()) - 600
        self.assertEqual(browser.open("/echo").status, 403, "the provider ignores prompt=login")
        self.assertEqual([request.get("prompt") for request in self.realm.seen("auth")[-2:]], [None, "login"])
        asked = len(self.realm.seen("auth"))
        self.log_in(browser=browser, auth_time=int(time.time()))
        self.assertEqual(len(self.realm.seen("auth")), asked + 1)

    def test_a_provider_that_tells_no_auth_time_is_prompted_once(self):
        self.send({CAEP + "risk-level-change": {"current_level": "HIGH"}}, sub_id=self.subject)
        asked = len(self.realm.seen("auth"))
        self.assert_live(self.log_in(), self.log_in())
        self.assertEqual(
            [request.get("prompt") for request in self.realm.seen("auth")[asked:][:3]], [None, "login", None]
        )


class OneNode(Stage):
    names = ("a",)

    @classmethod
    def customize(cls, config, node):
        super().customize(config, node)
        del config["features"], config["clusters"], config["http"]["routing"], config["session"]["store"]


class OnOneNode(EveryStore, OneNode):
    pass


class UnknownKeys(OneNode):
    """A failed fetch makes the node refuse other tokens for a while."""

    def test_an_unknown_key_is_refused_only_after_a_fetch_of_the_keys(self):
        self.send(REVOKED, sub_id=self.subject)
        token = self.transmitter.token(REVOKED, sub_id=self.subject, header={"kid": "next"})
        with unittest.mock.patch.object(self.signer, "keys", None):
            self.assertEqual(self.push(token).status, 503, "the fetch fails")
        # Each worker has keys of its own, and fetches them once.
        self.assertIn(503, (self.push(token).status for _ in range(100)), "it is too early for another fetch")


class WithRedis(Stage):
    names = ("a", "b")

    @classmethod
    def prepare(cls):
        cls.redis = redis.Server(cls.run_, keeps=True)

    @classmethod
    def customize(cls, config, node):
        super().customize(config, node)
        del config["features"], config["clusters"], config["http"]["routing"]
        config["session"]["store"] = {"type": "redis", "redis": {"cache": "shared"}}
        config["connectors"][0]["frontchannelLogoutPath"] = "/logout/front"
        keys = {"keys": {"current": "<redis-key>"}}
        config["caches"] = [
            {
                "name": "shared",
                "type": "redis",
                "redis": {"addresses": ["%s:%d" % cls.redis.address]},
                "encryption": keys,
            }
        ]

    def push(self, token, node=0):
        """Another node would cut a stream only at its next look at Redis."""
        return super().push(token, node)


class InRedis(EveryStore, WithRedis):
    def permit_keys(self, *patterns):
        with resp.Client(self.redis.address) as client:
            self.assertEqual(client.call("ACL", "SETUSER", "default", "resetkeys", *patterns), "OK")

    def make_cache_unreadable(self):
        """Redis goes on serving sessions."""
        self.addCleanup(self.permit_keys, "allkeys")
        self.permit_keys("~kith-*", "%W~kith:shared:*")

    def test_a_demand_that_cannot_be_read_still_holds(self):
        self.send({RISC + "credential-compromise": {"credential_type": "password"}}, sub_id=self.subject)
        self.make_cache_unreadable()
        self.realm.user, self.realm.claims = self.user, {"auth_time": int(time.time()) - 600}
        browser = Browser(ORIGIN).route(self.cluster.a.address)
        self.addCleanup(browser.close)
        self.assertEqual(browser.open("/echo").status, 403)
        self.log_in(auth_time=int(time.time()))

    def test_a_sid_that_cannot_be_looked_up_is_logged_out(self):
        browser = self.log_in(sid=self.user)
        self.make_cache_unreadable()
        self.assertEqual(browser.copy().get(f"/logout/front?sid={self.user}").status, 200)
        self.assert_ended(browser)


class WhileRedisIsDown(WithRedis):
    """Each worker finds Redis again in its own time."""

    def test_what_cannot_be_recorded_is_not_acknowledged_and_counts_when_it_comes_again(self):
        browser = self.log_in()
        token = self.transmitter.token(REVOKED, sub_id=self.subject)
        self.redis.process.kill()
        self.assertEqual(self.push(token).status, 503)
        self.redis.start()
        wait_until(lambda: self.push(token).status == 202, 30, "the token is taken", 0.2)
        self.assert_ended(browser)


class ManagedStreams(Unshared, Stage):
    @classmethod
    def prepare(cls):
        cls.polled, cls.key = cls.make_transmitter(), RsaKey()
        cls.polled.metadata["default_subjects"] = "NONE"
        cls.polled.stream = {"stream_id": "s1", "iss": cls.polled.issuer, "delivery": {"method": "urn:ietf:rfc:8935"}}
        cls.key_file = cls.run_.path("client.pem", cls.key.pem, 0o600)
        cls.transmitter.deliver = cls.deliver

    @classmethod
    def deliver(cls, token):
        for node in cls.cluster.nodes:
            node.wait_status("up")
        return push(cls.cluster.b, "/events", token, Authorization="Bearer of-the-push")

    @classmethod
    def customize(cls, config, _):
        def receiver(name, transmitter, proof, **more):
            client = {"tokenURL": f"{transmitter.origin}/token", "clientID": "kith", **proof}
            return {"name": name, "issuer": transmitter.issuer, "connectors": "corp", "credentials": client, **more}

        pushed = {"pushURL": f"{ORIGIN}/events", "pushAuthorization": "Bearer of-the-push", "verifyInterval": "2s"}
        receivers = [
            receiver("pushed", cls.transmitter, {"clientSecret": "secret"}, **pushed),
            receiver("polled", cls.polled, {"privateKey": str(cls.key_file)}, delivery="poll", pollInterval="200ms"),
        ]
        config["signals"] = {"receivers": receivers}

    def test_the_cluster_creates_one_stream_verifies_it_and_makes_it_again_when_it_has_lapsed(self):
        wait_until(lambda: self.transmitter.verifications, 30, "a verification event")
        self.assertEqual(self.transmitter.verifications[0], 202)
        (created,) = self.transmitter.seen("POST", "/stream")
        delivery = {"method": "urn:ietf:rfc:8935", "endpoint_url": f"{ORIGIN}/events"}
        self.assertEqual(created["delivery"], {**delivery, "authorization_header": "Bearer of-the-push"})
        self.assertIn(RISC + "account-disabled", created["events_requested"])

        browser = self.log_in()
        token = self.transmitter.token(REVOKED, sub_id=self.subject)
        self.assertEqual(push(self.cluster.a, "/events", token).json()["err"], "authentication_failed")
        wrong_state = self.transmitter.token({VERIFICATION: {"state": "made up"}})
        self.assertEqual(self.deliver(wrong_state).json()["err"], "invalid_state")
        self.assertEqual(self.deliver(token).status, 202, "the audience is the stream's")
        self.assert_ended(browser)

        self.transmitter.stream = None
        wait_until(lambda: self.transmitter.stream, 30, "a new stream")
        self.assertEqual(len(self.transmitter.seen("POST", "/stream")), 2)

    def test_polled_events_are_acted_on_and_acknowledged_also_when_a_node_dies(self):
        wait_until(lambda: self.polled.acknowledged, 30, "the verification event is acknowledged")
        self.assertEqual(len(self.polled.seen("PATCH", "/stream")), 1, "the stream that it had is taken over")
        assertion = self.polled.seen("POST", "/token")[0]["client_assertion"]
        self.assertTrue(self.key.has_signed(assertion))
        self.assertEqual(jwt_parts(assertion)[1]["aud"], f"{self.polled.origin}/token")
        self.assertTrue(any(node.find_log("default_subjects is NONE") for node in self.cluster.nodes))

        browsers = {user: self.log_in(user) for user in (f"{self.user}-{i}" for i in range(5))}
        self.cluster.c.kill()
        forged = self.polled.queue(REVOKED, sub_id=self.subject, stranger=True)
        queued = {self.polled.queue(REVOKED, sub_id={**self.subject, "sub": user}) for user in browsers}
        wait_until(lambda: not self.polled.outbox, 60, "all are fetched")
        self.assertLessEqual(queued, set(self.polled.acknowledged))
        self.assertEqual(self.polled.errors[forged]["err"], "invalid_key")
        self.cluster.c.start()
        self.assert_ended(*browsers.values())


class IssuedTokens(ProcessTest):
    def start_provider(self, store):
        signer = Signer()
        self.addCleanup(signer.close)
        transmitter = Transmitter(self.run_.ports.next(), signer)
        self.addCleanup(transmitter.close)

        def customize(config, _):
            receiver = {"name": "idp", "issuer": transmitter.issuer, "connectors": ["local"], "audience": AUDIENCE}
            config["signals"] = {"receivers": [receiver]}

        return transmitter, oidc.Provider(self.run_, program(), store, [oidc.client_app("web")], customize).start()

    def test_a_signal_revokes_the_tokens_of_our_own_provider_and_spares_later_ones(self):
        transmitter, provider = self.start_provider("node")
        client = oidc.RelyingParty(provider, "web")

        def signal(**fields):
            subject = {"format": "email", "email": "alice@example.test"}
            token = transmitter.token({RISC + "account-disabled": fields}, sub_id=subject)
            self.assertEqual(push(provider.nodes[0], "/.kith/signals/idp", token).status, 202)
            return [client.introspect(tokens["access_token"])["active"] for tokens in (before, after)]

        before = client.login(provider.browser())
        happened = int(time.time() * 1000)
        after = client.login(provider.browser())  # its password check takes some milliseconds
        self.assertEqual(signal(event_timestamp=happened), [False, True])
        self.assertEqual(signal(), [False, False])

    def test_a_late_signal_revokes_what_its_session_got_while_it_was_on_its_way(self):
        transmitter, provider = self.start_provider("redis")
        client, person = oidc.RelyingParty(provider, "web"), provider.browser()
        client.login(person)
        happened = int(time.time() * 1000)
        wait_until(lambda: time.time() * 1000 > happened + 1, 5, "a later millisecond", 0.001)
        meanwhile = client.login(person, scope="openid offline_access")
        later = client.login(provider.browser())
        subject = {"format": "email", "email": "alice@example.test"}
        token = transmitter.token({RISC + "account-disabled": {"event_timestamp": happened}}, sub_id=subject)
        self.assertEqual(push(provider.nodes[0], "/.kith/signals/idp", token).status, 202)
        statuses = [client.refresh(tokens["refresh_token"]).status for tokens in (meanwhile, later)]
        self.assertEqual(statuses, [400, 200])


class ChangedPassword(Stage):
    names = ("a",)

    @classmethod
    def customize(cls, config, node):
        super().customize(config, node)
        config |= {"compatibility": "0.4", "server": {"master_key": MASTER_KEY}, "admin": {"connector": "corp"}}

    def make_token(self):
        headers = {"Cookie": self.log_in(roles=["admin"]).cookies.header("localhost", "/"), "X-Requested-With": "x"}
        made = Api(self.cluster.a.http_port, None).send("POST", "/tokens", {"name": "t", "role": "admin"}, headers)
        return Api(self.cluster.a.http_port, made.json()["value"])

    def test_a_new_password_ends_older_admin_tokens_and_another_credential_does_not(self):
        for subject in (self.subject, {"format": "email", "email": f"{self.user}@example.test"}):
            script = self.make_token()
            for kind, status in (("fido2-roaming", 200), ("password", 401)):
                change = {"credential_type": kind, "change_type": "update"}
                self.send({CAEP + "credential-change": change}, sub_id=subject)
                self.assertEqual(script.send("GET", "/auth/me").status, status)
        self.assertEqual(self.make_token().send("GET", "/auth/me").status, 200)
