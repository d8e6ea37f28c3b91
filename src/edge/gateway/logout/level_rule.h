// The logout's row of config/level_table.h.
#pragma once

#include "config/level_rule.h"

namespace kith::gateway {

inline constexpr config::LevelRule kFreshLoginAfterLogout{
    "fresh_login_after_logout", Release::v0_5, RuleScope::from_its_level,
    "after every logout that cannot end the session at the identity provider, that provider is asked for a "
    "fresh login",
    "tell users that they have to sign in after a logout"};

}  // namespace kith::gateway
