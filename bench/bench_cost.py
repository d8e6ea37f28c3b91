"""Cost: instructions, allocations and system calls for each kind of request

Valgrind counts instructions, allocations and system calls while one connection makes the requests, one after the other.
The nodes are those of the journey Protect, of plain `kith init` with a managed key under a strict budget, of the
journey Models with a personal key, and of the benchmark `mcp`. All but the last write the access log. NGINX proxies the
same bytes and parses no body. The kernel's instructions are not counted. The number of system calls depends on whether
a peer's bytes have arrived by the time of a read, so it needs a quiet machine. The other two counts do not.

Only the threads that serve the requests or run guardrails are counted. The cluster's loop and the writers of usage and
of the log work by the clock, so their share would depend on Valgrind's speed. The rows of CPU include them.
A single connection also shares no system calls with others, as those of a busy node do.

Details:

The row of the stored tool call counts all threads, with the history and without it. Fifty users call in turn, each
time another tool at the other of two servers. Valgrind makes a node so slow that a write of the history has tens of
calls, and not the thousands of a node at its limit. So this figure rises on a busy machine.

Figures are medians of three rounds. Release 0.4.0 is counted too if `KITH_0_4_0_TUNED_BIN` names its
`build/tuned/kith`. It runs at level 0.4, with the long form of the same file, and has no journeys Models and Tools.
Valgrind hides the processor's SHA instructions, so each SHA-256 counts for more than it costs.
Valgrind comes from conda-forge, which needs `micromamba`.
"""

import contextlib
import copy
import dataclasses
import http.client
import itertools
import json
import os
import pathlib
import re
import socket
import statistics
import time
from collections.abc import Iterator
from typing import Any

import bench_mcp
import llm_saturated
from callgrind import Callgrind
from harness import journey_files, mcp
from harness.mcp_server import text_result
from harness.mock_provider import MockProvider, Realm
from harness.model_gateway import PATHS
from harness.process import Failure, Process, Run, wait_until
from harness.web_servers import nginx

UNITS = ("instructions", "allocations", "system_calls")
RELEASE = "0.4.0"
GOALS = {  # of the peer's instructions
    RELEASE: {"proxied_request": 0.75, "model_call": 0.8},
    "NGINX": {"proxied_request": 1.58, "tool_call": 3},
}
TITLES = {
    f"{scene}_{unit}": f"{title}: {unit.replace('_', ' ')}"
    for unit in UNITS
    for scene, title in (
        ("proxied_request", "Proxied request"),
        ("model_call", "Model call"),
        ("personal_call", "Model call with a personal key"),
        ("translated_turn", "Translated agent turn"),
        ("guarded_turn", "Guarded agent turn"),
        ("tool_call", "Tool call"),
    )
} | {"stored_call_instructions": "Tool call that the history stores: instructions of all threads"}
STORED_CALL_GOAL = 1.15  # of a call without the history
USER_COUNT = 50
TOOLS = [name for number in range(8) for name in ("rego_list", f"rules_tool{number}")]
SERVING = re.compile("Http1Connection|Guardrail6filter|signs_in|4Scan3run")  # parts of mangled names
CLAIMS = {"email": "alice@example.test", "email_verified": True, "name": "Alice Adams", "groups": ["staff", "ops"]}
IDENTITY_HEADERS = {
    "Remote-User": "email",
    "Remote-Name": "name",
    "Remote-Email": "email",
    "Remote-Groups": "groups",
    "X-Forwarded-User": "email",
    "X-Forwarded-Email": "email",
    "X-Forwarded-Groups": "groups",
    "X-Forwarded-Preferred-Username": "email",
}
Counts = dict[str, list[float]]  # by scene, in the order of UNITS


