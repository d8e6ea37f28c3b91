// What the endpoints of one loop work with.
#pragma once

#include <map>
#include <memory>

#include "base/lru_cache.h"
#include "gateway/history/notes.h"
#include "gateway/mode.h"
#include "gateway/session/sealer.h"
#include "identity/cached.h"
#include "metrics/raised_gauges.h"
#include "modes/oidc/grants/backchannel.h"
#include "modes/oidc/grants/grant_store.h"
#include "modes/oidc/tokens/signer.h"
#include "runtime/random.h"

namespace kith::modes::oidc {

inline constexpr Duration kStoreTimeout = 3s;
inline constexpr Duration kClockSkew = 60s;  // between us and a client or an identity provider

// What a node has once. It outlives reloads.
struct NodeState {
  KeyRing keys;
  LogoutQueue logouts;
  std::unique_ptr<runtime::Pool> signing_pool;
};

// Client ID metadata documents, of one loop (client_documents.h).
struct ClientDocuments {
  struct Entry {
    ClientMetadata metadata;
    MonoTime expires;
  };
  static constexpr size_t kMaxCached = 256;
  LruCache<std::string, Entry> cache{kMaxCached};
  size_t in_flight = 0;
  std::shared_ptr<const crypto::TlsContext> system_tls;
};

class Services {
 public:
  // All outlive it. secrets: what all nodes with the provider's store share.
  Services(const gateway::ModeServices& services, const Provider& provider_in, NodeState& state,
           const std::shared_ptr<const state::CookieKeys>& secrets);

  const Provider& provider;
  const gateway::Services& node;
  runtime::Loop& loop;
  gateway::SessionManager& sessions;
  gateway::LoginFlow& login;
  gateway::LogoutFlow& logout;
  gateway::UserChecks& user_checks;
  gateway::AttributeLoader& attributes;
  LogoutQueue& logouts;
  GrantStore grants;
  // For all that clients and browsers carry for us. Each use binds its text to a name of its own.
  gateway::Sealer sealer;
  gateway::PurposeKeys position_keys;  // refresh_token.h
  Log log;
  Signer signer;
  gateway::FirstUses first_uses;

  std::map<std::string, StoredGrant, std::less<>> own_grants;  // by client ID, for client credentials
  std::map<std::string, std::unique_ptr<identity::Cached<jose::KeySet>>, std::less<>>
      client_keys;  // of jwksURL
  ClientDocuments documents;
  const bool may_ration_codes;                     // by the rule code_rations
  MonoTime rations_codes_until = MonoTime::min();  // since their store was full

  MonoTime deadline() const { return loop.now() + kStoreTimeout; }
  template <size_t N>
  std::array<uint8_t, N> random() const {
    return runtime::random_array<N>(node.ports.entropy);
  }
  // Null: the system's trusted CAs.
  Result<std::shared_ptr<const crypto::TlsContext>> tls_of(const Client& client) const;

  // The provider's part of the store's cache. A write that is to be `spread` waits a little for all members.
  Task<Result<std::optional<Bytes>>> cache_get(std::string_view key, Dot at_least = {});
  Task<Result<Dot>> cache_set(std::string_view key, Bytes value, Duration lifetime, bool spread = false);
  // False when the id was claimed before.
  Task<Result<bool>> claim_once(std::string_view kind, std::string_view owner, std::string_view id,
                                WallTime until);
  // Counts one in a window of a minute, in the whole cluster. False when that would be more than `most`.
  bool take_quota(std::string_view name, uint64_t most);

  void count_tokens(const Client& receiver, std::string_view grant_type);
  void report_missing_auth_time(const Client& client, const std::string& connector);
  void count_logout(const Client& client, std::string_view result);
  // kind: "code" or "refresh_token".
  void report_reuse(const RequestContext& context, const Client& client, std::string_view kind,
                    const GrantId& grant);
  // One line of the audit trail.
  void audit(const RequestContext& context, std::string_view what, const Authorization& authorization,
             std::string_view grant_type = "") const;

 private:
  std::map<std::pair<const Client*, std::string_view>, metrics::Counter*> token_counters_;
  metrics::RaisedGauges faults_{node.metrics.get()};
};

// Those of Services, for who has none.
gateway::Sealer provider_sealer(const Provider& provider, std::shared_ptr<const state::CookieKeys> secrets,
                                runtime::Entropy& entropy);
std::string cache_key(std::string_view key);

// Bytes that a client or a code carries, inline if they are at most `max_inline`, else in the cache with a
// reference in their place. The result is not sealed.
Task<Result<Bytes>> pack(Services& services, Bytes content, size_t max_inline, Duration lifetime);
// nullopt when the cache has lost them.
Task<Result<std::optional<Bytes>>> unpack(Services& services, ByteView packed);

// A value that says when it was sealed. `bound` names its purpose and what else it is valid for.
struct Stamped {
  WallTime time;
  Bytes content;
};
std::string seal_stamped(Services& services, std::string_view bound, ByteView content = {});
// nullopt unless we sealed it for this at most `lifetime` ago.
std::optional<Stamped> open_stamped(const Services& services, std::string_view bound, std::string_view text,
                                    Duration lifetime);

}  // namespace kith::modes::oidc
