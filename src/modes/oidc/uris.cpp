#include "modes/oidc/uris.h"

#include <algorithm>
#include <optional>

#include "base/text.h"
#include "http/message.h"

namespace kith::modes::oidc {
namespace {

constexpr size_t kMaxUriBytes = 1024;
constexpr size_t kMaxScopeBytes = 200;

bool is_plain_character(char c) { return c > ' ' && c < 0x7f && c != '"' && c != '\\'; }

std::optional<std::string> without_loopback_port(std::string_view uri) {
  for (std::string_view origin : {"http://127.0.0.1", "http://[::1]"}) {
    if (!uri.starts_with(origin)) continue;
    const std::string_view rest = uri.substr(origin.size());
    const std::string_view port = rest.substr(0, rest.find_first_of("/?"));
    if (!port.empty() && (port.front() != ':' || parse_u64(port.substr(1)).value_or(UINT64_MAX) > UINT16_MAX))
      return std::nullopt;
    return std::string(origin).append(rest.substr(port.size()));
  }
  return std::nullopt;
}

}  // namespace

bool is_redirect_uri(std::string_view text) {
  if (text.size() > kMaxUriBytes || !std::ranges::all_of(text, is_plain_character)) return false;
  if (text.find_first_of("#*<>") != std::string_view::npos) return false;
  const size_t colon = text.find(':');
  if (colon == std::string_view::npos || colon == 0 || text.substr(colon + 1, 1) != "/") return false;
  const std::string scheme = lower(text.substr(0, colon));
  if (scheme == "http" || scheme == "https") return !origin_of(text).empty();
  if (scheme == "javascript" || scheme == "data" || scheme == "vbscript" || scheme == "file") return false;
  return std::ranges::all_of(scheme, [](char c) {
    return (c >= 'a' && c <= 'z') || is_digit(c) || c == '+' || c == '-' || c == '.';
  });
}

bool matches_redirect_uri(const std::vector<std::string>& registered, std::string_view requested) {
  const std::optional<std::string> on_any_port = without_loopback_port(requested);
  return std::ranges::any_of(registered, [&](const std::string& uri) {
    return uri == requested || (on_any_port && without_loopback_port(uri) == on_any_port);
  });
}

std::string with_query(std::string_view uri, std::string_view parameters) {
  std::string result(uri);
  if (parameters.empty()) return result;
  if (uri.find('?') == std::string_view::npos) {
    result += '?';
  } else if (!uri.ends_with('?') && !uri.ends_with('&')) {
    result += '&';
  }
  return result.append(parameters);
}

// Hybrid apps send origins such as capacitor://localhost.
bool is_allowed_origin(std::string_view text) {
  if (text == "*") return true;
  const size_t slashes = text.find("://");
  if (slashes == std::string_view::npos || !is_redirect_uri(text)) return false;
  const size_t end = text.find_first_of("/?", slashes + 3);
  return end == std::string_view::npos || text.substr(end) == "/";
}

std::string origin_of(std::string_view uri) {
  const size_t slashes = uri.find("://");
  if (slashes == std::string_view::npos) return "";
  const Result<http::Url> url = http::parse_url(uri.substr(0, uri.find_first_of("/?", slashes + 3)));
  return url ? url->origin() : "";
}

bool is_scope_token(std::string_view text) {
  return !text.empty() && text.size() <= kMaxScopeBytes && std::ranges::all_of(text, is_plain_character);
}

}  // namespace kith::modes::oidc
