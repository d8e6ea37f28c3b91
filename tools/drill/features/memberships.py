"""Memberships with an end, guests, and accounts with an end."""

import secrets
import time
from datetime import datetime
from typing import Optional

from harness.cluster import PASSWORD, password_hash

from ..model import Fact, Store, of
from ..node import Json, Node, verdict
from ..parts import Part, need
from ..world import World

part = Part(needs=["invitations"], fits=lambda topology: topology.is_one_cluster)
RULE = {"and": [{"contains": ["{{ staff.groups }}", "project"]}]}


@part.hook
def prepare(world: World) -> None:
    for name, authorization in ("project", {"rules": [RULE]}), ("canteen", {"allowAll": True}):
        policy = {"authentication": {"idps": ["staff"]}, "authorization": authorization}
        world.settings["apps"].append(world.app(name, policy))


def opens(name: str, path: str, node: Node) -> Optional[bool]:
    with node.visitor() as browser:
        page = browser.open(path)
        if page.status == 200:
            page = browser.follow(browser.submit(page, username=name, password=PASSWORD))
        return False if page.status == 429 else verdict(page)  # only wrong passwords count


def new_member(world: World, via: Node, **fields: object) -> Json:
    name = f"member-{secrets.token_hex(4)}"
    user = {"connector": "staff", "username": name, "password_hash": password_hash(PASSWORD), **fields}
    return dict(via.api("POST", "/own-users", user))


def outwait(world: World, until: str) -> None:
    need(not any(node.has_wrong_clock for node in world.nodes))
    time.sleep(max(0.0, datetime.fromisoformat(until.replace("Z", "+00:00")).timestamp() - time.time()))


@part.act(weight=2)
def add_membership(world: World, via: Node) -> None:
    """The operator adds a new user to a group for a year at {via}."""
    user = new_member(world, via)
    made = world.write(Store.USERS, via, user["confirmed"])
    given = via.api("POST", "/memberships", {"user": user["id"], "group": "project", "until": "365d"})
    fact = Fact("membership", lambda node: opens(user["username"], "/project", node), user["username"], given)
    world.give(fact, via, made, world.write(Store.USERS, via, given["confirmed"]))


@part.act(weight=2, how=["removes", "shortens"])
def end_membership(world: World, how: str, via: Node) -> None:
    """The operator {how} a membership at {via}, and it ends."""
    held = world.held(of("membership"), via)
    need(not any(node.has_wrong_clock for node in world.nodes))
    if how == "removes":
        done = via.api("DELETE", f"/memberships/{held.data['id']}")
    else:
        done = via.api("POST", "/memberships", {"user": held.data["user_id"], "group": "project", "until": "1s"})
    held.taken.append(world.write(Store.USERS, via, done["confirmed"]))
    outwait(world, done["until"])


@part.act(sort=["guest", "account"])
def limit_user(world: World, sort: str, via: Node) -> None:
    """The operator adds a {sort} that is not admitted where everyone is, or is so no more, at {via}."""
    need(not any(node.has_wrong_clock for node in world.nodes))
    user = new_member(world, via, guest=True) if sort == "guest" else new_member(world, via, until="1s")
    fact = Fact(f"limited {sort}", lambda node: opens(user["username"], "/canteen", node), user["username"])
    world.take(fact, world.write(Store.USERS, via, user["confirmed"]))
    if user["until"]:
        outwait(world, user["until"])