@dataclasses.dataclass
class Scene:
    name: str
    server: Process
    port: int
    origin: int  # the port behind the server
    path: str
    headers: dict[str, str]
    body: str | None
    expected: bytes  # in each response, since a refused tool call has the status 200 too

    def load(self, connection: http.client.HTTPConnection, count: int) -> None:
        # In one piece, or the number of reads would depend on who runs first.
        fields = {"Host": "localhost", **self.headers}
        if self.body:
            fields["Content-Length"] = str(len(self.body))
        head = "".join(f"{name}: {value}\r\n" for name, value in fields.items())
        request = f"{'POST' if self.body else 'GET'} {self.path} HTTP/1.1\r\n{head}\r\n{self.body or ''}".encode()
        for _ in range(count):
            connection.sock.sendall(request)
            response = http.client.HTTPResponse(connection.sock)
            response.begin()
            text = response.read()
            if response.status != 200 or self.expected not in text:
                raise Failure(f"{self.name}: {response.status} {text[:300]!r}")


def start_origin(bench: Any, site: str, **texts: str) -> int:
    port: int = bench.run.ports.next()
    bench_mcp.start_nginx(bench, f"origin-{port}", site.format(port=port, **texts), bench_mcp.LOAD_CORE)
    return port


def protect_in_long_form(bench: Any, realm: Realm, upstream: str) -> journey_files.JourneyNode:
    node = journey_files.JourneyNode(bench.run, bench.program("kith"), "protect")
    app = {
        "name": journey_files.APP_HOST,
        "type": "proxy",
        "routePatterns": [journey_files.APP_HOST],
        "upstream": upstream,
        "headers": [{"name": name, "value": f"{{{{ oidc.{claim} }}}}"} for name, claim in IDENTITY_HEADERS.items()],
        "policies": [{"location": "/", "authentication": {"idps": ["oidc"]}, "authorization": {"allowAll": True}}],
    }
    config = {
        "compatibility": "0.4",
        "http": {"address": f"127.0.0.1:{node.http_port}"},
        "session": {"cookie": {"disableSecure": True}},
        "connectors": [realm.connector("oidc", node.app_origin)],
        "apps": [app],
    }
    node.folder.mkdir()
    node.config_file.write_text(json.dumps(config))
    return node


def proxy_scenes(bench: Any, who: str) -> Iterator[Scene]:
    origin = start_origin(bench, llm_saturated.PROVIDER, body="x" * 1024)
    with contextlib.closing(MockProvider(bench.run.ports.next())) as idp:
        realm, upstream = idp.realm("corp"), f"http://127.0.0.1:{origin}"
        realm.claims = CLAIMS
        if who == RELEASE:
            node = protect_in_long_form(bench, realm, upstream)
        else:
            node = journey_files.protect(bench.run, bench.program("kith"), realm.url, upstream)
        headers = node.start().sign_in("/page")
        yield Scene("proxied_request", node.process, node.http_port, origin, "/page", headers, None, b"x" * 1024)
        node.process.kill()


def model_scenes(bench: Any) -> Iterator[Scene]:
    """The release's `kith init` writes the same file, with its own level."""
    origin = start_origin(bench, llm_saturated.PROVIDER, body=json.dumps(llm_saturated.COMPLETION))
    node = journey_files.models(bench.run, bench.program("kith")).start()
    provider = {"type": "openai", "api_key": "none", "dialects": ["chat"], "models": [llm_saturated.MODEL]}
    node.api.call("PUT", "/providers/openai", {**provider, "base_url": f"http://127.0.0.1:{origin}/v1"})
    node.api.call("PUT", "/budgets/monthly", {"amount": 10**8})
    node.api.call("PUT", "/guardrails/pii", {"type": "pii_redact", "user_path": "/guarded", "config": {}})
    for name, user_path, dialect, turns in (
        ("model_call", "/plain", "chat", 0),
        ("translated_turn", "/agent", "messages", llm_saturated.TURNS),
        ("guarded_turn", "/guarded", "messages", llm_saturated.TURNS),
    ):
        key = {"name": name, "user_path": user_path, "rate_limits": {"requests_per_minute": 10**8}}
        headers = {"Authorization": f"Bearer {node.api.call('POST', '/auth-keys', key)['value']}"}
        body = llm_saturated.conversation(turns)
        yield Scene(name, node.process, node.http_port, origin, PATHS[dialect], headers, body, b"lorem")
    node.process.kill()


