// A chat request as a Messages request.
#include <algorithm>

#include "base/text.h"
#include "modes/llm/dialects/translate/chat_request.h"

namespace kith::modes::llm::dialects {

namespace {

// Anthropic requires a limit. This one leaves room for thinking, and every current model takes it.
constexpr uint64_t kUsualOutputTokens = 32'000, kOutputTokensOfUnknownModel = 4096;

// Anthropic takes only letters, digits, "_" and "-" in an id. Other providers hand out ids such as
// "fn.read:0".
std::string claude_call_id(std::string_view escaped) {
  std::string id;
  for (const char c : unescape(escaped)) {
    if (is_letter_or_digit(c) || c == '_' || c == '-') {
      id.push_back(c);
    } else {
      id.append("_").append(std::to_string(static_cast<uint8_t>(c)));
    }
  }
  return id;
}

class ChatToMessages {
 public:
  explicit ChatToMessages(Translation& translation)
      : translation_(translation), model_(translation.target.traits) {}

  std::string run(Json body) {
    translation_.check_chat_fields(
        body, {"top_k", "stop", "user", "reasoning", "thinking", "cache_control", "prompt_cache_key"});
    size_t index = 0;
    for (const Json message : translation_.array("messages", body["messages"]))
      add_message(message, item_path("", "messages", index++));
    flush_instructions();
    // Anthropic needs a message.
    if (turns_.last_role().empty()) turns_.parts("user").swap(system_);
    if (translation_.wants_cache(body)) {
      set_cache_breakpoint(body);
    } else if (body["prompt_cache_key"] && !model_.has(traits::kCachesOnRequest)) {
      translation_.drop("prompt_cache_key");
    }
    // Anthropic has no mode for JSON without a schema.
    if (body["response_format"]["type"] == "json_object")
      add_text(system_, "Respond with one JSON object and nothing else.", {});

    json_.object().text("model", translation_.target.model);
    if (!system_.empty()) json_.array("system").list(system_).end_array();
    json_.array("messages");
    turns_.write(json_, "content");
    json_.end_array();
    write_tools(body);
    const bool thinks = write_thinking(body);
    write_sampling(body, thinks);
    write_output_config(body["response_format"]);
    if (body["user"].is_string()) json_.object("metadata").copy("user_id", body["user"]).end_object();
    json_.copy("cache_control", body["cache_control"]);
    if (translation_.out.stream) json_.raw("stream", "true");
    json_.end_object();
    return std::move(out_);
  }

 private:
  void add_message(Json message, const std::string& at) {
    const Json role = message["role"];
    if (role == "system" || role == "developer")
      return add_content(turns_.last_role().empty() ? system_ : instructions_, message, at);
    if (role == "user") return add_content(turns_.parts("user"), message, at);
    if (role == "tool") return add_result(message, at);
    if (role != "assistant") return translation_.refuse_unsupported(at + ".role", role);
    flush_instructions();
    if (!message["images"].empty()) translation_.drop("images");
    std::string& blocks = turns_.parts("assistant");
    const bool thought = add_thinking(blocks, message);
    add_content(blocks, message, at);
    add_text(blocks, message["refusal"].escaped(), {});
    const std::vector<ChatCall> calls = chat_calls(message, at, translation_);
    for (const auto& [call, call_at, id, name] : calls) {
      JsonWriter json(blocks);
      json.object().escaped("type", "tool_use").escaped("id", claude_call_id(id)).escaped("name", name);
      json.raw("input", call_arguments(call, call_at, translation_));
      json.copy("cache_control", call["cache_control"]).end_object();
    }
    // Claude thinks at the start of a tool turn, and need not at each further step.
    turn_thought_ = !calls.empty() && (turn_thought_ || thought);
    in_tool_turn_ = !calls.empty();
  }

  // A later instruction stays where it is, since a changed system prompt voids the cache and all thinking
  // before it. Claude takes one only between a user's turn and its own.
  void flush_instructions() {
    if (instructions_.empty()) return;
    if (model_.has(traits::kSystemInConversation) && turns_.last_role() == "user") {
      JsonWriter(turns_.parts("system")).list(instructions_);
    } else {
      const std::string list = "[" + instructions_ + "]";
      JsonIndex blocks;
      if (!blocks.parse(list, 2)) return;
      for (const Json block : blocks.root()) {
        if (block["type"] == "text") {
          add_text(turns_.parts("user"), as_late_instruction(block["text"].escaped()),
                   block["cache_control"]);
        } else {
          JsonWriter(turns_.parts("user")).list(block.raw());
        }
      }
    }
    instructions_.clear();
  }

  // The system prompt, with the tools before it, is shared by many requests. The messages get a cache
  // breakpoint only where another turn is likely. Claude looks back 20 blocks from a breakpoint, so the turn
  // before gets one too.
  void set_cache_breakpoint(Json body) {
    std::vector<std::string*> marked = turns_.last_turns("user", 2);
    if (marked.size() < 2 && !body["prompt_cache_key"] && body["tools"].empty()) marked.clear();
    if (!system_.empty()) marked.push_back(&system_);
    for (std::string* blocks : marked) {
      blocks->pop_back();
      JsonWriter(*blocks).raw("cache_control", R"({"type":"ephemeral"})").end_object();
    }
  }

