"""How ./dev runs its steps and rounds, with a script in place of pytest and without a build."""

import pathlib
import shlex
import signal
import subprocess

from harness.testing import ProcessTest

ROOT = pathlib.Path(__file__).resolve().parents[3]
HEAD = """set -euo pipefail
root="$1" python="$1/pytest"
for name in packages tests shuffle; do source "tools/dev/$name.sh"; done
for name in need_packages need_slow_peers need_linters build_preset; do eval "$name() { :; }"; done
"""


class Rounds(ProcessTest):
    def dev(self, commands, pytest):
        self.run_.path("pytest", f"#!/bin/sh\n{pytest}\n", 0o755)
        command = ["env", "--default-signal=INT", "bash", "-c", HEAD + commands, "dev", self.run_.dir]
        return subprocess.run(command, cwd=ROOT, stdout=subprocess.PIPE, text=True, start_new_session=True)

    def test_ctrl_c_ends_the_whole_command(self):
        for commands in "cmd_shuffle --load 0", "prepare_results all; run_beside edited '' || true; run_step edited":
            with self.subTest(commands):
                done = self.dev(commands, "trap 'exit 2' INT; echo began; kill -INT 0")
                self.assertEqual((done.returncode, done.stdout.count("began")), (-signal.SIGINT, 1))

    def test_a_round_that_fails_does_not_end_the_others(self):
        done = self.dev("cmd_shuffle --load 0", "echo began; exit 2")
        self.assertEqual((done.returncode, done.stdout.count("began")), (1, 3))

    def test_a_shell_reads_the_printed_command_as_it_was_given(self):
        given = "--rounds 1 --seed 7 --load 0 -k 'one or two' tests/integration"
        printed = self.dev(f"cmd_shuffle {given}", "").stdout.splitlines()[0].partition("./dev shuffle ")[2]
        self.assertEqual(shlex.split(printed), shlex.split(given))
