// Users as rows (docs/formats/users.md): a record for each user, the subject of each immutable id, and a
// status (disabled or enabled) for each user and cause. They are separate rows so that a login on one node
// cannot undo a disable on another.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/json.h"
#include "base/wire_numbers.h"
#include "rows/row.h"
#include "store/session_state.h"

namespace kith::users {

inline constexpr rows::Kind kUserRecords = rows::Kind::user_record;
inline constexpr rows::Kind kUserSubjects = rows::Kind::user_subject;
inline constexpr rows::Kind kUserStatuses = rows::Kind::user_status;

// A user's key is a prefix of the user's revocation scope (store/marks.h), so whether anything in that scope
// is disabled is found without hashing. A std::string holds this many bytes without an allocation.
inline constexpr size_t kUserKeyBytes = 15;
std::string user_key(const store::Key& scope);
std::string user_key(std::string_view connector, std::string_view subject);
// Decodes a user id of the API, which is the user's key in hex. nullopt for any other text.
std::optional<std::string> parse_user_id(std::string_view id);

// Who has disabled a user. Each cause can lift only its own disable. password_change disables nobody: its
// status row only holds the time before which the user's logins are revoked.
enum class DisableCause : uint8_t { administrator = 1, provisioning = 2, password_change = 3 };
inline constexpr DisableCause kDisableCauses[] = {DisableCause::administrator, DisableCause::provisioning};
std::string_view to_string(DisableCause cause);

struct UserRecord {
  std::string connector, subject;
  std::string immutable_id{};               // the value of identity::kIdClaim; "": `subject` is that id
  std::string username{}, name{}, email{};  // as last seen; may be ""
  std::vector<std::string> groups{};
  bool is_gone = false;  // the last check with the provider did not find the user
  // Whether the fields below were filled in. False in a record written by release 0.3.0, which lacks them.
  bool is_detailed = false;
  bool is_email_unverified = false;
  // A stamp that changes when the password does (identity::kPasswordClaim). "": no stamp was ever read.
  std::string password{};
  // The values of admin.roleClaim (unless that is `groups`), and the values that the user has since lost.
  std::vector<std::string> roles{}, lost_roles{};
  json::object stated{};  // as in stated_claims.h. Empty for a local user, and before the first login
  bool operator==(const UserRecord&) const = default;
};

// The actor that administrators see on a disable which was made in another region.
inline constexpr const char* kAnotherRegion = "another region";

struct UserStatus {
  std::string connector, subject;
  bool is_disabled = false;
  // The status applies to whoever has the name or email address in `subject`, which is in lower case. This is
  // used when no user record was known for that name.
  bool is_by_name = false;
  std::string actor{};
  std::string reason{};
  // Credentials issued to the user before this time are revoked for good. Absent in a row of release 0.3.0.
  std::optional<WallTime> ended{};
  // The id of the SubjectLink::reused_name row that exists once the disabled name has gone to somebody else
  // (reuse_link_of()). Set only in a row from another region, which has no name to derive the id from.
  std::string reuse_link{};
  // The name or address that another region has disabled, if this disable was copied from there to the name's
  // holder. The copy holds only as long as that name stays disabled (docs/formats/regions.md). Empty in any
  // other disable, and in an enable.
  std::string followed_name{};
};

std::string encode_user(const UserRecord& user);
// nullopt for a body that encode_user() did not make. with_groups = false skips the groups, which is quicker.
std::optional<UserRecord> decode_user(std::string_view body, bool with_groups = true);
// Also writes `followed_name` into the JSON field `reason`, where release 0.4.0 reads it, since a node may be
// downgraded to that release. decode_status() takes either form.
std::string encode_status(const UserStatus& status);
std::optional<UserStatus> decode_status(std::string_view body);

// A quick test of an encoded UserStatus, with which a scan of status rows avoids parsing most of them.
// Returns false only if the status is a disable without is_by_name.
bool has_a_flag_set(std::string_view status_body);
// Whether an encoded UserStatus enables its user. False also for a body that cannot be read.
bool is_enabling(std::string_view status_body);

bool is_password_status(const rows::Row& status);
std::string status_id(std::string_view user_key, DisableCause cause);

// The types of link. A link is a row of kUserSubjects that maps a text to a subject, which is the row's body.
// The type says what that text is.
enum class SubjectLink : uint8_t {
  immutable_id = 1,
  folded_name = 2,   // a directory user's subject in lower case, where that differs from the subject
  reused_name = 3,   // a subject, mapped to itself once its name has gone to somebody else
  present_name = 4,  // a directory user's current name in lower case, where that is not the subject
  former_id = 5,     // an id that the directory gave the user earlier, or that another server gives
  changed_ids = 6,   // no text; the row marks that the connector has links of the type former_id
};
std::string subject_row_id(SubjectLink link, std::string_view connector, std::string_view text);

// The id of the link row which says that the name in this disable has gone to somebody else.
std::string reuse_link_of(const UserStatus& status);
// The 32 bytes of SHA-256 over the strings.
std::string hash_texts(std::initializer_list<std::string_view> texts);

// Returns a row that wins a merge over every row with its id that is first written in a later second.
// Partitioned nodes may give one name to two people, and the name has to stay with the first.
rows::Row first_version(rows::Kind kind, std::string id, std::string body, WallTime now);

}  // namespace kith::users
