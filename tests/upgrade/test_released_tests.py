"""The list of differences from a release's own tests, and how it is applied."""

import unittest

from released_tests import COMMITS, HERE, judge, read_differences


class Differences(unittest.TestCase):
    def test_only_a_listed_failure_is_excused(self):
        reasons = read_differences("# A comment.\nreworded: The page has another title.\n    Pages: title\n")
        names = [("Pages: title", "FAILED"), ("Pages: title", "FAILED"), ("Pages: form", "FAILED"), ("Keys", "ok")]
        judged = judge([{"name": name, "verdict": verdict} for name, verdict in names], reasons)
        self.assertEqual([one["verdict"] for one in judged], ["skip", "FAILED", "ok"])

    def test_a_difference_needs_a_reason_of_a_known_kind(self):
        for text in "    Pages: title\n", "flaky: It fails at times.\n    Pages: title\n", "added: \n":
            with self.assertRaises(ValueError):
                read_differences(text)
        for release in COMMITS:
            read_differences((HERE / "differences" / f"{release}.txt").read_text())
