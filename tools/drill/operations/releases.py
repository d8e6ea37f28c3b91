"""The nodes begin with the previous release, and are upgraded by hot restarts."""

from ..node import Node
from ..parts import Part, need
from ..world import World

part = Part()


@part.hook
def equip(world: World, node: Node) -> None:
    assert world.programs.previous
    node.install(world.programs.previous)
    world.notes.setdefault("upgraded", set())


@part.act(weight=2)
def upgrade(world: World, via: Node) -> None:
    """The operator upgrades {via}."""
    need(via not in world.notes["upgraded"] and via.state() in ("up", "standby"))
    world.notes["upgraded"].add(via)
    via.install(world.programs.present)
    world.restart_in_place(via)
