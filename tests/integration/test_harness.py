"""What the harness promises the other tests."""

import os
import unittest
from unittest import mock

from harness import peers
from harness.process import Failure, Run
from harness.testing import ProcessTest


class Harness(ProcessTest):
    def test_a_report_of_a_sanitizer_in_a_log_fails_the_run(self):
        for report in (
            "==7==ERROR: AddressSanitizer: heap-use-after-free",
            "==7==ERROR: LeakSanitizer: detected memory leaks",
            "src/base/time.h:12:3: runtime error: signed integer overflow",
        ):
            with self.subTest(report), self.assertRaisesRegex(Failure, report.removeprefix("==7==")), Run() as run:
                run.process("node", ["echo", report]).start().wait_exit(30)

    def test_a_peer_from_conda_forge_is_skipped_without_micromamba(self):
        with mock.patch.dict(os.environ, PATH="/nonexistent", XDG_CACHE_HOME=str(self.run_.dir)):
            with self.assertRaisesRegex(unittest.SkipTest, "micromamba"):
                peers.conda_package("etcd")
