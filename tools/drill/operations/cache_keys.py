"""A new encryption key for the Redis cache, by the three steps of redis-sessions.md."""

from ..model import of
from ..node import Json, Node
from ..parts import Part, need
from ..topologies.blocks import start_redis
from ..world import World

part = Part(needs=["logins"], fits=lambda topology: topology.prepare is start_redis)
ENCRYPTED = of("session", "bearer token", "grant", "MCP account", "ID token")


@part.hook
def prepare(world: World) -> None:
    world.notes["cache key steps"] = 0


@part.hook
def configure(world: World, node: Node, config: Json) -> None:
    if world.notes["cache key steps"] % 3:
        config["caches"][0]["encryption"]["keys"]["old"] = ["<other-cache-key>"]


@part.act(weight=5, most=6)
def rotate_cache_key(world: World) -> None:
    """The operator takes the next step on all nodes: lists a new cache key, makes it current, or removes the former."""
    need(world.is_whole)
    step = world.notes["cache key steps"] % 3
    if step == 0:
        world.set_secret("other-cache-key")
    elif step == 1:
        key = world.secrets["cache-key"]
        world.set_secret("cache-key", world.secrets["other-cache-key"])
        world.set_secret("other-cache-key", key)
        world.notes["under the former cache key"] = world.model.find(ENCRYPTED)
    else:
        # The guide waits until these have expired. No story can, so only what came later has to stay.
        former = world.notes["under the former cache key"]
        # What a session has given since then ends with it, and has its cookie as `data`.
        cookies = [fact.data for fact in former if fact.kind == "session"]
        world.model.drop(lambda fact: fact in former or (fact.kind == "session" and fact.data in cookies))
    world.notes["cache key steps"] += 1
    world.restart_in_turn()