def personal_scenes(bench: Any) -> Iterator[Scene]:
    origin = start_origin(bench, llm_saturated.PROVIDER, body=json.dumps(llm_saturated.COMPLETION))
    provider = f"openai,http://127.0.0.1:{origin}/v1"
    node = journey_files.models(bench.run, bench.program("kith"), "personal", provider).start()
    headers = {"Authorization": f"Bearer {node.invite().personal_key()}"}
    body = llm_saturated.conversation(0)
    yield Scene("personal_call", node.process, node.http_port, origin, PATHS["chat"], headers, body, b"lorem")
    node.process.kill()


def start_tool_origin(bench: Any) -> int:
    about, result = map(bench_mcp.response_text, (bench_mcp.ABOUT, text_result("x" * 1024)))
    return start_origin(bench, bench_mcp.ORIGIN, about=about, result=result)


def agent_token(realm: Realm, user: str) -> str:
    return realm.token(sub=user, aud=mcp.AUDIENCE, scope="openid ledger:read", role="clerk", client_id="agent")


def tool_scenes(bench: Any) -> Iterator[Scene]:
    origin = start_tool_origin(bench)
    with contextlib.closing(MockProvider(bench.run.ports.next())) as idp:
        realm = idp.realm("corp")
        node = bench_mcp.make_relay(bench, realm, f"http://127.0.0.1:{origin}/mcp").start()
        client = mcp.Client([node], agent_token(realm, realm.user)).initialize()
        headers, body = client.call_to_repeat("rego_list", bench_mcp.ARGUMENTS)
        yield Scene("tool_call", node.process, node.http_port, origin, "/mcp", headers, body, b"x" * 1024)
        node.process.kill()


@contextlib.contextmanager
def calls_of_many_users(bench: Any, has_history: bool) -> Iterator[list[Scene]]:
    """No call has the user, the server or the tool of the one before it."""
    origin = start_tool_origin(bench)
    with contextlib.closing(MockProvider(bench.run.ports.next())) as idp:
        realm, policies = idp.realm("corp"), [{**policy, "tools": ["tool*"]} for policy in bench_mcp.POLICIES]
        node = bench_mcp.make_relay(bench, realm, f"http://127.0.0.1:{origin}/mcp", policies)
        node.add({"history": {"enabled": has_history}}).start()
        users = [f"user-{number}" for number in range(USER_COUNT)]
        clients = {user: mcp.Client([node], agent_token(realm, user)).initialize() for user in users}
        calls = []
        for user, tool in zip(users * 8, itertools.cycle(TOOLS)):
            headers, body = clients[user].call_to_repeat(tool, {**bench_mcp.ARGUMENTS, "owner": user})
            calls.append(Scene("stored_call", node.process, node.http_port, origin, "/mcp", headers, body, b"x" * 1024))
        yield calls
        node.process.kill()


def count_all_threads(bench: Any, has_history: bool) -> float:
    """Returns the instructions for each of the calls of many users."""
    with Run() as run:
        counter, staged = Callgrind(run), copy.copy(bench)
        staged.run, staged.programs = run, counter.wrap(bench.program("kith"))
        with (
            calls_of_many_users(staged, has_history) as calls,
            contextlib.closing(http.client.HTTPConnection("127.0.0.1", calls[0].port, timeout=120)) as connection,
        ):
            connection.connect()
            turn = calls * (1 if bench.small else 3)

            def load() -> None:
                for call in turn:
                    call.load(connection, 1)
                time.sleep(0.5)  # for the history's last write

            load()  # begins the sessions at the server, and exchanges the tokens
            _translating, *rounds = (counter.work_during(calls[0].server, load) for _ in range(4))
    counts = [sum(work.instructions for work in threads) / len(turn) for threads in rounds]
    bench.say(f"stored_call, {'with' if has_history else 'without'} the history: {[round(one) for one in counts]}")
    return float(statistics.median(counts))


