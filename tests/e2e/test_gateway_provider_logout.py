"""A logout at the provider ends the session on all nodes: by a logout token, or by a frame in the browser."""

import json
import time
import urllib.parse

from harness.browser import Browser
from harness.cluster import PASSWORD
from harness.mock_provider import RsaKey
from harness.process import wait_until
from scene import HERE, SECRET
from test_gateway_signals import ORIGIN, Stage

EVENTS = {"http://schemas.openid.net/event/backchannel-logout": {}}


class Logouts(Stage):
    @classmethod
    def prepare(cls):
        port = cls.run_.ports.next()
        cls.idp_origin = f"http://127.0.0.1:{port}"
        client = {
            "client_id": "kith",
            "client_secret": SECRET,
            "redirect_uris": [f"{ORIGIN}/callback/real"],
            "backchannel_logout_uri": f"http://127.0.0.1:{cls.cluster.b.http_port}/logout/real",
            "backchannel_logout_session_required": True,
        }
        clients = cls.run_.path("clients.json", json.dumps([client]))
        idp = cls.run_.process("idp", ["node", HERE / "idp.js", port, clients], cwd=HERE).start()
        wait_until(lambda: "listening" in idp.log_text(), 30, idp.tail)

    @classmethod
    def customize(cls, config, node):
        super().customize(config, node)
        corp = config["connectors"][0]
        real = {"oidcWellKnownURL": f"{cls.idp_origin}/.well-known/openid-configuration", "oauthClientSecret": SECRET}
        config["connectors"] += [
            cls.realm.connector("real", ORIGIN, backchannelLogoutPath="/logout/real", **real),
            cls.realm.connector("old", ORIGIN, backchannelLogoutPath="/logout/old", allowLogoutTokenWithoutExp=True),
        ]
        corp.update(backchannelLogoutPath="/logout/back", frontchannelLogoutPath="/logout/front")
        policy = {"location": "/echo/real", "authentication": {"idps": ["real"]}, "authorization": {"allowAll": True}}
        config["apps"][0]["policies"].insert(0, policy)

    def post(self, token, path="/logout/back"):
        return self.client().request("POST", path, {"logout_token": token})

    def client(self):
        browser = Browser(ORIGIN).route(self.cluster.c.address)
        self.addCleanup(browser.close)
        return browser

    def token(self, **claims):
        return self.realm.token(**{"header": {"typ": "logout+jwt"}, "sub": self.user, "events": EVENTS, **claims})

    def test_a_logout_at_the_npm_provider_reaches_one_node_and_holds_on_all(self):
        leaves, stays = self.client(), self.client()
        for browser in (leaves, stays):
            self.assertEqual(browser.login("/echo/real", "ann", PASSWORD).status, 200)
        self.assertEqual(leaves.submit(leaves.open(f"{self.idp_origin}/session/end"), logout="yes").status, 200)
        for node in self.cluster.nodes:
            wait_until(lambda at=node: leaves.route(at.address).get("/echo/real").status == 302, 20, f"{node} knows")
            self.assertEqual(stays.route(node.address).get("/echo/real").status, 200, "another session at the provider")

    def test_a_sid_ends_that_session_and_a_subject_all(self):
        one, two, three = (self.log_in(sid=f"{self.user}-{i}") for i in range(3))
        answer = self.post(self.token(sid=f"{self.user}-0"))
        self.assertEqual((answer.status, answer.header("Cache-Control")), (200, "no-store"))
        self.assertEqual(self.post(self.token(sub=None, sid=f"{self.user}-1")).status, 200)
        self.assertEqual(self.post(self.token(sid="unknown")).status, 200)
        self.assertEqual(self.post(self.token(iat=int(time.time()) - 30)).status, 200, "it is older than the sessions")
        self.assert_ended(one, two)
        self.assert_live(three)
        token = self.token()
        self.assertEqual(self.post(token).status, 200)
        self.assert_ended(three)
        again = self.log_in()
        self.assertEqual(self.post(token).status, 400)
        self.assert_live(again)

    def test_a_bad_logout_token_gets_400_and_changes_nothing(self):
        browser, now = self.log_in(), int(time.time())
        for token in (
            self.token(key=RsaKey()),
            self.token(header={"typ": "at+jwt"}),
            self.token(iss="https://other.test"),
            self.token(aud="another-client"),
            self.token(exp=None),
            self.token(exp=now - 600),
            self.token(iat=None),
            self.token(iat=now + 600),
            self.token(jti=None),
            self.token(sub=None),
            self.token(sid=7),
            self.token(nonce="of an ID token"),
            self.token(events=None),
            self.token(events={"another": {}}),
            self.realm.issued["id_token"],
            "",
        ):
            answer = self.post(token)
            self.assertEqual((answer.status, answer.json()["error"]), (400, "invalid_request"), token)
        self.assertEqual(self.client().get("/logout/back").status, 405)
        self.assertEqual(self.post(self.token(), "/logout/old").status, 200, "it is for another connector's sessions")
        self.assert_live(browser)

    def test_a_connector_may_take_recent_tokens_without_exp(self):
        self.assertEqual(self.post(self.token(exp=None, header={}), "/logout/old").status, 200)
        self.assertEqual(self.post(self.token(exp=None, iat=int(time.time()) - 900), "/logout/old").status, 400)

    def test_a_frame_with_the_sid_ends_its_session_without_a_cookie(self):
        def frame(**query):
            return self.client().get("/logout/front?" + urllib.parse.urlencode(query))

        one, two, three = (self.log_in(sid=f"{self.user}-{i}") for i in range(3))
        self.assertEqual(frame(iss="https://other.test", sid=f"{self.user}-2").status, 400)
        self.assertEqual(three.get("/logout/front").status, 400)
        self.assertEqual(frame(sid="unknown").status, 200)
        answer = frame(iss=self.realm.issuer, sid=f"{self.user}-0")
        self.assertEqual((answer.status, answer.header("X-Frame-Options")), (200, None))
        self.assertNotIn("frame-ancestors", answer.header("Content-Security-Policy"))
        self.assertEqual(frame(sid=f"{self.user}-1").status, 200)
        self.assert_ended(one, two)
        self.assert_live(three)
