// scan_request: what the gateway reads of every body. Only the top level is indexed.
#include <algorithm>
#include <array>
#include <utility>

#include "modes/llm/dialects/gemini_body.h"
#include "modes/llm/dialects/patch.h"
#include "modes/llm/dialects/request.h"
#include "modes/llm/dialects/usage.h"

namespace kith::modes::llm::dialects {

namespace {

// The largest APIs have about 40 parameters.
constexpr size_t kMaxBodyMembers = 256;
// Names go into logs, metrics and rows.
constexpr size_t kMaxNameBytes = 512;
// What an image costs, roughly, and the usual size of one.
constexpr uint64_t kTokensPerMedia = 1600, kBytesPerMedia = 512 << 10;

// The gateway decides on these, so it and the provider must not be able to read them differently.
constexpr std::array<std::string_view, 20> kDecidingFields = {"model",
                                                              "provider",
                                                              "stream",
                                                              "stream_options",
                                                              "max_tokens",
                                                              "max_completion_tokens",
                                                              "max_output_tokens",
                                                              "n",
                                                              "previous_response_id",
                                                              "store",
                                                              "background",
                                                              "messages",
                                                              "input",
                                                              "system",
                                                              "instructions",
                                                              "tools",
                                                              "conversation",
                                                              "models",
                                                              "fallbacks",
                                                              "n_predict"};

ApiError invalid_field(std::string_view field, std::string_view problem) {
  std::string message = "The field ";
  message.append(field).append(" ").append(problem).append(".");
  return {.message = std::move(message), .code = "invalid_value", .param = std::string(field)};
}

std::optional<ApiError> read_name(std::string_view field, Json value, std::string& out) {
  if (!value.is_string()) return invalid_field(field, "must be a string");
  if (value.escaped().size() > kMaxNameBytes) return invalid_field(field, "is longer than 512 bytes");
  out = value.text();
  if (std::any_of(out.begin(), out.end(), [](char c) { return static_cast<uint8_t>(c) < ' ' || c == 0x7F; }))
    return invalid_field(field, "must not contain control characters");
  return std::nullopt;
}

std::optional<ApiError> read_flag(std::string_view field, Json value, bool& out) {
  if (!value.is_true() && !value.is_false()) return invalid_field(field, "must be true or false");
  out = value.is_true();
  return std::nullopt;
}

bool limits_output(Dialect dialect, std::string_view field) {
  if (dialect == Dialect::gemini) return false;
  if (dialect == Dialect::responses) return field == "max_output_tokens";
  return field == "max_tokens" || (dialect == Dialect::chat && field == "max_completion_tokens");
}

std::optional<ApiError> read_generation_field(std::string_view field, Json value, Request& out) {
  if (field == "stream") return read_flag(field, value, out.stream);
  if (limits_output(out.dialect, field)) {
    // Some servers take 0 and -1 for no limit. The largest count says so, whatever the other field holds.
    if (!value.count() && value.raw() != "-1") return invalid_field(field, "must be a whole number");
    const uint64_t limit = value.count().value_or(0);
    out.max_tokens =
        std::max(out.max_tokens.value_or(0), limit == 0 ? kMaxTokenCount : std::min(limit, kMaxTokenCount));
  } else if (out.dialect == Dialect::chat && field == "n") {
    constexpr uint64_t kMaxChoices = 128;
    out.choices = value.count().value_or(0);
    if (out.choices < 1 || out.choices > kMaxChoices) return invalid_field(field, "must be from 1 to 128");
  } else if (out.dialect == Dialect::chat && field == "stream_options") {
    JsonIndex options;
    if (!value.is_object() || !options.parse(value.raw(), 1))
      return invalid_field(field, "must be an object");
    out.wants_usage = options.root()["include_usage"].is_true();
  } else if (out.dialect == Dialect::responses) {
    if (field == "previous_response_id") return read_name(field, value, out.previous_response_id);
    if (field == "store") return read_flag(field, value, out.store);
    if (field == "background") return read_flag(field, value, out.background);
  }
  return std::nullopt;
}

std::optional<ApiError> read_deciding_field(std::string_view field, Json value, Request& out) {
  if (field == "model") return read_name(field, value, out.model);
  // OpenRouter has an object of this name, which passes.
  if (field == "provider" && value.is_string()) return read_name(field, value, out.provider);
  if (out.operation != Operation::generate && field != "previous_response_id") return std::nullopt;
  return read_generation_field(field, value, out);
}

}  // namespace

std::optional<ApiError> scan_thread(Json body, Request& out) {
  constexpr std::string_view kIdField = "previous_message_id", kIdPath = "thread.previous_message_id";
  if (body.is_ambiguous("thread")) return invalid_field("thread", "must be given once, in lower case");
  const Json given = body["thread"];
  if (!given) return std::nullopt;
  JsonIndex index;
  if (!given.is_object() || !index.parse(given.raw(), 1)) return invalid_field("thread", "must be an object");
  const Json thread = index.root();
  out.has_thread = true;
  if (thread.is_ambiguous(kIdField)) return invalid_field(kIdPath, "must be given once, in lower case");
  if (!thread[kIdField] && thread["type"] != "continue") return std::nullopt;
  if (thread[kIdField] == "") return invalid_field(kIdPath, "must not be empty");
  return read_name(kIdPath, thread[kIdField], out.previous_message_id);
}

std::optional<ApiError> scan_request(Dialect dialect, Operation operation, std::string_view body,
                                     Request& out) {
  out = {.dialect = dialect, .operation = operation};
  JsonIndex index;
  if (!index.parse(body, 1))
    return ApiError{.message = "The request body " + index.problem() + ".", .code = "invalid_json"};
  return scan_request(dialect, operation, body, index, out);
}

std::optional<ApiError> scan_request(Dialect dialect, Operation operation, std::string_view body,
                                     const JsonIndex& index, Request& out) {
  out = {.dialect = dialect, .operation = operation};
  if (!index.root().is_object())
    return ApiError{.message = "The request body must be a JSON object.", .code = "invalid_json"};
  out.members = members_of(index.root());
  if (out.members.size() > kMaxBodyMembers)
    return ApiError{.message = "The request body has more than 256 fields.", .code = "invalid_json"};

  std::array<bool, kDecidingFields.size()> seen{};
  for (const Json value : index.root()) {
    const auto* found = std::ranges::find(kDecidingFields, value.key().escaped());
    if (found == kDecidingFields.end()) {
      found = std::ranges::find_if(kDecidingFields,
                                   [value](std::string_view field) { return folds_to(value.key(), field); });
      if (found == kDecidingFields.end()) continue;
      if (value.key() != *found) return invalid_field(*found, "must be written in lower case");
    }
    if (std::exchange(seen[static_cast<size_t>(found - kDecidingFields.begin())], true))
      return invalid_field(*found, "is given twice");
    if (!value) continue;
    if (auto error = read_deciding_field(*found, value, out)) return error;
  }
  if (out.model.empty()) return invalid_field("model", "is required");
  if (dialect == Dialect::messages)
    if (auto error = scan_thread(index.root(), out)) return error;
  // llama.cpp prefers it to the API's own limit. Other servers ignore it, so it cannot lower the count.
  if (const Json other = index.root()["n_predict"]; other && out.max_tokens)
    out.max_tokens = std::clamp(other.count().value_or(kMaxTokenCount), *out.max_tokens, kMaxTokenCount);
  if (out.max_tokens == kMaxTokenCount) out.max_tokens.reset();
  const uint64_t media = (index.media_bytes() + kBytesPerMedia - 1) / kBytesPerMedia;
  out.estimated_input_tokens = estimate_tokens(body.size() - index.media_bytes()) + media * kTokensPerMedia;
  return dialect == Dialect::gemini ? scan_gemini(index.root(), out) : std::nullopt;
}

}  // namespace kith::modes::llm::dialects
