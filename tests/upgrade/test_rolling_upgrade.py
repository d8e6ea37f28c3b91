"""Three nodes of the previous release, grown by join tokens, are upgraded one by one while each serves requests."""

import collections
import contextlib
import threading
import unittest

from harness import oidc
from harness.journey_files import wait_for_members
from harness.process import wait_until
from harness.testing import program
from journeys_0_5_0 import HOSTS, held_by
from previous import needs_previous, previous_program
from use_0_5_0 import ANN, HASHES, register_agent
from use_0_6_0 import Sessions

PAGE = HOSTS["wiki"] + "/echo"


class Traffic(contextlib.AbstractContextManager):
    """Sends each kind of request to each node, over and over. It repeats no failed request and asks no health check."""

    def __init__(self, sites, requests):
        """Each of the requests takes a node, and raises an exception unless it was served."""
        self.served = collections.Counter({(request, site): 0 for request in requests for site in sites})
        self.failures, self._done = [], threading.Event()
        self._threads = [threading.Thread(target=self._send, args=pair) for pair in self.served]
        for thread in self._threads:
            thread.start()

    def _send(self, request, site):
        while not self._done.wait(0.1):
            try:
                request(site)
                self.served[request, site] += 1
            except Exception as error:
                self.failures.append(f"{request.__name__} at {site.name}: {error!r}")

    def wait_for_more(self):
        before = self.served.copy()
        wait_until(lambda: self.failures or all(self.served[one] > before[one] + 2 for one in before), 120, "requests")

    def count(self, request):
        return sum(count for (kind, _), count in self.served.items() if kind == request)

    def __exit__(self, *_):
        self._done.set()
        for thread in self._threads:
            thread.join()


@needs_previous
class RollingUpgrade(unittest.TestCase):
    maxDiff = None

    def setUp(self):
        journey = self.enterContext(Sessions())
        self.run_, self.sites = journey.run, journey.sites
        first = journey.site(previous_program(), "first")
        journey.set_up(first)
        first.start()
        for name in ("second", "third"):
            journey.site(previous_program(), name).join(first).start()
        wait_for_members(self.sites)

        first.import_users(ANN)
        a_dollar_a_call = {"input_per_mtok": 0, "output_per_mtok": 0, "per_request": 1}
        first.admin.call("PUT", "/model-pricing/lab%2Fsmall", a_dollar_a_call)
        first.admin.call("PUT", "/budgets/steady/monthly", {"amount": 1_000_000})
        self.key = first.admin.call("POST", "/auth-keys", {"name": "steady", "user_path": "/steady"})["value"]
        ann = first.login("ann", "wiki")
        self.cookies, self.grants = held_by(ann), {site: register_agent(first, ann) for site in self.sites}

    # Each of these three requests has a connection of its own, so that the client has no reason to repeat it.

    def open_page(self, site):
        with contextlib.closing(site.browser(self.cookies)) as browser:
            self.assertEqual(browser.get(PAGE).status, 200)

    def call_model(self, site):
        self.assertEqual(site.call(self.key), 200)

    def refresh_grant(self, site):
        client_id, tokens = self.grants[site]
        client = site.client(client_id)
        with contextlib.closing(client.http):
            tokens.update(oidc.succeeded(client.refresh(tokens["refresh_token"])))

    def assert_soon(self, ask, wanted):
        wait_until(lambda: ask() == wanted, 60, lambda: f"{ask()} is not {wanted}", every=0.1)

    def assert_shared(self, giver, taker):
        """What one node gives works at the other, and what that one then ends has ended at the first."""
        name = f"{giver.name}-to-{taker.name}"
        giver.admin.call("POST", "/own-users", {"username": name, "password_hash": HASHES["unix"]})
        giver.admin.call("POST", "/memberships", {"user": name, "group": "builders", "until": "1d"})
        key, browser = giver.admin.call("POST", "/auth-keys", {"name": name}), giver.login(name, "wiki")
        cookies = held_by(browser)

        def works_at(site):
            return site.call(key["value"]) == 200, bool(site.told(cookies, "wiki")), site.who(name, "ci") == name

        self.assert_soon(lambda: works_at(taker), (True, True, True))

        newcomer = giver.browser({"localhost": cookies["localhost"]})
        ticket = newcomer.get(newcomer.get(PAGE).header("Location")).header("Location")
        self.assertEqual(newcomer.route(taker.address, HOSTS["wiki"]).open(ticket).status, 200)
        client_id, tokens = register_agent(giver, browser)
        tokens = oidc.succeeded(taker.client(client_id).refresh(tokens["refresh_token"]))

        app = {"type": "proxy", "host": f"{name}.localhost", "upstream": "http://127.0.0.1:9", "everyone": True}
        giver.admin.call("POST", "/configuration/apps", app)
        self.assert_soon(lambda: app["host"] in taker.config_file.read_text(), True)

        taker.admin.call("POST", f"/auth-keys/{key['id']}/deactivate")
        taker.command("users", "disable", name)
        self.assert_soon(lambda: works_at(giver), (False, False, False))
        self.assertEqual(giver.client(client_id).refresh(tokens["refresh_token"]).json()["error"], "invalid_grant")

    def test_no_request_fails_every_call_is_counted_and_both_versions_share_their_state(self):
        last = self.sites[-1]
        with Traffic(self.sites, (self.open_page, self.call_model, self.refresh_grant)) as traffic:
            traffic.wait_for_more()
            for site in self.sites:
                site.upgrade(program())
                wait_for_members(self.sites)
                if site is not last:
                    self.assert_shared(site, last)
                    self.assert_shared(last, site)
                traffic.wait_for_more()
        self.assertEqual(traffic.failures, [])

        def budget(site):
            return next(one for one in site.admin.get("/budgets/status") if one["id"] == "/steady/monthly")

        def has_charged_each_call(found):
            # On a busy machine, a restart of release 0.6.0 is at times charged a presumed amount, as a crash is.
            return found["spent"] - found["presumed"] <= calls <= found["spent"]

        calls = traffic.count(self.call_model)
        for site in self.sites:
            self.assert_soon(lambda: site.admin.get("/usage/summary?user_path=/steady")["total_requests"], calls)
            wait_until(lambda: has_charged_each_call(budget(site)), 60, lambda: f"{calls} calls in {budget(site)}")
