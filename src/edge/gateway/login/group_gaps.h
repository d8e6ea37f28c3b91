// Refusals that say nothing about a user's membership, because the login has brought no groups, or only IDs
// where the rules have names. The user, the access log and the status are told.
//
// One such login proves little, since providers leave out the claim of a user who has no group. So the status
// warns only when somebody was refused, and no login that this node remembers has brought what the rules
// need.
#pragma once

#include <string>

#include "gateway/context.h"
#include "gateway/policy/policy.h"
#include "identity/login_log.h"

namespace kith::gateway {

void note_groups_of_login(const RequestContext& context, const identity::Identity& who);

// The response to a verdict that denies: the app's unauthorizedPage, or 403.
runtime::Task<void> answer_denial(RequestContext& context, const Verdict& verdict);

// For the status: why the rules refuse the members of a group at this connector, or "".
std::string diagnose_groups(const identity::LoginLog& logins, const GatewayConfig& gateway,
                            const std::string& connector, WallTime now);

}  // namespace kith::gateway
