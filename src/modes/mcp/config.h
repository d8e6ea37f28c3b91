// `mcpProvider:`, and `apps[]` of the types mcpProxy and mcpBridge, which are the servers behind it.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "gateway/mode_config.h"
#include "gateway/policy/opa.h"

namespace kith::modes::mcp {

struct Api;
using Strings = std::vector<std::string>;

struct AuthorizationServerConfig {  // authorization.oauth.servers[]
  std::string well_known_url;
  std::string issuer;  // "" = it follows from the URL
  std::string tls;
  bool allow_plain_http = false;
  Duration refresh_interval = 1h;
  Strings audiences;
  Duration clock_skew = 0s;
  Duration max_age = 24h;

  // Without a closing slash, which the server's own spelling may have. "" when the URL does not tell.
  std::string expected_issuer() const;
};

struct CallLimitConfig {  // rateLimits[]
  enum class Per : uint8_t { user, client, all };
  Strings tools;  // none: all tools, prompts and resources
  uint64_t requests = 0;
  Duration window = 1min;
  Per per = Per::user;
  bool strict = false;
};

struct ProviderConfig final : gateway::ModeConfig {
  static constexpr std::string_view kType = "mcpProvider";

  bool enabled = true;
  Strings hosts;  // none: any
  Strings allowed_origins;

  bool stream_enabled = true;
  std::string stream_path = "/mcp";
  bool sessions_enabled = true;
  std::string session_header = "Mcp-Session-Id";
  bool allow_client_termination = true;
  Duration session_timeout = 1h;
  size_t max_sessions = 100'000;

  bool sse_enabled = false;
  std::string sse_base_url, sse_base_path;
  std::string sse_path = "/mcp/sse";
  std::string sse_message_path = "/mcp/message";
  bool keep_alive = true;
  Duration keep_alive_interval = 30s;

  bool oauth_enabled = true;
  std::string metadata_path = "/.well-known/oauth-protected-resource";
  std::vector<AuthorizationServerConfig> servers;
  Strings required_scopes, supported_scopes;

  size_t max_request_bytes = 4 << 20;
  size_t max_response_bytes = 32 << 20;
  Duration list_timeout = 10s;
  std::vector<CallLimitConfig> rate_limits;

  // A path of the SSE transport, below its base path.
  std::string below_sse_base(const std::string& path) const;
  Strings endpoint_paths() const;

  std::string_view type() const override { return kType; }
  void check(const gateway::Checks& checks, const std::string& path,
             const gateway::AppConfig& app) const override;
  bool needs_policies() const override { return false; }
  Duration bearer_max_age() const override;
  std::vector<std::string> route_patterns(const gateway::AppConfig& app) const override;
  Result<std::shared_ptr<gateway::ModeFactory>> build(const gateway::ModeSetup& setup) const override;
};

// Null when the configuration has none.
const ProviderConfig* find_provider(const gateway::GatewayConfig& gateway);

struct PolicyConfig {  // authorization.inbound.policies[]
  Strings tools, prompts, resources, methods;
  Strings scopes;
  bool allow_all = false;
  gateway::Rule::Join aggregation = gateway::Rule::Join::all;
  std::vector<gateway::Rule> rules;
  std::string message;
};

struct ScopeConfig {
  std::string name;
};

struct ExchangeTermsConfig {  // tokenExchange itself, and each of its tools[]
  std::string tool;
  Duration ttl = 0s;  // 0: as the token says
  std::vector<ScopeConfig> scopes;
};

struct OutboundConfig {  // authorization.outbound
  enum class Type : uint8_t { unprotected, token_exchange, credential };
  Type type = Type::unprotected;

  bool is_delegation = true;
  std::string idp, audience;
  ExchangeTermsConfig usual;
  std::vector<ExchangeTermsConfig> tools;

  crypto::Secret bearer_token, header_value;
  std::string header;
};

// What both types of app have.
struct ServerSettings {
  bool has_prefix = true;
  std::string prefix;  // "" = from the app's name
  std::string url, tls;
  Duration timeout = 10min;
  std::vector<PolicyConfig> policies;
  gateway::OpaConfig opa;
  OutboundConfig outbound;
  std::vector<CallLimitConfig> rate_limits;

  // Of mcpProxy, and without effect.
  Duration dial_timeout = 0s, tcp_keep_alive = 0s;
  size_t max_idle = 0, max_idle_per_host = 0;

  // Of mcpBridge.
  std::string spec_uri, spec_data;
  std::shared_ptr<const std::string> spec_file;  // what spec_uri holds

  std::string prefix_for(const std::string& app_name) const;
  Result<Api> read_api() const;
};

struct ServerConfig : gateway::ModeConfig {
  ServerSettings settings;

  void check(const gateway::Checks& checks, const std::string& path,
             const gateway::AppConfig& app) const override;
  bool needs_policies() const override { return false; }
  Result<std::shared_ptr<gateway::ModeFactory>> build(const gateway::ModeSetup& /*setup*/) const override {
    return std::shared_ptr<gateway::ModeFactory>();
  }
  bool is_bridge() const { return type() == "mcpBridge"; }
};

struct ProxyConfig final : ServerConfig {
  std::string_view type() const override { return "mcpProxy"; }
};

struct BridgeConfig final : ServerConfig {
  std::string_view type() const override { return "mcpBridge"; }
};

}  // namespace kith::modes::mcp
