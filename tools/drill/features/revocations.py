"""kith sessions revoke."""

import time

from ..model import Store, Write, of
from ..node import Node
from ..parts import Part
from ..world import Broken, World, soon

part = Part(needs=["logins", "bearer-tokens"])
REVOCABLE = ("session", "bearer token", "grant")


def demand_disk_warning(world: World, node: Node) -> None:
    """SECURITY.md: a node that cannot write its state folder says so."""
    if not soon(node.complains_of_disk, world.settling_seconds):
        raise Broken("warning", "state folder", f"{node} does not say that its disk is {node.disk_fault}")


def revoke(world: World, via: Node, user: str, *words: str) -> Write:
    done = via.command("sessions", "revoke", *words)
    world.last_sweep = time.time()
    write = world.write(Store.REVOCATIONS, via, done.returncode == 0)
    world.model.sweep(of(*REVOCABLE, user=user), write)
    if via.disk_fault == "read-only" or (via.disk_fault and done.returncode and not world.members(via)):
        demand_disk_warning(world, via)
    if not user:
        world.model.doubt(of("MCP account"), until=write)  # mcp-accounts.md: most users have to connect again
        # It also empties the list of the keys that are no longer configured (formats/oidc-provider.md).
        world.model.doubt(of("ID token"), until=write)
    return write


@part.act(weight=2)
def revoke_user(world: World, user: str, via: Node) -> None:
    """The operator revokes {user}'s sessions at {via}."""
    revoke(world, via, user, "--user", user)


@part.act(weight=0.5)
def revoke_everybody(world: World, via: Node) -> None:
    """The operator revokes everybody's sessions at {via}."""
    revoke(world, via, "", "--everybody")
