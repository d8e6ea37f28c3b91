"""Short forms for the policies of a test's configuration, and requests whose target is sent byte for byte."""
import http.client
from typing import Any, Optional

from .browser import Response
from .cluster import PASSWORD, password_hash


def public(location: str, **more: Any) -> dict:
    return {
        "location": location,
        "authentication": {"allowUnauthenticated": True},
        "authorization": {"allowAll": True},
        **more,
    }


def guarded(location: str, condition: Optional[dict] = None, **more: Any) -> dict:
    """For users of the connector "local": all of them, or those of whom the condition holds."""
    authorization: dict = {"rules": [{"and": [condition]}]} if condition else {"allowAll": True}
    return {"location": location, "authentication": {"idps": ["local"]}, "authorization": authorization, **more}


def local_connector(**claims_by_user: dict) -> dict:
    shared = password_hash(PASSWORD)
    users = [{"username": name, "passwordHash": shared, "claims": claims} for name, claims in claims_by_user.items()]
    return {"name": "local", "type": "local", "enabled": True, "users": users}


def send(address: tuple, method: str, target: str, headers: dict, source: Optional[str] = None) -> Response:
    """One request on a connection of its own, from the loopback address `source` if given."""
    host, port = address
    connection = http.client.HTTPConnection(host, port, timeout=30, source_address=(source, 0) if source else None)
    try:
        connection.request(method, target, headers=headers)
        answer = connection.getresponse()
        return Response(method, target, answer.status, answer.getheaders(), answer.read())
    finally:
        connection.close()
