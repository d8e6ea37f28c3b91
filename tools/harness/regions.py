"""Regions with a session cluster each, and a global events cluster whose links are slow and can be cut."""

from collections.abc import Iterable
from typing import Any

from .cluster import Node, new_psk
from .faults import FaultProxy
from .process import Run

CHANNELS = ("membership", "data")


def loopback(port: int) -> str:
    return f"/ip4/127.0.0.1/tcp/{port}"


def static_discovery(addresses: Iterable[str]) -> dict[str, Any]:
    return {"method": "static", "static": {"nodes": [{"endpoints": {"membership": one}} for one in addresses]}}


class Regions:
    """A node's region is its name without the digit at the end. Global links take 80 ms there and back."""

    def __init__(self, run: Run, names: Iterable[str]) -> None:
        self._ports = {(name, channel): run.ports.next() for name in names for channel in CHANNELS}
        self._proxies = {key: FaultProxy(run.ports.next(), port) for key, port in self._ports.items()}
        for proxy in self._proxies.values():
            proxy.delay = 0.04
        self._psks = {name[:-1]: new_psk() for name, _ in self._ports} | {"global": new_psk()}

    def customize(self, config: dict[str, Any], node: Node) -> None:
        """For Cluster(customize=...)."""
        region, peers = node.name[:-1], node.cluster.nodes
        own = config["clusters"][0]
        own["discovery"] = static_discovery(peer.membership for peer in peers if peer.name[:-1] == region)
        own["encryption"]["psk"] = self._psks[region]
        bound: dict[str, Any] = {channel: loopback(self._ports[node.name, channel]) for channel in CHANNELS}
        advertised = {channel: loopback(self._proxies[node.name, channel].port) for channel in CHANNELS}
        seeds = [loopback(self._proxies[peer.name, "membership"].port) for peer in peers]
        config["clusters"].append(
            {
                "name": "global",
                "addresses": {**bound, "advertise": advertised},
                "discovery": static_discovery(seeds),
                "encryption": {**own["encryption"], "psk": self._psks["global"]},
            }
        )
        config["events"] = {"cluster": {"name": "global"}}

    def cut_off(self) -> None:
        for proxy in self._proxies.values():
            proxy.refuse = True
            proxy.cut()

    def repair(self) -> None:
        for proxy in self._proxies.values():
            proxy.refuse = False

    def close(self) -> None:
        for proxy in self._proxies.values():
            proxy.close()
