"""The identity provider deactivates and deletes users by SCIM."""

import dataclasses
from typing import Any

from ..model import Scope, Store, Write
from ..node import Json, Node, accepted
from ..parts import USERS, Part, need
from ..world import World
from .users import bar, bars, lift

part = Part(needs=["logins"])
SCHEMAS = "urn:ietf:params:scim:schemas:core:2.0:"


@dataclasses.dataclass
class Resource:
    id: str
    write: Write


def send(node: Node, method: str, path: str, body: Any = None) -> Any:
    return accepted(node.send(method, f"/.kith/scim/corp/v2{path}", body, node.secrets["scim-token"]))


def patch(node: Node, path: str, operation: Json) -> None:
    send(node, "PATCH", path, {"schemas": ["urn:ietf:params:scim:api:messages:2.0:PatchOp"], "Operations": [operation]})


def resource(world: World, name: str, at: Node) -> Resource:
    """A user or a group, for an act at a node that has the last change of it."""
    found: Resource = world.notes["scim"].get(name)
    need(found and found.write.is_known(at))
    return found


def reaches_everywhere(world: World) -> bool:
    """scim.md promises all nodes, but for those that share only Redis and not their users."""
    return world.scope(Store.USERS) is not Scope.NODE


@part.hook
def prepare(world: World) -> None:
    world.set_secret("scim-token")
    world.connector["scim"] = {"token": "<scim-token>"}


@part.hook
def begin(world: World) -> None:
    at = world.any_serving()
    bodies = {user: {"schemas": [SCHEMAS + "User"], "userName": user, "externalId": user} for user in USERS}
    ids = {user: send(at, "POST", "/Users", body)["id"] for user, body in bodies.items()}
    world.notes["scim"] = {user: Resource(ids[user], world.write(Store.ROWS, at)) for user in USERS}


@part.act()
def scim_deactivate(world: World, user: str, at: Node) -> None:
    """SCIM deactivates {user} at {at}."""
    found = resource(world, user, at)
    patch(at, f"/Users/{found.id}", {"op": "replace", "path": "active", "value": False})
    found.write = world.write(Store.ROWS, at)
    bar(world, user, at, False, reaches_everywhere(world))


@part.act()
def scim_activate(world: World, user: str, at: Node) -> None:
    """SCIM activates {user} at {at}."""
    found, lifted = resource(world, user, at), bars(world, user, at, "scim-deactivate")
    patch(at, f"/Users/{found.id}", {"op": "replace", "path": "active", "value": True})
    found.write = world.write(Store.ROWS, at)
    lift(world, user, at, lifted, False)


@part.act(weight=0.3)
def scim_delete(world: World, user: str, at: Node) -> None:
    """SCIM deletes {user} at {at}."""
    send(at, "DELETE", f"/Users/{resource(world, user, at).id}")
    del world.notes["scim"][user]
    bar(world, user, at, False, reaches_everywhere(world))
