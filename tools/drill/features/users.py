"""kith users disable, and enable."""

import re
import time

from ..model import Fact, Store, Write, of
from ..node import Node
from ..parts import Part, need
from ..world import World
from .logins import try_login
from .revocations import REVOCABLE, demand_disk_warning

part = Part(needs=["logins"])


def login_of(world: World, user: str, via: Node) -> Fact:
    """That the user can log in."""
    known = world.model.find(of("login", user=user))
    return known[0] if known else world.give(Fact("login", lambda node: try_login(world, user, node)[0], user), via)


def bar(world: World, user: str, via: Node, confirmed: bool, everywhere: bool) -> None:
    """users.md: the user cannot log in, and all that they hold ends for good."""
    world.last_sweep = time.time()
    status = world.write(Store.USERS, via, confirmed, everywhere)
    login_of(world, user, via).taken.append(status)
    world.model.sweep(of("personal key", "personal admin token", "MCP account", user=user), status)
    world.model.sweep(of(*REVOCABLE, user=user), world.write(Store.REVOCATIONS, via, confirmed, everywhere))
    world.model.doubt(of("group", user=user), until=status)
    if via.disk_fault == "read-only":
        demand_disk_warning(world, via)


def bars(world: World, user: str, via: Node, *acts: str) -> list[Write]:
    """The user's bars by those acts, for an act that lifts them. A node can lift only what it knows."""
    found = [write for fact in world.model.find(of("login", user=user)) for write in fact.taken if write.act in acts]
    need(found and all(write.is_known(via) for write in found))
    return found


def lift(world: World, user: str, via: Node, lifted: list[Write], confirmed: bool) -> None:
    world.last_sweep = time.time()  # Kith revokes once more as it enables, so a token of this second is refused
    login = login_of(world, user, via)
    login.taken = [write for write in login.taken if write not in lifted]
    login.given.append(world.write(Store.USERS, via, confirmed))
    # Where the bar still stands, it ends what the user gets meanwhile.
    world.model.doubt(lambda fact: fact.user == user and fact is not login, until=login.given[-1])


@part.act(weight=2)
def disable(world: World, user: str, via: Node) -> None:
    """The operator disables {user} at {via}."""
    earlier = [write for fact in world.model.find(of("login", user=user)) for write in fact.taken]
    need(not any(write.act == "disable" and write.is_known(via) for write in earlier))
    done = via.command("users", "disable", user, "--connector", "corp")
    # The promise is "on every node and in every region", unless the command warns that it falls short.
    falls_short = re.search(r"warning.*\b(nodes|regions?|tiers?|clusters?)\b", done.stdout + done.stderr)
    bar(world, user, via, done.returncode == 0, everywhere=not falls_short)


@part.act()
def enable(world: World, user: str, via: Node) -> None:
    """The operator enables {user} at {via}."""
    lifted = bars(world, user, via, "disable")
    lift(world, user, via, lifted, via.command("users", "enable", user, "--connector", "corp").returncode == 0)
