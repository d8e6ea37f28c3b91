"""A mock of model providers that keeps its own bill, and goes on billing where the real ones do.

Below /stops, as at OpenAI and Anthropic, a stream's bill ends shortly after its connection. Any other call, and each
call below /bills, is billed whole whether or not anybody reads it. A request names its script in its prompt.

  provider = BillingProvider(run.ports.next())
  config["providers"] = {"claude": provider.config("anthropic"), "groq": provider.config("groq", stops=False)}
  script = provider.script(account, tokens=3000, hidden=1000)     # send str(script) as the prompt
  account.bill, script.limit, script.is_cut
"""

import dataclasses
import http.server
import json
import re
import select
import threading
import time
from typing import Any

from . import model_replies
from .model_checks import Json
from .model_replies import Answer, Event

INPUT_PRICE, OUTPUT_PRICE, SEARCH_FEE = 3e-6, 15e-6, 0.01  # dollars
CACHED_PRICE = 3e-7
PRICING = {"input_per_mtok": 3, "output_per_mtok": 15}
MOST_TOKENS_A_SECOND, CLOSING_SECONDS = 200, 1.5  # within what docs/reference/llm-limits.md states
LONGEST_ANSWER, SEARCH_RESULT_TOKENS = 128_000, 20_000
TOKENS_A_CHUNK = 20


@dataclasses.dataclass
class Account:
    costs: list[float] = dataclasses.field(default_factory=list)

    @property
    def bill(self) -> float:
        return sum(self.costs)


@dataclasses.dataclass
class PromptCache:
    """Of one conversation. A request finds the input of the one before it, however that has ended."""

    tokens: int = 0


@dataclasses.dataclass
class Script:
    """What the model does for one request, as far as the request's limits let it."""

    number: int
    account: Account
    tokens: int = 100  # of output
    hidden: int = 0  # of those, reasoning that comes first and that no event shows
    rate: float = MOST_TOKENS_A_SECOND  # of a stream below /stops
    seconds: float = 0  # that any other call takes
    file_tokens: int = 0
    searches: int = 0
    go_on: threading.Event | None = None  # the answer's end waits for it
    cache: PromptCache | None = None
    breaks: bool = False  # the stream ends after its tokens, without the counts and the last events

    has_arrived: bool = False
    has_ended: bool = False
    limit: int | None = None  # that the request stated
    is_cut: bool = False  # by that limit
    was_closed: bool = False  # before the end

    def __str__(self) -> str:
        return f"#script{self.number}#"


class BillingProvider(http.server.ThreadingHTTPServer):
    daemon_threads = True
    request_queue_size = 1024

    def __init__(self, port: int) -> None:
        super().__init__(("127.0.0.1", port), _Handler)
        self.scripts: list[Script] = []
        self._lock = threading.Lock()
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def config(self, provider_type: str, stops: bool = True, **more: Any) -> Json:
        url = f"http://127.0.0.1:{self.server_port}/{'stops' if stops else 'bills'}/v1"
        return {"type": provider_type, "api_key": "key-of-the-billing-mock", "base_url": url, **more}

    def script(self, account: Account, **fields: Any) -> Script:
        with self._lock:
            self.scripts.append(Script(len(self.scripts), account, **fields))
            return self.scripts[-1]

    def is_idle(self, account: Account) -> bool:
        return all(one.has_ended for one in self.scripts if one.account is account and one.has_arrived)

    def close(self) -> None:
        self.shutdown()
        self.server_close()


def _frame(event: Event) -> bytes:
    name = f"event: {event['type']}\n" if isinstance(event, dict) and "type" in event else ""
    return f"{name}data: {event if isinstance(event, str) else json.dumps(event)}\n\n".encode()


