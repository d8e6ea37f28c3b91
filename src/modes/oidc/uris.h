// The syntax of redirect URIs, origins and scopes, and how a request's are compared with the registered ones.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace kith::modes::oidc {

// Absolute, without a fragment (RFC 6749 section 3.1.2): http, https, or a scheme of a native app (RFC 8252).
bool is_redirect_uri(std::string_view text);
// Equal as text, but that for a loopback address the port is ignored (RFC 8252 section 7.3).
bool matches_redirect_uri(const std::vector<std::string>& registered, std::string_view requested);
// With the parameters, which are form-encoded already, added to its query.
std::string with_query(std::string_view uri, std::string_view parameters);

bool is_allowed_origin(std::string_view text);  // "*", or a scheme and an authority
// As a browser sends it; "" when the URI has none.
std::string origin_of(std::string_view uri);

bool is_scope_token(std::string_view text);  // RFC 6749 section 3.3

}  // namespace kith::modes::oidc
