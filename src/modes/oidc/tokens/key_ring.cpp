#include "modes/oidc/tokens/key_ring.h"

#include <boost/json/serialize.hpp>

namespace kith::modes::oidc {
namespace {

using std::chrono::milliseconds;

// Longer than clients commonly keep a key set.
constexpr milliseconds kPublishedAhead = 48h;
constexpr int64_t kMaxFormerPeriods = 3;
// With the largest RSA keys, the list then still fits a record.
constexpr size_t kMaxListedKeys = 28;

struct Periods {
  int64_t first, current, last;  // those whose keys are published
  WallTime next_change;
};

Periods periods_at(const Provider& provider, WallTime now) {
  const int64_t length = std::chrono::duration_cast<milliseconds>(provider.config.key_rotation).count();
  const int64_t behind = std::min(std::chrono::duration_cast<milliseconds>(provider.longest_signed).count(),
                                  kMaxFormerPeriods * length);
  const int64_t ahead = std::min(kPublishedAhead.count(), length);
  const int64_t time = unix_ms(now);
  Periods periods{(time - behind) / length, time / length, (time + ahead) / length, {}};
  periods.next_change =
      from_unix_ms(std::min({(periods.first + 1) * length + behind, (periods.current + 1) * length,
                             (periods.last + 1) * length - ahead}));
  return periods;
}

jose::Key as_published(jose::Key key, jose::Algorithm algorithm) {
  key.algorithm = algorithm;
  key.kid = jose::thumbprint(key);
  // One RSA key may be listed for several algorithms, and each entry needs a kid of its own.
  if (key.type == jose::KeyType::rsa && algorithm != jose::Algorithm::rs256)
    key.kid.append("-").append(jose::name_of(algorithm));
  return key;
}

std::string id_of_secret(const crypto::Secret& secret) {
  return hex(crypto::hmac_sha256(secret.reveal(), as_bytes("kith oidc secret id 1"))).substr(0, 16);
}

}  // namespace

// One load, under the ring's lock.
class KeyRing::Round {
 public:
  Round(KeyRing& ring, const Provider& provider, const state::CookieKeys::List& secrets, WallTime now)
      : ring_(ring),
        provider_(provider),
        secrets_(secrets),
        secret_id_(id_of_secret(secrets.front())),
        now_(now),
        notice_(notice_of_new_key(provider)) {
    snapshot_.valid_until = later_by(now, notice_);
  }

  Loaded run() && {
    if (provider_.config.keys.empty()) {
      offer_derived();
    } else {
      offer_configured();
    }
    std::erase_if(ring_.list_, [this](const auto& each) { return each.second.until <= now_; });
    if (!provider_.keeps_removed_keys) {
      std::erase_if(ring_.list_, [this](const auto& each) {
        return !each.second.period && !configured_.contains(each.first);
      });
    }
    choose_signers();
    trim_list();
    Loaded loaded;
    loaded.newly_removed = publish_listed();
    if (provider_.config.keys.empty()) publish_derivable();
    // Lists only merge, so a key that had been on one would come back at a higher level.
    if (!provider_.keeps_removed_keys)
      std::erase_if(ring_.list_, [](const auto& each) { return !each.second.period; });
    ring_.derived_ = std::move(derived_);
    ring_.configured_ = std::move(configured_);

    json::array jwks;
    for (const jose::Key& key : keys_) jwks.push_back(jose::to_jwk(key));
    snapshot_.jwks = "{\"keys\":" + json::serialize(jwks) + "}";
    snapshot_.published = jose::KeySet(std::move(keys_));
    loaded.snapshot = std::make_shared<const KeySnapshot>(std::move(snapshot_));
    return loaded;
  }

 private:
  void publish(const jose::Key& key) {
    if (kids_.insert(key.kid).second) keys_.push_back(key);
  }

  // Until `after` past the end of this snapshot. An extension goes further, so that few loads write.
  void keep(PublishedKey& listed, Duration after) {
    if (listed.until < later_by(now_, after + notice_)) {
      listed.until = later_by(now_, after + 2 * notice_);
      listed.secret_id = secret_id_;
    }
    needed_.insert(listed.key.kid);
  }

