"""Rotating refresh tokens of a real provider, which revokes the whole grant when one comes twice."""

import concurrent.futures
import json
import threading
import time
import unittest
import urllib.parse

from harness.browser import Browser
from harness.cluster import PASSWORD
from harness.mock_provider import RsaKey
from scene import Scene

API = {"Accept": "application/json"}


class OfflineScene(Scene):
    """Kith authenticates with private_key_jwt."""

    def __init__(self, front):
        super().__init__(front)
        self.key = RsaKey()
        self.client_metadata = {"token_endpoint_auth_method": "private_key_jwt", "jwks": {"keys": [self.key.jwk]}}

    def _connector(self):
        keys = {"offlineAccess": {"enabled": True}, "clientAssertion": {"privateKey": self.key.pem}}
        return {**super()._connector(), **keys}


class Refresh(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.scene = OfflineScene("haproxy").__enter__()
        cls.addClassCleanup(cls.scene.run.close)
        cls.run_ = cls.scene.run
        cls.nodes = cls.scene.cluster.nodes

    def tell_provider(self, **settings):
        browser = Browser(self.scene.idp_origin)
        self.addCleanup(browser.close)
        self.assertEqual(browser.request("POST", "/test/settings", json.dumps(settings)).status, 200)

    def sign_in_until_expired(self, name):
        """The first access token lives for a second, and no request uses it. Later ones will last."""
        self.tell_provider(accessTokenSeconds=1)
        browser = self.scene.browser()
        self.addCleanup(browser.close)
        action, method, fields = browser.open("/whoami").form()
        answer = browser.request(method, action, body={**fields, "username": name, "password": PASSWORD})
        while not answer.url.startswith(self.scene.origin):
            answer = browser.get(urllib.parse.urljoin(answer.url, answer.header("Location")))
        self.assertEqual(answer.status, 303, answer.text)
        self.tell_provider(accessTokenSeconds=600)
        time.sleep(1)
        return browser

    def at_once(self, browser, count):
        """The statuses of so many requests, which are spread over the nodes and leave together."""
        start = threading.Barrier(count)

        def ask(number):
            other = browser.copy().route(self.nodes[number % len(self.nodes)].address)
            try:
                start.wait(60)
                return other.get("/whoami", headers=API).status
            finally:
                other.close()

        with concurrent.futures.ThreadPoolExecutor(count) as pool:
            return list(pool.map(ask, range(count)))

    def test_200_requests_over_three_nodes_cause_one_refresh_and_log_nobody_out(self):
        browser = self.sign_in_until_expired("busy")
        before = self.scene.idp_counts()
        self.assertEqual(self.at_once(browser, 200), [200] * 200)
        self.assertEqual(self.at_once(browser, 3), [200] * 3)
        after = self.scene.idp_counts()
        self.assertEqual([after[name] - before[name] for name in ("tokens", "tokenErrors", "logins")], [1, 0, 0])

    def test_a_user_who_is_disabled_at_the_provider_is_out_at_every_node(self):
        browser = self.sign_in_until_expired("leaver")
        self.tell_provider(disabled=["leaver"])
        self.assertEqual(self.at_once(browser, 30), [401] * 30)
