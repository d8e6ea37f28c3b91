// The part of UserAdmin that deals with statuses which were set beyond this node's cluster. One from another
// region has no names, only the key that is their hash.
#include "gateway/config.h"
#include "identity/ldap/names.h"
#include "users/user_admin.h"

namespace kith::users {

std::vector<UserRecord> UserAdmin::find_nameless(const std::string& connector,
                                                 const std::string& name) const {
  std::vector<UserRecord> found;
  const std::shared_ptr<const gateway::Routes> routes = parts_.routes();
  for (const identity::ConnectorConfig& each : routes->config.connectors) {
    if (!connector.empty() && each->name != connector) continue;
    for (const std::string& subject : std::set{name, identity::ldap::fold_case(name)}) {
      const std::string key = user_key(each->name, subject);
      if (!parts_.disabled.of(key).empty() && !find_by_key(key) && !is_erased(each->name, subject))
        found.push_back({.connector = each->name, .subject = subject, .username = subject});
    }
  }
  return found;
}

runtime::Task<bool> UserAdmin::end_under_foreign_bars(std::vector<rows::RowPtr> statuses) {
  std::vector<std::pair<std::string, UserStatus>> barred;  // by the key of the bar
  std::set<std::string> hashed_names;
  for (const rows::RowPtr& row : statuses) {
    std::optional<UserStatus> status = decode_status(row->body);
    if (!status || !status->is_disabled) continue;
    std::string key = row->id.substr(0, kUserKeyBytes);
    if (!status->subject.empty()) {
      if (parts_.store.redis() != nullptr) barred.emplace_back(std::move(key), *std::move(status));
    } else if (status->is_by_name) {
      hashed_names.insert(std::move(key));
    } else if (const std::optional<UserRecord> user = find_by_key(key)) {
      barred.emplace_back(std::move(key), UserStatus{user->connector, user->subject});
    }
  }
  if (!hashed_names.empty()) {
    Visitor recognize = [&](const UserRecord& user) {
      for (const std::string* text : {&user.subject, &user.username, &user.email}) {
        const std::string name = identity::ldap::fold_case(*text), key = user_key(user.connector, name);
        if (hashed_names.erase(key) > 0)
          barred.emplace_back(key, UserStatus{user.connector, name, true, true, "another region"});
      }
    };
    runtime::Task<void> visiting = visit("", "", std::move(recognize));
    co_await std::move(visiting);
  }
  for (const auto& bar : barred) {
    if (parts_.disabled.of(bar.first).empty()) continue;
    // All else of a subject is refused by the time of its status. A name needs a search.
    admin::Confirmation unheeded;
    runtime::Task<Result<void>> ending =
        bar.second.is_by_name ? end_holdings(bar.second, unheeded) : end_accounts(bar.second);
    const Result<void> ended = co_await std::move(ending);
    if (ended) continue;
    parts_.log.warn("sessions of a disabled user not ended", {{"error", ended.error().message()}});
    co_return false;
  }
  co_return true;
}

}  // namespace kith::users
