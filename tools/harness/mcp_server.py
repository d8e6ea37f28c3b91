"""An MCP server on loopback that speaks the legacy era, the modern one or both, and tells what reached it."""

import dataclasses
import email.message
import http.server
import json
import queue
import secrets
import select
import socket
import threading
from typing import Any, Callable, Optional

Json = dict[str, Any]

MODERN = "2026-07-28"
LEGACY = "2025-11-25"
META = "io.modelcontextprotocol/"
LISTS = {
    "tools/list": "tools",
    "prompts/list": "prompts",
    "resources/list": "resources",
    "resources/templates/list": "resourceTemplates",
}


class RpcError(Exception):
    def __init__(self, code: int, message: str, status: int = 200, data: Optional[Json] = None):
        self.status, self.error = status, {"code": code, "message": message, **({"data": data} if data else {})}


@dataclasses.dataclass
class Seen:
    http_method: str
    headers: email.message.Message
    text: str
    message: Json


def text_result(text: str) -> Json:
    return {"content": [{"type": "text", "text": text}]}


class Call(http.server.BaseHTTPRequestHandler):
    """One HTTP request. Tools get it, to read `params` and to talk to the client."""

    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    server: "McpServer"

    def log_message(self, *_: Any) -> None:
        pass

    def note(self) -> None:
        text = self.rfile.read(int(self.headers.get("Content-Length", 0))).decode()
        self.message: Json = json.loads(text or "{}")
        self.params: Json = self.message.get("params", {})
        self.arguments: Json = self.params.get("arguments", {})
        self.session = self.headers.get("Mcp-Session-Id", "")
        self.is_modern = self.headers.get("MCP-Protocol-Version") == MODERN
        self.is_streaming = False
        self.server.requests.append(Seen(self.command, self.headers, text, self.message))

    def respond(self, status: int, body: Optional[Json] = None) -> None:
        data = json.dumps(body).encode() if body else b""
        self.start(status, {"Content-Type": "application/json", "Content-Length": str(len(data))})
        self.wfile.write(data)

    def start(self, status: int, headers: dict[str, str]) -> None:
        self.send_response(status)
        for name, value in {**headers, **({"Mcp-Session-Id": self.session} if self.session else {})}.items():
            self.send_header(name, value)
        self.end_headers()

    def write(self, text: str, content_type: str = "text/event-stream") -> None:
        """A piece of the stream. The empty text ends it."""
        if not self.is_streaming:
            self.start(200, {"Content-Type": content_type, "Transfer-Encoding": "chunked"})
            self.is_streaming = True
        self.wfile.write(b"%x\r\n%s\r\n" % (len(text.encode()), text.encode()))

    def send(self, message: Json) -> None:
        self.write(f"event: message\r\ndata: {json.dumps({'jsonrpc': '2.0', **message})}\r\n\r\n")

    def notify(self, method: str, **params: Any) -> None:
        self.send({"method": f"notifications/{method}", "params": params})

    def ask(self, method: str, **params: Any) -> Json:
        """The client's response. Every request has the id 0, as the first of each real server has."""
        answers = self.server.answers[self.session] = queue.Queue[Json]()
        self.send({"id": 0, "method": method, "params": params})
        return answers.get(timeout=20)

    def is_gone(self, timeout: float) -> bool:
        return bool(select.select([self.connection], [], [], timeout)[0])

    def hold(self, meta: Json) -> None:
        """Sends what is broadcast, until the other side leaves."""
        waiting = queue.Queue[Json]()
        self.server.streams.append(waiting)
        try:
            if meta:
                self.notify("subscriptions/acknowledged", notifications=self.params["notifications"], _meta=meta)
            else:
                self.write(": open\n\n")
            while not self.is_gone(0.02):
                while not waiting.empty():
                    message = waiting.get()
                    self.send({**message, "params": {**message["params"], **({"_meta": meta} if meta else {})}})
        finally:
            self.server.streams.remove(waiting)
            self.close_connection = True

    def do_GET(self) -> None:
        self.note()
        if self.session not in self.server.sessions:
            return self.respond(404, {"jsonrpc": "2.0", "id": None, "error": {"code": -32001, "message": "No session"}})
        if replay := self.server.replays.get(self.headers.get("Last-Event-ID", "")):
            self.send(replay)
            return self.write("")
        self.hold({})

    def do_DELETE(self) -> None:
        self.note()
        self.server.sessions.discard(self.session)
        self.respond(200)

    def do_POST(self) -> None:
        self.note()
        response: Json = {"jsonrpc": "2.0", "id": self.message.get("id")}
        status = 200
        try:
            self.admit()
            if "method" not in self.message:
                self.server.answers[self.session].put(self.message)
            if "method" not in self.message or "id" not in self.message:
                return self.respond(202)
            if self.message["method"] == "subscriptions/listen":
                return self.hold({META + "subscriptionId": self.message["id"]})
            result = self.server.serve(self)
            if result is None:
                return self.write("")
            response["result"] = {"resultType": "complete", **result} if self.is_modern else result
        except RpcError as problem:
            status, response["error"] = problem.status, problem.error
        if not self.is_streaming and (status != 200 or not self.server.prefers_streams):
            return self.respond(status, response)
        self.send(response)
        self.write("")

    def admit(self) -> None:
        self.server.guard(self)
        if self.headers.get("Origin", "").startswith("http://evil"):
            raise RpcError(-32000, "Foreign origin", 403)
        if (MODERN if self.is_modern else LEGACY) not in self.server.eras:
            raise RpcError(-32000, "Unsupported protocol version", 400)
        if self.is_modern:
            if META + "clientCapabilities" not in self.params.get("_meta", {}):
                raise RpcError(-32602, "No _meta", 400)
            name = self.params.get("name", self.params.get("uri", self.headers["Mcp-Name"]))
            if (self.headers["Mcp-Method"], self.headers["Mcp-Name"]) != (self.message["method"], name):
                raise RpcError(-32020, "Header mismatch", 400)
        elif self.message.get("method") == "initialize":
            self.session = secrets.token_hex(8)
            self.server.sessions.add(self.session)
        elif self.session not in self.server.sessions:
            raise RpcError(-32001, "Session not found", 404 if self.session else 400)


