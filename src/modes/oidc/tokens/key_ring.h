// The provider's signing keys.
//
// Problem: without `jwks`, all nodes must sign with the same keys, rotate them together, and still have them
// after every node was stopped.
// Idea: a key is a function of a secret that the nodes share, the issuer, the algorithm and the number of the
// rotation period. No private key is stored or exchanged, and a split cannot make two keys. A key is
// published before its period, and after it for as long as its tokens may come back. When the shared secret
// rotates, keys of all its versions are published and the current one signs.
//
// A new configuration names other keys without such notice. So the ring also publishes what the nodes have
// listed (published_keys.h), and a key goes on signing until clients have had time to see its successor.
#pragma once

#include <map>
#include <memory>
#include <mutex>
#include <set>

#include "modes/oidc/tokens/published_keys.h"
#include "state/cookie_keys.h"

namespace kith::modes::oidc {

// How long clients may keep the key set.
inline constexpr std::chrono::seconds kKeySetMaxAge = 5min;

struct KeySnapshot {
  struct Active {
    jose::SigningKey key;
    std::string kid;
  };
  std::map<jose::Algorithm, Active> active;  // has each of Provider::algorithms
  jose::KeySet published;
  std::string jwks;
  WallTime valid_until = WallTime::max();
};

// One for the node, kept over reloads, since an RSA key takes a tenth of a second to derive.
class KeyRing {
 public:
  struct Listed {
    state::SessionKey name;  // KeyRecord::Version::name
    PublishedKeys keys;
  };
  struct Loaded {
    std::shared_ptr<const KeySnapshot> snapshot;
    std::optional<PublishedKeys> to_write;  // when the list lacks something
    PublishedKeys newly_removed;            // from `jwks`, and still published; each is reported once
  };

  // Blocks, so it is called in a pool. From any thread. listed: nullopt when the store does not respond.
  Loaded load(const Provider& provider, const state::CookieKeys::List& secrets,
              const std::optional<Listed>& listed, WallTime now);
  // The kids that some `jwks` has had, and that the last load found listed. Does not wait for a load.
  std::set<std::string> listed_of_jwks(WallTime now) const;
  // The kids of `jwks` that are meant to sign, while the key that signed at the last load may have to go on.
  // Does not wait for a load.
  std::vector<std::string> waiting_kids(const Provider& provider, WallTime now) const;

 private:
  class Round;

  std::mutex mutex_;
  std::map<crypto::Digest, jose::SigningKey> derived_;
  std::map<std::string, jose::SigningKey> signing_;  // by kid: those of `jwks` that signed last
  std::optional<state::SessionKey> list_name_;
  PublishedKeys list_;
  std::set<std::string> configured_;  // the kids of `jwks` at the last load
  mutable std::mutex listed_mutex_;
  PublishedKeys listed_of_jwks_;
  std::map<jose::Algorithm, std::string> signing_kids_;  // at the last load
};

// How long a key is published before it takes another's place.
Duration notice_of_new_key(const Provider& provider);
std::set<std::string> configured_kids(const Provider& provider);  // of `jwks`

}  // namespace kith::modes::oidc
