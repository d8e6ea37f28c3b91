// What the loops of a node share.
#pragma once

#include <atomic>
#include <map>
#include <mutex>
#include <unordered_map>

#include "crypto/hash.h"
#include "modes/ldap/tree.h"
#include "state/stores.h"

namespace kith::modes::ldap {

class Service;

// Connections outlive reloads, and find here the service that is current on their loop.
class Registry {
 public:
  struct Slot {
    Service* service = nullptr;  // null while the node stops
  };
  // From any thread. The slot lives as long as the registry, and is used on that loop only.
  Slot& slot_of(const runtime::Loop& loop);

 private:
  std::mutex mutex_;
  std::map<const runtime::Loop*, Slot> slots_;
};

// Applications bind for every request of a user, and scrypt takes 50 ms. So a correct password is remembered
// for a while as a keyed hash, in memory only. Thread-safe.
class PasswordCache {
 public:
  crypto::Digest digest(std::string_view name, const crypto::Secret& password, runtime::Entropy& entropy);
  bool contains(const std::string& name, const crypto::Digest& digest, MonoTime now) const;
  void add(const std::string& name, const crypto::Digest& digest, MonoTime now, Duration lifetime);

 private:
  struct Known {
    crypto::Digest digest;
    MonoTime expires;
  };
  std::once_flag has_key_;
  crypto::Digest key_{};
  mutable std::mutex mutex_;
  std::unordered_map<std::string, Known> known_;  // at most one for each user of the configuration
  MonoTime next_sweep_{};
};

// One for each reload.
struct Provider {
  ProviderConfig config;
  std::shared_ptr<Registry> registry;
  const state::Store* store = nullptr;
  std::shared_ptr<const Layout> layout;
  std::shared_ptr<const Tree> containers;  // without users
  struct Account {
    std::string dn;
    crypto::Digest password;
  };
  std::map<std::string, Account, std::less<>> accounts;  // by normalized DN

  bool has_local_users = false;
  PasswordCache passwords;
  // Set by the one loop that reads the users of a directory again and again.
  std::atomic<bool> is_refreshed{false};

  // Null until a directory has been read.
  std::shared_ptr<const Tree> tree() const;
  // Returns the former one.
  std::shared_ptr<const Tree> exchange_tree(std::shared_ptr<const Tree> tree);

 private:
  mutable std::mutex mutex_;
  std::shared_ptr<const Tree> tree_;
};

}  // namespace kith::modes::ldap
