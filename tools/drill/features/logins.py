"""Browser sessions, through an OpenID provider."""

from typing import Optional

from ..model import Fact, Store, of
from ..node import HOST, ORIGIN, Node, verdict
from ..parts import Part, Refused, need
from ..world import Broken, World, soon

part = Part()
# Every login of ann has the group. Bob has it only from SCIM.
GROUPS: dict[str, list[str]] = {"ann": ["admins"], "bob": []}


def claims_of(user: str) -> dict[str, object]:
    return {"preferred_username": user, "email": f"{user}@corp.test", "groups": GROUPS.get(user, [])}


def try_login(
    world: World, user: str, node: Node, path: str = "/site", subject: str = ""
) -> tuple[Optional[bool], str]:
    """Whether a new browser gets to that page, and its Cookie header."""
    world.realm.user, world.realm.claims = subject or user, claims_of(user)
    with node.visitor() as browser:
        return verdict(browser.open(path)), browser.cookies.header(HOST, "/")


def logged_in(world: World, user: str, node: Node) -> str:
    """The Cookie header of a new session, for an act that needs one."""
    need(user not in world.leavers and not any(fact.taken for fact in world.model.find(of("login", user=user))))
    world.outwait_sweeps()
    works, cookie = try_login(world, user, node)
    if not works:
        raise Refused(f"{user} cannot log in")
    return cookie


@part.hook
def prepare(world: World) -> None:
    world.settings["singleLogout"] = {"logoutURL": f"{ORIGIN}/logout"}


@part.hook
def recover(world: World) -> None:
    for node in world.nodes:
        if node.is_ready and not soon(lambda: try_login(world, f"new-at-{node}", node)[0], world.settling_seconds):
            raise Broken("health", "new login", f"nobody can log in at {node}")


@part.act(weight=2)
def log_in(world: World, user: str, at: Node) -> None:
    """{user} logs in at {at}."""
    cookie = logged_in(world, user, at)
    session = Fact("session", lambda node: verdict(node.send("GET", "/site", Cookie=cookie)), user, cookie)
    world.give(session, at, world.write(Store.SESSIONS, at))


@part.act(weight=0.5)
def log_out(world: World, user: str, at: Node) -> None:
    """{user} logs out at {at}. A thief keeps the cookie."""
    session = world.held(of("session", user=user), at)
    need(session.probe(at))
    response = at.send("GET", "/logout", Cookie=session.data, Sec_Fetch_Site="same-origin")
    if response.status >= 400:
        session.doubted = True
        raise Refused(f"the logout gets {response.status}")
    session.taken.append(world.write(Store.SESSIONS, at))
