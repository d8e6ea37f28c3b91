// Checks between the keys of `mcpProvider:`, its apps and the rest of the configuration.

#include <algorithm>
#include <set>

#include "config/checks.h"
#include "gateway/upstream/headers.h"
#include "http/chars.h"
#include "http/keys.h"
#include "identity/connectors/oidc/config.h"
#include "identity/keys.h"
#include "modes/mcp/access/rules.h"
#include "modes/mcp/bridge/openapi.h"
#include "modes/mcp/keys.h"

namespace kith::modes::mcp {
namespace {

constexpr size_t kMaxShownWarnings = 10;

void check_authorization_server(const gateway::Checks& checks, const std::string& path,
                                const AuthorizationServerConfig& server) {
  config::Reader& reader = checks.reader;
  http::check_tls_reference(reader, checks.gateway.tls, path + ".tls", server.tls);
  if (reader.failed(path)) return;
  if (server.audiences.empty())
    reader.error_at(path + ".tokenValidation.expectedAudiences", "needs at least one audience");
  if (const auto url = identity::oidc::parse_provider_url(server.well_known_url, server.allow_plain_http);
      !url)
    reader.error_at(path + ".wellKnownEndpoint", url.error().message());
  if (server.expected_issuer().empty())
    reader.error_at(
        path + ".wellKnownEndpoint",
        "has neither /.well-known/openid-configuration nor /.well-known/oauth-authorization-server "
        "in it: set issuer");
}

void check_call_limits(config::Reader& reader, const std::string& path,
                       const std::vector<CallLimitConfig>& limits) {
  for (size_t i = 0; i < limits.size(); ++i) {
    for (size_t before = 0; before < i; ++before) {
      const CallLimitConfig &a = limits[before], &b = limits[i];
      if (a.tools == b.tools && a.per == b.per && a.window == b.window)
        reader.error_at(config::item(path, i),
                        "has the tools, the window and \"per\" of " + config::item(path, before));
    }
  }
}

void check_tool_policy(config::Reader& reader, const std::string& path, const PolicyConfig& policy,
                       const std::string& prefix) {
  if (reader.failed(path)) return;
  if (policy.tools.empty() && policy.prompts.empty() && policy.resources.empty() && policy.methods.empty())
    reader.error_at(path, "needs tools, prompts, resources or methods; \"*\" names all");
  const auto has_prefix = [&prefix](const std::string& name) { return name.starts_with(prefix); };
  if (!prefix.empty() &&
      (std::ranges::any_of(policy.tools, has_prefix) || std::ranges::any_of(policy.prompts, has_prefix)))
    reader.warn_at(path,
                   "a name begins with the app's prefix " + prefix + ", and policies see names without it");
  if (policy.allow_all && !policy.rules.empty())
    reader.error_at(path + ".allowAll", "does not go with rules");
  if (const Result<Policies> compiled = Policies::compile({policy}); !compiled)
    reader.error_at(path + ".rules", compiled.error().message());
}

void check_exchange(const gateway::Checks& checks, const std::string& path, const OutboundConfig& outbound) {
  config::Reader& reader = checks.reader;
  identity::check_reference(reader, checks.gateway.connectors, path + ".idp", outbound.idp);
  for (const identity::ConnectorConfig& connector : checks.gateway.connectors) {
    if (connector && connector->name == outbound.idp &&
        dynamic_cast<const identity::OidcConnectorConfig*>(connector.get()) == nullptr)
      reader.error_at(path + ".idp", "only an OpenID Connect connector can exchange tokens");
  }
  config::check_unique(reader, path + ".tools", outbound.tools, [](const auto& one) { return one.tool; });
  const ProviderConfig* provider = find_provider(checks.gateway);
  if (provider != nullptr && !provider->oauth_enabled)
    reader.error_at(path,
                    "there is no token to exchange while mcpProvider.authorization.oauth is not enabled");
}

void check_credential(config::Reader& reader, const std::string& path, const OutboundConfig& outbound) {
  const bool has_header = !outbound.header.empty();
  if (has_header == outbound.header_value.empty() || has_header != outbound.bearer_token.empty())
    return reader.error_at(path, "needs either bearerToken, or header and value");
  if (has_header && (!http::chars::is_token(outbound.header) || !gateway::is_injectable(outbound.header)))
    reader.error_at(path + ".header", "a header of this name cannot be set");
  const std::string_view value = (has_header ? outbound.header_value : outbound.bearer_token).reveal_text();
  if (!std::ranges::all_of(value, [](char c) { return c >= ' ' && c <= '~'; }))
    reader.error_at(path, "the secret has a line break or another character that a header cannot carry");
}

void check_outbound(const gateway::Checks& checks, const std::string& path, const OutboundConfig& outbound) {
  config::Reader& reader = checks.reader;
  if (reader.failed(path)) return;
  using Type = OutboundConfig::Type;
  for (const auto& [type, name] :
       {std::pair(Type::token_exchange, "tokenExchange"), {Type::credential, "credential"}}) {
    const std::string block = (path + ".").append(name);
    if (outbound.type == type && !reader.has(block))
      return reader.error_at(path, std::string("needs the key ") + name);
    if (outbound.type != type && reader.has(block)) reader.warn_at(block, "has no effect with this type");
  }
  if (outbound.type == Type::token_exchange) check_exchange(checks, path + ".tokenExchange", outbound);
  if (outbound.type == Type::credential) check_credential(reader, path + ".credential", outbound);
}

void check_api(config::Reader& reader, const std::string& app_path, const ServerSettings& settings) {
  const std::string path = app_path + ".openapi", spec = path + ".spec";
  if (!config::is_good(reader, spec) || reader.failed(path)) return;
  if (settings.spec_uri.empty() == settings.spec_data.empty())
    return reader.error_at(spec, "needs either uri or data");
  const Result<Api> api = settings.read_api();
  if (!api) return reader.error_at(spec, "the document cannot be used: " + api.error().message());
  for (size_t i = 0; i < std::min(api->warnings.size(), kMaxShownWarnings); ++i)
    reader.warn_at(spec, api->warnings[i]);
  if (api->warnings.size() > kMaxShownWarnings)
    reader.warn_at(spec,
                   std::to_string(api->warnings.size() - kMaxShownWarnings) + " more warnings are left out");
  if (settings.url.empty() && !http::parse_url(api->server_url))
    reader.error_at(path, "needs baseURL, since the document's first server is no absolute URL");
  for (size_t i = 0; i < settings.outbound.tools.size(); ++i) {
    if (!api->operations.contains(settings.outbound.tools[i].tool))
      reader.warn_at(config::item(app_path + ".authorization.outbound.tokenExchange.tools", i),
                     "the document has no tool of this name");
  }
}

}  // namespace

void ProviderConfig::check(const gateway::Checks& checks, const std::string& path,
                           const gateway::AppConfig& /*app*/) const {
  config::Reader& reader = checks.reader;
  if (!enabled) return;
  const std::string oauth = path + ".authorization.oauth";
  if (!stream_enabled && !sse_enabled) reader.error_at(path + ".transports", "no transport is enabled");
  const Strings paths = endpoint_paths();
  if (std::set(paths.begin(), paths.end()).size() != paths.size())
    reader.error_at(path + ".transports", "two endpoints have the same path");
  check_call_limits(reader, path + ".rateLimits", rate_limits);
  if (!checks.clusters.empty() && !checks.gateway.http.routing.enabled && (sessions_enabled || sse_enabled))
    reader.warn_at(path, "without http.routing, a session is served only by the node that began it");
  if (!oauth_enabled)
    return reader.warn_at(oauth, "is not enabled, so anybody who reaches the gateway can call tools");
  if (servers.empty() && !reader.failed(path))
    reader.error_at(oauth, "needs authorization.oauth.servers, or authorization.oauth.enabled: false");
  for (size_t i = 0; i < servers.size(); ++i)
    check_authorization_server(checks, config::item(oauth + ".servers", i), servers[i]);
}

void ServerConfig::check(const gateway::Checks& checks, const std::string& path,
                         const gateway::AppConfig& app) const {
  config::Reader& reader = checks.reader;
  if (find_provider(checks.gateway) == nullptr)
    reader.error_at(path + ".type", "an app of this type needs the top-level key mcpProvider");
  http::check_tls_reference(reader, checks.gateway.tls,
                            path + (is_bridge() ? ".openapi.tls" : ".upstream.stream.tls"), settings.tls);
  const std::string inbound = path + ".authorization.inbound";
  if (settings.policies.empty() && reader.has(inbound + ".policies") && !reader.failed(inbound)) {
    reader.error_at(inbound + ".policies", "needs at least one policy");
  } else if (settings.policies.empty() && !settings.opa.is_set() && !reader.failed(path + ".authorization")) {
    reader.warn_at(path,
                   "has no policy in authorization.inbound, so every valid token may call all its tools");
  }
  for (size_t i = 0; i < settings.policies.size(); ++i)
    check_tool_policy(reader, config::item(inbound + ".policies", i), settings.policies[i],
                      settings.prefix_for(app.name));
  if (settings.opa.is_set()) gateway::check_opa(checks, inbound + ".opa", settings.opa);
  check_outbound(checks, path + ".authorization.outbound", settings.outbound);
  check_call_limits(reader, path + ".rateLimits", settings.rate_limits);
  if (is_bridge()) check_api(reader, path, settings);
}

}  // namespace kith::modes::mcp
