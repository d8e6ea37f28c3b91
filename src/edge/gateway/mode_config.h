// A mode is a kind of app: the proxy, a provider, a gateway for another protocol. It has three lifetimes:
//
//   ModeConfig   what the configuration says; immutable (this file)
//   ModeFactory  one for each app, node and reload; shared by the worker loops (this file)
//   Mode         one for each app, worker loop and reload; serves requests (mode.h)
#pragma once

#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/compatibility.h"
#include "base/json.h"
#include "base/result.h"
#include "crypto/tls.h"
#include "gateway/app_config.h"
#include "net/stream_server.h"

namespace kith::config {
class Reader;
}

namespace kith::part {
struct KeyedValue;
}

namespace kith::state {
class Stores;
}

namespace kith::gateway {

struct Checks;
struct ModeServices;
struct Place;
struct ToolCall;
struct UpstreamPool;
class AccessSource;
class AccountSection;
class AgentServers;
class KeyIssuer;
class Mode;
class TokenIssuer;
class ToolMeters;

// For a protocol other than HTTP.
struct ModeListener {
  net::StreamOptions options;
  std::string tls;  // a profile with a certificate, or ""
  // tls: of that profile, or null. The handler lives as long as the node, and so outlives the factory.
  std::function<std::unique_ptr<net::StreamHandler>(std::shared_ptr<const crypto::TlsSlot> tls)> make_handler;
};

// A server that is in no pool, as its requests have found it.
struct JudgedServer {
  std::string app, origin;
  bool is_healthy = true;
};

class ModeFactory {
 public:
  virtual ~ModeFactory() = default;
  // For one worker loop. The factory outlives the mode.
  virtual std::unique_ptr<Mode> make(const ModeServices& services) = 0;
  // The servers that the node's health checks look after.
  virtual std::vector<UpstreamPool*> pools() { return {}; }
  virtual std::vector<JudgedServer> judged_servers(MonoTime /*now*/) const { return {}; }
  // Called once, when the node starts. A reload opens and closes no listener.
  virtual std::vector<ModeListener> listeners() const { return {}; }
  // For the mode's status route (admin/extension.h): its work on this node, without secrets.
  virtual json::object status() const { return {}; }
  // For the response to a reload: what is still in force although the configuration no longer has it.
  virtual std::vector<std::string> notices(WallTime /*now*/) const { return {}; }
  // What it has sealed with the cookie keys, or derived from them, for longer than a login takes.
  virtual void add_keyed_values(std::vector<part::KeyedValue>& /*out*/) const {}
  // What the mode offers to other modes and to the node, or null. Each lasts as long as the factory.
  virtual TokenIssuer* token_issuer() { return nullptr; }
  virtual KeyIssuer* key_issuer() { return nullptr; }
  virtual AccountSection* account_section() { return nullptr; }
  virtual AgentServers* agent_servers() { return nullptr; }
  virtual ToolMeters* tool_meters() { return nullptr; }
  virtual AccessSource* access_source() { return nullptr; }
  // For `kith users show`: adds lists of what the mode keeps for a user. connectors: the user's own, then
  // those that lead to it. On any loop; the arguments outlive the task.
  virtual runtime::Task<Result<void>> add_holdings(runtime::Loop& /*loop*/,
                                                   const std::vector<std::string>& /*connectors*/,
                                                   const std::string& /*subject*/,
                                                   json::object& /*holdings*/) {
    co_return Result<void>();
  }
  // Whether the mode keeps users' keys, or their accounts at other services. These outlast sessions and
  // revocations, so disabling a user has to end them.
  virtual bool keeps_accounts() const { return false; }
  // Deletes them, as far as this node's store has them. app: "" = of all apps. On any loop.
  virtual runtime::Task<Result<void>> end_accounts(runtime::Loop& /*loop*/, std::string /*connector*/,
                                                   std::string /*subject*/, std::string /*app*/) {
    co_return Result<void>();
  }
};

// Valid during ModeConfig::build alone.
struct ModeSetup {
  const GatewayConfig& gateway;
  const AppConfig& app;
  const Place& here;
  const state::Stores& stores;  // these outlive the factory and its modes
  // Of the app of the same name and type before the reload, or null. What outlives a reload is taken from it.
  const ModeFactory* former;
};

class ModeConfig {
 public:
  virtual ~ModeConfig() = default;
  // The app's `type`, or the key of the top-level block.
  virtual std::string_view type() const = 0;
  // Before the keys are read: sets the defaults that depend on the level.
  virtual void take_defaults(Compatibility /*level*/) {}
  // After all keys are read and before the checks: fills in what follows from other blocks. path: of the app.
  virtual void complete(config::Reader& /*reader*/, const GatewayConfig& /*gateway*/,
                        const std::string& /*path*/, AppConfig& /*app*/) const {}
  // Reports what the table of keys cannot. path: of the app.
  virtual void check(const Checks& checks, const std::string& path, const AppConfig& app) const = 0;
  // Whether an app without policies denies everything, which is worth a warning.
  virtual bool needs_policies() const { return true; }
  // False: somebody else sends the request to the application, with the path as the client spelt it.
  virtual bool relays() const { return true; }
  // The servers that get the requests with their clients' headers.
  virtual std::span<const ServerConfig> upstream_servers() const { return {}; }
  // For what `kith validate` says of their reach: users connect accounts at the app, or make keys for it.
  virtual bool has_user_accounts() const { return false; }
  virtual bool has_personal_keys() const { return false; }
  // False: its hooks run without an HTTP request.
  virtual bool speaks_http() const { return true; }
  // Of a top-level block that verifies bearer tokens itself: for how long after its issue one is accepted. A
  // revocation then lasts as long, and also revokes the user's scope under the block's key, as under a
  // connector.
  virtual Duration bearer_max_age() const { return Duration(0); }
  // Of a top-level block: the key in which nodes may differ without a warning, such as an address, or "".
  virtual std::string_view key_of_each_node() const { return {}; }
  // Whether sessions have to keep the access token of a login at this connector.
  virtual bool uses_access_token_of(std::string_view /*connector*/) const { return false; }
  // The requests that the app gets. A mode with endpoints of its own derives them from its keys.
  virtual std::vector<std::string> route_patterns(const AppConfig& app) const { return app.route_patterns; }
  // Whether those routes lead to what the operator wrote, and not to pages of Kith.
  virtual bool has_operators_routes() const { return false; }
  // For `kith explain --tool`, with the members of docs/reference/cli.md. It asks no server. Empty: the mode
  // has no tools.
  virtual Result<json::object> explain_call(const GatewayConfig& /*gateway*/,
                                            const ToolCall& /*call*/) const {
    return json::object();
  }
  // At the start and, on a pool thread, for each reload. A failure (side config) leaves the node as it was.
  // Null: the app gets no requests, since it only describes a client to another mode.
  virtual Result<std::shared_ptr<ModeFactory>> build(const ModeSetup& setup) const = 0;
};

// Null when the app is of another type.
template <class M>
const M* find_mode(const AppConfig& app) {
  return dynamic_cast<const M*>(app.mode.get());
}

// Copy on write: copies of the app keep what they had.
template <class M>
M& edit_mode(AppConfig& app) {
  const M* present = find_mode<M>(app);
  auto copy = present != nullptr ? std::make_shared<M>(*present) : std::make_shared<M>();
  app.mode = copy;
  return *copy;
}

}  // namespace kith::gateway