def through_nginx(counter: Callgrind, scene: Scene) -> Scene:
    port = counter.run.ports.next()
    site = bench_mcp.KEEP + llm_saturated.ROOM_FOR_BODIES + bench_mcp.PEER.format(origin=scene.origin, port=port)
    command = [*counter.command, *nginx(counter.run, f"nginx-{port}", site, log="crit"), "-g", "master_process off;"]
    server = counter.run.process(f"nginx-{port}", command).start()

    def listens() -> bool:
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", port)) == 0

    wait_until(listens, 120, server.tail)
    return dataclasses.replace(scene, server=server, port=port)


def count_scene(bench: Any, counter: Callgrind, who: str, scene: Scene) -> list[float]:
    requests = (50 if len(scene.body or "") > 100_000 else 500) // (2 if bench.small else 1)
    rounds = []
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", scene.port, timeout=120)) as connection:
        connection.connect()
        counter.work_during(scene.server, lambda: scene.load(connection, 20))  # Valgrind translates the code
        for _ in range(3):
            threads = counter.work_during(scene.server, lambda: scene.load(connection, requests))
            serving = [work for work in threads if who == "NGINX" or any(map(SERVING.search, work.functions))]
            if not serving:
                raise Failure(f"no thread of {who} was seen to serve {scene.name}; the program needs its symbols")
            rounds.append([sum(getattr(work, unit) for work in serving) / requests for unit in UNITS])
    spreads = [f"{(max(values) - min(values)) / (max(values) or 1):.1%}" for values in zip(*rounds)]
    bench.say(f"{scene.name}, {who}: the rounds differ by {', '.join(spreads)} ({', '.join(UNITS)})")
    return [float(statistics.median(values)) for values in zip(*rounds)]


def count_program(bench: Any, who: str, kith: pathlib.Path, of_nginx: Counts | None = None) -> Counts:
    """of_nginx gets NGINX's counts for the same requests."""
    counts: Counts = {}
    with Run() as run:
        counter, staged = Callgrind(run), copy.copy(bench)
        staged.run, staged.programs = run, counter.wrap(kith)
        journeys = () if who == RELEASE else (personal_scenes(staged), tool_scenes(staged))
        for scene in itertools.chain(proxy_scenes(staged, who), model_scenes(staged), *journeys):
            counts[scene.name] = count_scene(bench, counter, who, scene)
            if of_nginx is not None:
                proxied = through_nginx(counter, scene)
                of_nginx[scene.name] = count_scene(bench, counter, "NGINX", proxied)
                proxied.server.kill()
    return counts


def measure(bench: Any) -> list[dict[str, Any]]:
    peers: dict[str, Counts] = {"NGINX": {}}
    ours = count_program(bench, "Kith", bench.program("kith"), peers["NGINX"])
    if released := os.environ.get("KITH_0_4_0_TUNED_BIN"):
        peers[RELEASE] = count_program(bench, RELEASE, pathlib.Path(released).resolve())
    else:
        bench.say(f"without release {RELEASE}, since KITH_0_4_0_TUNED_BIN is not set")
    rows = []
    for column, unit in enumerate(UNITS):
        for name, counts in ours.items():
            for peer, theirs in peers.items():
                if name not in theirs:
                    continue
                goal = GOALS[peer].get(name) if unit == "instructions" else None
                figures = counts[column], peer, theirs[name][column]
                rows.append(bench_mcp.row(f"{name}_{unit}", "a request", *figures, goal=goal))
    stored = count_all_threads(bench, True), "no history", count_all_threads(bench, False)
    return [*rows, bench_mcp.row("stored_call_instructions", "a request", *stored, goal=STORED_CALL_GOAL)]
