"""A group that SCIM manages, and an app that only its members may open."""

from typing import Optional

from ..model import Fact, Scope, Store, of
from ..node import Node, verdict
from ..parts import USERS, Part, need
from ..world import LOGGED_IN, World
from .logins import GROUPS, claims_of, try_login
from .scim import SCHEMAS, Resource, patch, reaches_everywhere, resource, send

part = Part(needs=["scim"])


@part.hook
def prepare(world: World) -> None:
    world.connector["bearerTokens"] = {"enabled": True}
    rule = {"and": [{"contains": ["{{ corp.groups }}", "admins"]}]}
    world.settings["apps"].append(world.app("admins", {**LOGGED_IN, "authorization": {"rules": [rule]}}))


def _membership(world: World, user: str) -> Fact:
    world.model.drop(of("group", user=user))
    is_barred = any(fact.taken for fact in world.model.find(of("login", user=user)))
    return Fact("group", lambda node: try_login(world, user, node, "/admins")[0], user, doubted=is_barred)


def _change(world: World, user: str, at: Node, verb: str) -> Resource:
    member = {"value": resource(world, user, at).id}
    if "admins" not in world.notes["scim"]:
        everybody = [{"value": resource(world, each, at).id} for each in USERS]
        made = send(
            at, "POST", "/Groups", {"schemas": [SCHEMAS + "Group"], "displayName": "admins", "members": everybody}
        )
        world.notes["scim"]["admins"] = Resource(made["id"], world.write(Store.ROWS, at))
    group = resource(world, "admins", at)
    patch(at, f"/Groups/{group.id}", {"op": verb, "path": "members", "value": [member]})
    group.write = world.write(Store.ROWS, at)
    return group


@part.act()
def join_group(world: World, user: str, at: Node) -> None:
    """SCIM adds {user} to the group admins at {at}."""
    write = _change(world, user, at, "add").write
    world.give(_membership(world, user), at, write)
    # teams.md: the token was only refused meanwhile.
    world.model.drop(lambda fact: fact.user == user and any(each.act == "leave-group" for each in fact.taken))


@part.act(weight=2)
def leave_group(world: World, user: str, at: Node) -> None:
    """SCIM removes {user} from the group admins at {at}."""
    need(not world.is_misled(at))  # its clock decides which logins and tokens count as earlier
    earlier = world.realm.token(None, None, sub=user, **claims_of(user))
    write = _change(world, user, at, "remove").write
    if world.scope(Store.ROWS) is not Scope.ALL and reaches_everywhere(world):
        write = world.write(Store.USERS, at, everywhere=True)  # it reaches other sites as a disable does
    membership = _membership(world, user)
    # scim.md: a removal binds what the provider has issued before. A later login that lists the group has it.
    if "admins" in GROUPS[user]:
        membership.probe = lambda node: verdict(node.send("GET", "/admins", bearer=earlier))
    world.take(membership, write)
    world.model.sweep(of("personal admin token", user=user), write)


@part.act(weight=0.5)
def reuse_name(world: World, at: Node) -> None:
    """Bob leaves, and SCIM gives his resource to a newcomer of the same name at {at}."""
    found = resource(world, "bob", at)
    need(try_login(world, "bob", at)[0])  # which links him
    patch(at, f"/Users/{found.id}", {"op": "replace", "path": "active", "value": False})
    del world.notes["scim"]["bob"]
    world.leavers.add("bob")
    world.model.doubt_for_good(of(user="bob"))
    newcomer = {"schemas": [SCHEMAS + "User"], "userName": "bob", "externalId": "newcomer", "active": True}
    send(at, "PUT", f"/Users/{found.id}", newcomer)

    def has_group(node: Node) -> Optional[bool]:
        return try_login(world, "bob", node, "/admins", subject="newcomer")[0]

    # reference/scim.md: another person who comes under that name gets none of the groups.
    world.model.drop(of("login", "group", user="bob"))
    world.take(Fact("leaver's group", has_group), world.write(Store.ROWS, at))
