"""Each node's file is a working copy. Apps named copy-N are added and removed in the files and by the admin API."""

import json
import re
from typing import Optional

from ..model import Fact, Store, Write, of
from ..node import Json, Node, write_privately
from ..parts import Part, need
from ..world import ANYBODY, Broken, World, soon

# The excluded parts replace the whole configuration.
part = Part(
    excludes=["versions", "acme", "assertions", "provider-keys", "tenants"],
    fits=lambda topology: topology.is_one_cluster,
)
KIND, ADOPTION_SECONDS = "edited app", 2


def _names_in(text: str) -> list[str]:
    return sorted(set(re.findall(r"copy-\d+", text)))


def _text_of(node: Node) -> str:
    return node.file.read_text() if node.file.exists() else ""


def _edit(world: World, node: Node, names: list[str]) -> None:
    world.notes["edited apps"] = names
    world.write_config(node)


def _probe(name: str) -> Fact:
    def is_served(node: Node) -> Optional[bool]:
        return {200: True, 404: False}.get(node.send("GET", f"/{name}").status)

    return Fact(KIND, is_served, data=name, rule="configuration")


def _need_all_versions(world: World, via: Node) -> None:
    """formats/configuration.md: a version that a degraded node makes loses to one that it could not see."""
    need(not via.is_degraded() and all(write.is_known(via) for write in world.notes["copy writes"]))


def _written(world: World, via: Node) -> Write:
    """A reload does not say by its status whether all members have confirmed."""
    world.notes["copy writes"].append(world.write(Store.ROWS, via))
    last: Write = world.notes["copy writes"][-1]
    return last


def _new_name(world: World) -> str:
    world.notes["copy count"] += 1
    return f"copy-{world.notes['copy count']}"


def _reload(world: World, via: Node) -> Write:
    via.command("reload")
    world.notes["old files"].append((via, _text_of(via)))
    return _written(world, via)


def _change_by_api(world: World, via: Node, added: str = "", removed: str = "") -> Write:
    now = via.api("GET", "/configuration/versions/current")
    apps = r"(?ms)^apps:\n.*?(?=^\S|\Z)"
    items = re.split(r"(?m)^(?=  - )", re.findall(apps, now["text"])[0])
    kept = "".join(item for item in items if f'"{removed}"' not in item or not removed)
    kept += f"  - {json.dumps(world.app(added, ANYBODY))}\n" if added else ""
    text = re.sub(apps, lambda _: kept, now["text"])
    via.api("POST", "/configuration/apply", {"text": text, "files": now["files"], "base": now["version"]})
    return _written(world, via)


@part.hook
def prepare(world: World) -> None:
    world.notes.update({"copy writes": [], "copy count": 0, "old files": []})


@part.hook
def configure(world: World, node: Node, config: Json) -> None:
    """Like an operator, the drill keeps the apps that Kith has written into the file."""
    config["configuration"] = {"source": "cluster", "workingCopy": True}
    names = world.notes.pop("edited apps", _names_in(_text_of(node)))
    config["apps"] += [world.app(name, ANYBODY) for name in names]


@part.hook
def settle(world: World) -> None:
    def has_adopted(node: Node) -> bool:
        versions = node.api("GET", "/configuration")
        return bool(versions["running"] == versions["current"])

    soon(lambda: all(has_adopted(node) for node in world.nodes if node.answers and node.is_ready), ADOPTION_SECONDS)


@part.act(weight=2)
def edit_file(world: World, node: Node) -> None:
    """The operator adds an app to the file of {node}, and does not reload."""
    _edit(world, node, [*_names_in(_text_of(node)), _new_name(world)])


@part.act(weight=4, place=("file", "api"))
def add_app(world: World, place: str, via: Node) -> None:
    """The operator adds an app by the {place} of {via}."""
    _need_all_versions(world, via)
    name = _new_name(world)
    if place == "file":
        _edit(world, via, [*_names_in(_text_of(via)), name])
    world.give(_probe(name), via, _reload(world, via) if place == "file" else _change_by_api(world, via, added=name))


@part.act(weight=4, place=("file", "api"))
def remove_app(world: World, place: str, via: Node) -> None:
    """The operator removes the newest app by the {place} of {via}."""
    _need_all_versions(world, via)
    fact = world.held(of(KIND), via)
    names = _names_in(_text_of(via))
    need(place == "api" or fact.data in names)
    world.model.drop(lambda other: other is fact)  # an edit that is refused now may count at a restart
    if place == "file":
        _edit(world, via, [name for name in names if name != fact.data])
    write = _reload(world, via) if place == "file" else _change_by_api(world, via, removed=fact.data)
    world.take(_probe(fact.data), write)


@part.act(weight=2)
def restore_old_file(world: World, via: Node) -> None:
    """The operator puts the oldest saved copy of its file back at {via}, and reloads."""
    _need_all_versions(world, via)
    copies = [text for node, text in world.notes["old files"] if node is via and text.startswith("# Based on")]
    need(copies)
    write_privately(via.file, copies[0])
    world.write_config(via)  # with the node's own keys of today
    if "--keep cluster" in via.try_command("reload").stderr:
        via.command("reload", "--keep", "cluster")


@part.hook
def recover(world: World) -> None:
    """cluster-configuration.md: a reload applies the edits that wait, and --keep settles what it refuses."""
    for absent in world.nodes[0].clusters()[0]["not_members"] if world.nodes[0].clusters() else []:
        if absent["id"]:
            world.nodes[0].try_command("forget", absent["id"])
    _edit(world, world.nodes[0], [*_names_in(_text_of(world.nodes[0])), _new_name(world)])
    for node in world.nodes:
        if not soon(lambda: node.try_command("reload", "--keep", "cluster").returncode == 0, 90):
            raise Broken("health", "reload", node.try_command("reload", "--keep", "cluster").stderr)

    def apps_of_files() -> set[tuple[str, ...]]:
        return {tuple(_names_in(_text_of(node))) for node in world.nodes}

    if not soon(lambda: len(apps_of_files()) == 1, world.settling_seconds):
        raise Broken("configuration", "files", f"the nodes' files have different apps: {apps_of_files()}")
