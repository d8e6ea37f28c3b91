// The claims of a provider's user that rules commonly go by, kept in the user's record
// (docs/formats/users.md). The table of access has to tell a claim that a user lacks from one that Kith has
// not kept, and the record's other fields are shortened and merged for display.
#pragma once

#include "gateway/review/resource.h"
#include "users/user_rows.h"

namespace kith::users {

// For UserRecord::stated. user: has its other fields from that identity. Either name may be "".
json::object stated_claims(const identity::Identity& identity, const UserRecord& user,
                           std::string_view name_claim, std::string_view role_claim);
// user: with its groups.
gateway::review::Login last_login_of(const UserRecord& user);

}  // namespace kith::users
