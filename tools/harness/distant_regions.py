"""Two regions of three nodes in network namespaces, by default 80 ms apart, with an application and a model.

Sessions and users stay in their region. Events, keys and budgets cross. Until the block ends, the calling thread and
the threads and programs that it starts are on the host wan.CLIENT.
"""

import contextlib
import json
import pathlib
from typing import Any

from .admin import API, MASTER_KEY, quoted
from .browser import Browser, Response
from .cluster import PASSWORD, Cluster, Node, new_psk
from .model_provider import ModelProvider
from .process import Failure, Run, wait_until
from .regions import static_discovery
from .upstream import Upstream
from .wan import CLIENT, Wan

EUROPE, AMERICA = ("eu1", "eu2", "eu3"), ("us1", "us2", "us3")
ROUND_TRIP_MS = 80
MODEL = "east/gpt-4o-mini"
CHAT = "/v1/chat/completions"
CALL = {"model": MODEL, "max_tokens": 20, "messages": [{"role": "user", "content": "Hello"}]}  # it costs a cent


class DistantRegions(contextlib.ExitStack):
    def __init__(self, kith: pathlib.Path, far: tuple[str, ...] = AMERICA, round_trip_ms: int = ROUND_TRIP_MS) -> None:
        """far: none, for Europe alone."""
        super().__init__()
        self._kith, self._far, self._round_trip_ms = kith, far, round_trip_ms
        self._psks = {name: new_psk() for name in ("eu", "us", "global")}
        self.storage_key = new_psk()

    def __enter__(self) -> "DistantRegions":
        """The nodes have yet to be started."""
        with contextlib.ExitStack() as stack:
            self.run = stack.enter_context(Run())
            self.wan = stack.enter_context(Wan(self.run, EUROPE, self._far, self._round_trip_ms))
            stack.enter_context(self.wan.inside(CLIENT))
            upstream = Upstream(self.run.ports.next(), self.wan.address(CLIENT))
            stack.callback(upstream.close)
            self.provider = ModelProvider(self.run.ports.next(), host=self.wan.address(CLIENT))
            stack.callback(self.provider.close)
            self.cluster = Cluster(
                self.run,
                self._kith,
                EUROPE + self._far,
                upstream.url,
                customize=self._configure,
                lan=self.wan,
                level="0.4",
            )
            stack.callback(self.cluster.kill)
            self.push(stack.pop_all())
        self.nodes: list[Node] = self.cluster.nodes
        self.europe, self.america = self.nodes[: len(EUROPE)], self.nodes[len(EUROPE) :]
        return self

    def _configure(self, config: dict[str, Any], node: Node) -> None:
        region, own = node.name[:-1], config["clusters"][0]
        own["discovery"] = static_discovery(peer.membership for peer in self.nodes if peer.name[:-1] == region)
        own["encryption"]["psk"] = self._psks[region]
        config["clusters"].append(
            {
                "name": "global",
                "addresses": {"membership": f"/ip4/{node.host}/tcp/9460", "data": f"/ip4/{node.host}/tcp/9461"},
                "discovery": static_discovery(f"/ip4/{peer.host}/tcp/9460" for peer in self.nodes),
                "encryption": {**own["encryption"], "psk": self._psks["global"]},
            }
        )
        self.disk(node).mkdir(exist_ok=True)
        config.update(
            node={"region": region},
            events={"cluster": {"name": "global"}},
            server={"master_key": MASTER_KEY},
            storage={
                "cluster": {"name": "global"},
                "sqlite": {"path": str(self.disk(node) / "kith.db")},
                "keys": {"current": self.storage_key},
            },
            providers={"east": self.provider.config("openai")},
            llm={"limits": {"maxWait": "0s"}},
        )

    def disk(self, node: Node) -> pathlib.Path:
        return pathlib.Path(self.run.dir / node.name)

    def start(self) -> None:
        self.cluster.start(120)
        self.wait_for_voters()
        self.api(self.nodes[0], "PUT", f"/model-pricing/{quoted(MODEL)}", {"input_per_mtok": 0, "output_per_mtok": 500})

    def wait_for_voters(self) -> None:
        def is_settled(node: Node) -> bool:
            told = self.api(node, "GET", "/limits/voters")
            voting = [voter for voter in told["voters"] if voter["state"] == "voting" and voter["reachable"]]
            return bool(len(voting) == len(self.nodes) and told["shares"] == (2 if self._far else 0))

        wait_until(lambda: all(map(is_settled, self.nodes)), 120, "all nodes vote on the limits", every=0.3)

    def send(self, node: Node, method: str, path: str, body: Any = None, key: str = MASTER_KEY) -> Response:
        headers = {"Authorization": f"Bearer {key}", "Content-Type": "application/json"}
        with contextlib.closing(Browser(self.cluster.origin).route(node.address)) as browser:
            response: Response = browser.request(method, path, body and json.dumps(body), headers)
        return response

    def api(self, node: Node, method: str, path: str, body: Any = None) -> Any:
        response = self.send(node, method, API + path, body)
        if response.status // 100 != 2:
            raise Failure(f"{method} {path} at {node.name}: {response.status} {response.text[:500]}")
        return response.json()

    def limited_key(self, name: str, calls: int) -> str:
        """One with a rate limit, under a budget of its own for that many calls."""
        self.api(self.nodes[0], "PUT", f"/budgets/{name}/monthly", {"amount": calls / 100})
        key = {"name": name, "user_path": f"/{name}", "rate_limits": {"requests_per_day": 1_000_000}}
        return str(self.api(self.nodes[0], "POST", "/auth-keys", key)["value"])

    def log_in(self, node: Node, user: str) -> Browser:
        browser: Browser = Browser(self.cluster.origin).route(node.address)
        self.callback(browser.close)
        if (page := browser.login("/echo", user, PASSWORD)).status != 200:
            raise Failure(f"the login of {user} at {node.name}: {page}")
        return browser