class _Handler(http.server.BaseHTTPRequestHandler):
    """Each response ends with its connection."""

    disable_nagle_algorithm = True
    server: BillingProvider

    def log_message(self, *_: Any) -> None:
        pass

    def do_GET(self) -> None:
        self.send_json({"data": []})

    def do_POST(self) -> None:
        raw = self.rfile.read(int(self.headers["Content-Length"]))
        self.script = self.server.scripts[int(re.findall(rb"#script(\d+)#", raw)[-1])]
        self.begun, body = time.monotonic(), json.loads(raw)
        self.script.limit = body.get("max_tokens") or body.get("max_completion_tokens") or body.get("max_output_tokens")
        self.script.has_arrived = True  # last, since a test that sees it reads the limit
        try:
            self.serve(body, len(json.dumps(body.get("messages") or body["input"])) // 4)
        finally:
            self.script.has_ended = True

    def serve(self, body: Json, text_tokens: int) -> None:
        script = self.script
        dialect = self.path.partition("?")[0].rpartition("/")[2].replace("completions", "chat")
        written = min(script.tokens, script.limit or LONGEST_ANSWER)
        script.is_cut = written < script.tokens
        searches = min(script.searches, body["tools"][0].get("max_uses", 1000)) if script.searches else 0
        read = text_tokens * (1 + searches) + script.file_tokens + searches * SEARCH_RESULT_TOKENS
        cached = 0
        if script.cache:
            cached, script.cache.tokens = min(script.cache.tokens, text_tokens), text_tokens
        hidden = min(script.hidden, written)
        text = ("x" * (4 * TOKENS_A_CHUNK - 1) + " ") * ((written - hidden) // TOKENS_A_CHUNK) or "."
        answer = Answer(text=text, cut_by_limit=script.is_cut, input_tokens=read, output_tokens=written)
        answer.cache_read_tokens = cached
        response = getattr(model_replies, dialect)(answer, body["model"], script.number)
        if searches:
            response["usage"]["server_tool_use"] = {"web_search_requests": searches}
        stops = self.path.startswith("/stops") and body.get("stream")
        seconds = written / script.rate if stops else script.seconds
        try:
            if not body.get("stream"):
                self.wait_until_second(seconds, script.go_on)
                self.send_json(response)
            elif dialect == "chat":
                self.send_stream(list(model_replies.chat_events(answer, response, True)), seconds, hidden / written)
            else:
                self.send_stream(list(getattr(model_replies, f"{dialect}_events")(response)), seconds, hidden / written)
        except ConnectionError:
            script.was_closed = True
            if stops:
                written = min(written, int((time.monotonic() - self.begun + CLOSING_SECONDS) * script.rate))
        input_cost = (read - cached) * INPUT_PRICE + cached * CACHED_PRICE
        script.account.costs.append(input_cost + written * OUTPUT_PRICE + searches * SEARCH_FEE)

    def wait_until_second(self, second: float, event: threading.Event | None = None) -> None:
        while (rest := self.begun + second - time.monotonic()) > 0 or (event and not event.is_set()):
            if select.select([self.connection], [], [], rest if rest > 0 else 0.02)[0]:
                raise ConnectionError("the client has left")

    def send_head(self, content_type: str) -> None:
        self.send_response(200)
        self.send_header("Content-Type", content_type)
        self.end_headers()

    def send_json(self, value: Json) -> None:
        self.send_head("application/json")
        self.wfile.write(json.dumps(value).encode())

    def send_stream(self, events: list[Event], seconds: float, hidden_part: float) -> None:
        """The last three events have the counts and the end."""
        self.send_head("text/event-stream")
        self.wfile.write(_frame(events[0]))
        middle = events[1:-3]
        for number, event in enumerate(middle, 1):
            self.wait_until_second(seconds * (hidden_part + (1 - hidden_part) * number / len(middle)))
            self.wfile.write(_frame(event))
        self.wait_until_second(seconds, self.script.go_on)
        if not self.script.breaks:
            self.wfile.write(b"".join(map(_frame, events[-3:])))
