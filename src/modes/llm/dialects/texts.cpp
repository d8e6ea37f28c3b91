#include "modes/llm/dialects/texts.h"

#include <algorithm>

#include "modes/llm/dialects/json_writer.h"
#include "modes/llm/dialects/patch.h"
#include "modes/llm/dialects/translate/translation.h"

namespace kith::modes::llm::dialects {

namespace {

// Each costs about 100 bytes here, and only three in a body.
constexpr size_t kMaxVisitedValues = 200'000;

bool key_among(Json member, Names names) {
  const std::string_view key = member.key().escaped();
  // Such a key folds to itself.
  if (std::ranges::all_of(key, [](char c) { return c >= '_' && c <= 'z'; }))
    return std::ranges::find(names, key) != names.end();
  return std::any_of(names.begin(), names.end(),
                     [member](std::string_view name) { return folds_to(member.key(), name); });
}

// These members say whose a text is, and whether it is one.
bool is_of_unclear_kind(Json object) {
  return object.is_ambiguous("role") || object.is_ambiguous("type") || object.is_ambiguous("signature");
}

Error unclear_kind() {
  return {Code::denied, "a role, a type or a signature is given twice, or not in lower case", Side::client};
}

// All dialects keep their texts under a few keys, so one walk serves them, and also block types that are
// newer than this file. It visits every member, whatever its case and however often a key occurs: a provider
// may read any of them.
class TextCollector {
 public:
  explicit TextCollector(bool skips_signed) : skips_signed_(skips_signed) {}

  void add(Json value, std::string_view role) {
    push({value, role, false});
    while (!pending_.empty()) {
      const Pending next = pending_.back();
      pending_.pop_back();
      visit(next);
    }
  }

  Result<std::vector<Text>> take(Side side) {
    if (is_unclear_ && side == Side::client) return unclear_kind();
    if (visits_ > kMaxVisitedValues)
      return Error(side == Side::client ? Code::denied : Code::limit, "the body has too many texts to check",
                   side);
    std::sort(texts_.begin(), texts_.end(), [](const Text& a, const Text& b) { return a.offset < b.offset; });
    return std::move(texts_);
  }

 private:
  struct Pending {
    Json value;
    std::string_view role;
    bool free_form;  // the arguments of a call, in which every string is text
  };

  void push(const Pending& next) {
    if ((next.value.is_string() || !next.value.empty()) && ++visits_ <= kMaxVisitedValues)
      pending_.push_back(next);
  }

  void visit(const Pending& at) {
    const Json value = at.value;
    if (value.is_string()) {
      texts_.push_back({at.role, value.text(), value.offset(), value.raw().size()});
    } else if (value.is_array() || at.free_form) {
      for (const Json item : value) push({item, at.role, at.free_form});
    } else if (value.is_object()) {
      visit_object(value, role_of(value, at.role));
    }
  }

  void visit_object(Json object, std::string_view role) {
    is_unclear_ = is_unclear_ || is_of_unclear_kind(object);
    const Json type = object["type"];
    const std::string_view signature = object["signature"].escaped();
    const bool sealed = skips_signed_ && !signature.empty() && !signature.starts_with(kCarrierPrefix) &&
                        role == "assistant" && is_one_of(type, {"thinking", "reasoning.text"});
    const std::string_view signed_key = type == "thinking" ? "thinking" : "text";
    const bool plain_source = type == "text";
    for (const Json member : object) {
      if (sealed && member.key() == signed_key) continue;
      if (key_among(member, {"input", "arguments"})) {
        push({member, role, true});
      } else if (key_among(member,
                           {"content", "text", "refusal", "output", "message", "tool_calls", "function",
                            "function_call", "custom", "thinking", "reasoning", "reasoning_content",
                            "reasoning_details", "summary", "transcript", "audio", "title", "context"}) ||
                 key_among(member, {"action", "operation", "command", "commands", "query", "diff", "stdout",
                                    "stderr"}) ||
                 (key_among(member, {"source"}) && member.is_object()) ||
                 (plain_source && key_among(member, {"data"}))) {
        push({member, role, false});
      }
    }
  }

  static std::string_view role_of(Json object, std::string_view inherited) {
    const Json role = object["role"], type = object["type"];
    if (is_one_of(role, {"system", "developer"})) return "system";
    if (is_one_of(role, {"tool", "function"})) return "tool";
    if (role) return role == "assistant" ? "assistant" : "user";
    if (type.escaped().ends_with("tool_result") || type.escaped().ends_with("_call_output")) return "tool";
    return type == "reasoning" || type.escaped().ends_with("_call") ? "assistant" : inherited;
  }

