// The command line as an OAuth client: its requests to a gateway and to that gateway's issuer. They block.
#pragma once

#include <string>

#include "cloud/access_token.h"
#include "identity/oidc/token_response.h"
#include "modes/llm/login/login_file.h"

namespace kith::modes::llm::login {

inline constexpr std::string_view kLoginScope = "offline_access";

// Every endpoint is https, or on this machine.
struct Issuer {
  std::string url, client_id;
  // The gateway, where it has another origin. Any address can name this issuer and so collect its tokens, so
  // the issuer is asked whether that is a resource of its client (RFC 8707).
  std::string resource;
  std::string authorization_endpoint, device_endpoint, token_endpoint, revocation_endpoint;
};

using identity::oidc::Tokens;

// As it names a login: without a slash or /v1 at its end, and with https if no scheme is given. Refuses http
// to another machine.
Result<std::string> gateway_url(std::string_view text);
// A URL that may be given secrets, or shown in a browser.
Result<http::Url> protected_url(std::string_view text);

Result<Issuer> discover(const std::string& gateway);

Result<cloud::BlockingResponse> post_form(const std::string& url, cloud::FormFields fields);
// An error response (RFC 6749 section 5.2) in words. Its code is denied for invalid_grant.
Error refusal_in(const cloud::BlockingResponse& response);
Result<Tokens> tokens_in(const cloud::BlockingResponse& response);

Result<Tokens> refresh(const StoredLogin& stored);
Result<void> revoke(const StoredLogin& stored);
// Whom the gateway takes the token for.
Result<std::string> ask_user_path(const std::string& gateway, const std::string& access_token);

}  // namespace kith::modes::llm::login