Handler = Callable[[Call], Optional[Json]]


class McpServer(http.server.ThreadingHTTPServer):
    """A handler returns a result, or None to end its stream without one."""

    daemon_threads = True
    request_queue_size = 128

    def __init__(self, port: int, eras: tuple[str, ...] = (LEGACY, MODERN), prefers_streams: bool = False):
        super().__init__(("127.0.0.1", port), Call)
        self.url = f"http://127.0.0.1:{port}/mcp"
        self.eras, self.prefers_streams, self.page_size = eras, prefers_streams, 1000
        self.lists: dict[str, list[Json]] = {name: [] for name in LISTS.values()}
        self.handlers: dict[tuple[str, str], Handler] = {}  # by method, and name or URI; "" is any
        self.guard: Callable[[Call], None] = lambda _: None
        self.requests: list[Seen] = []
        self.sessions: set[str] = set()
        self.streams: list[queue.Queue[Json]] = []
        self.answers: dict[str, queue.Queue[Json]] = {}
        self.replays: dict[str, Json] = {}  # by Last-Event-ID
        self._connections: list[socket.socket] = []
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def tool(self, name: str, handler: Handler, **schema: Any) -> None:
        self.lists["tools"].append({"name": name, "description": name, "inputSchema": {"type": "object", **schema}})
        self.handlers["tools/call", name] = handler

    def prompt(self, name: str, handler: Handler) -> None:
        self.lists["prompts"].append({"name": name, "description": name})
        self.handlers["prompts/get", name] = handler

    def resource(self, uri: str, **content: str) -> None:
        self.lists["resources"].append({"uri": uri, "name": uri, "description": uri})
        self.handlers["resources/read", uri] = lambda _: {"contents": [{"uri": uri, **content}]}

    def broadcast(self, method: str, **params: Any) -> None:
        for stream in list(self.streams):
            stream.put({"method": f"notifications/{method}", "params": params})

    def seen(self, method: str) -> list[Seen]:
        return [one for one in self.requests if method in (one.message.get("method"), one.http_method)]

    def serve(self, call: Call) -> Optional[Json]:
        method, params = call.message["method"], call.params
        changes = {"listChanged": True}
        offered = {"tools": changes, "prompts": changes, "resources": {**changes, "subscribe": True}}
        about: Json = {"capabilities": {**offered, "logging": {}, "completions": {}}}
        info = {"name": "fixture", "version": "1"}
        cache = {"ttlMs": 5000, "cacheScope": "public"} if call.is_modern else {}
        if method == "server/discover" and call.is_modern:
            return {**about, **cache, "supportedVersions": [MODERN], "_meta": {META + "serverInfo": info}}
        if method == "initialize" and not call.is_modern:
            return {**about, "protocolVersion": params["protocolVersion"], "serverInfo": info}
        if method in LISTS:
            first = int(params.get("cursor", 0))
            end, items = first + self.page_size, self.lists[LISTS[method]]
            return {LISTS[method]: items[first:end], **cache, **({"nextCursor": str(end)} if items[end:] else {})}
        name = params.get("name", params.get("uri", ""))
        if handler := self.handlers.get((method, name), self.handlers.get((method, ""))):
            result = handler(call)
            return {**cache, **result} if method == "resources/read" and result else result
        if (
            method in ("ping", "logging/setLevel", "resources/subscribe", "resources/unsubscribe")
            and not call.is_modern
        ):
            return {}
        if method in ("tools/call", "prompts/get", "resources/read"):
            raise RpcError(-32602, f"Unknown: {name}", data={"uri": name})
        raise RpcError(-32601, "Method not found", 404 if call.is_modern else 200)

    def get_request(self) -> tuple[socket.socket, Any]:
        connection, address = super().get_request()
        self._connections.append(connection)
        return connection, address

    def handle_error(self, *_: Any) -> None:
        pass  # the other side went away

    def close(self) -> None:
        self.shutdown()
        self.server_close()
        for connection in self._connections:
            if connection.fileno() >= 0:
                try:
                    connection.shutdown(socket.SHUT_RDWR)
                except OSError:
                    pass  # it has ended meanwhile
