// A chat request, fitted to its model already, as one for Bedrock's Converse.
#include <algorithm>
#include <array>

#include "base/text.h"
#include "crypto/hash.h"
#include "modes/llm/dialects/clouds/clouds.h"
#include "modes/llm/dialects/fit/fit.h"
#include "modes/llm/dialects/translate/chat_request.h"
#include "modes/llm/dialects/translate/schemas.h"

namespace kith::modes::llm::dialects {
namespace {

constexpr size_t kMaxCachePoints = 4, kMaxToolUseIdBytes = 64;

std::string tool_use_id(std::string_view escaped) {
  const auto fits = [](char c) { return is_letter_or_digit(c) || c == '_' || c == '-'; };
  std::string id = unescape(escaped);
  if (!id.empty() && id.size() <= kMaxToolUseIdBytes && std::ranges::all_of(id, fits)) return id;
  return "tooluse_" + hex(crypto::sha256(as_bytes(id))).substr(0, 22);
}

// Converse refuses a block of blank text. Says whether it added one.
bool add_converse_text(std::string& blocks, std::string_view escaped) {
  if (is_blank_text(escaped)) return false;
  JsonWriter(blocks).object().escaped("text", escaped).end_object();
  return true;
}

class ChatToConverse {
 public:
  explicit ChatToConverse(Translation& translation)
      : translation_(translation), model_(translation.target.traits) {}

  std::string run(Json body) {
    translation_.check_chat_fields(body, {"stop", "service_tier"});
    if (body["parallel_tool_calls"].is_false()) translation_.drop("parallel_tool_calls");
    json_.object();
    write_tools(body);
    size_t index = 0;
    for (const Json message : translation_.array("messages", body["messages"]))
      add_message(message, item_path("", "messages", index++));
    flush_instructions();
    if (turns_.last_role().empty()) turns_.parts("user").swap(system_);  // Converse needs a message
    write_format(body["response_format"]);
    if (!system_.empty()) json_.array("system").list(system_).end_array();
    json_.array("messages");
    turns_.write(json_, "content");
    json_.end_array();
    write_inference_config(body);
    write_effort(body["reasoning_effort"]);
    if (const Json tier = body["service_tier"]; is_one_of(tier, {"flex", "priority"}))
      json_.object("serviceTier").copy("type", tier).end_object();
    json_.end_object();
    return std::move(out_);
  }

 private:
  void add_message(Json message, const std::string& at) {
    const Json role = message["role"];
    const bool is_first = turns_.last_role().empty();
    if (role == "system" || role == "developer") {
      if (is_first) return add_content(system_, message, at);
      return add_as_text(instructions_, message["content"], at);
    }
    if (role == "user") return add_content(turns_.parts("user"), message, at);
    if (role == "tool") return add_result(message, at);
    if (role != "assistant") return translation_.refuse_unsupported(at + ".role", role);
    // Most models refuse a conversation that the user does not begin.
    if (is_first) add_converse_text(turns_.parts("user"), "(The conversation begins.)");
    flush_instructions();
    if (!message["images"].empty()) translation_.drop("images");
    std::string& blocks = turns_.parts("assistant");
    add_reasoning(blocks, message);
    std::string said;
    add_content(said, message, at);
    add_converse_text(said, message["refusal"].escaped());
    if (has_tools_ && model_.has(traits::kNoTextWithCalls) && !message["tool_calls"].empty()) {
      if (!said.empty() || !blocks.empty()) translation_.drop("messages.content");
      if (!blocks.starts_with(R"({"toolUse":)")) blocks.clear();  // the text of a message just before
    } else {
      JsonWriter(blocks).list(said);
    }
    for (const ChatCall& call : chat_calls(message, at, translation_)) add_call(blocks, call);
  }

  void flush_instructions() {
    if (!instructions_.empty())
      add_converse_text(turns_.parts("user"), as_late_instruction(std::exchange(instructions_, {})));
  }

  void add_reasoning(std::string& blocks, Json message) {
    const size_t before = blocks.size();
    JsonWriter json(blocks);
    for (const Json detail : message["reasoning_details"]) {
      if (translation_.target.drop_reasoning || detail["format"] != kConverseFormat) continue;
      json.object().object("reasoningContent");
      if (detail["data"].is_string()) {
        json.copy("redactedContent", detail["data"]);
      } else {
        json.object("reasoningText").escaped("text", detail["text"].escaped());
        json.copy("signature", detail["signature"]).end_object();
      }
      json.end_object().end_object();
    }
    if (blocks.size() == before &&
        (!message["reasoning_details"].empty() || !message["reasoning_content"].escaped().empty()))
      translation_.drop("reasoning");
  }

