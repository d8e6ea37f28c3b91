"""Full and read-only disks. Each node's disk is a small tmpfs."""

import contextlib

from harness.process import run_tool

from ..node import Node
from ..parts import Part, need
from ..world import Broken, World, soon

part = Part(needs=["restarts"], tools=["mount"], privileged=True)


@part.hook
def equip(world: World, node: Node) -> None:
    run_tool(["mount", "-t", "tmpfs", "-o", "size=16m,mode=700", "tmpfs", node.disk])
    world.cleanups.callback(run_tool, ["umount", "--lazy", node.disk])


@part.act(weight=3)
def fill_disk(world: World, via: Node) -> None:
    """The disk of {via} runs full."""
    need(not via.disk_fault)
    # A write-ahead log has room of its own until the node empties it, which it does when it is idle.
    soon(lambda: not any(path.stat().st_size for path in via.disk.rglob("*-wal")), 3)
    with contextlib.suppress(OSError), open(via.disk / "filler", "wb", buffering=0) as filler:
        while filler.write(bytes(1 << 16)):
            pass
    via.disk_fault = "full"


def _restart_read_only(world: World, node: Node, in_order: bool) -> None:
    need(not node.disk_fault)
    world.stop(node, in_order=in_order)
    run_tool(["mount", "-o", "remount,ro", node.disk])
    node.disk_fault = "read-only"
    world.start(node)


@part.act()
def make_read_only(world: World, via: Node) -> None:
    """{via} is restarted on a disk that is mounted read-only."""
    _restart_read_only(world, via, in_order=True)


@part.act(weight=0.5)
def kill_and_make_read_only(world: World, via: Node) -> None:
    """{via} is killed, and starts on a disk that is mounted read-only."""
    _restart_read_only(world, via, in_order=False)


def _make_writable(node: Node) -> None:
    run_tool(["mount", "-o", "remount,rw", node.disk])
    (node.disk / "filler").unlink(missing_ok=True)


def _has_recovered(node: Node) -> bool:
    # After a change that the database refused, only another one shows the node that there is room again.
    if "the database cannot be written" in node.warnings():
        node.api("PUT", "/teams/repaired", {"allowed_models": ["*"]})
    return not node.complains_of_disk()


@part.act()
def repair_disk(world: World, node: Node) -> None:
    """The operator repairs the disk of {node}."""
    need(node.disk_fault and not node.is_paused)
    _make_writable(node)
    # failures.md: when the disk recovers, it gets what it missed.
    if node.is_running and not soon(lambda: _has_recovered(node), world.settling_seconds):
        raise Broken("health", f"{node.disk_fault} disk", f"{node} still says: {node.warnings()}")
    node.disk_fault = ""


@part.act()
def repair_and_stop(world: World, via: Node) -> None:
    """The operator repairs the disk of {via}, and stops the node at once."""
    need(via.disk_fault and not via.unjoined_on_disk())
    _make_writable(via)
    via.disk_fault = ""
    world.stop(via)


@part.hook
def repair(world: World) -> None:
    for node in world.nodes:
        if node.disk_fault:
            if node.is_paused:
                world.pause(node, False)
            repair_disk(world, node)
