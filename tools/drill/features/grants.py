"""Refresh tokens of Kith's own OpenID provider."""

import urllib.parse
from typing import Any, Optional

from ..model import Fact, Store, of
from ..node import ORIGIN, Json, Node, accepted
from ..parts import Part, Refused, need
from ..world import World
from .logins import logged_in

part = Part(needs=["logins"])
BACK = "https://client.example.test/back"  # never fetched


@part.hook
def prepare(world: World) -> None:
    world.settings["oidcProvider"] = {"discovery": {"issuer": ORIGIN}}
    client: Json = {"name": "client", "type": "oidc", "clientID": "client", "credentials": {"secrets": ["<app-key>"]}}
    flows: Json = {"redirectURLs": [BACK], "grantTypes": ["authorization_code", "refresh_token"]}
    tokens: Json = {"refreshToken": {"allowOfflineAccess": True}, "idToken": {"signingAlgorithm": "ES256"}}
    world.settings["apps"].append({**client, **flows, **tokens, "authentication": {"idps": ["corp"]}})


def _post(node: Node, endpoint: str, **form: str) -> Any:
    body = urllib.parse.urlencode({"client_id": "client", "client_secret": node.secrets["app-key"], **form})
    return accepted(node.send("POST", f"/oauth2/{endpoint}", body, Content_Type="application/x-www-form-urlencoded"))


def _give(world: World, user: str, at: Node, token: str) -> None:
    def is_active(node: Node) -> Optional[bool]:
        return bool(_post(node, "introspect", token=token)["active"])

    world.give(Fact("grant", is_active, user, token), at, world.write(Store.GRANTS, at))


def code_of(world: World, user: str, at: Node, client: str = "client") -> str:
    cookie = logged_in(world, user, at)
    query = {"client_id": client, "response_type": "code", "redirect_uri": BACK, "scope": "openid offline_access"}
    endpoint = accepted(at.send("GET", "/.well-known/openid-configuration"))["authorization_endpoint"]
    response = at.send("GET", f"{endpoint}?{urllib.parse.urlencode(query)}", Cookie=cookie, Accept="text/html")
    code = dict(urllib.parse.parse_qsl(response.header("Location", "").partition("?")[2])).get("code")
    if not code:
        raise Refused(f"no code: {response.status} {response.header('Location', '')}")
    return code


def tokens_of(world: World, user: str, at: Node) -> Any:
    return _post(at, "token", grant_type="authorization_code", code=code_of(world, user, at), redirect_uri=BACK)


@part.act(weight=2)
def authorize(world: World, user: str, at: Node) -> None:
    """{user} gives a client offline access at {at}."""
    _give(world, user, at, tokens_of(world, user, at)["refresh_token"])


@part.act(weight=0.5)
def refresh(world: World, user: str, at: Node) -> None:
    """The client refreshes {user}'s token at {at}."""
    grant = world.held(of("grant", user=user), at)
    need(not grant.doubted)
    token = _post(at, "token", grant_type="refresh_token", refresh_token=grant.data)["refresh_token"]
    world.model.facts.remove(grant)
    _give(world, user, at, token)


@part.act(weight=0.5)
def revoke_token(world: World, user: str, at: Node) -> None:
    """The client revokes {user}'s token at {at}."""
    grant = world.held(of("grant", user=user), at)
    need(grant.probe(at))
    _post(at, "revoke", token=grant.data)
    grant.taken.append(world.write(Store.GRANTS, at))
