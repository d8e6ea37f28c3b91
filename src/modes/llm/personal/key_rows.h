// The rows of personal keys (docs/formats/personal-keys.md). A key's row only names its holder. The key's
// permissions follow from the holder's claims, which are stored in one row for all keys of that person. For
// any loop.
#pragma once

#include <optional>

#include "admin/control_plane.h"
#include "gateway/session/session_body.h"
#include "identity/users.h"
#include "modes/llm/rows/kinds.h"
#include "state/session_store.h"

namespace kith::modes::llm {

std::string owner_name(std::string_view connector, std::string_view subject);

struct PersonalKey {
  explicit PersonalKey(rows::RowPtr key_row);

  // The kind also has holders, and the resets and amounts of budgets.
  static bool is_id(std::string_view id) { return id.find(' ') == std::string_view::npos; }

  std::string_view owner() const { return find_string(fields, "owner"); }
  bool is_rotated() const { return fields.contains("rotated_to"); }
  // `lifetime` comes from the holder's current terms, which can bring a key's expiry forward but not extend
  // it.
  WallTime ends(Duration lifetime) const;
  json::object view(Duration lifetime) const;  // as users and operators see it
  // Tells whether a disable, a new password or a reset of factors has ended it for good. Such a key stays
  // stored for a while. users: may be null.
  bool is_revoked(const identity::Users* users, const identity::Identity& holder) const;
  // Says whether it is time to tell the holder of its end. Nobody is told of a key that lasts only a day.
  bool expires_soon(Duration lifetime, WallTime now) const;
  // Its next version, which works for an hour at most.
  rows::RowPtr rotated(std::string_view successor, Duration lifetime, WallTime now) const;

  rows::RowPtr row;
  json::object fields;
};

inline constexpr Duration kMaxKeyLifetime = 24h * 365;
// So long before a key in use expires, that is announced (alerts/endings.h).
inline constexpr std::chrono::hours kKeyNotice{24 * 7};

// The oldest first. Expired ones too.
std::vector<PersonalKey> keys_of_owner(const state::Rows& all, const std::string& owner);
// The same without those that are revoked, judged by the holder's stored claims as a call would be.
std::vector<PersonalKey> unrevoked_keys_of(const state::Rows& all, const identity::Users* users,
                                           const std::string& owner);

struct KeyHolder {
  // Nothing for a row that cannot be read.
  static std::optional<KeyHolder> of(const rows::Row& row);
  static std::string id_of(std::string_view owner) { return "holder " + std::string(owner); }
  // Empty when the claims are too large.
  std::string body() const;

  gateway::Identities identities;  // one
  state::SessionKey session;       // its tokens are used to recheck the user at the identity provider
  int64_t session_created_ms = 0;
};

// former: null for a new row. An empty body deletes it.
rows::RowPtr personal_row(const rows::Row* former, std::string id, std::string body, WallTime now);

struct PersonalChange {
  std::vector<rows::RowPtr> versions;
  admin::Caller actor;
  std::string action, target, changes;  // for the audit log
};
runtime::Task<Result<void>> write_personal_rows(runtime::Loop& loop, admin::ControlPlane& plane,
                                                PersonalChange change);

}  // namespace kith::modes::llm
