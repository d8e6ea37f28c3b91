// The token of the link that "Forgot password?" sends (docs/formats/users.md).
//
// Anybody can ask for such a link, so asking must change nothing: the token is sealed, and no row holds it.
// It has a digest of the user's password hash, administrator's link and address. A change to any of them ends
// all tokens, and so does the new password that one of them sets.
#pragma once

#include "gateway/gateway.h"
#include "gateway/session/sealer.h"
#include "users/own/own_directory.h"

namespace kith::users {

inline constexpr std::chrono::milliseconds kResetLinkLasts = 1h;
inline constexpr const char* kResetField = "reset";

// For one request. The references outlive it.
class ResetLinks {
 public:
  ResetLinks(const OwnDirectory& directory, const gateway::Services& node);

  // nullopt for a user who may not sign in, or whose invitation has ended.
  std::optional<std::string> make(const OwnUser& user, WallTime now);
  // Whether only a new invitation, which an administrator makes, stands between the user and a login.
  bool needs_invitation(const OwnUser& user, WallTime now) const;

  struct Opened {
    OwnUser user;
    std::string proof;  // for OwnService::NewPassword
  };
  // nullopt for a token that is wrong, has expired or has ended.
  std::optional<Opened> open(std::string_view token, WallTime now) const;

 private:
  std::string proof_of(const OwnUser& user) const;
  bool admits(const OwnUser& user, WallTime made) const;
  bool has_missed_invitation(const OwnUser& user, WallTime now) const;

  const OwnDirectory& directory_;
  identity::Users* users_;
  gateway::Sealer sealer_;
};

}  // namespace kith::users
