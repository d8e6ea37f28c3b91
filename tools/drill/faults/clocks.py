"""One node's clock is two days off: for a moment, or while the story goes on."""

import time

from harness.clock import ShiftedClock

from ..node import Node
from ..parts import Part, need
from ..world import Broken, World, soon

part = Part(tools=["cc"])
SHIFTS = {"ahead": 2 * 86400, "back": -2 * 86400}
# For the node's periodic work to run with the wrong time.
LINGER_SECONDS = 1.5


@part.hook
def equip(world: World, node: Node) -> None:
    clock = world.notes[f"clock of {node}"] = ShiftedClock(world.run, node.name)
    node.process.env.update(clock.environment)


@part.act(weight=2, most=2, how=list(SHIFTS))
def set_clock(world: World, via: Node, how: str) -> None:
    """The clock of {via} is set two days {how}."""
    need(not any(node.has_wrong_clock for node in world.nodes))
    world.notes[f"clock of {via}"].set(SHIFTS[how])
    via.has_wrong_clock, via.is_ahead = True, how == "ahead"
    via.had_wrong_clock = True
    world.circumstances.add("wrong-clock")
    if not world.is_misled(via) and not soon(lambda: via.state() == "wrong_clock"):
        raise Broken("warning", "wrong clock", f"{via} says {via.state()!r}")
    world.note_clocks()
    time.sleep(LINGER_SECONDS)


@part.act()
def correct_clock(world: World) -> None:
    """The wrong clock is set right."""
    need(any(node.has_wrong_clock for node in world.nodes))
    repair(world)


@part.act(weight=0.5, most=1)
def jump_clock(world: World, via: Node) -> None:
    """The clock of {via} jumps two days ahead, and is set right again."""
    set_clock(world, via, "ahead")
    repair(world)


@part.hook
def repair(world: World) -> None:
    for node in world.nodes:
        world.notes[f"clock of {node}"].set(0)
        node.has_wrong_clock = node.is_ahead = False
