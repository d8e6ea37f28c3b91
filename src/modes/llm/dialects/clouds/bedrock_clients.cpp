#include "modes/llm/dialects/clouds/bedrock_clients.h"

#include "base/bytes.h"
#include "base/text.h"
#include "modes/llm/dialects/clouds/aws_event_stream.h"
#include "modes/llm/dialects/reported_error.h"

namespace kith::modes::llm::dialects {
namespace {

std::string_view converse_stop_reason(Json reason, Json holder) {
  if (holder["amazon-bedrock-guardrailAction"] == "INTERVENED") return "guardrail_intervened";
  if (is_one_of(reason, {"tool_use", "max_tokens", "stop_sequence", "model_context_window_exceeded"}))
    return reason.escaped();
  return reason == "refusal" ? "content_filtered" : "end_turn";
}

void write_converse_metadata(JsonWriter& json, std::string_view usage, uint64_t latency_ms) {
  uint64_t total = 0;
  const auto count = [&](std::string_view key) {
    const uint64_t tokens = parse_u64(member(usage, key)).value_or(0);
    total += tokens;
    return tokens;
  };
  json.object("usage")
      .number("inputTokens", count("input_tokens"))
      .number("outputTokens", count("output_tokens"));
  json.number("cacheReadInputTokens", count("cache_read_input_tokens"));
  json.number("cacheWriteInputTokens", count("cache_creation_input_tokens"));
  json.number("totalTokens", total)
      .end_object()
      .object("metrics")
      .number("latencyMs", latency_ms)
      .end_object();
}

// Takes the beginning of a block, or a delta. Says whether it had anything to write.
bool write_converse_delta(JsonWriter& json, Json piece) {
  const auto has = [piece](std::string_view key) { return !piece[key].escaped().empty(); };
  json.object("delta");
  if (has("text")) {
    json.copy("text", piece["text"]);
  } else if (piece["partial_json"]) {
    json.object("toolUse").copy("input", piece["partial_json"]).end_object();
  } else if (has("thinking")) {
    json.object("reasoningContent").copy("text", piece["thinking"]).end_object();
  } else if (has("signature") || has("data")) {
    json.object("reasoningContent")
        .copy("signature", piece["signature"])
        .copy("redactedContent", piece["data"])
        .end_object();
  } else {
    return false;
  }
  json.end_object();
  return true;
}

void add_exception_frame(Json event, std::string& out) {
  const ApiError error = reported_error(event);
  // A stream has fewer kinds than a response, and spells them with a small first letter.
  std::string type(bedrock_exception_of(
      error.status == 429 || error.status == 503 ? error.status : error.status / 100 * 100));
  type.front() = lower(type.front());
  append_aws_event(out, type, R"({"message":)" + quote(error.message) + "}", true);
}

}  // namespace

std::string_view bedrock_exception_of(int status) {
  switch (status) {
    case 401:
    case 403: return "AccessDeniedException";
    case 402: return "ServiceQuotaExceededException";
    case 404: return "ResourceNotFoundException";
    case 429: return "ThrottlingException";
    case 503:
    case 529: return "ServiceUnavailableException";
    case 504: return "ModelTimeoutException";
    default: return status < 500 ? "ValidationException" : "InternalServerException";
  }
}

std::string converse_from_messages(Json response, uint64_t latency_ms) {
  std::string out;
  JsonWriter json(out);
  json.object().object("output").object("message").escaped("role", "assistant").array("content");
  for (const Json block : response["content"]) {
    const Json type = block["type"];
    if (type == "text") {
      json.object().copy("text", block["text"]).end_object();
    } else if (type == "tool_use") {
      json.object().object("toolUse").copy("toolUseId", block["id"]).copy("name", block["name"]);
      json.copy("input", block["input"]).end_object().end_object();
    } else if (type == "thinking") {
      json.object().object("reasoningContent").object("reasoningText").copy("text", block["thinking"]);
      json.copy("signature", block["signature"]).end_object().end_object().end_object();
    } else if (type == "redacted_thinking") {
      json.object()
          .object("reasoningContent")
          .copy("redactedContent", block["data"])
          .end_object()
          .end_object();
    }
  }
  json.end_array().end_object().end_object().escaped("stopReason",
                                                     converse_stop_reason(response["stop_reason"], response));
  write_converse_metadata(json, response["usage"].raw(), latency_ms);
  json.end_object();
  return out;
}

void BedrockFrames::feed(std::string_view bytes, uint64_t latency_ms, std::string& out) {
  parser_.feed(bytes);
  while (parser_.next()) {
    const std::string_view data = parser_.event().data;
    JsonIndex index;
    const Json event = index.parse(data, kErrorLevels) ? index.root() : Json();
    if (!event || event["type"] == "ping") {
      append_aws_event(out, "ping", "{}");  // AWS's SDKs pass over an event that they do not know
    } else if (event["type"] == "error") {
      add_exception_frame(event, out);
    } else if (is_converse_) {
      add_converse(event, latency_ms, out);
    } else {
      append_aws_event(out, "chunk", R"({"bytes":")" + base64(as_bytes(data)) + "\"}");
    }
  }
}

void BedrockFrames::add_converse(Json event, uint64_t latency_ms, std::string& out) {
  const Json type = event["type"], block = event["content_block"];
  const Json usage = type == "message_start" ? event["message"]["usage"] : event["usage"];
  for (const std::string_view key :
       {"input_tokens", "output_tokens", "cache_read_input_tokens", "cache_creation_input_tokens"})
    if (usage[key]) usage_ = with_member(usage_, key, usage[key].raw());
  std::string payload;
  JsonWriter json(payload);
  json.object().copy("contentBlockIndex", event["index"]);
  std::string_view name = "contentBlockDelta";
  if (type == "message_start") {
    name = "messageStart";
    json.escaped("role", "assistant");
  } else if (block["type"] == "tool_use") {
    name = "contentBlockStart";
    json.object("start")
        .object("toolUse")
        .copy("toolUseId", block["id"])
        .copy("name", block["name"])
        .end_object()
        .end_object();
  } else if (type == "content_block_stop") {
    name = "contentBlockStop";
  } else if (type == "message_delta") {
    name = "messageStop";
    json.escaped("stopReason", converse_stop_reason(event["delta"]["stop_reason"], event));
  } else if (type == "message_stop") {
    name = "metadata";
    write_converse_metadata(json, usage_, latency_ms);
  } else if (!write_converse_delta(json, block ? block : event["delta"])) {
    return;
  }
  json.end_object();
  append_aws_event(out, name, payload);
}

}  // namespace kith::modes::llm::dialects
