// The rows of the table of access: everybody whom this node knows, as they would be after a login. For a
// pool.
#pragma once

#include "gateway/review/resource.h"
#include "users/user_rows.h"

namespace kith::users {
class UserRecords;
}
namespace kith::rows {
class Table;
}

namespace kith::app {

struct KnownPerson {
  // unseen: stands for the users of an outside provider who have not logged in, or only send tokens. Without
  // a connector, it stands for those who may belong to a team.
  enum class Who : uint8_t { anonymous, user, unseen };
  Who who = Who::anonymous;
  std::string connector{}, subject{};
  std::string name{}, email{};
  // At their connector, and through each continuity connector that leads to it. None for a disabled user.
  std::vector<gateway::review::Login> logins{};
  bool has_changed_connector = false;  // so it may refuse them, or give them other claims
  bool awaits_login = false;           // before which Kith knows none of their claims
  std::string position{};              // in the table; any bytes
};
std::string_view name_of(KnownPerson::Who who);

// The references outlive the call.
struct PeopleSources {
  users::UserRecords& records;
  const rows::Table& rows;  // of the users
  WallTime now;
  std::vector<users::UserRecord> joiners{};  // whom SCIM has sent, and who have not logged in
};

// Sorted by position. changed: the connectors whose keys are not those that the node runs. Fails with
// unavailable when this node may lack users, or who is disabled.
Result<std::vector<KnownPerson>> known_people(const PeopleSources& sources, const gateway::Routes& routes,
                                              const std::set<std::string>& changed = {});

}  // namespace kith::app
