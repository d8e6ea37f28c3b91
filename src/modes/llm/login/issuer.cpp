#include "modes/llm/login/issuer.h"

#include <thread>

#include "base/net.h"
#include "base/text.h"

namespace kith::modes::llm::login {
namespace {

// A refresh whose response was lost can be repeated for 10 s, so the second try has to begin before that.
constexpr Duration kRequestTimeout = 8s, kRetryPause = 250ms;

Result<cloud::BlockingResponse> send_request(cloud::BlockingRequest request) {
  request.timeout = kRequestTimeout;
  Result<cloud::BlockingResponse> response = cloud::fetch_blocking(request);
  if (!response) return std::move(response).error().within(printable(request.url));
  return response;
}

Error unexpected_status(const std::string& url, int status) {
  return {Code::protocol, printable(url) + " responded with status " + std::to_string(status)};
}

Result<std::string> endpoint_in(const json::object& metadata, std::string_view name) {
  const std::string_view text = find_string(metadata, name);
  if (Result<http::Url> url = protected_url(text); !url) return std::move(url).error().within(name);
  return std::string(text);
}

}  // namespace

Result<http::Url> protected_url(std::string_view text) {
  Result<http::Url> url = http::parse_url(text);
  if (!url)
    return Error(Code::invalid, "'" + printable(text) + "' is not a URL such as https://gateway.example.com");
  const Result<IpAddress> address = IpAddress::parse(url->host);
  if (url->scheme == "https" || url->host == "localhost" || (address && address->is_loopback())) return url;
  return Error(Code::invalid, printable(text) + " would carry your login in the clear. Use https");
}

Result<std::string> gateway_url(std::string_view text) {
  const std::string scheme = text.find("://") == std::string_view::npos ? "https://" : "";
  KITH_TRY(const http::Url url, protected_url(scheme + std::string(text)));
  if (url.target.has_query) return Error(Code::invalid, "the address of a gateway has no query");
  std::string_view path = url.target.path;
  if (path.ends_with('/')) path.remove_suffix(1);
  if (path.ends_with("/v1")) path.remove_suffix(3);
  return url.origin().append(path);
}

Result<Issuer> discover(const std::string& gateway) {
  const std::string offer_url = gateway + "/v1/kith/login";
  KITH_TRY(const cloud::BlockingResponse offer, send_request({.url = offer_url}));
  if (offer.status >= 500) return unexpected_status(offer_url, offer.status);
  Issuer issuer;
  issuer.url = find_string(offer.object, "issuer");
  issuer.client_id = find_string(offer.object, "client_id");
  if (offer.status != 200 || issuer.client_id.empty())
    return Error(Code::not_found, gateway +
                                      " offers no login. Is it the address of the LLM gateway, and is "
                                      "llm.selfService.loginApp set there?");
  KITH_TRY(const http::Url at_issuer, protected_url(issuer.url));
  if (!(gateway + "/").starts_with(at_issuer.origin() + "/")) issuer.resource = gateway;
  const std::string metadata_url =
      issuer.url.substr(0, issuer.url.find_last_not_of('/') + 1) + "/.well-known/openid-configuration";
  KITH_TRY(const cloud::BlockingResponse metadata, send_request({.url = metadata_url}));
  if (metadata.status != 200) return unexpected_status(metadata_url, metadata.status);
  if (find_string(metadata.object, "issuer") != issuer.url)
    return Error(Code::protocol, printable(metadata_url) + " is of another issuer");
  KITH_TRY(issuer.authorization_endpoint, endpoint_in(metadata.object, "authorization_endpoint"));
  KITH_TRY(issuer.token_endpoint, endpoint_in(metadata.object, "token_endpoint"));
  KITH_TRY(issuer.revocation_endpoint, endpoint_in(metadata.object, "revocation_endpoint"));
  issuer.device_endpoint = endpoint_in(metadata.object, "device_authorization_endpoint").value_or("");
  return issuer;
}

Result<cloud::BlockingResponse> post_form(const std::string& url, cloud::FormFields fields) {
  return send_request(cloud::form_request(url, fields));
}

Error refusal_in(const cloud::BlockingResponse& response) {
  const std::string_view code = find_string(response.object, "error");
  if (code.empty())
    return {Code::protocol, "the issuer responded with status " + std::to_string(response.status)};
  if (code == "invalid_target")
    return {Code::protocol,
            "the issuer does not know this gateway. If the address is right, the login app needs it in "
            "allowedAudiences"};
  std::string words = "the issuer refused: " + printable(code, 60);
  if (const std::string_view description = find_string(response.object, "error_description");
      !description.empty())
    words += " (" + printable(description) + ")";
  return {code == "invalid_grant" ? Code::denied : Code::protocol, std::move(words)};
}

Result<Tokens> tokens_in(const cloud::BlockingResponse& response) {
  if (response.status != 200) return refusal_in(response);
  Tokens tokens = identity::oidc::read_tokens(response.object);
  if (tokens.access_token.empty()) return Error(Code::protocol, "the issuer gave no access token");
  return tokens;
}

Result<Tokens> refresh(const StoredLogin& stored) {
  const auto ask = [&stored] {
    return post_form(stored.token_endpoint, {{"grant_type", "refresh_token"},
                                             {"refresh_token", stored.refresh_token},
                                             {"client_id", stored.client_id}});
  };
  Result<cloud::BlockingResponse> response = ask();
  if (!response || response->status >= 500) {
    std::this_thread::sleep_for(kRetryPause);
    response = ask();
  }
  if (!response) return std::move(response).error();
  Result<Tokens> tokens = tokens_in(*response);
  if (tokens || tokens.error().code() != Code::denied) return tokens;
  return Error(Code::denied, "your login has ended. Run: kith login " + stored.gateway);
}

Result<void> revoke(const StoredLogin& stored) {
  const cloud::FormFields fields = {{"token", stored.refresh_token}, {"client_id", stored.client_id}};
  KITH_TRY(const cloud::BlockingResponse response, post_form(stored.revocation_endpoint, fields));
  if (response.status != 200) return refusal_in(response);
  return {};
}

Result<std::string> ask_user_path(const std::string& gateway, const std::string& access_token) {
  cloud::BlockingRequest request;
  request.url = gateway + "/v1/kith/limits";
  request.headers.emplace_back("Authorization", "Bearer " + access_token);
  KITH_TRY(const cloud::BlockingResponse response, send_request(request));
  if (response.status == 200) return printable(find_string(response.object, "user_path"), 480);
  const json::value* error = find(response.object, "error");
  if (error == nullptr || !error->is_object()) return unexpected_status(request.url, response.status);
  return Error(Code::denied, "the gateway says: " + printable(find_string(error->get_object(), "message")));
}

}  // namespace kith::modes::llm::login
