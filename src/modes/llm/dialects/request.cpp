#include "modes/llm/dialects/request.h"

#include <algorithm>
#include <array>

#include "base/text.h"
#include "modes/llm/dialects/clouds/clouds.h"
#include "modes/llm/dialects/fit/fit.h"
#include "modes/llm/dialects/gemini_body.h"
#include "modes/llm/dialects/json_writer.h"
#include "modes/llm/dialects/pass_through.h"
#include "modes/llm/dialects/patch.h"
#include "modes/llm/dialects/provider_guardrails.h"
#include "modes/llm/dialects/translate/translation.h"

namespace kith::modes::llm::dialects {

namespace {

struct FieldBeta {
  std::string_view field;
  std::string_view beta_prefix;
};

// Betas whose names do not begin with the name of their field.
constexpr std::array<FieldBeta, 9> kFieldBetas = {{
    {"context_management", "compact-"},
    {"output_config", "effort-"},
    {"output_config", "structured-outputs-"},
    {"output_config", "task-budgets-"},
    {"output_format", "structured-outputs-"},
    {"thinking", "interleaved-thinking-"},
    {"thinking", "redact-thinking-"},
    {"mcp_servers", "mcp-client-"},
    {"speed", "fast-mode-"},
}};

bool beta_belongs_to(std::string_view beta, std::string_view field) {
  std::string prefix(field);
  std::replace(prefix.begin(), prefix.end(), '_', '-');
  if (beta.starts_with(prefix.append("-"))) return true;
  return std::any_of(kFieldBetas.begin(), kFieldBetas.end(), [&](const FieldBeta& known) {
    return known.field == field && beta.starts_with(known.beta_prefix);
  });
}

// A model's id as one segment of a path. Clients choose it, so it must not lead anywhere else.
std::string model_segment(std::string_view model) {
  constexpr std::string_view kDigits = "0123456789ABCDEF";
  std::string out;
  for (const char c : model) {
    const auto byte = static_cast<uint8_t>(c);
    if (is_letter_or_digit(c) || c == '-' || c == '.' || c == '_') {
      out.push_back(c);
    } else {
      out.append("%").append(1, kDigits[byte >> 4]).push_back(kDigits[byte & 15]);
    }
  }
  return out;
}

std::string provider_path(const Target& target, Operation operation, bool stream) {
  switch (target.dialect) {
    case Dialect::chat: return operation == Operation::embed ? "/embeddings" : "/chat/completions";
    case Dialect::responses:
      return operation == Operation::count_tokens ? "/responses/input_tokens" : "/responses";
    case Dialect::messages:
      return operation == Operation::count_tokens ? "/messages/count_tokens" : "/messages";
    case Dialect::gemini: break;
  }
  const std::string model = "/models/" + model_segment(gemini_model(target));
  if (operation == Operation::embed) return model + ":batchEmbedContents";
  if (operation == Operation::count_tokens) return model + ":countTokens";
  return model + (stream ? ":streamGenerateContent?alt=sse" : ":generateContent");
}

std::string without_fields(std::string body, Translation& translation) {
  JsonIndex index;
  if (translation.target.drop_fields.empty() || !index.parse(body, 1)) return body;
  std::vector<MemberEdit> edits;
  for (const std::string& field : translation.target.drop_fields) {
    if (!index.root()[field]) continue;
    edits.push_back({field, ""});
    translation.drop(field);
  }
  return patch_members(body, members_of(index.root()), edits);
}

// One step of a translation: from a body to the next.
std::string translate_step(std::string_view body, std::string (*step)(Json, Translation&),
                           Translation& translation) {
  if (translation.error) return {};
  JsonIndex index;
  std::string shortened;
  if (!translation.target.drop_fields.empty()) {
    shortened = without_fields(std::string(body), translation);
    body = shortened;
  }
  if (index.parse(body)) return step(index.root(), translation);
  translation.error =
      ApiError{.message = "The request body " + index.problem() + ".", .code = "invalid_json"};
  return {};
}

std::string fitted(std::string body, Translation& translation) {
  JsonIndex index;
  if (translation.error) return body;
  // The messages of a translated chat request are always looked at.
  const bool is_whole = translation.target.dialect == Dialect::chat && index.parse(body);
  if (!is_whole && !index.parse(body, 1)) return body;
  const std::vector<Request::Member> members = members_of(index.root());
  std::vector<MemberEdit> edits;
  Fitting fitting(body, members, edits, translation.target, translation.out,
                  is_whole ? index.root() : Json());
  fit_request(translation.target.dialect, fitting);
  if (edits.empty()) return body;
  return patch_members(body, members, edits);
}

// As fitted(), but the conversation is parsed only if a quirk of the model concerns it.
std::string fitted_by_outline(std::string body, const ChatOutline& outline, Translation& translation) {
  if (translation.error) return body;
  const std::string hollow = body.substr(0, outline.messages_begin).append(body, outline.messages_end);
  JsonIndex index;
  if (!index.parse(hollow, 1)) return body;
  std::vector<Request::Member> members = members_of(index.root());
  const auto left_out = static_cast<uint32_t>(body.size() - hollow.size());
  for (Request::Member& member : members) {
    if (member.key > outline.messages_begin) {
      member.key += left_out;
      member.value += left_out;
    } else if (member.value + member.value_size > outline.messages_begin) {
      member.value_size += left_out;
    }
  }
  std::vector<MemberEdit> edits;
  Fitting fitting(body, members, edits, translation.target, translation.out);
  if (!outline.may_have_later_system) fitting.rule_out_later_system();
  fit_request(Dialect::chat, fitting);
  if (edits.empty()) return body;
  return patch_members(body, members, edits);
}

// The dialects differ, so there is one step or two, with chat between them.
std::string translate_body(std::string_view given, Json indexed, Translation& translation) {
  const Dialect client = translation.request.dialect, provider = translation.target.dialect;
  if (translation.request.operation == Operation::embed) {
    if (provider == Dialect::gemini) return translate_step(given, embeddings_to_gemini, translation);
    translation.refuse("model", "names a provider that has no embeddings");
    return {};
  }
  if (!translation.target.drop_fields.empty()) indexed = {};
  std::string body;
  if (indexed && client == Dialect::messages && provider == Dialect::chat) {
    ChatOutline outline;
    body = messages_to_outlined_chat(indexed, translation, outline);
    return fitted_by_outline(std::move(body), outline, translation);
  }
  const auto take = [&](std::string (*step)(Json, Translation&)) {
    body = indexed ? step(indexed, translation) : translate_step(given, step, translation);
    given = body;
    indexed = {};
  };
  if (client == Dialect::messages) take(messages_to_chat);
  if (client == Dialect::responses) take(responses_to_chat);
  if (provider == Dialect::messages) take(chat_to_messages);
  if (provider == Dialect::gemini) take(chat_to_gemini);
  if (provider == Dialect::responses) take(chat_to_responses);
  return without_fields(fitted(std::move(body), translation), translation);
}

void append_input_items(JsonWriter& json, Json input) {
  if (input.is_string()) {
    json.object().escaped("type", "message").escaped("role", "user").array("content");
    json.object().escaped("type", "input_text").copy("text", input).end_object().end_array().end_object();
  }
  if (!input.is_array()) return;
  for (const Json item : input) json.list(item.raw());
}

}  // namespace

std::optional<ApiError> prepare_request(const Request& request, std::string_view body, const Target& target,
                                        ProviderRequest& out, Json indexed) {
  out = {};
  out.stream = request.stream && !target.unstreamed;
  out.path = provider_path(target, request.operation, out.stream);
  out.bridge = {.client = request.dialect,
                .provider = target.dialect,
                .operation = request.operation,
                .wants_usage = request.wants_usage,
                .estimated_input_tokens = request.estimated_input_tokens,
                .created_s = target.now_s,
                .model = std::string(target.model),
                .response_id = std::string(target.response_id),
                .cloud = target.cloud};
  // Bedrock counts for few of its models, and not by the ids that they are called with.
  const bool can_count =
      target.cloud != Cloud::bedrock && (!out.bridge.translates() || target.dialect == Dialect::gemini);
  if (request.operation == Operation::count_tokens && !can_count) {
    out.local_response = token_count_response(request.dialect, request.estimated_input_tokens);
    return std::nullopt;
  }
  Translation translation{request, target, out};
  if (out.bridge.translates()) {
    out.body = translate_body(body, indexed, translation);
  } else if (target.dialect == Dialect::gemini) {
    pass_to_gemini(body, indexed, translation);
  } else {
    pass_through(request, body, target, out);
  }
  if (!translation.error) wrap_for_cloud(translation);
  if (!translation.error) pass_on_guardrails(body, translation);
  return std::move(translation.error);
}

std::string token_count_response(Dialect client, uint64_t tokens) {
  std::string out;
  JsonWriter json(out);
  json.object();
  if (client == Dialect::responses) json.escaped("object", "response.input_tokens");
  json.number(client == Dialect::gemini ? "totalTokens" : "input_tokens", tokens).end_object();
  return out;
}

std::string without_betas(std::string_view header, const std::vector<std::string>& drop_fields) {
  if (drop_fields.empty()) return std::string(header);
  std::string out;
  for (const std::string_view part : split(header, ',')) {
    const std::string_view beta = trim(part);
    const auto owns = [beta](const std::string& field) { return beta_belongs_to(beta, field); };
    if (beta.empty() || std::any_of(drop_fields.begin(), drop_fields.end(), owns)) continue;
    out.append(out.empty() ? "" : ",").append(beta);
  }
  return out;
}

std::string conversation_items(std::string_view request_body, std::string_view response_body) {
  std::string out;
  JsonWriter json(out);
  json.array();
  JsonIndex index;
  if (index.parse(request_body, 2)) append_input_items(json, index.root()["input"]);
  if (index.parse(response_body, 2)) append_input_items(json, index.root()["output"]);
  json.end_array();
  return out;
}

std::string continue_conversation(std::string_view request_body, std::string_view items) {
  JsonIndex request, earlier;
  if (!request.parse(request_body, 2) || !request.root().is_object()) return std::string(request_body);
  std::string input;
  JsonWriter json(input);
  json.array();
  if (earlier.parse(items, 1)) append_input_items(json, earlier.root());
  append_input_items(json, request.root()["input"]);
  json.end_array();
  return patch_members(request_body, members_of(request.root()),
                       {{"input", std::move(input)}, {"previous_response_id", ""}});
}

}  // namespace kith::modes::llm::dialects
