"""A single node becomes a cluster by kith join-token, and a newcomer joins it for a while."""

import re
import subprocess

from harness.process import inherited_environment

from ..check import expectation
from ..model import Fact
from ..node import COMMAND_SECONDS, Node
from ..parts import Part, Refused, need
from ..world import Broken, World, soon

# The model goes on taking the first node for a single one, which these parts would notice.
OF_SINGLE_NODES = ["acme", "backups", "bad-disks", "clocks", "lost-disks", "releases", "schedule"]
# Its ports are fixed, so it needs a network of its own.
part = Part(excludes=OF_SINGLE_NODES, fits=lambda topology: len(topology.nodes) == 1, privileged=True)
MEMBERSHIP = "127.0.0.1:19450"


def join(via: Node, newcomer: Node) -> None:
    """Starts it too. Its files are those that the command has written."""
    token = via.command("join-token", "--address", MEMBERSHIP).stdout
    done = subprocess.run(
        [newcomer.program, "join", "--no-start", newcomer.folder],
        input=token,
        capture_output=True,
        text=True,
        timeout=COMMAND_SECONDS,
        env=inherited_environment() | (newcomer.process.env or {}),
    )
    if done.returncode != 0:
        raise Refused(f"kith join: exit status {done.returncode}: {done.stderr[:400]}")
    (port,) = re.findall(r"It serves at \S+:(\d+)", done.stdout)
    newcomer.port, newcomer.address = int(port), ("127.0.0.1", int(port))
    newcomer.process.start()
    newcomer.is_running = True
    if not soon(lambda: newcomer.is_ready):
        raise Broken("health", "join", f"the newcomer is {newcomer.state() or 'silent'}\n{newcomer.process.tail(3)}")


def _demand_alike(fact: Fact, first: Node, newcomer: Node) -> None:
    expected = expectation(fact, first)
    works = expected.works if expected else None
    if works is None or fact.has_failed or not soon(lambda: fact.probe(first) is works, 0):
        return  # the check after this step judges the first node
    if not soon(lambda: fact.probe(newcomer) is works, 10):
        rule, verb = ("given", "fails") if works else (fact.rule, "is not refused")
        raise Broken(rule, fact.kind, f"{fact} {verb} at the newcomer")


@part.act(weight=3, most=2)
def join_and_leave(world: World, at: Node) -> None:
    """A newcomer joins {at} by a token, serves what that node serves, and leaves."""
    need(world.is_whole and not at.lacks_secret)
    newcomer = Node(world.run, f"newcomer-{len(list(world.run.dir.glob('newcomer-*/')))}", at.site, at.program)
    for name, value in at.secrets.items():
        if value:
            newcomer.set_secret(name, value)
    try:
        join(at, newcomer)
        for fact in list(world.model.facts):
            _demand_alike(fact, at, newcomer)
        name = newcomer.api("GET", "/members")["node"]
        newcomer.process.stop()
        at.command("forget", name)
    finally:
        newcomer.process.kill()
