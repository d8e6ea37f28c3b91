"""Passwords that users of Kith's own make for an app."""

import base64
import json
import secrets
from typing import Optional

from harness.cluster import PASSWORD, password_hash

from ..model import Fact, Store, of
from ..node import HOST, Node, accepted, verdict
from ..parts import Part, Refused
from ..world import World

# Personal keys take the account page for another connector.
part = Part(needs=["invitations"], excludes=["personal-keys"], fits=lambda topology: topology.is_one_cluster)


@part.hook
def prepare(world: World) -> None:
    policy = {"authentication": {"idps": ["staff"]}, "authorization": {"allowAll": True}}
    world.settings["apps"].append({**world.app("files", policy), "basicAuth": True})
    world.settings["account"] = {"authentication": {"idps": ["staff"]}}


@part.act(weight=3)
def make_app_password(world: World, at: Node) -> None:
    """The operator adds a user at {at}, who makes a password for an app there."""
    name = f"syncer-{secrets.token_hex(4)}"
    user = json.loads(
        at.command("users", "invite", name, "--password-hash", password_hash(PASSWORD), "-o", "json").stdout
    )
    invited = world.write(Store.USERS, at, user["confirmed"])
    with at.visitor() as browser:
        page = browser.open("/.kith/account")
        if page.status != 200 or browser.follow(browser.submit(page, username=name, password=PASSWORD)).status != 200:
            raise Refused(f"{name} cannot log in")
        cookie = browser.cookies.header(HOST, "/")
    wish = {"app": "files", "name": "laptop"}
    made = accepted(at.send("POST", "/.kith/account/api/app-passwords", wish, Cookie=cookie, X_Requested_With="drill"))
    credentials = base64.b64encode(f"{name}:{made['value']}".encode()).decode()

    def works(node: Node) -> Optional[bool]:
        return verdict(node.send("GET", "/files", Authorization=f"Basic {credentials}"))

    world.give(Fact("app password", works, name, made["id"]), at, invited, world.write(Store.USERS, at))


@part.act(command=["revoke-app-password", "erase"])
def end_app_password(world: World, command: str, via: Node) -> None:
    """The operator runs `kith users {command}` for the holder of an app password at {via}."""
    held = world.held(of("app password"), via)
    try:
        done = via.command("users", command, held.user, *([] if command == "erase" else [held.data]))
    except Refused as refusal:
        held.doubted |= "sessions were not ended" in str(refusal)  # the step before that one has taken effect
        raise
    held.taken.append(world.write(Store.USERS, via, done.returncode == 0))
