#include "modes/oidc/protocol.h"

#include <algorithm>

#include "base/text.h"
#include "http/read_body.h"
#include "identity/jose/strict_json.h"

namespace kith::modes::oidc {
namespace {

// The error codes of OAuth and OpenID Connect, and their statuses.
constexpr std::pair<Cause, int> kErrorStatuses[] = {{{"invalid_request"}, 400},
                                                    {{"invalid_client"}, 401},
                                                    {{"invalid_grant"}, 400},
                                                    {{"unauthorized_client"}, 400},
                                                    {{"unsupported_grant_type"}, 400},
                                                    {{"unsupported_response_type"}, 400},
                                                    {{"invalid_scope"}, 400},
                                                    {{"invalid_target"}, 400},
                                                    {{"invalid_redirect_uri"}, 400},
                                                    {{"invalid_client_metadata"}, 400},
                                                    {{"access_denied"}, 400},
                                                    {{"login_required"}, 400},
                                                    {{"consent_required"}, 400},
                                                    {{"unmet_authentication_requirements"}, 400},
                                                    {{"invalid_request_uri"}, 400},
                                                    {{"request_not_supported"}, 400},
                                                    {{"request_uri_not_supported"}, 400},
                                                    {{"registration_not_supported"}, 400},
                                                    {{"authorization_pending"}, 400},
                                                    {{"slow_down"}, 400},
                                                    {{"expired_token"}, 400},
                                                    {{"invalid_dpop_proof"}, 400},
                                                    {{"invalid_token"}, 401},
                                                    {{"insufficient_scope"}, 403},
                                                    {{"temporarily_unavailable"}, 429}};

}  // namespace

Result<Params> Params::parse(std::string_view text) {
  Params params;
  for (size_t count = 0; !text.empty(); ++count) {
    if (count == kMaxCount) return invalid_request("There are too many parameters.");
    const std::string_view pair = text.substr(0, text.find('&'));
    text.remove_prefix(std::min(text.size(), pair.size() + 1));
    const size_t equals = pair.find('=');
    if (equals == std::string_view::npos) continue;
    Result<std::string> name = http::decode_component(pair.substr(0, equals), true);
    // `curl -d "scope=a b"` sends the space as it is.
    std::string encoded(pair.substr(equals + 1));
    std::ranges::replace(encoded, ' ', '+');
    Result<std::string> value = http::decode_component(encoded, true);
    if (!name || !value) return invalid_request("A parameter is not form-encoded correctly.");
    if (value->empty()) continue;
    const bool is_box = name->starts_with(kServerBox);
    if (is_box) --count;
    if (!is_box && params.has(*name) && *name != "resource" && *name != "audience")
      return invalid_request("A parameter is given twice.");
    params.pairs_.emplace_back(std::move(*name), std::move(*value));
  }
  return params;
}

const std::string& Params::get(std::string_view name) const {
  static const std::string absent;
  for (const auto& [key, value] : pairs_)
    if (key == name) return value;
  return absent;
}

Strings Params::all(std::string_view name) const {
  Strings values;
  for (const auto& [key, value] : pairs_)
    if (key == name) values.push_back(value);
  return values;
}

void Params::add(std::string_view name, std::string_view value) {
  if (!value.empty()) pairs_.emplace_back(name, value);
}

std::string Params::encoded() const {
  std::string text;
  for (const auto& [name, value] : pairs_)
    text.append(text.empty() ? "" : "&")
        .append(http::encode_component(name))
        .append("=")
        .append(http::encode_component(value));
  return text;
}

Task<Result<Params>> read_form_params(RequestContext& context) {
  const Result<std::string> body = co_await http::read_form(context.exchange, Params::kMaxFormBytes);
  if (body) co_return Params::parse(*body);
  if (body.error().code() == Code::limit)
    co_return invalid_request("The request body is larger than 64 KiB.");
  co_return invalid_request("The request body must be application/x-www-form-urlencoded.");
}

Task<Result<Params>> read_params(RequestContext& context) {
  if (context.request().method != "POST") co_return Params::parse(context.request().target.query);
  co_return co_await read_form_params(context);
}

Strings split_words(std::string_view text) {
  Strings words;
  for (std::string_view word : split(text, ' ')) {
    // The limit keeps the search for repetitions short. No client is registered for so many.
    if (words.size() == Params::kMaxCount) break;
    if (!word.empty() && std::ranges::find(words, word) == words.end()) words.emplace_back(word);
  }
  return words;
}

Error oauth_error(std::string_view code, std::string_view description) {
  Error error = Error(Code::denied, std::string(description), Side::client).within(code);
  for (const auto& [cause, status] : kErrorStatuses)
    if (cause.name == code) return std::move(error).because(cause);
  return error;
}

ProtocolError describe(const Error& error) {
  for (const auto& [cause, status] : kErrorStatuses)
    if (error.is(cause)) return {status, cause.name, error.gist()};
  return {};
}

Task<void> respond_json(RequestContext& context, int status, std::string body, http::Headers headers) {
  http::ResponseHead head;
  head.status = status;
  head.headers = std::move(headers);
  if (!head.headers.find("Cache-Control")) {
    head.headers.add_named("Cache-Control", "no-store");
    head.headers.add_named("Pragma", "no-cache");
  }
  head.headers.add_named("X-Content-Type-Options", "nosniff");
  std::string type = body.empty() ? "" : "application/json";
  (void)co_await context.exchange.respond(std::move(head), std::move(body), std::move(type));
}

Strings find_strings(const json::object& claims, std::string_view name) {
  if (const std::string_view one = find_string(claims, name); !one.empty()) return {std::string(one)};
  return identity::jose::optional_texts(claims, name).value_or(Strings());
}

json::array to_array(const Strings& values) { return json::array(values.begin(), values.end()); }

}  // namespace kith::modes::oidc
