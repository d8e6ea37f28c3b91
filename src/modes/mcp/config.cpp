#include "modes/mcp/config.h"

#include <algorithm>

#include "base/text.h"
#include "modes/mcp/bridge/openapi.h"

namespace kith::modes::mcp {

// OpenID Connect Discovery appends its suffix to the issuer, and RFC 8414 puts it between host and path.
std::string AuthorizationServerConfig::expected_issuer() const {
  std::string text = issuer;
  for (const std::string_view suffix :
       {"/.well-known/openid-configuration", "/.well-known/oauth-authorization-server"}) {
    const size_t at = well_known_url.find(suffix);
    if (text.empty() && at != std::string::npos)
      text = well_known_url.substr(0, well_known_url.find('?')).erase(at, suffix.size());
  }
  if (text.ends_with('/')) text.pop_back();
  return text;
}

std::string ProviderConfig::below_sse_base(const std::string& path) const {
  return sse_base_path.substr(0, sse_base_path.find_last_not_of('/') + 1) + path;
}

Strings ProviderConfig::endpoint_paths() const {
  Strings paths;
  if (stream_enabled) paths.push_back(stream_path);
  if (sse_enabled) paths.insert(paths.end(), {below_sse_base(sse_path), below_sse_base(sse_message_path)});
  if (oauth_enabled) paths.push_back(metadata_path);
  return paths;
}

Duration ProviderConfig::bearer_max_age() const {
  Duration longest(0);
  if (!enabled || !oauth_enabled) return longest;
  for (const AuthorizationServerConfig& server : servers)
    longest = std::max(longest, server.max_age + server.clock_skew);
  return longest;
}

std::vector<std::string> ProviderConfig::route_patterns(const gateway::AppConfig& /*app*/) const {
  Strings patterns;
  for (const std::string& host : hosts.empty() ? Strings{""} : hosts) {
    for (const std::string& path : endpoint_paths()) {
      std::string pattern = lower(host) + path;
      if (std::ranges::count(patterns, pattern) == 0) patterns.push_back(std::move(pattern));
    }
  }
  return patterns;
}

const ProviderConfig* find_provider(const gateway::GatewayConfig& gateway) {
  const auto block = gateway.blocks.find(ProviderConfig::kType);
  return block == gateway.blocks.end() ? nullptr : gateway::find_mode<ProviderConfig>(block->second);
}

std::string ServerSettings::prefix_for(const std::string& app_name) const {
  if (!has_prefix) return "";
  if (!prefix.empty()) return prefix;
  std::string made = app_name + "_";
  for (char& c : made)
    if (!is_digit(c) && (lower(c) < 'a' || lower(c) > 'z') && c != '-') c = '_';
  return made;
}

Result<Api> ServerSettings::read_api() const {
  return read_openapi(spec_file ? *spec_file : spec_data, outbound.header);
}

}  // namespace kith::modes::mcp
