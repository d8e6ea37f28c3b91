"""A server on loopback whose answers one function gives."""

import json
from typing import Any, Callable

from .model_provider import ModelProvider, Seen, _Handler

Respond = Callable[[Seen], tuple[int, Any]]


class _FunctionHandler(_Handler):
    def serve(self) -> None:
        owner: Any = self.server.owner
        self.provider = owner
        headers = {name.lower(): value for name, value in self.headers.items()}
        self.seen = Seen(self.command, self.path, headers, self.read_body())
        owner.requests.append(self.seen)
        status, body = owner.respond(self.seen)
        self.send_body(status, (body if isinstance(body, str) else json.dumps(body)).encode(), owner.headers)

    do_GET = do_POST = do_PUT = do_DELETE = serve


class JsonServer(ModelProvider):
    """`respond` gives the status and the body, of which a string is sent as it is."""

    def __init__(self, port: int, respond: Respond = lambda seen: (200, {})) -> None:
        self.respond = respond
        self.headers: dict[str, str] = {}
        super().__init__(port)
        self._server.RequestHandlerClass = _FunctionHandler
