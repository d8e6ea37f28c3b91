#include "admin/access/roles.h"

#include <algorithm>

#include "admin/team_kind.h"
#include "base/text.h"

namespace kith::admin {
namespace {

using ClaimValues = std::span<const std::string>;

bool has_any_of(ClaimValues values, const std::vector<std::string>& wanted) {
  return std::ranges::find_first_of(values, wanted) != values.end();
}

Role role_in_team(const rows::Row& team, ClaimValues values) {
  return role_among(roles_of_team(team), values);
}

}  // namespace

Role role_among(const AdminAccess& access, ClaimValues values) {
  if (has_any_of(values, access.admins)) return Role::admin;
  if (has_any_of(values, access.operators)) return Role::operator_;
  return has_any_of(values, access.viewers) ? Role::viewer : Role::none;
}

AdminAccess roles_of_team(const rows::Row& team) {
  const json::object fields = state::fields_of(team);
  AdminAccess roles;
  roles.admins.clear();
  roles.operators = find_strings(fields, "operators");
  roles.viewers = find_strings(fields, "viewers");
  return roles;
}

Role role_named(std::string_view name) {
  for (const Role role : {Role::viewer, Role::operator_, Role::admin})
    if (name == to_string(role)) return role;
  return Role::none;
}

Role role_of(const ControlPlane& plane, std::span<const std::string> values, std::string_view team) {
  const Role general = role_among(plane.config().admin, values);
  const rows::RowPtr row = team.empty() ? nullptr : plane.store().find(kTeamKind, team);
  return row ? std::max(general, role_in_team(*row, values)) : general;
}

Result<Caller> caller_of_person(const ControlPlane& plane, Person person, std::string_view wanted_team) {
  Caller caller;
  caller.name = person.connector + ":" + person.subject;
  caller.method = "session";
  caller.role = role_of(plane, person.role_values, "");
  const bool acts_for_team = caller.role == Role::none || !wanted_team.empty();
  if (plane.is_ready() && !plane.store().fails_closed(kTeamKind)) {
    for (const rows::RowPtr& row : plane.store().list(kTeamKind))
      if (const Role role = role_in_team(*row, person.role_values); role != Role::none)
        caller.teams.emplace(row->id, role);
  } else if (acts_for_team) {
    return Error(Code::unavailable, "this node may lack some teams: see `kith status`");
  }
  const auto team = wanted_team.empty() ? caller.teams.begin() : caller.teams.find(wanted_team);
  if (team == caller.teams.end() && !wanted_team.empty())
    return Error(Code::denied, "you have no role in the team " + printable(wanted_team), Side::client);
  if (acts_for_team && team != caller.teams.end()) {
    caller.team = team->first;
    caller.role = team->second;
  }
  caller.person = std::move(person);
  return caller;
}

}  // namespace kith::admin
