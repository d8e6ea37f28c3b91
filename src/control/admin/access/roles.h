// From the values of a person's role claim to their role: in general by the configuration, and in a team by
// its row (docs/guides/teams.md). For any thread.
#pragma once

#include <span>

#include "admin/control_plane.h"

namespace kith::admin {

Role role_named(std::string_view name);  // none for any other text

// The greatest role whose list has one of the values.
Role role_among(const AdminAccess& access, std::span<const std::string> values);
AdminAccess roles_of_team(const rows::Row& team);  // only its lists are set

// The greater of the general role and that in the team. team: empty for the general role alone.
Role role_of(const ControlPlane& plane, std::span<const std::string> values, std::string_view team);

// wanted_team: empty for the general role, or without one the first team. Fails with denied when the person
// has no role in that team, and with unavailable when this node may lack the rows that would tell.
Result<Caller> caller_of_person(const ControlPlane& plane, Person person, std::string_view wanted_team);

}  // namespace kith::admin
