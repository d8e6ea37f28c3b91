"""Requests for a group. What an approval gives stays, and a refusal gives nothing."""

import html
import re
import secrets

from ..model import Fact, Store
from ..node import Node
from ..parts import Part, Refused
from ..world import World
from .logins import claims_of, try_login

part = Part(needs=["hand-overs"], fits=lambda topology: topology.is_one_cluster)  # which sets `url`
RULE = {"and": [{"equals": ["{{ corp.groups }}", "archive"]}]}


@part.hook
def prepare(world: World) -> None:
    policy = {"authentication": {"idps": ["corp"]}, "authorization": {"rules": [RULE]}}
    world.settings["apps"].append(world.app("archive", policy))


def ask_for_archive(world: World, user: str, at: Node) -> str:
    """Returns the id of the request."""
    world.realm.user, world.realm.claims = user, claims_of(user)
    with at.visitor() as browser:
        refusal = browser.open("/archive")
        offer = re.search(r'href="([^"]+/\.kith/access\?[^"]+)"', refusal.text)
        page = browser.open(html.unescape(offer[1])) if offer else refusal
        if page.status == 200:
            page = browser.submit(page, text="For the audit")
        if "?request=" not in page.url:
            raise Refused(f"{user} cannot ask: {page.status} {page.url[:80]}")
        return str(page.url.rpartition("=")[2])


@part.act(weight=2, verb=["approves", "refuses"])
def decide_request(world: World, verb: str, at: Node, via: Node) -> None:
    """A new user asks for a group at {at}, and the operator {verb} it at {via}."""
    world.outwait_sweeps()
    user, owner = (f"{role}-{secrets.token_hex(4)}" for role in ("asker", "owner"))
    if not try_login(world, owner, at)[0]:
        raise Refused(f"{owner} cannot log in")
    via.api("PUT", "/open-groups/archive", {"owners": [owner], "longest": "365d"})
    decided = via.api("POST", f"/access-requests/{ask_for_archive(world, user, at)}/{verb.removesuffix('s')}")
    fact = Fact("requested membership", lambda node: try_login(world, user, node, "/archive")[0], user)
    written = world.write(Store.USERS, via, decided["confirmed"])
    if verb == "approves":
        world.give(fact, via, written)
    else:
        world.take(fact, written)
