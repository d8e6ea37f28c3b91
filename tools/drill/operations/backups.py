"""kith backup and kith restore, also after the loss of all disks."""

from ..model import Store, of
from ..node import Node, write_privately
from ..parts import USERS, Part, need
from ..world import World

part = Part()


def note_overwrite(world: World) -> None:
    """`--overwrite` turns edits of rows back, SCIM's too. It brings back no key or token, and enables no user."""
    world.model.drop(of("group", "leaver's group", "stored provider", "approved tool", "other configuration"))
    if "scim" in world.parts:
        world.notes["scim"].clear()
        world.leavers.update(USERS)
        world.model.doubt_for_good(lambda fact: bool(fact.user))
        for fact in world.model.facts:
            undone = ("scim-deactivate", "scim-delete") if fact.kind == "login" else ("leave-group",)
            fact.taken = [write for write in fact.taken if write.act not in undone]


@part.act(weight=2)
def back_up(world: World, via: Node) -> None:
    """The operator makes a backup at {via}."""
    path = world.run.path(f"backup-{len(list(world.run.dir.glob('backup-*.db')))}.db")
    is_whole = via.command("backup", path).returncode == 0
    write_privately(path.with_suffix(".key"), world.secrets.get("storage-key") or world.secrets["master-key"])
    stores = (Store.ROWS, Store.REVOCATIONS, Store.USERS, Store.GRANTS) if is_whole else ()
    kept = [write for write in world.model.known_to(via, *stores) if write.act not in ("the start", "change-domains")]
    world.notes["backup"] = path, via, kept  # guides/backups.md lists no certificates among its contents


@part.act(weight=2, how=["merge", "merge", "overwrite"])
def restore(world: World, how: str, via: Node) -> None:
    """The operator restores the last backup at {via} ({how})."""
    need("backup" in world.notes)
    path, maker, writes = world.notes["backup"]
    need(world.scope(Store.ROWS).joins(maker, via))
    if how == "overwrite":
        note_overwrite(world)
    done = via.command("restore", path, "--key-file", path.with_suffix(".key"), *["--overwrite"] * (how == "overwrite"))
    if done.returncode == 0:
        world.model.learn(via, [write for write in writes if write.scope.joins(maker, via)])


@part.act()
def lose_everything(world: World) -> None:
    """All nodes and their disks are lost, and the operator starts empty ones."""
    need("backup" in world.notes and world.is_whole)
    world.stop_all(in_order=False)
    for node in world.nodes:
        world.empty_disk(node)
    world.start(*world.nodes)
