#include "users/renamed_connectors.h"

#include <algorithm>

#include "users/user_kinds.h"

namespace kith::users {
namespace {

bool has_disabled_users(const rows::Table& users, std::string_view connector) {
  return std::ranges::any_of(users.all(kUserStatuses), [connector](const rows::RowPtr& row) {
    const std::optional<UserStatus> status = decode_status(row->body);
    return status && status->is_disabled && status->connector == connector && !is_password_status(*row);
  });
}

bool has_factors(const rows::Table& users, std::string_view connector) {
  return std::ranges::any_of(users.all(kFactorMarks), [&](const rows::RowPtr& mark) {
    // The mark of a reset has the user's key alone.
    if (mark->state != rows::State::live || mark->id.size() <= kUserKeyBytes) return false;
    const rows::RowPtr row = users.find(kUserRecords, mark->id.substr(0, kUserKeyBytes)).row;
    const std::optional<UserRecord> user = row ? decode_user(row->body, false) : std::nullopt;
    return user && user->connector == connector;
  });
}

}  // namespace

Result<void> check_renames(const rows::Table& users, const std::vector<identity::ConnectorConfig>& running,
                           const std::vector<identity::ConnectorConfig>& next) {
  for (const identity::ConnectorConfig& former : running) {
    if (identity::find_settings(next, former->name) != nullptr) continue;
    const auto successor = std::ranges::find_if(next, [&](const identity::ConnectorConfig& each) {
      return each->type == former->type && identity::find_settings(running, each->name) == nullptr;
    });
    if (successor == next.end()) continue;
    if (!has_disabled_users(users, former->name) && !has_factors(users, former->name)) continue;
    return Error(Code::invalid,
                 "the connector " + (*successor)->name + " takes the place of " + former->name +
                     ", whose disabled users would get in there, and whose second factors would not be asked "
                     "for: keep the name, or add the new connector first and remove the former afterwards",
                 Side::config);
  }
  return {};
}

}  // namespace kith::users
