#include "modes/llm/dialects/fit/fit.h"

#include <algorithm>

#include "base/text.h"

namespace kith::modes::llm::dialects {

namespace {

void fit_responses(Fitting& fitting) {
  fitting.limit_output("max_output_tokens");
  fitting.fit_effort_in("reasoning");
  if (fitting.model().takes_no_effort() && fitting.mentions("include", "reasoning.encrypted_content") &&
      fitting.has(traits::kPrefersCompletionTokens)) {
    std::string rest;
    JsonWriter json(rest);
    json.array();
    for (const Json wanted : fitting.get("include", 1))
      if (wanted != "reasoning.encrypted_content") json.list(wanted.raw());
    json.end_array();
    fitting.set("include", std::move(rest));
  }
  const Json effort = fitting.get("reasoning", 1)["effort"];
  const bool reasons = effort ? effort != "none" : fitting.has(traits::kReasonsByDefault);
  if (fitting.has(traits::kNoSampling) || (reasons && fitting.has(traits::kNoSamplingWithReasoning)))
    fitting.drop_sampling();
  const auto& refused = fitting.model().refused;
  if (std::ranges::find(refused, "verbosity") == refused.end()) return;
  const Json text = fitting.get("text", 1);
  if (!text["verbosity"] || text["verbosity"] == "medium") return;
  fitting.set("text", with_edit(text, "verbosity", ""));
  fitting.report("text.verbosity");
}

}  // namespace

std::string_view Fitting::raw(std::string_view key) const {
  for (size_t at = edits_.size(); at-- > 0;)
    if (edits_[at].key == key) return edits_[at].json;
  return member_value(body_, members_, key);
}

Json Fitting::get(std::string_view key, size_t levels) {
  std::string_view text = raw(key);
  if (text.empty()) return {};
  const bool is_edited =
      std::ranges::any_of(edits_, [key](const MemberEdit& edit) { return edit.key == key; });
  if (indexed_ && !is_edited) return indexed_[key];
  Parsed& parsed = parsed_.emplace_front();
  if (is_edited) {
    parsed.edited = text;
    text = parsed.edited;
  }
  return parsed.index.parse(text, levels) ? parsed.index.root() : Json();
}

void Fitting::drop(std::string_view key) {
  if (raw(key).empty()) return;
  set(key, "");
  report(key);
}

bool Fitting::limit_output(std::string_view key) {
  // OpenAI refuses fewer, and Claude Code tries a model with one. A budget's limit is never raised.
  constexpr uint64_t kFewestTokens = 16;
  if (is_translated() && (has(traits::kNoMaxTokens) || target_.dialect == Dialect::responses) &&
      (target_.max_tokens == 0 || target_.max_tokens >= kFewestTokens) &&
      get(key, 0).count().value_or(kFewestTokens) < kFewestTokens)
    set(key, std::to_string(kFewestTokens));
  const uint64_t most = model().max_output_tokens;
  const std::string_view limit = most == 0 ? "" : raw(key);
  // Plain digits need no index.
  if (limit.empty() || parse_u64(limit).value_or(UINT64_MAX) <= most) return false;
  if (get(key, 0).count().value_or(0) <= most) return false;
  set(key, std::to_string(most));
  return true;
}

void Fitting::drop_sampling() {
  using Neutral = std::pair<std::string_view, double>;
  for (const auto& [key, neutral] : {Neutral{"temperature", 1}, Neutral{"top_p", 1}, Neutral{"top_k", -1},
                                     Neutral{"presence_penalty", 0}, Neutral{"frequency_penalty", 0}}) {
    const Json value = get(key, 0);
    if (value && value.number() != neutral) drop(key);
  }
}

void Fitting::fit_effort_in(std::string_view key) {
  const Json holder = get(key, 1), effort = holder["effort"];
  const std::string_view fitted = model().nearest_effort(effort.escaped());
  if (!effort.is_string() || fitted == effort.escaped()) return;
  std::string rest = with_edit(holder, "effort", fitted.empty() ? "" : quote(fitted));
  // A model that does not reason takes no summary of it either.
  if (rest == "{}" || (fitted.empty() && key == "reasoning")) rest.clear();
  set(key, std::move(rest));
  report(std::string(key).append(".effort"));
}

void fit_request(Dialect dialect, Fitting& fitting) {
  for (const std::string_view field : fitting.model().refused) {
    // This one is the gateway's own.
    if (field == "stream_options") {
      fitting.set(field, "");
    } else {
      fitting.drop(field);
    }
  }
  if (dialect == Dialect::chat) fit_chat(fitting);
  if (dialect == Dialect::messages) fit_messages(fitting);
  if (dialect == Dialect::responses) fit_responses(fitting);
}

std::string with_edit(Json object, std::string_view key, std::string_view json) {
  std::string out;
  JsonWriter writer(out);
  writer.object();
  for (const Json member : object.is_object() ? object : Json())
    if (member.key() != key) writer.member(member);
  if (!json.empty()) writer.raw(key, json);
  writer.end_object();
  return out;
}

std::string schema_instruction(Json schema) {
  return "Respond with JSON that follows this JSON Schema, and with nothing else: " +
         escape(compact(schema.raw()));
}

Dialect choose_dialect(const Request& request, std::string_view body, const traits::Traits& model,
                       std::span<const Dialect> spoken) {
  const auto speaks = [spoken](Dialect dialect) {
    return std::ranges::find(spoken, dialect) != spoken.end();
  };
  if (model.has(traits::kMessagesOnly)) return Dialect::messages;
  // A request of Google's clients reaches any other API as a chat request.
  const Dialect own =
      request.dialect == Dialect::gemini && !speaks(Dialect::gemini) ? Dialect::chat : request.dialect;
  const Dialect usual = speaks(own) ? own : spoken.front();
  if (request.operation != Operation::generate) return usual;
  if (usual == Dialect::responses) {
    const bool can_leave = speaks(Dialect::chat) && request.previous_response_id.empty();
    return model.has(traits::kChatOnly) && can_leave ? Dialect::chat : usual;
  }
  if (usual != Dialect::chat || !speaks(Dialect::responses)) return usual;
  if (model.has(traits::kResponsesOnly)) return Dialect::responses;
  if (!model.has(traits::kToolsNeedResponses)) return usual;
  if (!Elements(member_value(body, request.members, "tools")).next()) return usual;
  // A Messages client may turn thinking on in any turn, and its conversation should stay in one API.
  if (request.dialect != Dialect::chat) return Dialect::responses;
  const std::string effort = text_of(member_value(body, request.members, "reasoning_effort"));
  const bool reasons =
      effort.empty() ? model.has(traits::kReasonsByDefault) : model.nearest_effort(effort) != "none";
  return reasons ? Dialect::responses : usual;
}

}  // namespace kith::modes::llm::dialects
