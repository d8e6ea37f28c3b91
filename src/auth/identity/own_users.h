// Users of Kith's own, as a connector of the type local sees them. A service of the node, for any loop.
//
// As users of that connector they share its form, its limits on guesses and its second factors.
#pragma once

#include <optional>

#include "base/result.h"
#include "identity/identity.h"

namespace kith::identity {

// Such an identity comes with the subject that it keeps.
inline constexpr std::string_view kOwnUserClaim = "kith.own";
// The value of that claim for a user who has brought the `sub` of another provider along.
inline constexpr std::string_view kForeignSubject = "foreign";
inline bool is_own_user(const Identity& identity) { return identity.claims.contains(kOwnUserClaim); }

inline constexpr size_t kMaxIssuedSubjectBytes = 255;  // OpenID Connect Core section 2
// The `sub` of Kith's tokens for any user, unless a client maps it: ISSUER|SUBJECT, or its hash if that is
// too long. A foreign subject stays as it is, since applications know the user by it.
std::string issued_subject(const Identity& identity);

// The form in which names and addresses are compared: without case, and without differences that do not show.
std::string look_of_name(std::string_view name);

class OwnUsers {
 public:
  struct Found {
    Identity identity;
    std::string password_hash;  // "": the user has none
  };

  virtual ~OwnUsers() = default;
  // By the subject, the user name, or an address that no other user has. Both fail with unavailable after
  // damage.
  virtual Result<std::optional<Found>> find(std::string_view connector, std::string_view name) const = 0;
  virtual Result<std::vector<Identity>> list(std::string_view connector) const = 0;
  virtual uint64_t revision() const = 0;  // changes whenever list() may
  // Stores a better hash of the same password, unless the user's hash is no longer `found.password_hash`.
  virtual void replace_hash(const Found& found, const std::string& hash) const = 0;

  // Whether this is an own user who has no password.
  bool lacks_password(std::string_view connector, std::string_view subject) const {
    const std::optional<Found> found = find(connector, subject).value_or(std::optional<Found>());
    return found && found->identity.subject == subject && found->password_hash.empty();
  }
};

}  // namespace kith::identity
