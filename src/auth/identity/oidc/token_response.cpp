#include "identity/oidc/token_response.h"

#include <algorithm>
#include <cmath>

#include "base/text.h"
#include "http/chars.h"
#include "identity/jose/strict_json.h"
#include "identity/login_log.h"

namespace kith::identity::oidc {
namespace {

constexpr size_t kMaxDepth = 16;

Error wrong(std::string message) { return Error(Code::protocol, std::move(message), Side::upstream); }

bool busy(int status) { return status >= 500 || status == 429; }

Result<json::object> read_object(std::string_view content_type, std::string_view body, size_t max_bytes) {
  if (!is_media_type(content_type, "application/json")) {
    return wrong("the answer is '" + printable(content_type, 80) + "', not application/json");
  }
  JsonLimits limits;
  limits.max_bytes = max_bytes;
  limits.max_depth = kMaxDepth;
  Result<json::object> object = jose::parse_strict_object(body, limits);
  if (!object) return wrong(object.error().message());
  return object;
}

Error token_error(int status, const Result<json::object>& body, bool is_refresh) {
  const std::string_view error = body ? find_string(*body, "error") : "";
  const std::string_view description = body ? find_string(*body, "error_description") : "";
  std::string message = "the token endpoint answered " + std::to_string(status) + " '" +
                        printable(error.empty() ? "no error code" : error, 80) + "'";
  if (!description.empty()) message += ": " + printable(description);
  if (error == kClientRefused.name)
    return Error(Code::protocol, std::move(message), Side::config).because(kClientRefused);
  if (error == "unauthorized_client" || error == "unsupported_grant_type")
    return Error(Code::protocol, std::move(message), Side::config);
  if (error == "temporarily_unavailable" || error == "server_error" || error == "slow_down" ||
      error == "internal_error" || error == "service_unavailable" || error == "too_many_requests")
    return Error(Code::unavailable, std::move(message), Side::upstream);
  // Providers refuse a refresh token in many words: invalid_grant, invalid_request, interaction_required,
  // access_denied. A response without any is from something in front of the provider.
  if (is_refresh && !error.empty() && (status == 400 || status == 401 || status == 403)) {
    Error refusal(Code::denied, std::move(message), Side::upstream);
    return error == kScopeRefused.name ? std::move(refusal).because(kScopeRefused) : std::move(refusal);
  }
  if (error == "invalid_grant") return Error(Code::invalid, std::move(message), Side::client);
  return wrong(std::move(message));
}

Result<ClientAuth> choose_method(const Metadata& metadata, const ClientCredentials& client) {
  if (client.method != ClientAuth::automatic) return client.method;
  const std::vector<std::string>& methods = metadata.token_auth_methods;
  auto takes = [&methods](std::string_view method) {
    return std::find(methods.begin(), methods.end(), method) != methods.end();
  };
  if (client.secret.empty()) return ClientAuth::none;
  if (methods.empty() || takes("client_secret_basic")) return ClientAuth::client_secret_basic;
  if (takes("client_secret_post")) return ClientAuth::client_secret_post;
  return Error(
      Code::invalid,
      "the provider lists neither client_secret_basic nor client_secret_post: set tokenEndpointAuthMethod",
      Side::config);
}

// A number, or its digits as a text, as Azure has it. Anything else says nothing.
std::optional<double> find_seconds(const json::object& body, std::string_view key) {
  if (const auto digits = parse_u64(find_string(body, key))) return static_cast<double>(*digits);
  return find_double(body, key);
}

}  // namespace

Tokens read_tokens(const json::object& body, std::optional<WallTime> now) {
  Tokens tokens;
  tokens.id_token = find_string(body, "id_token");
  tokens.refresh_token = find_string(body, "refresh_token");
  const std::string_view token = find_string(body, "access_token");
  if (http::chars::all_value(token)) tokens.access_token = token;
  std::optional<double> seconds = find_seconds(body, "expires_in");
  if (const auto end = find_seconds(body, "expires_on"); end && now && !seconds)
    seconds = *end - std::floor(static_cast<double>(unix_ms(*now)) / 1000);
  if (seconds) tokens.expires_in.emplace(static_cast<int64_t>(std::clamp<double>(*seconds, 0, INT32_MAX)));
  return tokens;
}

bool is_media_type(std::string_view content_type, std::string_view wanted) {
  return iequals(trim(content_type.substr(0, content_type.find(';'))), wanted);
}

void add_field(std::string& form, std::string_view name, std::string_view value) {
  if (!form.empty()) form += '&';
  form += std::string(name) + "=" + http::encode_component(value);
}

Grant code_grant(const std::string& code, const std::string& redirect_uri, const std::string& pkce_verifier) {
  Grant grant;
  add_field(grant.form, "grant_type", "authorization_code");
  add_field(grant.form, "code", code);
  add_field(grant.form, "redirect_uri", redirect_uri);
  if (!pkce_verifier.empty()) add_field(grant.form, "code_verifier", pkce_verifier);
  return grant;
}

Grant refresh_grant(const std::string& refresh_token) {
  Grant grant;
  grant.is_refresh = true;
  add_field(grant.form, "grant_type", "refresh_token");
  add_field(grant.form, "refresh_token", refresh_token);
  return grant;
}

Result<TokenRequest> token_request(const Metadata& metadata, const ClientCredentials& client,
                                   const Grant& grant) {
  KITH_TRY(const ClientAuth method, choose_method(metadata, client));
  TokenRequest request;
  request.form = grant.form;
  if (method == ClientAuth::client_secret_basic) {
    // RFC 6749 section 2.3.1: both are form-encoded before they are joined.
    const std::string pair =
        http::encode_component(client.id) + ":" + http::encode_component(client.secret.reveal_text());
    request.authorization = "Basic " + base64(as_bytes(pair));
    return request;
  }
  add_field(request.form, "client_id", client.id);
  if (method == ClientAuth::client_secret_post)
    add_field(request.form, "client_secret", client.secret.reveal_text());
  if (method == ClientAuth::private_key_jwt) {
    add_field(request.form, "client_assertion_type",
              "urn:ietf:params:oauth:client-assertion-type:jwt-bearer");
    add_field(request.form, "client_assertion", client.assertion);
  }
  return request;
}

Result<Tokens> read_token_response(int status, std::string_view content_type, std::string_view body,
                                   bool is_refresh) {
  if (busy(status)) {
    return Error(Code::unavailable, "the token endpoint answered " + std::to_string(status), Side::upstream);
  }
  Result<json::object> object = read_object(content_type, body, kMaxTokenResponseBytes);
  if (status != 200) return token_error(status, object, is_refresh);
  if (!object) return std::move(object).error().within("token endpoint");
  const Result<std::optional<std::string>> access_token = jose::optional_text(*object, "access_token");
  Tokens tokens = read_tokens(*object);
  if (tokens.expires_in == 0s) tokens.expires_in.reset();  // some providers mean "never" by it
  // It is put into a header: RFC 6750 section 2.1 allows visible ASCII only.
  auto odd = [](char c) { return c <= ' ' || c > '~'; };
  if (!access_token || std::ranges::any_of(access_token->value_or(""), odd))
    return wrong("the token endpoint sent a malformed access token");
  const bool is_grant = find_string(*object, "issued_token_type") == kAssertionGrantType;  // of the type N_A
  if (!is_grant && !access_token->value_or("").empty() && !iequals(find_string(*object, "token_type"), "Bearer"))
    return wrong("the token is not a bearer token");
  if (tokens.id_token.empty() && (!is_refresh || tokens.access_token.empty()))
    return wrong("the token endpoint sent no ID token");
  return tokens;
}

Result<json::object> read_userinfo(int status, std::string_view content_type, std::string_view body,
                                   std::string_view subject) {
  std::string answered = "the userinfo endpoint answered " + std::to_string(status);
  if (busy(status)) return Error(Code::unavailable, std::move(answered), Side::upstream);
  if (status != 200) return wrong(std::move(answered));
  Result<json::object> object = read_object(content_type, body, kMaxUserinfoBytes);
  if (!object) return std::move(object).error().within("userinfo endpoint");
  if (subject.empty() || find_string(*object, "sub") != subject) {
    return wrong("the userinfo endpoint speaks of another subject than the ID token");
  }
  return object;
}

}  // namespace kith::identity::oidc
