"""Today's program takes the journal, the cookies, the configuration and the command lines of release 0.1.0."""

import datetime
import re
import shutil

from archives import unpacked
from harness.testing import program
from release import Node, ReleaseTest


class WhatTheReleaseLeft(ReleaseTest):
    def test_the_clock_is_within_the_life_of_the_fixture(self):
        first, last = self.expected["good"]
        today = datetime.datetime.now(datetime.timezone.utc).date().isoformat()
        self.assertTrue(first <= today <= last, f"{today} is not from {first} to {last}: see tests/upgrade/README.md")

    def test_its_journal_opens_and_its_cookies_keys_and_password_hashes_work(self):
        node = Node(self.scene, "alone", program(), with_state=True).start()
        complaints = re.findall(r".*(?:level=(?:warn|error) service=journal|damage).*", node.process.log_text())
        self.assertEqual(complaints, [])
        self.assertEqual(node.members()[0]["id"], self.expected["node_id"])
        self.assert_holds_the_fixture(node)
        self.assertEqual(node.who(node.login("alice")), self.alice)

    def test_its_examples_validate(self):
        node = Node(self.scene, "alone", program(), with_state=True)
        examples = sorted(unpacked("0.1.0/examples").glob("*.yaml"))
        self.assertEqual(len(examples), 5)
        for example in examples:
            shutil.copyfile(example, node.folder / example.name)
            done = node.command("validate", "-c", example.name)
            self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def test_its_configuration_keys_are_all_known(self):
        known = Node(self.scene, "alone", program()).configuration_keys()
        self.assertEqual(sorted(set(self.expected["configuration_keys"]) - set(known)), [])

    def test_its_command_lines_keep_their_exit_status_and_their_json_keys(self):
        node = Node(self.scene, "alone", program(), with_state=True).start()
        node.login("alice")
        broken = {}
        for line, wanted in self.expected["commands"].items():  # those that change something come last
            found = node.outcome(line, self.expected["sessions"]["live in snapshot"]["ref"])
            missing = sorted(set(wanted["keys"]) - set(found["keys"]))
            if missing or found["status"] != wanted["status"]:
                broken[line] = f"status {found['status']}, expected {wanted['status']}; missing keys: {missing}"
        self.assertEqual(broken, {})
