// `apps:`: the keys that types of apps have in common.

#include <algorithm>

#include "base/text.h"
#include "gateway/assertion/keys.h"
#include "gateway/attributes/keys.h"
#include "gateway/hooks/keys.h"
#include "gateway/keys.h"
#include "gateway/policy/pattern.h"
#include "gateway/upstream/headers.h"
#include "http/chars.h"
#include "http/keys.h"

namespace kith::gateway {

using namespace config;

namespace {

// Host names compare without case, so the host is kept in lower case.
Codec<std::string> route_pattern() {
  return checked_text("a path, a host or both: /, app.example.test, app.example.test/x",
                      [](const std::string& value) -> Result<std::string> {
                        size_t slash = value.find('/');
                        std::string host = lower(value.substr(0, slash));
                        std::string path = slash == std::string::npos ? "" : value.substr(slash);
                        if (value.find('*') != std::string::npos) {
                          return Error(Code::invalid, "patterns are prefixes, without wildcards",
                                       Side::config);
                        }
                        if (value.find("://") != std::string::npos) {
                          return Error(Code::invalid, "a host stands without its scheme", Side::config);
                        }
                        if (!host.empty() && !is_host_with_port(host)) return plain_mismatch();
                        if (value.empty() || (!path.empty() && !is_canonical_path(path)))
                          return plain_mismatch();
                        return host + path;
                      });
}

Codec<std::string> header_name() {
  return checked_text(
      "the name of a header that may be set, such as X-User",
      [](const std::string& value) -> Result<std::string> {
        if (value.empty() || value.size() > 100) return plain_mismatch();
        if (!is_injectable(value)) {
          return Error(Code::invalid,
                       "not a name of letters, digits, '-' and '_', or one that kith sets itself",
                       Side::config);
        }
        return value;
      });
}

// A name and a value, or a hook.
Codec<HeaderConfig> header_entry() {
  Codec<HeaderConfig> codec = object<HeaderConfig>({
      key("name", &HeaderConfig::name, header_name(),
          "The header's name, which only a hook can do without. A header of this name from the client is "
          "always removed."),
      key("value", &HeaderConfig::value, template_text(),
          "The header's value, in which \"{{ connector.claim }}\" stands for a claim."),
      hook_key("createHeaderSE", &HeaderConfig::create, "Returns a table of headers, in place of value."),
  });
  codec.read = [read = codec.read](config::Reader& reader, const Node& node, HeaderConfig& out) {
    read(reader, node, out);
    if (node.kind != Node::Kind::map && node.kind != Node::Kind::null) return;
    const Entry* value = node.find("value");
    if (out.create && value != nullptr) return reader.mismatch(node, "either value or createHeaderSE");
    if (out.create) return;
    if (node.find("name") == nullptr) reader.missing("name", header_name().shape.expected);
    if (value == nullptr) reader.missing("value", template_text().shape.expected);
  };
  return codec;
}

Keys<RateLimitConfig> rate_limit_keys() {
  using Of = RateLimitConfig::Of;
  return {
      key("requests", &RateLimitConfig::requests, number<uint64_t>(1, 1'000'000'000),
          "The requests allowed in each window. Further requests get 429.")
          .required(),
      key("window", &RateLimitConfig::window, duration(1s, 24h), "The length of a window."),
      key("per", &RateLimitConfig::of,
          choice<Of>({{"client", Of::client}, {"user", Of::user}, {"app", Of::all}}),
          "What the limit counts by: the client address (for IPv6, its /64), the logged-in user, or the "
          "whole application."),
      key("location", &RateLimitConfig::location, http::local_path(),
          "The path prefix that the limit applies to. It matches whole segments."),
      key("strict", &RateLimitConfig::strict, flag(),
          "Lets one node count for the whole cluster, also across restarts. Requests are refused when that "
          "node does not respond. Each side of a partition allows what is left, and a stop of all nodes "
          "forgets the count. Without it each node decides locally, from the counts that it has received."),
  };
}

bool is_host(std::string_view host) { return is_host_name(host) && !host.ends_with('.'); }

}  // namespace

bool is_host_with_port(std::string_view text) {
  size_t colon = text.find(':');
  if (colon == std::string_view::npos) return is_host(text);
  auto port = parse_u64(text.substr(colon + 1));
  return is_host(text.substr(0, colon)) && port && *port > 0 && *port <= 65535;
}

bool is_canonical_path(std::string_view path) {
  auto target = http::parse_target(path);
  return target && !target->has_query && target->path == path;
}

Keys<AppConfig> app_keys(std::string type, std::string doc) {
  return {
      key("name", &AppConfig::name, text("a name for the application", 100),
          "The application's name in logs.")
          .required(),
      fixed_word<AppConfig>("type", std::move(type), std::move(doc)).required(),
  };
}

Keys<AppConfig> route_keys() {
  return {
      key("routePatterns", &AppConfig::route_patterns, list(route_pattern(), "a list of patterns"),
          "The requests that the application receives: a path prefix, a host with an optional port, or both. "
          "The most specific pattern wins.")
          .required(),
  };
}

Keys<AppConfig> path_keys() {
  return {
      key("stripPrefix", &AppConfig::strip_prefix, http::local_path(),
          "A path prefix to remove before proxying: with /shop, the upstream sees /shop/cart as /cart. It is "
          "added again to the upstream's redirects to its own paths."),
      key("ambiguousPaths", &AppConfig::ambiguous_paths, flag(),
          "Sends paths to the application as they came, and accepts those that servers read differently: "
          "with %2F, "
          "%5C, parameters (;) or double encoding. Every reading must lead to this app and pass its policy."),
      key("caseSensitivePaths", &AppConfig::case_sensitive_paths, flag(),
          "Declares that the application never treats /ADMIN as /admin. Without it, a path must also pass "
          "the policy and rate limits that it matches when case is ignored."),
  };
}

namespace {

Keys<AppConfig> make_access_keys() {
  return {
      key("headers", &AppConfig::headers, list(header_entry(), "a list of headers"),
          "Request headers to send to the application, usually the user's identity."),
      key("policies", &AppConfig::policies, list(object<PolicyConfig>(policy_keys()), "a list of policies"),
          "Authentication and authorization by path. A request that matches no policy is denied."),
      key("allowPreflight", &AppConfig::allow_preflight, flag(),
          "Passes CORS preflight requests to the application without a login, and without the configured "
          "headers. "
          "Browsers send no credentials with them."),
      key("rateLimits", &AppConfig::rate_limits,
          list(object<RateLimitConfig>(rate_limit_keys()), "a list of limits"),
          "Rate limits, counted across all nodes of the cluster."),
      key("unauthorizedPage", &AppConfig::unauthorized_page, http::url(),
          "The URL to which a denied browser is redirected. Without it the response is 403."),
      key("logoutPath", &AppConfig::logout_path, http::local_path(),
          "The application's own logout, which then also ends the session in Kith and at the identity provider."),
      key("errorPage", &AppConfig::error_page, http::url(),
          "The URL to which a browser is redirected when a login fails or Kith would respond with a 5xx "
          "page. "
          "The query parameters status and request_id are added."),
      assertion_key(),
      attr_providers_key(),
      hook_key("loadAttrsSE", &AppConfig::load_attrs,
               "Runs between authentication and authorization, to put attributes into the session."),
      hook_key("handleUnauthorizedSE", &AppConfig::handle_unauthorized,
               "Runs for a denied request, and may respond in place of the 403 or the unauthorizedPage."),
  };
}

}  // namespace

// The types of app share what lies below these keys, since the tables stay in memory.
Keys<AppConfig> access_keys() {
  static const auto made = make_access_keys();
  return made;
}

Codec<std::vector<AppConfig>> apps_codec(const std::vector<ModeType>& modes) {
  std::vector<std::pair<std::string, Codec<AppConfig>>> types;
  std::vector<std::string> missing = {"oidc", "saml", "mcpProxy", "mcpBridge"};
  for (const ModeType& mode : modes) types.insert(types.end(), mode.apps.begin(), mode.apps.end());
  std::map<std::string, size_t, std::less<>> index;
  for (size_t i = 0; i < types.size(); ++i) {
    index[types[i].first] = i;
    std::erase(missing, types[i].first);
  }
  auto type_of = [index](const AppConfig& app) {
    return app.mode ? index.find(app.mode->type())->second : size_t{0};
  };
  Codec<AppConfig> codec = by_type<AppConfig>(std::move(types), std::move(missing), type_of);
  // An app in one line gets its type from its upstream.
  codec.read = [read = codec.read](config::Reader& reader, const Node& node, AppConfig& app) {
    if (node.find("host") == nullptr || node.find("type") != nullptr) return read(reader, node, app);
    reader.missing("upstream",
                   "a URL such as http://127.0.0.1:3000, or the key type, as in type: forwardAuth");
  };
  return list(std::move(codec), "a list of applications");
}

}  // namespace kith::gateway
