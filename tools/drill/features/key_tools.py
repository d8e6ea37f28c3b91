"""Auth keys that also call tools."""

from ..model import Fact, Store
from ..node import Node, verdict
from ..parts import Part
from ..world import World
from .mcp_accounts import initialize

# The part auth-keys also ends these keys.
part = Part(needs=["mcp-accounts", "auth-keys"])


@part.act(weight=2)
def make_key_with_tools(world: World, via: Node) -> None:
    """The operator makes an auth key with tools at {via}."""
    key = via.api("POST", "/auth-keys", {"name": "job", "allowed_tools": ["*"]})
    fact = Fact("auth key", lambda node: verdict(initialize(node, key["value"])), data=key["id"])
    world.give(fact, via, world.write(Store.ROWS, via, key["confirmed"]))
