// The factors of users, as connectors and the login pages see them (docs/formats/factors.md).
#pragma once

#include <algorithm>
#include <map>
#include <optional>

#include "crypto/secret.h"
#include "identity/identity.h"
#include "runtime/ports.h"

namespace kith::identity {

struct Factor {
  enum class Kind : uint8_t {
    passkey,
    totp,
    recovery_code,
    application_password,
    enrollment_link,
    app_password,  // opens one app, as Basic credentials (gateway/tokens/app_passwords.h)
    elsewhere,     // a passkey or an app that this node only knows of, such as one in another region
  };

  Kind kind = Kind::passkey;
  std::string id{};  // the store sets this and `created`
  WallTime created{};
  std::string name{};
  crypto::Secret secret{};  // a passkey's public COSE key, a TOTP seed, or else a SHA-256 hash
  std::string credential_id{}, user_handle{};  // of a passkey, in base64url; an app password has a handle too
  std::string relying_party{};                 // of a passkey, as a host name
  WallTime expires{};                          // of a link
  // When a passkey was added, whether it verified its user (`uvInitialized`), and whether the browser said
  // that a login without a name finds it (`credProps.rk`). nullopt: that is not known.
  std::optional<bool> was_verified{}, is_discoverable{};
  std::string app{}, username{};  // of an app password: the app's name, and the user's when it was made

  struct Use {
    uint32_t counter = 0;        // a passkey's signatures, or the last time step; replicas keep the greatest
    WallTime time{};             // zero: never
    bool is_synced = false;      // the passkey is eligible for backup
    bool may_be_cloned = false;  // its counter has once failed to rise
  };
  Use use{};

  // Whether it can be the whole login.
  bool stands_alone() const {
    return kind == Kind::passkey && was_verified.value_or(true) && is_discoverable.value_or(true);
  }
  // The others only stand in for these.
  bool is_authenticator() const {
    return kind == Kind::passkey || kind == Kind::totp || kind == Kind::elsewhere;
  }
};
using Factors = std::vector<Factor>;

inline bool has_authenticator(const Factors& factors) {
  return std::ranges::any_of(factors, &Factor::is_authenticator);
}

struct FactorOwner {
  std::string connector, subject;
};
inline FactorOwner owner_of(const Identity& identity) { return {provider_of(identity), identity.subject}; }

struct FactorChange {
  FactorOwner owner;
  Factors added{};
  std::vector<std::string> removed{};            // ids
  std::string action{}, client_ip{};             // for the audit log
  std::map<std::string, std::string> renamed{};  // new names, by id
};

// From any loop.
class FactorStore {
 public:
  static constexpr size_t kMaxFactors = 50;  // of a user, each recovery code among them

  virtual ~FactorStore() = default;

  // The oldest first. Fails with unavailable while the node cannot know all of them.
  virtual Result<Factors> list(const FactorOwner& owner) const = 0;
  virtual std::optional<FactorOwner> find_owner(std::string_view user_handle) const = 0;
  // Whether any user has a passkey with this id. It looks through all factors.
  virtual bool has_credential(std::string_view credential_id) const = 0;
  // Completes when the disk and the members have it, or cannot take it. Fails with limit.
  virtual runtime::Task<Result<void>> change(runtime::Loop& here, FactorChange change) = 0;
  virtual void note_use(const FactorOwner& owner, const Factor& factor) = 0;
  // Tells whether the second factor of this login, or a key that was created at `made`, predates a reset.
  virtual bool is_from_before_reset(const Identity& user, WallTime made) const = 0;
  // False while nodes beyond a partition may take the same codes. The owner outlives the task.
  virtual runtime::Task<bool> may_take_codes(runtime::Loop& here, const FactorOwner& owner) const = 0;

  // The claims for a login by passkey alone, for each connector through which the user has come.
  // Identity::authenticated of the result is when the provider last confirmed them; zero: the user was gone.
  virtual void keep_login(const Identity& identity, WallTime confirmed) = 0;
  virtual std::optional<Identity> find_login(const FactorOwner& owner, std::string_view through) const = 0;

  // Also true in doubt.
  bool is_enrolled(const Identity& identity) const {
    const Result<Factors> factors = list(owner_of(identity));
    return !factors || has_authenticator(*factors);
  }
};

}  // namespace kith::identity
