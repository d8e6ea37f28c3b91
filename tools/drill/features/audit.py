"""The audit log has every change (SECURITY.md, promise 8) and the history every refusal, or they name the nodes
that they could not ask."""

import json

from ..model import Fact, Store
from ..node import Node
from ..parts import Part, need
from ..world import World

part = Part()


@part.act(weight=2)
def make_team(world: World, via: Node) -> None:
    """The operator makes a team at {via}."""
    name = f"audited-{len(world.model.writes)}-team"
    done = via.api("PUT", f"/teams/{name}", {"allowed_models": ["*"]})

    def is_recorded(node: Node) -> bool:
        log = node.api("GET", f"/audit/log?kind=change&search={name}")  # later entries may fill many pages
        return name in json.dumps(log["entries"]) or bool(log["missing_nodes"])

    world.give(Fact("audit entry", is_recorded), via, world.write(Store.ROWS, via, done["confirmed"]))


@part.act()
def guess_key(world: World, via: Node) -> None:
    """Somebody tries a wrong key at {via}."""
    need(via.api("GET", "/history?limit=1")["enabled"])
    via.send("GET", "/admin/api/v1/teams", bearer="a wrong key")

    def is_recorded(node: Node) -> bool:
        page = node.api("GET", "/history?outcome=refused&search=/admin/api/v1/teams")
        return bool(page["entries"] or page["missing_nodes"])

    need(is_recorded(via))  # a query also has the entry written
    world.give(Fact("history entry", is_recorded), via, world.write(Store.ROWS, via, False))
