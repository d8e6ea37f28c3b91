// Attribute providers: what a directory knows of a user who logged in elsewhere, as {{ directory.NAME }}.
//
// Attributes are not stored in the session. Each loop looks them up and keeps them for a short time, so a
// change in the directory reaches running sessions, and bearer tokens get attributes too.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "base/lru_cache.h"
#include "gateway/gateway.h"
#include "gateway/session/session_manager.h"

namespace kith::gateway {

// Belongs to one loop.
class AttributeLoader {
 public:
  // The services outlive it.
  AttributeLoader(const Services& services, Log log) : services_(services), log_(std::move(log)) {}

  // Asks the providers in order, so that a mapping may use what an earlier one added. A user whom a directory
  // does not know gets nothing from it, and neither does one of Kith's own users who is disabled. Fails, and
  // logs why, when a directory cannot be asked. The arguments outlive the call.
  runtime::Task<Result<void>> load(const std::vector<AttrProviderConfig>& providers, SessionView& session);
  runtime::Task<Result<void>> load(const std::vector<AttrProviderConfig>& providers, Identities& identities);

 private:
  static constexpr size_t kMaxCached = 10'000;  // users; a few megabytes
  static constexpr size_t kMaxUsernameBytes = 256;

  using Found = Result<std::shared_ptr<const identity::Identity>>;  // null: there is no such user
  struct Lookup {
    MonoTime started;
    std::optional<Found> found;  // nullopt while it is in flight
    runtime::Event finished;
  };

  runtime::Task<Found> find(const AttrProviderConfig& provider, std::string username);
  runtime::Task<Found> query(const AttrProviderConfig& provider, std::string username);

  const Services& services_;
  Log log_;
  LruCache<std::string, std::shared_ptr<Lookup>> lookups_{kMaxCached};  // by connector and user name
};

}  // namespace kith::gateway