  // Only what Claude signed goes back; it refuses any other thinking. Streams may deliver the text in pieces.
  bool add_thinking(std::string& blocks, Json message) {
    const size_t before = blocks.size();
    JsonWriter json(blocks);
    std::string text;
    for (const Json detail : message["reasoning_details"]) {
      if (translation_.target.drop_reasoning || detail["format"] != kClaudeFormat) continue;
      if (detail["type"] == "reasoning.encrypted") {
        json.object().escaped("type", "redacted_thinking").copy("data", detail["data"]).end_object();
        continue;
      }
      text.append(detail["text"].escaped());
      if (detail["signature"].escaped().empty()) continue;
      json.object().escaped("type", "thinking").escaped("thinking", text);
      json.copy("signature", detail["signature"]).end_object();
      text.clear();
    }
    const bool added = blocks.size() > before;
    if (!added && (!message["reasoning_details"].empty() || !message["reasoning_content"].escaped().empty()))
      translation_.drop("reasoning");
    return added;
  }

  void add_result(Json message, const std::string& at) {
    std::string content;
    const Json breakpoint = add_parts(content, message["content"], at, true);
    JsonWriter json(turns_.parts("user"));
    json.object().escaped("type", "tool_result");
    json.escaped("tool_use_id", claude_call_id(translation_.string(at, message, "tool_call_id")));
    if (!content.empty()) json.array("content").list(content).end_array();
    json.copy("cache_control", message["cache_control"] ? message["cache_control"] : breakpoint).end_object();
  }

  // A cache breakpoint on the message goes to its last block.
  void add_content(std::string& blocks, Json message, const std::string& at) {
    const size_t before = blocks.size();
    const Json last_breakpoint = add_parts(blocks, message["content"], at, false);
    if (blocks.size() == before || last_breakpoint || !message["cache_control"]) return;
    blocks.pop_back();
    JsonWriter(blocks).copy("cache_control", message["cache_control"]).end_object();
  }

  // Returns the cache breakpoint of the last part. A tool result allows no breakpoints inside, so there the
  // last breakpoint of any part is returned.
  Json add_parts(std::string& blocks, Json parts, const std::string& at, bool in_result) {
    Json last_breakpoint;
    if (parts.is_string()) add_text(blocks, parts.escaped(), {});
    size_t index = 0;
    for (const Json part : translation_.array(at + ".content", parts.is_string() ? Json() : parts)) {
      const size_t before = blocks.size();
      const Json breakpoint = part["cache_control"];
      add_part(blocks, part, item_path(at, "content", index++), in_result ? Json() : breakpoint);
      if (in_result ? static_cast<bool>(breakpoint) : blocks.size() > before) last_breakpoint = breakpoint;
    }
    return last_breakpoint;
  }

  void add_part(std::string& blocks, Json part, const std::string& at, Json breakpoint) {
    const Json type = part["type"];
    if (type == "text" || type == "refusal")
      return add_text(blocks, translation_.string(at, part, type == "text" ? "text" : "refusal"), breakpoint);
    const bool image = type == "image_url";
    if (!image && type != "file") return translation_.refuse_unsupported(at + ".type", type);
    const Json url = image ? part["image_url"]["url"] : part["file"]["file_data"];
    const std::optional<DataUrl> data = parse_data_url(url);
    const std::optional<std::string> text = data ? translation_.file_as_text(at, *data) : std::nullopt;
    const std::string media_type = data ? lower(unescape(data->media_type)) : "";
    const bool is_image =
        data ? !text && (image || media_type.starts_with("image/")) && media_type != "application/pdf"
             : image;
    JsonWriter json(blocks);
    json.object().escaped("type", is_image ? "image" : "document").object("source");
    if (text) {
      json.escaped("type", "text").escaped("media_type", "text/plain").escaped("data", *text);
    } else if (data && (is_image || media_type == "application/pdf")) {
      json.escaped("type", "base64")
          .text("media_type", media_type == "image/jpg" ? "image/jpeg" : media_type);
      json.escaped("data", data->base64);
    } else if (url.escaped().starts_with("http")) {
      json.escaped("type", "url").copy("url", url);
    } else if (image) {
      translation_.refuse(at + ".image_url.url", "must be an HTTP URL or a base64 data URL");
    } else {
      translation_.refuse(at + ".file.file_data", "must be a base64 data URL of a PDF, an image or text");
    }
    json.end_object().copy("cache_control", breakpoint).end_object();
  }

  // Anthropic refuses a block of blank text.
  static void add_text(std::string& blocks, std::string_view escaped, Json breakpoint) {
    if (is_blank_text(escaped)) return;
    JsonWriter json(blocks);
    json.object()
        .escaped("type", "text")
        .escaped("text", escaped)
        .copy("cache_control", breakpoint)
        .end_object();
  }