  bool skips_signed_;
  bool is_unclear_ = false;
  size_t visits_ = 0;
  std::vector<Pending> pending_;
  std::vector<Text> texts_;
};

// Some chat servers take a text in place of messages. Responses names a template, and gives its variables.
void add_prompt(Json prompt, TextCollector& collector) {
  if (!prompt.is_object()) return collector.add(prompt, "user");
  for (const Json member : prompt) {
    if (!key_among(member, {"variables"})) continue;
    for (const Json variable : member) collector.add(variable, "user");
  }
}

Error unreadable_body(const JsonIndex& index, Side side) {
  return {Code::invalid, "the body " + (index.root() ? "is not a JSON object" : index.problem()), side};
}

bool is_instruction(Json message) {
  return is_one_of(message["role"], {"system", "developer"}) && message["type"] != "additional_tools";
}

// The conversation with `first` before it, and unless they are kept without its instructions.
std::string rebuilt_conversation(Json messages, std::string_view first, bool keep_instructions) {
  std::string out;
  JsonWriter json(out);
  json.array().list(first);
  for (const Json message : messages) {
    if (keep_instructions || !is_instruction(message)) json.list(message.raw());
  }
  json.end_array();
  return out;
}

// The value of `system` or `instructions` with the prompt before what it has.
std::string decorated_instructions(Json existing, std::string_view prompt) {
  std::string out;
  JsonWriter json(out);
  if (existing.is_array()) {
    json.array().object().escaped("type", "text").text("text", prompt).end_object();
    for (const Json block : existing) json.list(block.raw());
    json.end_array();
  } else {
    json.escaped(
        {}, escape(prompt).append(existing.escaped().empty() ? "" : "\\n\\n").append(existing.escaped()));
  }
  return out;
}

}  // namespace

Result<std::vector<Text>> request_texts(Dialect /*dialect*/, std::string_view body, Json indexed) {
  JsonIndex index;
  if (!indexed && index.parse(body)) indexed = index.root();
  if (!indexed.is_object()) return unreadable_body(index, Side::client);
  TextCollector collector(true);
  for (const Json member : indexed) {
    if (key_among(member, {"system", "instructions"})) collector.add(member, "system");
    if (key_among(member, {"messages", "input", "prediction"})) collector.add(member, "user");
    if (key_among(member, {"prompt"})) add_prompt(member, collector);
  }
  return collector.take(Side::client);
}

Result<std::vector<Text>> response_texts(Dialect /*dialect*/, std::string_view body) {
  JsonIndex index;
  if (!index.parse(body) || !index.root().is_object()) return unreadable_body(index, Side::upstream);
  TextCollector collector(false);
  for (const Json member : index.root()) {
    if (key_among(member, {"choices", "content", "output", "output_text"}))
      collector.add(member, "assistant");
  }
  return collector.take(Side::upstream);
}

std::string with_texts(std::string_view body, const std::vector<Text>& texts) {
  std::string out;
  out.reserve(body.size());
  size_t copied = 0;
  for (const Text& text : texts) {
    if (unescape(body.substr(text.offset + 1, text.size - 2)) == text.text) continue;
    out.append(body.substr(copied, text.offset - copied)).append(quote(text.text));
    copied = text.offset + text.size;
  }
  out.append(body.substr(copied));
  return out;
}

std::string without_copies_of_texts(std::string_view body) {
  JsonIndex index;
  if (!index.parse(body, 5)) return std::string(body);
  std::string out;
  size_t copied = 0;
  const auto clear_copies = [&](Json holder) {
    for (const Json member : holder.is_object() ? holder : Json()) {
      const bool carrier = is_one_of(member.key(), {"signature", "encrypted_content"}) &&
                           member.escaped().starts_with(kCarrierPrefix);
      if ((!carrier && member.key() != "logprobs") || member.offset() < copied) continue;
      out.append(body.substr(copied, member.offset() - copied));
      out.append(carrier ? quote(pack_carrier("")) : member.is_array() ? "[]" : "null");
      copied = member.offset() + member.raw().size();
    }
  };
  // Choices, blocks or items, and the parts of an item.
  for (const Json list : index.root()) {
    for (const Json entry : list) {
      for (const Json part : entry["content"]) clear_copies(part);
      clear_copies(entry);
    }
  }
  out.append(body.substr(copied));
  return out;
}

Result<std::string> with_system_prompt(Dialect dialect, std::string_view body, SystemPrompt mode,
                                       std::string_view prompt) {
  JsonIndex index;
  if (!index.parse(body, 3) || !index.root().is_object()) return unreadable_body(index, Side::client);
  const std::string_view list_key = dialect == Dialect::responses ? "input" : "messages";
  const std::string_view field_key = dialect == Dialect::responses ? "instructions" : "system";
  const Json root = index.root(), messages = root[list_key].is_array() ? root[list_key] : Json();
  const Json field = dialect == Dialect::chat ? Json() : root[field_key];
  bool in_conversation = false;
  for (const Json message : messages) {
    if (is_of_unclear_kind(message)) return unclear_kind();
    in_conversation = in_conversation || is_instruction(message);
  }
  if (mode == SystemPrompt::inject && (in_conversation || !field.empty() || !field.escaped().empty()))
    return std::string(body);

  const bool keep = mode != SystemPrompt::override;
  std::vector<MemberEdit> edits;
  if (dialect == Dialect::chat) {
    if (!messages) return Error(Code::invalid, "the field messages must be an array", Side::client);
    std::string first;
    JsonWriter(first).object().escaped("role", "system").text("content", prompt).end_object();
    edits.push_back({list_key, rebuilt_conversation(messages, first, keep)});
  } else {
    edits.push_back({field_key, decorated_instructions(keep ? field : Json(), prompt)});
    if (in_conversation && !keep) edits.push_back({list_key, rebuilt_conversation(messages, "", false)});
  }
  return patch_members(body, members_of(root), edits);
}

std::string simple_chat_request(std::string_view model, std::string_view system, std::string_view user,
                                uint64_t max_tokens) {
  std::string out;
  JsonWriter json(out);
  json.object().text("model", model).number("max_tokens", max_tokens).array("messages");
  json.object().escaped("role", "system").text("content", system).end_object();
  json.object().escaped("role", "user").text("content", user).end_object().end_array().end_object();
  return out;
}

}  // namespace kith::modes::llm::dialects