  // Converse refuses calls and results in a request that offers no tools, so they are told as text then.
  void add_call(std::string& blocks, const ChatCall& call) {
    const std::string id = tool_use_id(call.id);
    const std::string_view name = call.name;
    const std::string input = call_arguments(call.call, call.at, translation_);
    if (!has_tools_) {
      add_converse_text(blocks,
                        "[Call " + id + ": " + std::string(name) + " " + escape(compact(input)) + "]");
      return;
    }
    JsonWriter json(blocks);
    json.object().object("toolUse").escaped("toolUseId", id).escaped("name", name).raw("input", input);
    json.end_object().end_object();
  }

  void add_result(Json message, const std::string& at) {
    const std::string id = tool_use_id(translation_.string(at, message, "tool_call_id"));
    std::string content;
    if (!has_tools_) add_converse_text(content, "[Result of " + id + "]");
    add_parts(content, message["content"], at, false);
    if (content.empty()) add_converse_text(content, "(No output.)");
    JsonWriter json(turns_.parts("user"));
    if (has_tools_) {
      json.object().object("toolResult").escaped("toolUseId", id).array("content").list(content).end_array();
      json.end_object().end_object();
    } else {
      json.list(content);
    }
  }

  void add_as_text(std::string& text, Json content, const std::string& at) {
    const auto add = [&text](std::string_view piece) {
      text.append(text.empty() ? "" : "\\n\\n").append(piece);
    };
    if (content.is_string()) return add(content.escaped());
    size_t index = 0;
    for (const Json part : translation_.array(at + ".content", content))
      add(translation_.string(item_path(at, "content", index++), part, "text"));
  }

  void add_content(std::string& blocks, Json message, const std::string& at) {
    const size_t documents = documents_;
    const bool has_text = add_parts(blocks, message["content"], at, true);
    // A document is taken only beside text.
    if (!has_text && documents_ > documents) add_converse_text(blocks, "(See the document.)");
  }

  // Says whether there was text among them.
  bool add_parts(std::string& blocks, Json parts, const std::string& at, bool may_set_breakpoint) {
    if (parts.is_string()) return add_converse_text(blocks, parts.escaped());
    bool has_text = false;
    size_t index = 0;
    for (const Json part : translation_.array(at + ".content", parts)) {
      const std::string part_at = item_path(at, "content", index++);
      const Json type = part["type"];
      if (type != "text" && type != "refusal") {
        add_media(blocks, part, part_at);
      } else if (add_converse_text(blocks, translation_.string(part_at, part, type.escaped()))) {
        has_text = true;
        // Nova refuses a cache point after anything but text.
        if (may_set_breakpoint && translation_.cache_breakpoint(part) && cache_points_++ < kMaxCachePoints)
          JsonWriter(blocks).raw({}, R"({"cachePoint":{"type":"default"}})");
      }
    }
    return has_text;
  }

  void add_media(std::string& blocks, Json part, const std::string& at) {
    const Json type = part["type"];
    const bool is_image = type == "image_url";
    if (!is_image && type != "file") return translation_.refuse_unsupported(at + ".type", type);
    const std::string field = at + (is_image ? ".image_url.url" : ".file.file_data");
    const auto data = parse_data_url(is_image ? part["image_url"]["url"] : part["file"]["file_data"]);
    if (!data) {
      if (translation_.error) return;
      translation_.refuse(field, "must be a base64 data URL, since Bedrock fetches no links");
      translation_.error->is_about_link = true;
      return;
    }
    const std::string media_type = lower(unescape(data->media_type));
    const auto known =
        std::ranges::find(kMediaFormats, std::string_view(media_type), &MediaFormat::media_type);
    if (known == kMediaFormats.end()) {
      const std::optional<std::string> text = translation_.file_as_text(at, *data);
      if (!text) return translation_.refuse(field, "has a media type that Bedrock does not take");
      add_converse_text(blocks, *text);
      return;
    }
    JsonWriter json(blocks);
    json.object().object(known->block).escaped("format", known->format);
    // Names have to differ, and take few of the characters that those of files have.
    if (known->block == "document") json.escaped("name", "Document " + std::to_string(++documents_));
    json.object("source").escaped("bytes", data->base64).end_object().end_object().end_object();
  }

