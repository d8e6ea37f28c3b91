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

struct KeyHolder;

// Tells whether a key that gets this refusal can never work again.
inline bool is_final(identity::Refusal refusal) {
  return refusal == identity::Refusal::revoked || refusal == identity::Refusal::password_changed;
}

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
  // Sets is_revoked by the holder's stored claims, as a call would be judged. users: may be null.
  void judge(const identity::Users* users, const KeyHolder& holder);
  // Says whether it is time to tell the holder of its end. Nobody is told of a key that lasts only a day.
  bool expires_soon(Duration lifetime, WallTime now) const;
  // Its next version, which works for an hour at most.
  rows::RowPtr rotated(std::string_view successor, Duration lifetime, WallTime now) const;

  rows::RowPtr row;
  json::object fields;
  // A disable, a new password or a reset of factors has ended it for good. Such a key stays stored for a
  // while.
  bool is_revoked = false;
};

inline constexpr Duration kMaxKeyLifetime = 24h * 365;
// So long before a key in use expires, that is announced (alerts/endings.h).
inline constexpr std::chrono::hours kKeyNotice{24 * 7};

// The oldest first. Expired ones too.
std::vector<PersonalKey> keys_of_owner(const state::Rows& all, const std::string& owner);
// The same, each with its is_revoked. next_holder: a version of the holder that is about to be stored, or
// null.
std::vector<PersonalKey> judged_keys_of(const state::Rows& all, const identity::Users* users,
                                        const std::string& owner, const rows::Row* next_holder = nullptr);

struct KeyHolder {
  // Nothing for a row that cannot be read.
  static std::optional<KeyHolder> of(const rows::Row& row);
  static std::optional<KeyHolder> of_owner(const state::Rows& all, std::string_view owner);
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
