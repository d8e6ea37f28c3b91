"""Today's program takes over from a running node of the previous release: by a join, a hot restart or a crash."""

import unittest

import kept_0_6_0 as kept
import takeover
from harness.journey_files import wait_for_members
from harness.process import wait_until
from harness.testing import program
from journeys_0_5_0 import HOSTS, held_by
from kept_0_4_0 import KeptFiles, KeptState
from kept_0_5_0 import AfterACrash, AHotRestart
from previous import needs_previous, previous_program
from scene_0_6_0 import AtLevel06


@needs_previous
class TodayJoins(takeover.TodayJoins, AtLevel06, KeptState, unittest.TestCase):
    pass


@needs_previous
class TheReleaseJoins(takeover.TheReleaseJoins, AtLevel06, KeptState, unittest.TestCase):
    """During an upgrade, a node that has not had its turn may lose its disk."""


@needs_previous
class TheStateAfterACrash(takeover.AfterACrash, AtLevel06, KeptFiles, unittest.TestCase):
    pass


@needs_previous
class TheStateAfterAHotRestart(takeover.AHotRestart, AtLevel06, KeptFiles, unittest.TestCase):
    pass


@needs_previous
class ProtectAfterAHotRestart(AHotRestart, kept.KeptProtect, unittest.TestCase):
    pass


@needs_previous
class ProtectAfterACrash(AfterACrash, kept.KeptProtect, unittest.TestCase):
    pass


@needs_previous
class CompanyAfterAHotRestart(AHotRestart, kept.KeptCompany, unittest.TestCase):
    pass


@needs_previous
class ModelsAfterAHotRestart(AHotRestart, kept.KeptModels, unittest.TestCase):
    pass


@needs_previous
class ToolsWithTheBridgeOfTheRelease(AHotRestart, kept.KeptTools, unittest.TestCase):
    bridge_program = staticmethod(previous_program)


@needs_previous
class SessionsAfterAHotRestart(AHotRestart, kept.KeptSessions, unittest.TestCase):
    pass


@needs_previous
class GrowAfterHotRestarts(AHotRestart, kept.KeptGrow, unittest.TestCase):
    pass


@needs_previous
class TodayJoinsByATokenOfTheRelease(kept.KeptSessions, unittest.TestCase):
    @classmethod
    def take_over(cls, journey):
        left = journey.begin(previous_program())
        journey.site(program(), "second").join(journey.sites[0]).start()
        wait_for_members(journey.sites)
        return left

    test_every_setting_has_its_value = None  # the cluster's file has changed some

    def test_each_takes_the_others_ticket(self):
        for giver, taker in (self.journey.sites, self.journey.sites[::-1]):
            browser = giver.browser({"localhost": self.left["cookies"]["localhost"]})
            ticket = browser.get(browser.get(HOSTS["wiki"] + "/echo").header("Location")).header("Location")
            self.assertIn("kith_handover=", ticket)
            self.assertEqual(browser.route(taker.address, HOSTS["wiki"]).open(ticket).status, 200)
            self.assertEqual(giver.told(held_by(browser), "wiki")["remote-user"], "ann")

    def test_each_takes_the_others_token_for_an_application(self):
        for giver, taker in (self.journey.sites, self.journey.sites[::-1]):
            token = giver.told(held_by(giver.login("ann", "chat")), "chat")["x-kith-token"]
            wait_until(lambda: taker.call(token) == 200, 60, self.run_.tails, every=0.2)
