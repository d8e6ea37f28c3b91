"""The tools, prompts and resources that the scenarios of @modelcontextprotocol/conformance ask a server for."""

import json
import time

from harness.mcp_server import META, McpServer, RpcError, text_result

TEXT = {"type": "text", "text": "Some text."}
IMAGE = {"type": "image", "data": "iVBORw0KGgo=", "mimeType": "image/png"}
AUDIO = {"type": "audio", "data": "UklGRg==", "mimeType": "audio/wav"}
SAMPLING = {"messages": [{"role": "user", "content": TEXT}], "maxTokens": 100}
OPTIONS = ["option1", "option2", "option3"]
TITLED = [{"const": f"value{number}", "title": f"Choice {number}"} for number in (1, 2, 3)]
DEFAULTS = {
    "name": {"type": "string", "default": "John Doe"},
    "age": {"type": "integer", "default": 30},
    "score": {"type": "number", "default": 95.5},
    "status": {"type": "string", "enum": ["active", "inactive", "pending"], "default": "active"},
    "verified": {"type": "boolean", "default": True},
}
ENUMS = {
    "untitledSingle": {"type": "string", "enum": OPTIONS},
    "titledSingle": {"type": "string", "oneOf": TITLED},
    "legacyEnum": {"type": "string", "enum": ["opt1", "opt2", "opt3"], "enumNames": ["One", "Two", "Three"]},
    "untitledMulti": {"type": "array", "items": {"type": "string", "enum": OPTIONS}},
    "titledMulti": {"type": "array", "items": {"anyOf": TITLED}},
}


def embedded(uri):
    return {"type": "resource", "resource": {"uri": uri, "mimeType": "text/plain", "text": "Embedded."}}


def form(**properties):
    return {"message": "Fill this in.", "requestedSchema": {"type": "object", "properties": properties}}


ELICIT = {"method": "elicitation/create", "params": form(name={"type": "string"})}
SAMPLE = {"method": "sampling/createMessage", "params": SAMPLING}
ROOTS = {"method": "roots/list", "params": {}}


def log(call):
    for step in range(3):
        if not call.is_modern or META + "logLevel" in call.params["_meta"]:
            call.notify("message", level="info", data=f"Step {step}")
        time.sleep(0.05)
    return text_result("Logged.")


def progress(call):
    for done in (0, 50, 100):
        call.notify("progress", progressToken=call.params["_meta"]["progressToken"], progress=done, total=100)
        time.sleep(0.05)
    return text_result("Done.")


def asking(method, params):
    return lambda call: text_result(json.dumps(call.ask(method, **params)))


def needing(*rounds, result=text_result("state-ok")):
    """Asks for the inputs of each round in turn. The state is the number of the round."""

    def handler(call):
        state = call.params.get("requestState", "0")
        if not state.isdigit():
            raise RpcError(-32602, "The requestState is not ours.")
        number, given = int(state), call.params.get("inputResponses")
        if isinstance(given, dict) and all(isinstance(given.get(name), dict) for name in rounds[number]):
            number += 1
        if number == len(rounds):
            return result
        return {"resultType": "input_required", "inputRequests": rounds[number], "requestState": str(number)}

    return handler


def needs_sampling(call):
    if "sampling" not in call.params["_meta"][META + "clientCapabilities"]:
        raise RpcError(-32021, "It needs sampling.", 400, {"requiredCapabilities": {"sampling": {}}})
    return text_result("Sampled.")


def changing(kind):
    return lambda call: call.server.broadcast(f"{kind}/list_changed") or text_result("Changed.")


def messages(*contents):
    return {"messages": [{"role": "user", "content": content} for content in contents]}


def add_tools(server):
    for name, content in {
        "simple_text": [TEXT],
        "image_content": [IMAGE],
        "audio_content": [AUDIO],
        "embedded_resource": [embedded("test://embedded-resource")],
        "multiple_content_types": [TEXT, IMAGE, embedded("test://mixed-content-resource")],
    }.items():
        server.tool(f"test_{name}", lambda _, content=content: {"content": content})
    for name, handler in {
        "error_handling": lambda _: {"content": [TEXT], "isError": True},
        "tool_with_logging": log,
        "logging_tool": log,
        "tool_with_progress": progress,
        "sampling": asking("sampling/createMessage", SAMPLING),
        "elicitation": asking("elicitation/create", form(username={"type": "string"}, email={"type": "string"})),
        "elicitation_sep1034_defaults": asking("elicitation/create", form(**DEFAULTS)),
        "elicitation_sep1330_enums": asking("elicitation/create", form(**ENUMS)),
        "missing_capability": needs_sampling,
        "streaming_elicitation": needing({"user_name": ELICIT}),
        "trigger_tool_change": changing("tools"),
        "trigger_prompt_change": changing("prompts"),
    }.items():
        server.tool(f"test_{name}", handler)
    for name, rounds in {
        "elicitation": [{"user_name": ELICIT}],
        "sampling": [{"capital_question": SAMPLE}],
        "list_roots": [{"client_roots": ROOTS}],
        "request_state": [{"confirm": ELICIT}],
        "multiple_inputs": [{"user_name": ELICIT, "greeting": SAMPLE, "client_roots": ROOTS}],
        "multi_round": [{"step1": ELICIT}, {"step2": ELICIT}],
        "tampered_state": [{"confirm": ELICIT}],
        "capabilities": [{"greeting": SAMPLE}],
    }.items():
        server.tool(f"test_input_required_result_{name}", needing(*rounds))


def conformance_server(port):
    server = McpServer(port, prefers_streams=True)
    add_tools(server)
    server.prompt("test_simple_prompt", lambda _: messages(TEXT))
    server.prompt("test_prompt_with_arguments", lambda call: messages({**TEXT, "text": json.dumps(call.arguments)}))
    server.prompt("test_prompt_with_embedded_resource", lambda call: messages(embedded(call.arguments["resourceUri"])))
    server.prompt("test_prompt_with_image", lambda _: messages(IMAGE, TEXT))
    server.prompt("test_input_required_result_prompt", needing({"user_context": ELICIT}, result=messages(TEXT)))
    server.resource("test://static-text", mimeType="text/plain", text="Static.")
    server.resource("test://static-binary", mimeType="image/png", blob=IMAGE["data"])
    server.resource("test://template/123/data", mimeType="application/json", text='{"id": "123"}')
    server.lists["resourceTemplates"].append({"uriTemplate": "test://template/{id}/data", "name": "template"})
    server.handlers["completion/complete", ""] = lambda _: {"completion": {"values": []}}
    return server
