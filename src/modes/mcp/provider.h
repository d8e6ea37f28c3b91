// The gateway's configuration, compiled: immutable, and shared by all loops until the next reload.
#pragma once

#include <atomic>
#include <map>
#include <mutex>

#include "modes/mcp/access/principal.h"
#include "modes/mcp/access/rules.h"
#include "modes/mcp/bridge/openapi.h"
#include "modes/mcp/protocol/request_headers.h"

namespace kith::modes::mcp {

// A header for a server.
struct Credential {
  std::string header;
  crypto::Secret value;
};
using CredentialPtr = std::shared_ptr<const Credential>;

struct ExchangeTerms {
  Strings scopes;
  Duration ttl{};
  HashKey hash;  // of all that a token is asked for with
};

// What a node has learnt of a server. It outlives reloads, and any loop may use it.
class ServerState {
 public:
  enum class Era : uint8_t { unknown, legacy, modern };
  using Mirrored = std::map<std::string, std::vector<MirroredArgument>, std::less<>>;  // by tool

  // Whether it serves modern requests. A server may be replaced, so this is forgotten after a minute.
  Era era(MonoTime now) const { return now < era_expires_.load() ? era_.load() : Era::unknown; }
  void set_era(Era era, MonoTime now);

  // A server that has timed out is left out of lists for a moment, so that not each of them waits for it.
  bool is_resting(MonoTime now) const { return now < rests_until_.load(); }
  void note_failure(const Error& error, bool rests, MonoTime now);
  void note_success();

  // Null when no list of its tools is recent.
  std::shared_ptr<const Mirrored> mirrored(MonoTime now) const;
  void note_tools(size_t count, Mirrored mirrored, MonoTime now);

  void describe(json::object& out) const;

  std::atomic<bool> refuses_initialize{false};
  std::atomic<uint64_t> allowed_count{0}, denied_count{0};

 private:
  enum class Health : uint8_t { unknown, up, down };
  std::atomic<Era> era_{Era::unknown};
  std::atomic<MonoTime> era_expires_{MonoTime::min()}, rests_until_{MonoTime::min()};
  std::atomic<Health> health_{Health::unknown};
  mutable std::mutex mutex_;
  std::string last_error_;
  uint64_t failure_count_ = 0;
  std::optional<size_t> tool_count_;
  std::shared_ptr<const Mirrored> mirrored_;
  MonoTime mirrored_expires_{};
};

struct App {
  size_t index = 0;  // in Provider::apps
  std::string name;
  // Names the app in ids that clients hand back. It changes with the URL, since sessions there do not move.
  std::string tag;
  std::string prefix;
  ServerSettings settings;
  http::Url url;
  std::string authority;
  Policies policies;
  std::optional<Api> api;  // of a bridge
  CredentialPtr fixed_credential;
  ExchangeTerms usual_terms;
  std::map<std::string, ExchangeTerms, std::less<>> tool_terms;
  std::shared_ptr<ServerState> state;

  const ExchangeTerms& terms_for(std::string_view tool) const;
};

struct Provider {
  ProviderConfig config;
  std::vector<App> apps;
  std::vector<const App*> proxies;
  std::vector<const App*> by_precedence;  // when two have a name: the longer prefix, then the earlier app
  std::string sse_path, message_path;     // "" when that transport is off
  std::vector<std::pair<std::string, http::Url>> resources;  // the audiences that are URLs
  Strings origins;

  const App* find_by_tag(std::string_view tag) const;
};

// former: before the reload, or null.
Result<std::shared_ptr<const Provider>> make_provider(const ProviderConfig& config,
                                                      const gateway::GatewayConfig& gateway,
                                                      const Provider* former);

}  // namespace kith::modes::mcp
