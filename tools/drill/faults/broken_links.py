"""Links between nodes fail for a while, in one direction or in both, behind a load balancer that follows /status."""

from ..features.logins import logged_in
from ..node import Json, Node, verdict
from ..parts import Part, need
from ..world import Broken, World, soon
from . import partitions, small_faults

part = Part(
    needs=["partitions", "small-faults"],
    fits=lambda topology: small_faults.is_cluster_of_three(topology) and not topology.has_standbys,
)


@part.hook
def configure(world: World, node: Node, config: Json) -> None:
    if "cluster" in config:
        config["cluster"]["serve_while_withdrawn"] = True  # as at level 0.6
    for cluster in config.get("clusters", []):
        cluster["serveWhileWithdrawn"] = True


def _need_three_that_withdraw(world: World) -> None:
    small_faults.need_calm(world)
    need(len(world.nodes) == 3)
    need(len({member["region"] for member in world.nodes[0].clusters()[0]["members"]}) == 1)


def _demand_page(cookie: str, nodes: list[Node], fault: str) -> None:
    for node in nodes:
        if not soon(lambda: verdict(node.send("GET", "/site", Cookie=cookie)), small_faults.WITHDRAWAL_SECONDS):
            raise Broken("health", fault, f"a user who is signed in gets no page at {node}")


def _demand_that_one_end_yields(world: World, ends: list[Node]) -> None:
    def states() -> list[str]:
        return sorted(end.state() for end in ends)

    if not soon(lambda: states() == ["link_broken", "up"], small_faults.WITHDRAWAL_SECONDS):
        raise Broken("health", "broken link", f"its ends are {' and '.join(states())}")
    small_faults.demand_service(world, "broken link")


@part.act(most=1, how=["one-way", "both-ways"])
def break_link(world: World, node: Node, how: str) -> None:
    """The link from {node} to the next node fails {how} for a while, and users go on."""
    _need_three_that_withdraw(world)
    ends = [node, world.nodes[(world.nodes.index(node) + 1) % len(world.nodes)]]
    cookie = logged_in(world, "passer-by", node)
    partitions.block(*ends)
    if how == "both-ways":
        partitions.block(*reversed(ends))
    try:
        _demand_that_one_end_yields(world, ends)
        _demand_page(cookie, world.nodes, "broken link")
    finally:
        partitions.repair(world)
    world.demand_health()


@part.act(weight=0.5, most=1)
def break_all_links(world: World, at: Node) -> None:
    """No node reaches another for a while, and a user who has logged in at {at} goes on."""
    _need_three_that_withdraw(world)
    cookie = logged_in(world, "passer-by", at)
    _demand_page(cookie, world.nodes, "broken mesh")
    partitions.close_ports([port for node in world.nodes for port in node.mesh_ports])
    try:
        if not soon(
            lambda: all(node.state() == "no_majority" for node in world.nodes), small_faults.WITHDRAWAL_SECONDS
        ):
            raise Broken("health", "broken mesh", f"the nodes are {', '.join(node.state() for node in world.nodes)}")
        _demand_page(cookie, world.nodes, "broken mesh")
    finally:
        partitions.repair(world)
    world.demand_health()
