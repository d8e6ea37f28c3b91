"""Nodes without a cluster keep their sessions on the disk (`session.store.local.persist`)."""

from ..model import Scope, Store
from ..node import Json, Node
from ..parts import Part, need
from ..world import World

part = Part(
    needs=["logins", "restarts"],
    excludes=["joining"],  # after which a cluster has the sessions
    fits=lambda topology: topology.scopes[Store.SESSIONS] is Scope.NODE and not topology.has_members,
)


def _doubt_sessions(world: World, node: Node) -> None:
    world.model.doubt(lambda fact: any(each.store is Store.SESSIONS and each.origin is node for each in fact.given))


@part.hook
def prepare(world: World) -> None:
    # What the docs let end is doubted below. So a logout is never lost, whatever became of the files.
    world.saves_each_session = True
    world.notes["persist"] = True
    world.notes["keeping"] = set()  # the nodes whose present or last run has kept every session


@part.hook
def configure(world: World, node: Node, config: Json) -> None:
    if world.notes["persist"]:
        config.setdefault("session", {})["store"] = {"local": {"persist": True}}


@part.hook
def started(world: World, node: Node, is_hot: bool) -> None:
    """state-folder.md: they end with a run that does not keep them, a faulty disk or a copy of the folder."""
    keeping = world.notes["keeping"]
    keeps = world.notes["persist"] and not node.disk_fault
    if not is_hot and (not keeps or node not in keeping or world.act == "put-disk-back"):
        _doubt_sessions(world, node)
    keeping.discard(node)
    if keeps:
        keeping.add(node)


@part.hook
def settle(world: World) -> None:
    world.notes["keeping"] = {node for node in world.notes["keeping"] if not node.disk_fault}


@part.act(most=2, how=["kith-reload", "kith-restart", "a-stop"])
def switch_persist(world: World, how: str) -> None:
    """The operator turns session.store.local.persist off, or on again, by {how}."""
    need(world.is_whole and all(node.is_ready for node in world.nodes))
    world.notes["persist"] = not world.notes["persist"]
    for node in world.nodes:
        if how == "a-stop":
            world.stop(node)
            world.start(node)
        elif how == "kith-restart":
            world.restart_in_place(node)
        else:
            world.write_config(node)
            node.command("reload")
            started(world, node, is_hot=True)