  void write_tools(Json body) {
    std::string tools;
    JsonWriter json(tools);
    for (const auto& [tool, function, name] : chat_functions(body, translation_)) {
      if (function["strict"].is_true()) translation_.drop("tools.strict");
      json.object().object("toolSpec").escaped("name", name);
      if (!function["description"].escaped().empty()) json.copy("description", function["description"]);
      write_object_schema(json.object("inputSchema"), "json", function["parameters"]);
      json.end_object().end_object().end_object();
    }
    // Converse has no choice of none.
    const Json wanted = ToolChoice(body["tool_choice"]).choice();
    has_tools_ = !tools.empty() && wanted != "none";
    if (!has_tools_) return;
    json_.object("toolConfig").array("tools").list(tools).end_array();
    if (wanted == "required") {
      json_.raw("toolChoice", R"({"any":{}})");
    } else if (wanted["type"] == "function") {
      json_.object("toolChoice").object("tool");
      json_.escaped("name", chosen_function(wanted, translation_));
      json_.end_object().end_object();
    } else if (wanted && wanted != "auto") {
      translation_.refuse_unsupported("tool_choice", wanted.is_string() ? wanted : wanted["type"]);
    }
    json_.end_object();
  }

  void write_format(Json format) {
    if (!is_one_of(format_type(format, translation_), {"json_object", "json_schema"})) return;
    const Json schema = format["json_schema"]["schema"];
    // Bedrock binds a model to the schemas that Anthropic does.
    const std::optional<std::string> subset = schema.is_object() ? in_claude_subset(schema) : std::nullopt;
    if (subset) {
      json_.object("outputConfig").object("textFormat").escaped("type", "json_schema").object("structure");
      json_.object("jsonSchema").copy("name", format["json_schema"]["name"]).text("schema", compact(*subset));
      json_.end_object().end_object().end_object().end_object();
    } else if (schema) {
      translation_.drop("response_format.json_schema");
      add_converse_text(system_, schema_instruction(schema));
    } else {
      add_converse_text(system_, "Respond with one JSON object and nothing else.");
    }
  }

  void write_inference_config(Json body) {
    std::string members;
    JsonWriter json(members);
    const uint64_t limit = std::min(body["max_tokens"].count().value_or(UINT64_MAX),
                                    body["max_completion_tokens"].count().value_or(UINT64_MAX));
    // A limit that is no count must not lead past the gateway's.
    const uint64_t within = std::min(limit, translation_.max_tokens().value_or(UINT64_MAX));
    if (within != UINT64_MAX) json.number("maxTokens", within);
    // OpenAI's scale goes up to 2, Bedrock's to 1.
    if (const Json temperature = body["temperature"])
      json.raw("temperature", temperature.number() > 1.0 ? "1" : temperature.raw());
    json.copy("topP", body["top_p"]);
    write_stop_list(json, "stopSequences", body["stop"]);
    if (!members.empty()) json_.object("inferenceConfig").list(members).end_object();
  }

  // Converse leaves the effort to the model's own fields.
  void write_effort(Json effort) {
    if (effort && model_.takes("reasoning")) {
      json_.object("additionalModelRequestFields")
          .object("reasoning")
          .copy("effort", effort)
          .end_object()
          .end_object();
      return;
    }
    if (!effort || effort == "none") return;
    for (const std::string_view field : {"reasoning_effort", "reasoning_config", "reasoningConfig"}) {
      if (!model_.takes(field)) continue;
      json_.object("additionalModelRequestFields");
      if (field == "reasoningConfig") {
        json_.object(field).escaped("type", "enabled").copy("maxReasoningEffort", effort).end_object();
      } else {
        json_.copy(field, effort);
      }
      json_.end_object();
      return;
    }
    translation_.drop("reasoning_effort");
  }

  Translation& translation_;
  const traits::Traits& model_;
  std::string out_;
  JsonWriter json_{out_};
  std::string system_;
  std::string instructions_;  // escaped text from within the conversation that is not yet in a turn
  Turns turns_;
  size_t documents_ = 0, cache_points_ = 0;
  bool has_tools_ = false;
};

}  // namespace

std::string chat_to_converse(Json body, Translation& translation) {
  return ChatToConverse(translation).run(body);
}

}  // namespace kith::modes::llm::dialects
