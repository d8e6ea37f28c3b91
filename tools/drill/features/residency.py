"""Revocations reach every region, while sessions and personal data stay in theirs (guides/regions.md)."""

import json

from ..model import Fact, Scope, Store
from ..node import Node
from ..parts import Part, Refused
from ..world import World
from .logins import try_login

part = Part(needs=["logins"], fits=lambda topology: len(topology.sites) > 1)


@part.act(most=1)
def visit_once(world: World, at: Node) -> None:
    """Somebody new logs in at {at}, and nowhere else."""
    name = f"visitor-{len(world.model.writes)}"
    if not try_login(world, name, at)[0]:
        raise Refused(f"{name} cannot log in")

    def is_abroad(node: Node) -> bool:
        return not Scope.SITE.joins(at, node) and f"{name}@corp.test" in json.dumps(node.api("GET", "/users"))

    world.take(Fact("search for the address", is_abroad, rule="residency"), world.write(Store.OUTSIDE, at))
