// The list of signing keys that the provider has published, which all its nodes share.
//
// Problem: the configuration says which keys are right now. A key must be published before it signs and until
// its tokens have expired (OpenID Connect Core section 10.1.1), also by a node that has another configuration
// or starts later.
// Idea: the public keys are one sealed record beside the grants. Lists merge, and each node writes again what
// a concurrent write has dropped. A revocation of everybody ends the record as it ends all tokens, and the
// next one begins empty: that is how a leaked key is withdrawn. Bytes: docs/formats/oidc-provider.md.
//
// The list is no row, since rows need a master key, and no cache entry, since a cache may evict. A removed
// key stays valid for its tokens, because refusing the reload would block the response to a leak.
#pragma once

#include <map>

#include "gateway/session/sealer.h"
#include "modes/oidc/provider.h"
#include "state/session_store.h"

namespace kith::modes::oidc {

struct PublishedKey {
  jose::Key key;          // with its algorithm and kid
  WallTime since, until;  // it is published
  // Of the secret that it derives from, or under which `until` was set. It ends with that secret, since
  // whoever had it could have listed any key.
  std::string secret_id;
  std::optional<int64_t> period;  // nullopt for a key of `jwks`
};
using PublishedKeys = std::map<std::string, PublishedKey>;  // by kid

// Keeps the earlier beginning and the later end of each key. True when that has changed `into`.
bool merge_keys(PublishedKeys& into, const PublishedKeys& from);
std::string encode_keys(const PublishedKeys& keys);
// Skips what it cannot read.
PublishedKeys decode_keys(std::string_view text);

// The record, for one loop.
class KeyRecord {
 public:
  struct Version {
    state::SessionKey name;  // changes with the issuer, and with each revocation of everybody
    Bytes body;              // empty: there is no record yet
    bool operator==(const Version&) const = default;
  };

  // All outlive it.
  KeyRecord(const Provider& provider, runtime::Loop& loop, gateway::Sealer& sealer)
      : provider_(provider), loop_(loop), sealer_(sealer) {}

  // Both fail as the store does.
  Task<Result<Version>> read();
  // Waits a little for all members, so that each publishes a key before it signs.
  Task<Result<void>> write(Version former, PublishedKeys keys);
  // Empty when it was sealed under a secret that this node does not have.
  PublishedKeys open(const Version& version) const;

 private:
  const Provider& provider_;
  runtime::Loop& loop_;
  gateway::Sealer& sealer_;
};

}  // namespace kith::modes::oidc