  // A key that signs or may come to. The first with a private key is the one that its algorithm should have.
  void offer(const PublishedKey& key, const jose::SigningKey* private_key) {
    publish(key.key);
    keep(ring_.list_.emplace(key.key.kid, key).first->second, 0s);
    if (private_key == nullptr) return;
    private_keys_.emplace(key.key.kid, *private_key);
    snapshot_.active.emplace(*key.key.algorithm, KeySnapshot::Active{*private_key, key.key.kid});
  }

  void offer_configured() {
    for (const KeyConfig& entry : provider_.config.keys) {
      const jose::Key key = as_published(*entry.key(), entry.effective_algorithm());
      offer({key, now_, now_, secret_id_, std::nullopt}, entry.private_key ? &*entry.private_key : nullptr);
      configured_.insert(key.kid);
    }
  }

  void offer_derived() {
    const Periods periods = periods_at(provider_, now_);
    snapshot_.valid_until = std::min(snapshot_.valid_until, periods.next_change);
    for (int64_t period = periods.current; period <= periods.last; ++period) {
      for (jose::Algorithm algorithm : provider_.algorithms) {
        const jose::SigningKey& key = derive(secrets_.front(), algorithm, period);
        offer({as_published(key.public_key(), algorithm), now_, now_, secret_id_, period}, &key);
      }
    }
  }

  // What a node may have signed with that keeps no list, and what the next secret will sign with. Kith's own
  // connectors refuse a larger set.
  void publish_derivable() {
    const Periods periods = periods_at(provider_, now_);
    for (const crypto::Secret& secret : secrets_)
      for (jose::Algorithm algorithm : provider_.algorithms)
        for (int64_t period = periods.last; period >= periods.first && keys_.size() < jose::kMaxKeys;
             --period)
          publish(as_published(derive(secret, algorithm, period).public_key(), algorithm));
  }

  const jose::SigningKey& derive(const crypto::Secret& secret, jose::Algorithm algorithm, int64_t period) {
    const std::string purpose = "kith oidc signing key 1 " + std::string(jose::name_of(algorithm)) + " " +
                                std::to_string(period) + " " + provider_.issuer();
    const crypto::Digest name = crypto::hmac_sha256(secret.reveal(), as_bytes(purpose));
    if (const auto used = derived_.find(name); used != derived_.end()) return used->second;
    const auto known = ring_.derived_.find(name);
    const jose::SigningKey key = known != ring_.derived_.end() ? known->second
                                 : algorithm == jose::Algorithm::es256
                                     ? jose::SigningKey::derive_es256(secret, purpose)
                                     : jose::SigningKey::derive_rsa(secret, purpose);
    return derived_.emplace(name, key).first->second;
  }

  // The key that signed last and was published before `successor`, if this node can sign with it. Whoever
  // replaces the secret gives notice of that, or has a reason not to.
  const PublishedKey* predecessor_of(const PublishedKey& successor) const {
    const PublishedKey* found = nullptr;
    for (const auto& [kid, one] : ring_.list_) {
      const bool can_sign = !one.period ? private_keys_.contains(kid) || ring_.signing_.contains(kid)
                                        : one.secret_id == secret_id_;
      if (!can_sign || one.key.algorithm != successor.key.algorithm || one.since >= successor.since) continue;
      if (found == nullptr || one.until > found->until) found = &one;
    }
    return found;
  }

  jose::SigningKey private_key_of(const PublishedKey& one) {
    if (one.period) return derive(secrets_.front(), *one.key.algorithm, *one.period);
    const auto configured = private_keys_.find(one.key.kid);
    return configured != private_keys_.end() ? configured->second : ring_.signing_.at(one.key.kid);
  }

  void choose_signers() {
    std::map<std::string, jose::SigningKey> signing;
    for (auto& [algorithm, active] : snapshot_.active) {
      const PublishedKey& wanted = ring_.list_.at(active.kid);
      const WallTime known_to_clients = later_by(wanted.since, notice_);
      const bool waits = now_ < known_to_clients && (provider_.keeps_removed_keys || wanted.period);
      if (const PublishedKey* former = waits ? predecessor_of(wanted) : nullptr) {
        active = {private_key_of(*former), former->key.kid};
        snapshot_.valid_until = std::min(snapshot_.valid_until, known_to_clients);
      }
      PublishedKey& signer = ring_.list_.at(active.kid);
      publish(signer.key);
      // What an operator removes is not kept for the sake of logout hints, which may come for weeks.
      keep(signer, signer.period ? provider_.longest_signed : provider_.longest_token);
      if (!signer.period) signing.emplace(active.kid, active.key);
    }
    ring_.signing_ = std::move(signing);
  }

