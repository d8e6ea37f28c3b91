// When an entry's password was last changed: `pwdLastSet` of Active Directory ([MS-ADA3]), or
// `pwdChangedTime` of the password policy (draft-behera-ldap-password-policy).
#pragma once

#include "identity/connectors/ldap/searches.h"

namespace kith::identity::ldap {

inline constexpr const char* kPasswordAttributes[] = {"pwdlastset", "pwdchangedtime"};

// A value of kPasswordClaim (identity/users.h).
std::string password_stamp(const SearchEntry& user);

}  // namespace kith::identity::ldap
