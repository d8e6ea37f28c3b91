"""`oidcProvider.jwks`: a rotation breaks no token, and a withdrawal ends all (reference/oidc-provider.md)."""

from ..features.assertions import new_signing_key, verifies
from ..features.grants import tokens_of
from ..features.revocations import revoke
from ..model import Fact, Store, of
from ..node import Node, accepted
from ..parts import Part, need
from ..world import World

part = Part(needs=["grants", "revocations"], excludes=["versions"])  # the keys are changed in the nodes' files


@part.hook
def prepare(world: World) -> None:
    world.settings["oidcProvider"]["jwks"] = [{"privateKey": new_signing_key(world)}]
    for app in world.settings["apps"]:
        if "idToken" in app:
            app["idToken"]["signingAlgorithm"] = "RS256"


@part.act(weight=4)
def get_id_token(world: World, user: str, at: Node) -> None:
    """A client gets an ID token of {user} at {at}."""
    token = tokens_of(world, user, at)["id_token"]
    is_valid = verifies(token, accepted(at.send("GET", "/.well-known/openid-configuration"))["jwks_uri"])
    fact = Fact("ID token", is_valid, user)
    world.give(fact, at, world.write(Store.GRANTS, at))  # that list is beside the grants


@part.act(weight=3)
def rotate_provider_key(world: World) -> None:
    """The operator takes the next step on all nodes: adds a key to `jwks`, or removes the former."""
    need(world.can_reload)
    keys = world.settings["oidcProvider"]["jwks"]
    keys.append({"privateKey": new_signing_key(world)}) if len(keys) == 1 else keys.pop(0)
    world.notes["rotated provider key"] = True
    world.reload_all()


@part.act(most=2)
def withdraw_provider_keys(world: World, via: Node) -> None:
    """The keys of `jwks` have leaked. The operator replaces them on all nodes, and revokes everybody at {via}."""
    need(world.is_whole and world.can_reload)
    world.settings["oidcProvider"]["jwks"] = [{"privateKey": new_signing_key(world)}]
    world.reload_all()
    world.model.sweep(of("ID token"), revoke(world, via, "", "--everybody"))
