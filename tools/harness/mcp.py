"""A client of the MCP gateway that shows every byte, and parts of the gateway's configuration."""

import http.client
import itertools
import json
from typing import Any, Optional, Sequence

from .cluster import Node
from .journey_files import JourneyNode
from .mcp_server import LEGACY, META, MODERN, Json

AUDIENCE = "https://gateway.example.test/mcp"


def provider_block(well_known: str, audience: str = AUDIENCE, **more: Any) -> Json:
    server = {"wellKnownEndpoint": well_known, "tokenValidation": {"expectedAudiences": [audience]}}
    return {"transports": {"sse": {"enabled": True}}, "authorization": {"oauth": {"servers": [server]}}, **more}


def proxy_app(
    name: str, url: str, inbound: Optional[Json] = None, outbound: Optional[Json] = None, **more: Any
) -> Json:
    authorization = {key: value for key, value in (("inbound", inbound), ("outbound", outbound)) if value}
    app = {"name": name, "type": "mcpProxy", "upstream": {"stream": {"url": url}}, **more}
    return {**app, "authorization": authorization} if authorization else app


class Reply:
    """A response, whose messages are read one by one, be it JSON or an event stream."""

    def __init__(self, connection: http.client.HTTPConnection):
        self.connection, self.response = connection, connection.getresponse()
        self.status, self.headers = self.response.status, self.response.headers
        self.is_stream = self.headers.get("Content-Type") == "text/event-stream"
        self.last_event_id = ""
        self.text = "" if self.is_stream else self.response.read().decode()
        self._whole = self.text
        if not self.is_stream:
            self.close()

    def event(self) -> Optional[dict[str, str]]:
        """The fields of the next event, with comments under "". None at the end."""
        fields: dict[str, str] = {}
        while line := self.response.readline().decode():
            if line == "\n":
                self.last_event_id = fields.get("id", self.last_event_id)
                return fields
            name, _, value = line.rstrip("\n").partition(":")
            fields[name] = fields.get(name, "") + value.removeprefix(" ")
        self.close()
        return None

    def next(self) -> Any:
        """The next message; None at the end."""
        if not self.is_stream:
            whole, self._whole = self._whole, ""
            return json.loads(whole) if whole else None
        while (event := self.event()) is not None:
            if event.get("data"):
                self.text = event["data"]
                return json.loads(self.text)
        return None

    def all(self) -> list[Json]:
        return list(iter(self.next, None))

    def last(self) -> Json:
        return self.all()[-1]

    def close(self) -> None:
        self.response.close()
        self.connection.close()


class Client:
    """Its requests go to the nodes in turn."""

    def __init__(self, nodes: Sequence[Node | JourneyNode], token: Optional[str], version: str = LEGACY):
        self.token, self.version, self.session = token, version, ""
        self.path = "/mcp"
        self.ids = itertools.count(1)
        self.at(*nodes)

    def at(self, *nodes: Node | JourneyNode) -> "Client":
        self._nodes = itertools.cycle(nodes)
        return self

    def start(self, method: str, body: Any = None, headers: Optional[Json] = None) -> http.client.HTTPConnection:
        """Sends a request. A header that is None is left out."""
        usual = {"Accept": "application/json, text/event-stream", "Content-Type": "application/json"}
        sent: Json = {**usual, "Authorization": self.token and f"Bearer {self.token}"}
        sent.update({"MCP-Protocol-Version": self.version, "Mcp-Session-Id": self.session or None, **(headers or {})})
        connection = http.client.HTTPConnection("%s:%d" % next(self._nodes).address, timeout=30)
        data = body if body is None or isinstance(body, (str, bytes)) else json.dumps(body)
        connection.request(method, self.path, data, {name: value for name, value in sent.items() if value is not None})
        return connection

    def http(self, method: str, body: Any = None, headers: Optional[Json] = None) -> Reply:
        return Reply(self.start(method, body, headers))

    def send(self, method: str, headers: Optional[Json] = None, **params: Any) -> Reply:
        self.last_id = next(self.ids)
        if self.version == MODERN:
            meta = {META + "protocolVersion": MODERN, META + "clientCapabilities": {}}
            params["_meta"] = {**meta, **params.get("_meta", {})}
            headers = {"Mcp-Method": method, "Mcp-Name": params.get("name", params.get("uri")), **(headers or {})}
        return self.http("POST", {"jsonrpc": "2.0", "id": self.last_id, "method": method, "params": params}, headers)

    def tell(self, **message: Any) -> int:
        """Posts a notification or a response, and returns the status."""
        return self.http("POST", {"jsonrpc": "2.0", **message}).status

    def initialize(self, **capabilities: Json) -> "Client":
        """Does nothing for a modern client."""
        if self.version != MODERN:
            info = {"name": "test", "version": "1"}
            reply = self.send("initialize", protocolVersion=self.version, capabilities=capabilities, clientInfo=info)
            self.server = result_of(reply)
            self.session = reply.headers.get("Mcp-Session-Id", "")
            self.tell(method="notifications/initialized")
        return self

    def result(self, method: str, **params: Any) -> Json:
        return result_of(self.send(method, **params))

    def call(self, tool: str, **arguments: Any) -> Json:
        return self.result("tools/call", name=tool, arguments=arguments)

    def text(self, tool: str, **arguments: Any) -> str:
        return str(self.call(tool, **arguments)["content"][0]["text"])

    def call_to_repeat(self, tool: str, arguments: Json) -> tuple[dict[str, str], str]:
        """The headers and the body of a call, for a load generator."""
        params: Json = {"name": tool, "arguments": arguments}
        headers = {"Content-Type": "application/json", "Accept": "application/json, text/event-stream"}
        headers.update({"Authorization": f"Bearer {self.token}", "MCP-Protocol-Version": self.version})
        if self.version == MODERN:
            params["_meta"] = {META + "protocolVersion": MODERN, META + "clientCapabilities": {}}
            headers.update({"Mcp-Method": "tools/call", "Mcp-Name": tool})
        else:
            headers["Mcp-Session-Id"] = self.session
        return headers, json.dumps({"jsonrpc": "2.0", "id": 1, "method": "tools/call", "params": params})

    def tools(self) -> list[str]:
        return [tool["name"] for tool in self.result("tools/list")["tools"]]


def result_of(reply: Reply) -> Json:
    messages = reply.all()
    if reply.status != 200 or not messages or "result" not in messages[-1]:
        raise AssertionError(f"{reply.status}: {messages}")
    return dict(messages[-1]["result"])
