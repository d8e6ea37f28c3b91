"""kith admin export and import, of this cluster's rows and of another's."""

import json

from harness.front import TlsAddress

from ..features.versions import version_file
from ..model import Store
from ..node import Node, write_privately
from ..parts import Part, need
from ..world import World, soon
from .backups import note_overwrite

part = Part()


@part.act()
def export(world: World, via: Node) -> None:
    """The operator exports the rows at {via}."""
    path = world.run.path("rows.jsonl", via.command("admin", "export").stdout)
    # control-plane.md: an export holds the rows and no more, and a provider's key opens only with its root secret.
    rows = [
        write
        for write in world.model.known_to(via, Store.ROWS)
        if write.act not in ("spend", "spend-as-end-user", "make-team", "store-provider", "apply", "roll-back")
    ]
    world.notes["export"] = path, via, rows


@part.act(how=["merge", "merge", "overwrite"])
def import_rows(world: World, how: str, via: Node) -> None:
    """The operator imports the last export at {via} ({how})."""
    need("export" in world.notes)
    path, maker, rows = world.notes["export"]
    need(world.scope(Store.ROWS).joins(maker, via))
    if how == "overwrite":
        note_overwrite(world)
    via.command("admin", "import", path, *["--overwrite"] * (how == "overwrite"))
    world.model.learn(via, rows)


@part.act(most=2)
def import_from_staging(world: World, via: Node) -> None:
    """The operator imports at {via} what a staging node exports, which has been in use for longer."""
    # upgrading/README.md: below level 0.4, an import gives a cluster its first version.
    need("versions" not in world.parts or via.api("GET", "/configuration")["current"])
    path = world.run.path("staging.jsonl")
    if not path.exists():
        path.write_text(_export_of_staging(world, via))
    via.command("admin", "import", path)


def _export_of_staging(world: World, like: Node) -> str:
    staging = Node(world.run, "staging", 0, like.program)
    for name, value in world.secrets.items():
        staging.set_secret(name, value)
    config = {**world.plain_config(staging), "configuration": {"source": "cluster"}}
    if "acme" in world.parts:
        config["http"]["tls"], staging.address = "front", TlsAddress(staging.address)
    write_privately(staging.file, json.dumps(config))
    staging.process.start()
    staging.is_running = True
    try:
        if not soon(lambda: staging.is_ready):
            raise RuntimeError(staging.process.tail())
        staging.api("PUT", "/teams/staging", {"allowed_models": ["*"]})
        for number in range(len(world.notes["versions"]) + 2 if "versions" in world.parts else 0):
            staging.command("config", "apply", version_file(world, f"staging-{number}"))
        return staging.command("admin", "export").stdout
    finally:
        staging.process.kill()
