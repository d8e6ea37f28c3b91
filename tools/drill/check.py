"""Compares the model with every ready node."""

from __future__ import annotations

import collections
import dataclasses
import time
from typing import Iterator, Optional

from .admitted import ADMITTED, Admitted
from .known import known_as
from .model import Fact, Store, Write
from .node import NO_ANSWER, Node
from .parts import Refused
from .story import Finding, Story
from .world import World

# A known fault is not waited out for long: to mistake a slow node for it costs only that one fact.
KNOWN_PATIENCE_SECONDS = 1.0


@dataclasses.dataclass
class Expectation:
    works: bool
    write: Optional[Write]
    unless: Optional[Admitted] = None


def expectation(fact: Fact, node: Node) -> Optional[Expectation]:
    """None where the model allows both."""
    excused = None
    for write in fact.taken:
        if write.is_known(node):
            return Expectation(False, write)
    for write in (write for write in fact.taken if write.is_meant_for(node)):
        admitted = next((each for each in ADMITTED if each.applies(fact, write, node)), None)
        if not admitted:
            return Expectation(False, write)
        excused = Expectation(False, write, admitted) if admitted.is_told is Node.is_degraded else excused
    if fact.taken or fact.doubted or not all(write.is_known(node) for write in fact.given):
        return excused
    return Expectation(True, fact.given[-1] if fact.given else None)


def _tried(fact: Fact, node: Node) -> Optional[bool]:
    try:
        return fact.probe(node)
    except (*NO_ANSWER, Refused):
        return None


class Checker:
    def __init__(self, world: World, story: Story, patience: float) -> None:
        """patience: for how many seconds a node may lag behind a write that it has not confirmed."""
        self.world, self.story, self.patience = world, story, patience
        self.held: collections.Counter[str] = collections.Counter()  # as "session works" and "session is refused"
        self._given_up: set[tuple[Fact, Node]] = set()

    def finding(self, rule: str, kind: str, act: str, detail: str, circumstances: set[str]) -> Finding:
        if self.world.act == "jump-clock" or any(node.is_ahead for node in self.world.nodes):
            circumstances = circumstances | {"clock-ahead"}
        if self.world.has_old_node:
            circumstances = circumstances | {"previous-release"}
        present = frozenset(circumstances | self.world.circumstances)
        return Finding(rule, kind, act, self.world.act, present, self.story.topology, detail)

    def findings(self, is_last: bool = False) -> Iterator[Finding]:
        """is_last: all faults have ended, so a node has to know. A fact that has failed is not tried again."""
        ready = [node for node in self.world.nodes if node.is_ready]
        for fact in list(self.world.model.facts):
            for node in ready:
                if fact.has_failed or (fact, node) in self._given_up:
                    continue
                if found := self._check(fact, node, is_last):
                    self._given_up.add((fact, node))
                    fact.has_failed = "other-site" not in found.circumstances  # its own site is still of interest
                    yield found

    def _check(self, fact: Fact, node: Node, is_last: bool) -> Optional[Finding]:
        expected = expectation(fact, node)
        began = time.monotonic()
        while expected:
            works = _tried(fact, node)
            if works is expected.works:
                self.held[f"{fact.kind} {'works' if works else 'is refused'}"] += 1
                return None
            if works is None and not (is_last and expected.works) or self._is_excused(expected, node):
                return None
            found = self._describe(fact, node, expected, works)
            has_confirmed = not expected.works and expected.write and node in expected.write.witnesses
            patience = KNOWN_PATIENCE_SECONDS if known_as(found, self.story) else self.patience
            if has_confirmed or time.monotonic() - began >= patience:
                return found
            time.sleep(0.1)
        return None

    @staticmethod
    def _is_excused(expected: Expectation, node: Node) -> bool:
        if expected.works:
            # failures.md: after a stop of all, a degraded node holds grants back.
            is_grant = expected.write is not None and expected.write.store is Store.GRANTS
            return not node.is_ready or (is_grant and node.is_degraded())
        return bool(expected.unless and expected.unless.is_told(node))

    def _describe(self, fact: Fact, node: Node, expected: Expectation, works: Optional[bool]) -> Finding:
        write = expected.write
        act, circumstances = (write.act, set(write.circumstances)) if write else ("", set())
        places = [node, *(gift.origin for gift in fact.given)]
        if write and not all(write.scope.joins(write.origin, place) for place in places):
            circumstances.add("other-site")
        elif write and not write.is_known(node):
            circumstances.add("unjoined" if write.scope in node.unjoined else "unheard")
        if write and node in write.misread_by and self.story.topology != "redis":  # there Redis has the sessions
            circumstances.add("misread")
        if expected.works:
            rule, text = ("given", "is refused") if works is False else ("health", "gets no answer")
        else:
            rule, text = "warning" if expected.unless else fact.rule, "works"
        since = f", in spite of {act} at {write.origin}" if write else ""
        return self.finding(rule, fact.kind, act, f"{fact} {text} at {node}{since}", circumstances)