  void write_tools(Json body) {
    const Json tools = translation_.array("tools", body["tools"]);
    if (tools.empty()) return;
    json_.array("tools");
    for (const auto& [tool, function, name] : chat_functions(body, translation_)) {
      json_.object().escaped("name", name).copy("description", function["description"]);
      write_object_schema(json_, "input_schema", function["parameters"]);
      if (function["strict"].is_true()) json_.raw("strict", "true");
      json_.copy("cache_control", tool["cache_control"] ? tool["cache_control"] : function["cache_control"]);
      json_.end_object();
    }
    json_.end_array();
    write_tool_choice(ToolChoice(body["tool_choice"]).choice(), body["parallel_tool_calls"].is_false());
  }

  void write_tool_choice(Json choice, bool one_at_a_time) {
    if (!choice && !one_at_a_time) return;
    json_.object("tool_choice");
    forces_tool_ = choice["type"] == "function" || choice == "required";
    if (choice["type"] == "function") {
      json_.escaped("type", "tool");
      json_.escaped("name", chosen_function(choice, translation_));
    } else if (!choice || is_one_of(choice, {"auto", "none", "required"})) {
      json_.escaped("type", forces_tool_ ? "any" : choice == "none" ? "none" : "auto");
    } else {
      translation_.refuse_unsupported("tool_choice", choice.is_string() ? choice : choice["type"]);
    }
    if (one_at_a_time && choice != "none") json_.raw("disable_parallel_tool_use", "true");
    json_.end_object();
  }

  // Also writes max_tokens, which Anthropic requires and which has to exceed a budget. Says if the model
  // thinks.
  bool write_thinking(Json body) {
    const Json effort = chat_effort(body), native = body["thinking"];
    const bool adaptive = model_.has(traits::kAdaptiveThinking);
    uint64_t budget =
        native["budget_tokens"].count().value_or(effort ? thinking_budget(effort.escaped()) : 0);
    const uint64_t most = model_.max_output_tokens;
    const uint64_t usual = most != 0  ? std::min(most, kUsualOutputTokens)
                           : adaptive ? kUsualOutputTokens
                                      : kOutputTokensOfUnknownModel + budget;
    const uint64_t wanted = translation_.request.max_tokens.value_or(usual);
    const uint64_t limit = std::min(wanted, translation_.max_tokens().value_or(wanted));
    json_.number("max_tokens", limit);
    if (native) {
      const std::string thinking =
          limit < wanted ? thinking_within(native, limit) : std::string(native.raw());
      if (thinking.empty()) {
        translation_.drop("thinking");
        return false;
      }
      json_.raw("thinking", thinking);
      return native["type"] != "disabled";
    }
    if (effort == "none" && model_.has(traits::kReasonsByDefault))
      json_.raw("thinking", R"({"type":"disabled"})");
    if (budget == 0) return false;
    budget = std::min(budget, std::max(limit * 3 / 4, kMinThinkingBudget));
    if ((forces_tool_ && !model_.has(traits::kNoForcedTool)) ||
        (!adaptive && (budget >= limit || (in_tool_turn_ && !turn_thought_)))) {
      translation_.drop("reasoning_effort");
      return false;
    }
    if (adaptive) {
      json_.object("thinking").escaped("type", "adaptive");
      // Claude 4.7 hides its thoughts unless it is asked for them.
      if (model_.has(traits::kNoThinkingBudget)) json_.escaped("display", "summarized");
      json_.end_object();
      effort_ = effort == "minimal" ? "low" : effort.escaped();
    } else {
      json_.object("thinking").escaped("type", "enabled").number("budget_tokens", budget).end_object();
    }
    return true;
  }

  // Thinking excludes these settings.
  void write_sampling(Json body, bool thinks) {
    const Json temperature = body["temperature"];
    for (const std::string_view key : {"temperature", "top_p", "top_k"}) {
      if (!body[key]) continue;
      if (thinks || model_.has(traits::kNoSampling)) {
        translation_.drop(key);
      } else {
        // OpenAI's scale goes up to 2, Anthropic's to 1.
        json_.raw(key, key == "temperature" && temperature.number() > 1.0 ? "1" : body[key].raw());
      }
    }
    write_stop_list(json_, "stop_sequences", body["stop"]);
  }

  void write_output_config(Json format) {
    const Json type = format_type(format, translation_);
    if (effort_.empty() && type != "json_schema") return;
    json_.object("output_config");
    if (!effort_.empty()) json_.escaped("effort", effort_);
    if (type == "json_schema")
      json_.object("format").copy("type", type).copy("schema", format["json_schema"]["schema"]).end_object();
    json_.end_object();
  }

  Translation& translation_;
  const traits::Traits& model_;
  std::string out_;
  JsonWriter json_{out_};
  std::string system_;
  std::string instructions_;  // from within the conversation, and not yet in a turn
  Turns turns_;
  std::string_view effort_;
  bool forces_tool_ = false;
  bool in_tool_turn_ = false;
  bool turn_thought_ = false;
};

}  // namespace

std::string chat_to_messages(Json body, Translation& translation) {
  return ChatToMessages(translation).run(body);
}

}  // namespace kith::modes::llm::dialects
