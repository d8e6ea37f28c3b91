#include "modes/mcp/provider.h"

#include <algorithm>

#include "base/text.h"

namespace kith::modes::mcp {
namespace {

constexpr Duration kEraLifetime = 1min, kMirroredLifetime = 1min, kRestAfterTimeout = 10s;
constexpr size_t kTagDigits = 12;

ExchangeTerms make_terms(const OutboundConfig& outbound, const ExchangeTermsConfig& config) {
  ExchangeTerms terms;
  std::string scopes;
  terms.scopes.reserve(config.scopes.size());
  for (const ScopeConfig& scope : config.scopes) {
    terms.scopes.push_back(scope.name);
    scopes.append(scope.name).append(" ");
  }
  terms.ttl = config.ttl > 0s ? config.ttl : outbound.usual.ttl;
  terms.hash = hash_of({outbound.idp, outbound.audience, outbound.is_delegation ? "delegation" : "", scopes,
                        format_duration(terms.ttl)});
  return terms;
}

CredentialPtr make_fixed_credential(const OutboundConfig& outbound) {
  if (outbound.type != OutboundConfig::Type::credential) return nullptr;
  if (!outbound.header.empty())
    return std::make_shared<const Credential>(Credential{outbound.header, outbound.header_value});
  Bytes value = to_bytes("Bearer ");
  append(value, outbound.bearer_token.reveal());
  return std::make_shared<const Credential>(Credential{"Authorization", crypto::Secret(std::move(value))});
}

Result<App> compile_app(const std::string& name, const ServerConfig& config, const Provider* former) {
  App app;
  app.name = name;
  app.settings = config.settings;
  const ServerSettings& settings = app.settings;
  app.prefix = settings.prefix_for(name);
  if (config.is_bridge()) {
    KITH_TRY(app.api, settings.read_api());
  }
  KITH_TRY(app.url, http::parse_url(settings.url.empty() && app.api ? app.api->server_url : settings.url));
  app.authority = app.url.authority();
  app.tag = hash_of({name, app.url.text()}).hex().substr(0, kTagDigits);
  KITH_TRY(app.policies, Policies::compile(settings.policies));
  app.fixed_credential = make_fixed_credential(settings.outbound);
  app.usual_terms = make_terms(settings.outbound, settings.outbound.usual);
  for (const ExchangeTermsConfig& tool : settings.outbound.tools)
    app.tool_terms.emplace(tool.tool, make_terms(settings.outbound, tool));
  const App* before = former != nullptr ? former->find_by_tag(app.tag) : nullptr;
  app.state = before != nullptr ? before->state : std::make_shared<ServerState>();
  return app;
}

void collect_addresses(Provider& provider) {
  const ProviderConfig& config = provider.config;
  if (config.sse_enabled) {
    provider.sse_path = config.below_sse_base(config.sse_path);
    provider.message_path = config.below_sse_base(config.sse_message_path);
  }
  provider.origins.reserve(config.allowed_origins.size());
  for (const std::string& origin : config.allowed_origins) {
    const Result<http::Url> url = http::parse_url(origin);
    provider.origins.push_back(url ? url->origin() : origin.substr(0, origin.find_last_not_of('/') + 1));
  }
  for (const AuthorizationServerConfig& server : config.servers) {
    for (const std::string& audience : server.audiences) {
      const Result<http::Url> url = http::parse_url(audience);
      if (!url) continue;
      provider.origins.push_back(url->origin());
      provider.resources.emplace_back(audience, *url);
    }
  }
}

}  // namespace

void ServerState::set_era(Era era, MonoTime now) {
  era_ = era;
  era_expires_ = now + kEraLifetime;
}

void ServerState::note_failure(const Error& error, bool rests, MonoTime now) {
  health_ = Health::down;
  if (rests) rests_until_ = now + kRestAfterTimeout;
  const std::lock_guard lock(mutex_);
  last_error_ = printable(error.message());
  ++failure_count_;
}

// It is called with every response, so it writes only when something changes.
void ServerState::note_success() {
  if (health_.load() == Health::up) return;
  health_ = Health::up;
  rests_until_ = MonoTime::min();
}

std::shared_ptr<const ServerState::Mirrored> ServerState::mirrored(MonoTime now) const {
  const std::lock_guard lock(mutex_);
  return now < mirrored_expires_ ? mirrored_ : nullptr;
}

void ServerState::note_tools(size_t count, Mirrored mirrored, MonoTime now) {
  auto shared = std::make_shared<const Mirrored>(std::move(mirrored));
  const std::lock_guard lock(mutex_);
  tool_count_ = count;
  mirrored_ = std::move(shared);
  mirrored_expires_ = now + kMirroredLifetime;
}

void ServerState::describe(json::object& out) const {
  constexpr std::string_view kNames[] = {"unknown", "up", "down"};
  out["health"] = kNames[static_cast<size_t>(health_.load())];
  out["allowed"] = allowed_count.load();
  out["denied"] = denied_count.load();
  const std::lock_guard lock(mutex_);
  out["failures"] = failure_count_;
  out["last_error"] = last_error_;
  if (tool_count_) out["tools"] = *tool_count_;
}

const ExchangeTerms& App::terms_for(std::string_view tool) const {
  const auto found = tool_terms.find(tool);
  return found != tool_terms.end() ? found->second : usual_terms;
}

const App* Provider::find_by_tag(std::string_view tag) const {
  const auto found = std::ranges::find(apps, tag, &App::tag);
  return found != apps.end() ? &*found : nullptr;
}

Result<std::shared_ptr<const Provider>> make_provider(const ProviderConfig& config,
                                                      const gateway::GatewayConfig& gateway,
                                                      const Provider* former) {
  auto provider = std::make_shared<Provider>();
  provider->config = config;
  for (const gateway::AppConfig& entry : gateway.apps) {
    const auto* server = gateway::find_mode<ServerConfig>(entry);
    if (server == nullptr) continue;
    Result<App> app = compile_app(entry.name, *server, former);
    if (!app) return std::move(app).error().within(entry.name);
    app->index = provider->apps.size();
    provider->apps.push_back(*std::move(app));
  }
  for (const App& app : provider->apps) {
    provider->by_precedence.push_back(&app);
    if (!app.api) provider->proxies.push_back(&app);
  }
  std::ranges::sort(provider->by_precedence, [](const App* a, const App* b) {
    return a->prefix.size() != b->prefix.size() ? a->prefix.size() > b->prefix.size() : a->index < b->index;
  });
  collect_addresses(*provider);
  return std::shared_ptr<const Provider>(std::move(provider));
}

}  // namespace kith::modes::mcp
