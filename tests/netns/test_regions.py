"""Two regions of three nodes, 80 or 300 ms apart. The link is cut and healed, and then one region is killed.

How soon a disable holds after the healing is measured by bench/bench_regions.py.
"""

import concurrent.futures
import unittest

from harness import stored
from harness.cluster import local_users
from harness.distant_regions import CALL, CHAT, ROUND_TRIP_MS, DistantRegions
from harness.process import run_tool, wait_until
from harness.settle import settle
from harness.testing import program
from harness.windows import wait_for_room_in_window

PEOPLE = {
    "ingeborg": {"email": "il@nord.test", "name": "Lindqvist", "groups": ["works-council"]},
    "madison": {"email": "mw@west.test", "name": "Whitaker", "groups": ["softball-team"]},
}


class TwoRegions(unittest.TestCase):
    round_trip_ms = ROUND_TRIP_MS

    def setUp(self):
        wait_for_room_in_window(86400, 300)
        self.regions = self.enterContext(DistantRegions(program(), round_trip_ms=self.round_trip_ms))
        users = local_users([*PEOPLE, "traveller"])
        for user in users:
            user["claims"].update(PEOPLE.get(user["username"], {}))
        self.regions.cluster.connectors[0]["users"] = users
        self.regions.start()

    def served(self, nodes, key, calls_at_each):
        """The nodes are called side by side, and then the first one until it refuses too."""

        def call(node):
            response = self.regions.send(node, "POST", CHAT, CALL, key)
            self.assertIn(response.status, (200, 429), response.text)
            return response.status == 200

        with concurrent.futures.ThreadPoolExecutor(len(nodes)) as pool:
            count = sum(pool.map(call, nodes * calls_at_each))
        while count < len(nodes) * calls_at_each and call(nodes[0]):
            count += 1
        return count

    def words_stored_in(self, nodes, user):
        claims = PEOPLE[user]
        words, key = {user, claims["email"], claims["name"], *claims["groups"]}, bytes.fromhex(self.regions.storage_key)
        return {word for word in words for node in nodes if stored.files_with(self.regions.disk(node), key, word)}

    def test_limits_disables_and_residency_hold_through_a_cut_and_the_loss_of_a_region(self):
        regions, europe, america = self.regions, self.regions.europe, self.regions.america
        first, second = (regions.limited_key(name, 24) for name in ("first", "second"))
        settle(*regions.nodes)
        regions.log_in(europe[0], "ingeborg")
        stayer = regions.log_in(america[0], "madison")
        leavers = [regions.log_in(node, "traveller") for node in regions.nodes]

        regions.wan.cut()
        self.assertEqual(self.served(europe, first, 6), 12)
        self.assertEqual(self.served(america, first, 1), 3)
        for user in ("traveller", "ingeborg"):
            disabled = regions.api(europe[0], "POST", f"/users/{user}/disable")
            self.assertEqual(disabled["waiting_for"], [node.name for node in america])
        self.assertEqual([browser.get("/echo").status == 200 for browser in leavers], [False] * 3 + [True] * 3)

        regions.wan.heal()
        wait_until(lambda: all(browser.get("/echo").status != 200 for browser in leavers), 60, "the user is out", 0.1)
        regions.wait_for_voters()
        self.assertEqual(self.served(europe, first, 6), 9)
        self.assertEqual(self.served(america, first, 1), 0)

        for node in (europe[0], america[0]):
            backup = [program(), "backup", regions.disk(node) / "backup.db", "-c", node.config_file]
            run_tool(backup, timeout=120, env=node.process.env)
        for user, home, abroad in (("ingeborg", europe, america), ("madison", america, europe)):
            self.assertEqual(len(self.words_stored_in(home, user)), 4)
            self.assertEqual(self.words_stored_in(abroad, user), set())

        for node in europe:
            node.kill()
        self.assertEqual(self.served(america, second, 6), 12)
        self.assertEqual(self.served(america, first, 1), 0)
        self.assertEqual(stayer.get("/echo").status, 200)
        self.assertEqual(len(regions.provider.requests), 24 + 12)


class Antipodes(TwoRegions):
    round_trip_ms = 300
