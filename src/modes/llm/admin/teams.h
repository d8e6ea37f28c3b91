// What a caller who acts for a team reaches of the gateway: the keys, budgets and usage at and below the
// team's user path (docs/guides/teams.md). A caller without a team reaches all. For any thread.
#pragma once

#include "admin/api/kinds.h"

namespace kith::modes::llm {

Result<std::string> canonical_team_id(std::string_view id);

bool reaches_path(const admin::Caller& caller, std::string_view user_path);  // which is canonical
bool reaches_team(const admin::Caller& caller, const rows::Row& team);
bool reaches_key(const admin::Caller& caller, const rows::Row& key);
bool reaches_budget(const admin::Caller& caller, const rows::Row& budget);

// The canonical form of a path that a request asks about. An empty one is all that the caller reaches.
admin::FieldCheck read_reached_path(const admin::Caller& caller, std::string_view text,
                                    std::string& user_path);

// Refuses a team's caller a key that its budgets may not cover. The tenant also selects cached responses.
admin::FieldCheck check_team_tenant(const state::Rows& rows, const admin::Caller& caller,
                                    const json::object& key);
// Keeps a key that is written for a team under that team's budgets.
admin::FieldCheck confine_key(admin::Draft& draft);
// RowKind::would_leave_team. Another tenant counts too, since the team's budgets may not cover it.
bool would_key_leave_team(const state::Rows& rows, const rows::Row& key, const json::object& entry);

}  // namespace kith::modes::llm
