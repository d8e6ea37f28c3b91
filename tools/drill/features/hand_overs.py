"""The key `url`, and an application under another domain, which gets its session by a hand-over."""

from typing import Optional

from harness.browser import Response

from ..model import Fact, Store, of
from ..node import HOST, ORIGIN, Node, verdict
from ..parts import Part, Refused, need
from ..world import ELECTION_SECONDS, LOGGED_IN, World, soon
from .logins import log_in

part = Part(needs=["logins"])
OTHER_HOST = "wiki.example.net"  # only ever a Host header
PAGE = f"https://{OTHER_HOST}/wiki"


class HandedSession(Fact):
    """Its kind is "session", so that whatever ends sessions ends it. `data` is the cookie of the login host."""

    cookie = ""

    def __str__(self) -> str:
        return f"{self.user}'s session of {OTHER_HOST}"


def _send(node: Node, url: str, cookie: str, **headers: str) -> Response:
    with node.visitor() as browser:
        browser.route(node.address, f"https://{OTHER_HOST}")
        return browser.request("GET", url, headers={"Cookie": cookie, **headers})


def _begins(node: Node) -> bool:
    return str(_send(node, PAGE, "").header("Location", "")).startswith(f"{ORIGIN}/.kith/sso?")


def _fetch_cookie(node: Node, login_cookie: str) -> str:
    """Follows just the redirects of a hand-over, so that no new login can take its place."""
    with node.visitor() as browser:
        browser.route(node.address, f"https://{OTHER_HOST}")
        url = PAGE
        for expected in (f"{ORIGIN}/.kith/sso?", f"{PAGE}?kith_handover=", PAGE):
            response = browser.get(url, headers={"Cookie": login_cookie} if url.startswith(ORIGIN) else None)
            url = response.header("Location", "")
            if not url.startswith(expected):
                raise Refused(f"the hand-over gets {response.status} {url[:80]} in place of {expected}")
        return str(browser.cookies.header(OTHER_HOST, "/"))


@part.hook
def prepare(world: World) -> None:
    world.settings["apps"].append({**world.app("wiki", LOGGED_IN), "routePatterns": [f"{OTHER_HOST}/wiki"]})
    world.settings["url"] = ORIGIN


@part.act(weight=3)
def hand_over(world: World, user: str, at: Node) -> None:
    """{user} opens the application under the other domain at {at}, after a login if they need one."""
    if all(fact.taken for fact in world.model.find(of("session", user=user))):
        log_in(world, user, at)
    session = world.held(of("session", user=user), at)
    need(session.probe(at))
    soon(lambda: _begins(at), ELECTION_SECONDS)  # it waits until it knows that each member can take part
    cookie = _fetch_cookie(at, session.data)

    def works(node: Node) -> Optional[bool]:
        return verdict(_send(node, PAGE, cookie, Accept="application/json"))

    # Both have one list of what took them away, so a logout at either host ends both.
    handed = HandedSession("session", works, user, session.data, taken=session.taken, doubted=session.doubted)
    handed.cookie = cookie
    # A node that has the session may still lack the root secret under which this cookie is sealed.
    world.give(handed, at, *session.given, world.write(Store.SESSIONS, at))

    def opens_login_host(node: Node) -> Optional[bool]:
        return verdict(node.send("GET", "/site", Cookie=cookie))

    world.take(Fact(f"cookie of {OTHER_HOST} at {HOST}", opens_login_host), world.write(Store.OUTSIDE, at))


@part.act()
def log_out_at_other_host(world: World, user: str, at: Node) -> None:
    """{user} logs out under the other domain at {at}. A thief keeps the cookies of both hosts."""
    session = world.held(lambda fact: isinstance(fact, HandedSession) and fact.user == user, at)
    assert isinstance(session, HandedSession)
    need(session.probe(at))
    response = _send(at, f"https://{OTHER_HOST}/.kith/logout", session.cookie, **{"Sec-Fetch-Site": "same-origin"})
    if response.status >= 400:
        raise Refused(f"the logout gets {response.status}")
    session.taken.append(world.write(Store.SESSIONS, at))