  void trim_list() {
    std::multimap<WallTime, std::string> spare;  // the oldest first
    for (const auto& [kid, one] : ring_.list_)
      if (!needed_.contains(kid)) spare.emplace(one.since, kid);
    for (const auto& [since, kid] : spare)
      if (ring_.list_.size() > kMaxListedKeys) ring_.list_.erase(kid);
  }

  // The keys of a secret go with it. Returns Loaded::newly_removed.
  PublishedKeys publish_listed() {
    std::set<std::string> secret_ids;
    for (const crypto::Secret& secret : secrets_) secret_ids.insert(id_of_secret(secret));
    PublishedKeys removed;
    for (const auto& [kid, one] : ring_.list_) {
      if (!secret_ids.contains(one.secret_id) || keys_.size() >= jose::kMaxKeys) continue;
      publish(one.key);
      snapshot_.valid_until = std::min(snapshot_.valid_until, one.until);
      if (ring_.configured_.contains(kid) && !configured_.contains(kid)) removed.emplace(kid, one);
    }
    return removed;
  }

  KeyRing& ring_;
  const Provider& provider_;
  const state::CookieKeys::List& secrets_;
  const std::string secret_id_;  // of the first
  const WallTime now_;
  const Duration notice_;
  KeySnapshot snapshot_;
  std::vector<jose::Key> keys_;   // that are published
  std::set<std::string> kids_;    // of these
  std::set<std::string> needed_;  // in the list
  std::set<std::string> configured_;
  std::map<std::string, jose::SigningKey> private_keys_;  // that are offered
  std::map<crypto::Digest, jose::SigningKey> derived_;
};

Duration notice_of_new_key(const Provider& provider) {
  return std::min<Duration>(kKeySetMaxAge, provider.config.key_rotation / 2);
}

std::set<std::string> configured_kids(const Provider& provider) {
  std::set<std::string> kids;
  for (const KeyConfig& entry : provider.config.keys)
    kids.insert(as_published(*entry.key(), entry.effective_algorithm()).kid);
  return kids;
}

std::set<std::string> KeyRing::listed_of_jwks(WallTime now) const {
  const std::lock_guard lock(listed_mutex_);
  std::set<std::string> kids;
  for (const auto& [kid, one] : listed_of_jwks_)
    if (one.until > now) kids.insert(kid);
  return kids;
}

std::vector<std::string> KeyRing::waiting_kids(const Provider& provider, WallTime now) const {
  const std::lock_guard lock(listed_mutex_);
  std::vector<std::string> kids;
  std::set<jose::Algorithm> seen;
  for (const KeyConfig& entry : provider.config.keys) {
    const jose::Algorithm algorithm = entry.effective_algorithm();
    if (!entry.private_key || !seen.insert(algorithm).second) continue;
    std::string kid = as_published(*entry.key(), algorithm).kid;
    const auto signing = signing_kids_.find(algorithm);
    if (signing == signing_kids_.end() || signing->second == kid) continue;
    const auto listed = listed_of_jwks_.find(kid);
    if (listed == listed_of_jwks_.end() || now < later_by(listed->second.since, notice_of_new_key(provider)))
      kids.push_back(std::move(kid));
  }
  return kids;
}

KeyRing::Loaded KeyRing::load(const Provider& provider, const state::CookieKeys::List& secrets,
                              const std::optional<Listed>& listed, WallTime now) {
  const std::lock_guard lock(mutex_);
  if (listed) {
    if (list_name_ && *list_name_ != listed->name) list_.clear();
    list_name_ = listed->name;
    merge_keys(list_, listed->keys);
  }
  Loaded loaded = Round(*this, provider, secrets, now).run();
  {
    const std::lock_guard copying(listed_mutex_);
    listed_of_jwks_.clear();
    for (const auto& [kid, one] : list_)
      if (!one.period) listed_of_jwks_.emplace(kid, one);
    signing_kids_.clear();
    for (const auto& [algorithm, active] : loaded.snapshot->active) signing_kids_[algorithm] = active.kid;
  }
  if (listed) {
    PublishedKeys stored = listed->keys;
    if (merge_keys(stored, list_)) loaded.to_write = list_;
  }
  return loaded;
}

}  // namespace kith::modes::oidc
