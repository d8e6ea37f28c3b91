"""Keys for models."""

from harness.model_provider import API_KEY, ModelProvider

from ..model import Fact, Probe, Store, of
from ..node import Node, verdict
from ..parts import Part
from ..world import World

part = Part()


def opens_models(key: str) -> Probe:
    return lambda node: verdict(node.send("GET", "/v1/models", bearer=key))


def chat(node: Node, key: str, provider: str = "mock", **headers: str) -> int:
    body = {"model": f"{provider}/gpt-4o-mini", "max_tokens": 20, "messages": [{"role": "user", "content": "Hello"}]}
    return int(node.send("POST", "/v1/chat/completions", body, key, **headers).status)


@part.hook
def prepare(world: World) -> None:
    provider = world.notes["models"] = ModelProvider(world.run.ports.next())
    world.set_secret("model-key", API_KEY)
    world.settings["providers"] = {"mock": provider.config("openai", api_key="<model-key>", dialects=["chat"])}


@part.act(weight=2)
def make_key(world: World, via: Node) -> None:
    """The operator makes an auth key at {via}."""
    key = via.api("POST", "/auth-keys", {"name": "key"})
    world.give(
        Fact("auth key", opens_models(key["value"]), data=key["id"]),
        via,
        world.write(Store.ROWS, via, key["confirmed"]),
    )


@part.act(how=["deactivate", "delete"])
def end_key(world: World, how: str, via: Node) -> None:
    """The operator has {via} {how} a key."""
    key = world.held(of("auth key"), via)
    done = via.api(
        *(("DELETE", f"/auth-keys/{key.data}") if how == "delete" else ("POST", f"/auth-keys/{key.data}/{how}"))
    )
    key.taken.append(world.write(Store.ROWS, via, done["confirmed"]))
