"""A node returns with an empty disk, or with an earlier copy of its own."""

import shutil

from ..node import Node
from ..parts import Part, need
from ..world import World

part = Part()


@part.act(weight=2, how=["drained", "killed"])
def replace_node(world: World, node: Node, how: str) -> None:
    """{node} is {how}, and returns with an empty disk."""
    need(not node.disk_fault)
    if node.is_running:
        world.stop(node, in_order=how == "drained")
    world.empty_disk(node)
    world.start(node)


@part.act()
def copy_disk(world: World, via: Node) -> None:
    """A snapshot is taken of the disk of {via}."""
    need(not via.disk_fault and not (via.folder / "snapshot").exists())
    world.pause(via)
    shutil.copytree(via.disk, via.folder / "snapshot")
    world.pause(via, False)
    world.notes[f"snapshot of {via}"] = world.model.saved_by(via), via.unjoined_on_disk(), via.identity


@part.act(weight=2)
def put_disk_back(world: World, node: Node) -> None:
    """{node} is killed, and returns with the snapshot of its disk."""
    need(f"snapshot of {node}" in world.notes and not node.disk_fault)
    if node.is_running:
        world.stop(node, in_order=False)
    writes, unjoined, identity = world.notes[f"snapshot of {node}"]
    world.empty_disk(node, identity)
    shutil.copytree(node.folder / "snapshot", node.disk, dirs_exist_ok=True)
    world.model.replace_disk(node, writes)
    node.unjoined = set(unjoined)
    world.start(node)
