"""A strict budget that is enough for three calls. The bill is what the provider has seen."""

import dataclasses
from typing import Optional

from ..model import Fact, Scope, Store, Write
from ..node import Node
from ..parts import Part, Refused, need
from ..world import Broken, World, soon
from .auth_keys import chat

part = Part(needs=["auth-keys"])
CALLS = 3
PRICE = {"input_per_mtok": 0, "output_per_mtok": 1000}
DOLLARS_A_CALL = 0.02  # the mock reports 20 tokens


@dataclasses.dataclass
class Budget:
    key: str
    writes: list[Write]  # its rows, and each call
    calls: int = 0


def make_budget(world: World, via: Node) -> Budget:
    path = f"/team-{len(world.model.writes)}"
    via.api("PUT", "/model-pricing/mock%2Fgpt-4o-mini", PRICE)
    via.api("PUT", f"/budgets{path}/monthly", {"amount": CALLS * DOLLARS_A_CALL})
    key = via.api("POST", "/auth-keys", {"name": "budgeted", "user_path": path})
    return Budget(key["value"], [world.write(Store.ROWS, via, key["confirmed"])])


def is_billed(world: World, key: str, node: Node, **headers: str) -> Optional[bool]:
    if node.has_wrong_clock and not world.members(node, Scope.SITE):
        return None  # failures.md: a single node counts in the period that its clock shows
    before = len(world.notes["models"].requests)
    status = chat(node, key, "mock", **headers)
    return True if len(world.notes["models"].requests) > before else False if status in (401, 429) else None


@part.act(weight=3)
def spend(world: World, at: Node) -> None:
    """A client makes two calls at {at}, under a budget for three."""
    need(not at.has_wrong_clock)  # the budget would begin in another period
    last = world.notes.get("budget")
    if not last or last.calls >= CALLS or any(write.is_lost for write in last.writes):
        world.notes["budget"] = make_budget(world, at)
    budget: Budget = world.notes["budget"]
    need(all(write.is_known(at) for write in budget.writes))
    for _ in range(min(2, CALLS - budget.calls)):
        if not soon(lambda: is_billed(world, budget.key, at), 2 if world.is_disturbed else 60):
            raise Refused("a call within the budget is not served")
        budget.calls += 1
        budget.writes.append(world.write(Store.ROWS, at))
    if budget.calls == CALLS:
        excess = Fact("call beyond the budget", lambda node: is_billed(world, budget.key, node), rule="budget")
        world.take(excess, budget.writes[-1])


@part.hook
def recover(world: World) -> None:
    budget = make_budget(world, world.any_serving())

    def is_served() -> Optional[bool]:
        return is_billed(world, budget.key, world.any_serving())  # the lead may move meanwhile

    if soon(is_served, 15):
        return
    world.any_serving().api("POST", "/limits/voters/drop-unreachable")  # llm-limits.md: if a majority is gone for good
    if not soon(is_served):
        at = world.any_serving()
        seen = f"a call under a new budget gets {chat(at, budget.key)} at {at}"
        views = [f"{node} is {node.state()}: {node.api('GET', '/limits/voters')}" for node in world.nodes]
        raise Broken("health", "strict limits", "\n".join([seen, *views]))
