"""A certificate from pebble for the main listener."""

import socket
from typing import Optional

from harness import front
from harness.acme import DOMAINS, Pebble

from ..model import Fact, Store, of
from ..node import HOST, REQUEST_SECONDS, Json, Node
from ..parts import Part, Refused, need
from ..world import Broken, World, soon

part = Part(fits=lambda topology: topology.is_one_cluster, tools=["pebble", "dnsmasq"])


def served(world: World, node: Node) -> Optional[str]:
    """The serial number of the node's certificate, or None if it is not the authority's."""
    with socket.create_connection(node.address, REQUEST_SECONDS) as plain:
        try:
            with world.notes["trust"].wrap_socket(plain, server_hostname=HOST) as link:
                return str(link.getpeercert()["serialNumber"])
        except ValueError:  # which a failed verification is
            return None


def is_soon_replaced(world: World, serial: Optional[str]) -> bool:
    return soon(lambda: all(served(world, node) not in (serial, None) for node in world.nodes), world.settling_seconds)


def retire_certificate(world: World, kind: str, serial: Optional[str], via: Node) -> None:
    if serial:
        world.take(Fact(kind, lambda node: served(world, node) == serial), world.write(Store.GRANTS, via))


@part.hook
def prepare(world: World) -> None:
    pebble = Pebble(world.run, world.run.ports.next(), world.run.ports.next(), seconds=90 * 86400)
    # There is no load balancer that would take a challenge to a running node.
    pebble.process.env.update(PEBBLE_VA_ALWAYS_VALID="1", PEBBLE_WFE_NONCEREJECT="0")
    pebble.start()
    world.notes["trust"] = pebble.trusting()
    acme = {"directory": pebble.directory, "domains": [DOMAINS[0]]}
    world.settings["tls"] = {"front": {"acme": acme, "caFile": pebble.ca_file}}


@part.hook
def equip(world: World, node: Node) -> None:
    node.address = front.TlsAddress(node.address)


@part.hook
def configure(world: World, node: Node, config: Json) -> None:
    config["http"]["tls"] = "front"


@part.hook
def recover(world: World) -> None:
    if not soon(lambda: all(served(world, node) for node in world.nodes)):
        raise Broken("health", "certificate", f"a node has none: {' '.join(node.warnings() for node in world.nodes)}")


@part.hook
def begin(world: World) -> None:
    recover(world)
    world.give(
        Fact("certificate", lambda node: bool(served(world, node))),
        world.nodes[0],
        world.write(Store.GRANTS, world.nodes[0]),
    )


@part.act(most=2)
def change_domains(world: World, via: Node) -> None:
    """The operator changes `domains`, and watches at {via}."""
    need(world.is_whole and "versions" not in world.parts)
    acme, former = world.settings["tls"]["front"]["acme"], served(world, via)
    acme["domains"] = list(DOMAINS[: 3 - len(acme["domains"])])
    world.reload_all()
    if not is_soon_replaced(world, former):
        world.model.drop(of("certificate"))
        raise Refused("no new certificate is served")
    retire_certificate(world, "replaced certificate", former, via)
