"""A journal on a real file system that is full, or read-only. It stands here since to mount one takes root."""
import contextlib

from harness.cluster import new_psk
from harness.process import run_tool, wait_until
from harness.testing import ProcessTest


class Disks(ProcessTest):
    def setUp(self):
        super().setUp()
        self.disk = self.run_.dir / "disk"
        self.disk.mkdir()
        run_tool(["mount", "-t", "tmpfs", "-o", "size=256k", "kith-test", self.disk])
        self.addCleanup(run_tool, ["umount", "--lazy", self.disk])

        def customize(config, _):
            config["clusters"][0]["journal"] = {"directory": str(self.disk / "journal"), "keys": {"current": "<key>"}}
            config["session"]["store"]["cluster"]["ack"] = "journal"
        self.cluster = self.make_cluster(names=("a",), customize=customize, secrets={"key": new_psk()}).start()
        self.node = self.cluster.a
        self.wait_whole()
        self.people = [self.login(self.cluster)]

    def wait_whole(self):
        wait_until(lambda: self.node.members()["journal"]["whole"], 60, self.node.process.tail)

    def serves_and_says(self, cause):
        def fails():
            self.people.append(self.login(self.cluster))
            return self.node.members()["journal"]["failing"]
        self.assertIn(cause, wait_until(fails, 60, "a journal that fails"))
        self.node.wait_log("the journal cannot be written", cause)
        self.knows_everybody()

    def catches_up(self):
        self.wait_whole()
        self.node.kill()
        self.node.start()
        self.knows_everybody()

    def knows_everybody(self):
        for person in self.people:
            self.assert_known(person, self.node)

    def test_a_full_disk_is_told_and_gets_what_it_missed_when_there_is_room(self):
        with contextlib.suppress(OSError):
            (self.disk / "filler").write_bytes(bytes(1 << 20))
        self.serves_and_says("No space left")
        (self.disk / "filler").unlink()
        self.catches_up()

    def test_a_read_only_disk_is_read_and_told_and_gets_what_it_missed_when_it_can_be_written(self):
        self.node.kill()
        run_tool(["mount", "-o", "remount,ro", self.disk])
        self.node.start()
        self.serves_and_says("Read-only file system")
        run_tool(["mount", "-o", "remount,rw", self.disk])
        self.catches_up()
