"""The ground of a test that types a page's commands into one shell."""

import contextlib
import os
import pathlib
import shlex
import signal
import socket
import struct
import subprocess

from harness.process import wait_until
from harness.testing import ProcessTest, program

ROOT = pathlib.Path(__file__).resolve().parents[2]


def is_free(port):
    with contextlib.suppress(OSError), socket.create_server(("127.0.0.1", port)):
        return True
    return False


class TutorialTest(ProcessTest):
    def setUp(self):
        super().setUp()
        # The repository as `./dev demo` leaves it.
        self.root = self.run_.dir / "repository"
        (self.root / "build").mkdir(parents=True)
        (self.root / "build" / "quick").symlink_to(program().parent.resolve())
        (self.root / "tests").symlink_to(ROOT / "tests")
        pipe = subprocess.PIPE
        self.shell = subprocess.Popen(
            ["bash", "-e"], cwd=self.root, stdin=pipe, stdout=pipe, text=True, start_new_session=True
        )
        self.ports_lock = self.enterContext(socket.socket(socket.AF_UNIX))
        self.addCleanup(self.end_shell)

    def end_shell(self):
        os.killpg(self.shell.pid, signal.SIGKILL)
        self.shell.communicate()
        for path in self.run_.dir.glob("empty/**/kith.sock"):  # `kith start` leaves the shell's process group
            with socket.socket(socket.AF_UNIX) as control, contextlib.suppress(OSError):
                control.connect(str(path))
                pid, _, _ = struct.unpack("3i", control.getsockopt(socket.SOL_SOCKET, socket.SO_PEERCRED, 12))
                os.kill(pid, signal.SIGKILL)

    def take_usual_ports(self):
        """`kith init --start` has no flag for the ports of the dashboard and the bridge, so its tests take turns."""

        def is_locked():
            with contextlib.suppress(OSError):
                self.ports_lock.bind("\0kith-tests-usual-ports")
                return True

        wait_until(is_locked, 400, "another test to end")
        wait_until(lambda: is_free(9900) and is_free(8811), 60, "the ports 9900 and 8811 to be free")

    def enter_empty_folder(self):
        """For a page that begins with the installed program. Returns the folder."""
        folder = self.run_.dir / "empty"
        folder.mkdir()
        programs = shlex.quote(str(program().parent.resolve()))
        self.type(f'export PATH={programs}:"$PATH"\ncd {shlex.quote(str(folder))}\n')
        return folder

    def type(self, commands):
        """Runs the commands in the shell and returns their output."""
        self.shell.stdin.write(commands + "echo; echo DONE\n")
        self.shell.stdin.flush()
        output = ""
        while (line := self.shell.stdout.readline()) != "DONE\n":
            self.assertTrue(line, f"the shell ended in:\n{commands}\n{output}")
            output += line
        return output.strip()
