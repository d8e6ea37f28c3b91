"""What is promised, and which node knows of it.

A Fact is something that can be tried at a node, such as a key. Writes give it or take it away. The model knows nothing
of Kith's protocols. It only follows each write: who has it in memory or on disk, and who could get it from whom.
"""

from __future__ import annotations

import dataclasses
import enum
from typing import TYPE_CHECKING, Any, Callable, Iterable, Optional

if TYPE_CHECKING:
    from .node import Node


class Store(enum.Enum):
    SESSIONS = enum.auto()
    GRANTS = enum.auto()
    REVOCATIONS = enum.auto()
    USERS = enum.auto()
    ROWS = enum.auto()
    OUTSIDE = enum.auto()  # the operator's files, or a peer


class Scope(enum.Enum):
    """Which nodes share a store."""

    NODE = enum.auto()
    SITE = enum.auto()
    ALL = enum.auto()
    OUTSIDE = enum.auto()  # all, and no node keeps it: Redis, or the operator's files

    def joins(self, one: Node, other: Node) -> bool:
        return one is other or (one.site == other.site if self is Scope.SITE else self is not Scope.NODE)


# True: it works. False: it is refused. None: the node cannot tell now.
Probe = Callable[["Node"], Optional[bool]]
Choice = Callable[["Fact"], bool]


@dataclasses.dataclass(eq=False)
class Write:
    act: str
    store: Store
    scope: Scope
    origin: Node
    confirmed: bool
    everywhere: bool  # the docs promise it on all nodes, whichever share its store
    witnesses: set[Node]  # the nodes that had it when the act returned, and have been running since
    in_memory: set[Node]
    on_disk: set[Node]
    circumstances: set[str] = dataclasses.field(default_factory=set)
    missed_by: set[Node] = dataclasses.field(default_factory=set)  # stopped, with the origin as a member on their disk
    is_misdated: bool = False  # by a wrong clock that its node could not notice
    misread_by: set[Node] = dataclasses.field(
        default_factory=set
    )  # may have got or loaded it with a clock that was ahead

    def is_known(self, node: Node) -> bool:
        return self.scope is Scope.OUTSIDE or node in self.in_memory

    def is_meant_for(self, node: Node) -> bool:
        return self.everywhere or self.scope.joins(self.origin, node)

    @property
    def is_lost(self) -> bool:
        return self.scope is not Scope.OUTSIDE and not self.in_memory and not self.on_disk


@dataclasses.dataclass(eq=False)
class Fact:
    kind: str
    probe: Probe
    user: str = ""
    data: Any = None  # for the acts of its feature
    rule: str = "taken"  # what it breaks by working after it was taken away
    given: list[Write] = dataclasses.field(default_factory=list)
    taken: list[Write] = dataclasses.field(default_factory=list)
    doubted: bool = False  # it may have ended, for a reason that the docs give
    has_failed: bool = False  # by a known fault

    def __str__(self) -> str:
        return f"{self.user}'s {self.kind}" if self.user else f"the {self.kind}"


def of(*kinds: str, user: str = "") -> Choice:
    """The facts of these kinds, or of any; of this user, or of anybody."""
    return lambda fact: (not kinds or fact.kind in kinds) and user in ("", fact.user)


class Model:
    def __init__(self) -> None:
        self.facts: list[Fact] = []
        self.writes: list[Write] = []
        self._sweeps: list[tuple[Choice, Write | None]] = []

    def find(self, choice: Choice) -> list[Fact]:
        return [fact for fact in self.facts if choice(fact)]

    def add(self, fact: Fact, at: Node) -> Fact:
        """What a node gives before it has heard of a sweep may end when it does."""
        fact.doubted |= any(choice(fact) and not (write and write.is_known(at)) for choice, write in self._sweeps)
        self.facts.append(fact)
        return fact

    def sweep(self, choice: Choice, write: Write) -> None:
        """Takes away all such facts, as a revocation does. What another site has given may stay or end."""
        for fact in self.find(choice):
            if not write.is_misdated and all(write.is_meant_for(gift.origin) for gift in fact.given):
                fact.taken.append(write)
            else:
                fact.doubted = True
        self._sweeps.append((choice, write))

    def doubt(self, choice: Choice, until: Write | None = None) -> None:
        """Such facts need not work any more. Nor need those that a node gives before it knows `until`."""
        for fact in self.find(choice):
            fact.doubted = True
        if until:
            self._sweeps.append((choice, until))

    def doubt_for_good(self, choice: Choice) -> None:
        self.doubt(choice)
        self._sweeps.append((choice, None))

    def drop(self, choice: Choice) -> None:
        self.facts = [fact for fact in self.facts if not choice(fact)]

    # ---- Where the writes are

    def spread(self, source: Node, target: Node) -> None:
        for write in self.writes:
            if source in write.in_memory and write.scope.joins(source, target):
                write.in_memory.add(target)

    def stopped(self, node: Node, saves: Callable[[Store], bool]) -> None:
        """saves: whether the node has put what it had of that store on its disk by now."""
        for write in self.writes:
            if node in write.in_memory and saves(write.store):
                write.on_disk.add(node)
            write.in_memory.discard(node)
            write.witnesses.discard(node)
            if write.origin is node:
                write.circumstances.add("origin-stopped")

    def started(self, node: Node) -> None:
        self.learn(node, self.saved_by(node))

    def known_to(self, node: Node, *stores: Store) -> list[Write]:
        return [write for write in self.writes if node in write.in_memory and write.store in stores]

    def saved_by(self, node: Node) -> list[Write]:
        return [write for write in self.writes if node in write.on_disk]

    def learn(self, node: Node, writes: Iterable[Write]) -> None:
        for write in writes:
            write.in_memory.add(node)

    def replace_disk(self, node: Node, writes: Iterable[Write] = ()) -> None:
        """The disk of the stopped node now has just these."""
        for write in self.writes:
            write.on_disk.discard(node)
            if write.origin is node:
                write.circumstances.add("origin-replaced")
        for write in writes:
            write.on_disk.add(node)
