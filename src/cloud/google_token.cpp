#include "cloud/google_token.h"

#include <boost/json/serialize.hpp>

#include "base/json_text.h"
#include "base/text.h"
#include "cloud/credential_file.h"
#include "identity/jose/signing_key.h"

namespace kith::cloud {
namespace {

constexpr std::string_view kGoogleScope = "https://www.googleapis.com/auth/cloud-platform";
constexpr std::string_view kGoogleTokenUrl = "https://oauth2.googleapis.com/token";
constexpr std::string_view kGoogleSource = "Google's token endpoint";
constexpr int64_t kAssertionSeconds = 3600;  // the longest that Google takes

Error bad_credentials(std::string_view problem) {
  return {Code::invalid, std::string("the Google credentials ").append(problem), Side::config};
}

Result<void> need_members(const json::object& file, std::initializer_list<std::string_view> names) {
  for (const std::string_view name : names)
    if (find_string(file, name).empty()) return bad_credentials(std::string("have no ").append(name));
  return {};
}

Result<json::object> parse_credentials(std::string_view text) {
  auto parsed = parse_json(trim_json(text));
  if (!parsed || !parsed->is_object()) return bad_credentials("are no JSON object");
  json::object& file = parsed->get_object();
  const std::string_view type = find_string(file, "type");
  if (type == "service_account") {
    KITH_TRY_VOID(need_members(file, {"client_email", "private_key"}));
    const auto key = identity::jose::SigningKey::from_pem(find_string(file, "private_key"));
    if (!key || !key->supports(identity::jose::Algorithm::rs256))
      return bad_credentials("have a private_key that is no RSA key of 2048 bits or more");
  } else if (type == "authorized_user") {
    KITH_TRY_VOID(need_members(file, {"client_id", "client_secret", "refresh_token"}));
  } else if (type == "external_account") {
    KITH_TRY_VOID(need_members(file, {"audience", "subject_token_type", "token_url"}));
    if (find_string(object_at(file, "credential_source"), "file").empty())
      return bad_credentials("have a credential_source that is no file");
  } else {
    return bad_credentials("have another type than service_account, authorized_user or external_account");
  }
  return std::move(file);
}

// RFC 7523
Result<AccessToken> by_assertion(const json::object& file, const std::string& url, WallTime now) {
  using identity::jose::SigningKey;
  KITH_TRY(const SigningKey key, SigningKey::from_pem(find_string(file, "private_key")));
  const int64_t seconds = unix_ms(now) / 1000;
  const std::string_view stated = find_string(file, "token_uri");
  const json::object claims = {{"iss", find_string(file, "client_email")},
                               {"scope", kGoogleScope},
                               {"aud", stated.empty() ? kGoogleTokenUrl : stated},
                               {"iat", seconds},
                               {"exp", seconds + kAssertionSeconds}};
  json::object header = {{"typ", "JWT"}};
  if (const std::string_view id = find_string(file, "private_key_id"); !id.empty()) header["kid"] = id;
  const std::string assertion =
      key.sign(identity::jose::Algorithm::rs256, std::move(header), json::serialize(claims));
  const BlockingRequest request = form_request(
      url, {{"grant_type", "urn:ietf:params:oauth:grant-type:jwt-bearer"}, {"assertion", assertion}});
  return request_token(kGoogleSource, request, assertion, now);
}

Result<AccessToken> by_refresh_token(const json::object& file, const std::string& url, WallTime now) {
  const std::string_view token = find_string(file, "refresh_token");
  const BlockingRequest request = form_request(url, {{"grant_type", "refresh_token"},
                                                     {"client_id", find_string(file, "client_id")},
                                                     {"client_secret", find_string(file, "client_secret")},
                                                     {"refresh_token", token}});
  return request_token(kGoogleSource, request, token, now);
}

// Workload identity federation (RFC 8693, AIP-4117), perhaps as a service account.
Result<AccessToken> by_exchange(const config::Surroundings& around, const json::object& file,
                                const std::string& url, WallTime now) {
  const json::object source = object_at(file, "credential_source"), format = object_at(source, "format");
  KITH_TRY(std::string subject, read_credential(around, std::string(find_string(source, "file"))));
  if (find_string(format, "type") == "json" && is_json(subject))
    subject = text_of(member(trim_json(subject), find_string(format, "subject_token_field_name")));
  const BlockingRequest exchange =
      form_request(url, {{"grant_type", "urn:ietf:params:oauth:grant-type:token-exchange"},
                         {"audience", find_string(file, "audience")},
                         {"scope", kGoogleScope},
                         {"requested_token_type", "urn:ietf:params:oauth:token-type:access_token"},
                         {"subject_token_type", find_string(file, "subject_token_type")},
                         {"subject_token", subject}});
  KITH_TRY(AccessToken federated, request_token("Google's STS", exchange, subject, now));
  const std::string_view account_url = find_string(file, "service_account_impersonation_url");
  if (account_url.empty()) return federated;
  const std::string_view bearer = federated.value.reveal_text();
  const BlockingRequest request{.method = "POST",
                                .url = std::string(account_url),
                                .headers = {{"Content-Type", "application/json"},
                                            {"Authorization", std::string("Bearer ").append(bearer)}},
                                .body = R"({"scope":[)" + quote(kGoogleScope) + "]}"};
  return request_token("Google's IAM", request, bearer, now);
}

Result<AccessToken> from_metadata_server(const config::Surroundings& around, std::string url, WallTime now) {
  if (url.empty()) {
    const std::string host = around.env("GCE_METADATA_HOST").value_or("");
    url = "http://" + (host.empty() ? "metadata.google.internal" : host) +
          "/computeMetadata/v1/instance/service-accounts/default/token";
  }
  const BlockingRequest request{.url = std::move(url), .headers = {{"Metadata-Flavor", "Google"}}};
  return request_token("there is no credentials file, and Google's metadata server", request, "", now);
}

std::string default_credentials_path(const config::Surroundings& around) {
  std::string path = around.env("GOOGLE_APPLICATION_CREDENTIALS").value_or("");
  if (!path.empty()) return path;
  path = around.env("HOME").value_or("") + "/.config/gcloud/application_default_credentials.json";
  return around.files->exists(path) ? path : "";
}

}  // namespace

bool is_inline_credentials(std::string_view credentials) { return trim_json(credentials).starts_with('{'); }

Result<std::string> check_google_credentials(std::string_view text) {
  KITH_TRY(const json::object file, parse_credentials(text));
  return std::string(find_string(file, "type"));
}

Result<AccessToken> fetch_google_token(const config::Surroundings& around, const GoogleIdentity& identity,
                                       WallTime now) {
  std::string text(identity.credentials.reveal_text());
  if (text.empty()) text = default_credentials_path(around);
  if (text.empty()) return from_metadata_server(around, identity.token_url, now);
  if (!is_inline_credentials(text)) {
    KITH_TRY(text, read_credential(around, text));
  }
  KITH_TRY(const json::object file, parse_credentials(text));
  const std::string_view type = find_string(file, "type");
  std::string url = identity.token_url;
  if (url.empty()) url = find_string(file, type == "external_account" ? "token_url" : "token_uri");
  if (url.empty()) url = kGoogleTokenUrl;
  if (type == "service_account") return by_assertion(file, url, now);
  return type == "authorized_user" ? by_refresh_token(file, url, now) : by_exchange(around, file, url, now);
}

}  // namespace kith::cloud
