// Warnings of what would fail after a login that works: the user's groups, and the logout.
#pragma once

#include <string>
#include <vector>

#include "gateway/keys.h"

namespace kith::gateway {

// At `path`, if that connector, or a member of it, gives no groups. is_needed: see
// identity::ConnectorSettings::why_no_groups.
void warn_of_missing_groups(const Checks& checks, const std::string& path, const std::string& connector,
                            bool is_needed);

// At `path`, if a rule compares that claim with a group in a form that Entra ID does not send.
void warn_of_entra_group(const Checks& checks, const std::string& path, std::string_view claim,
                         std::string_view group);

// At `path`, of a policy without rules, if everybody in the world has an account at one of these connectors.
void warn_of_strangers(const Checks& checks, const std::string& path,
                       const std::vector<std::string>& connectors);

// At each connector whose provider singleLogout.logoutURL or a logoutPath does not reach or come back from.
void warn_of_broken_logouts(const Checks& checks);
// Likewise for the connectors of a mode's clients that have a logout. It does not repeat those warnings.
void warn_of_broken_client_logouts(const Checks& checks, const std::vector<std::string>& connectors);

}  // namespace kith::gateway
