// Administrative state as the request path reads it: auth keys, models, aliases and the other kinds of rows.
// Every method may be called from any loop and none waits. A row is immutable; a change replaces it.
//
// A row's body is the JSON object that src/admin/api/openapi.yaml describes for its kind, without the
// read-only fields, and without those that the writer left out: they have the schema's defaults. To avoid
// parsing on each request, keep what was parsed together with its RowPtr, or with the kind's revision.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/json.h"
#include "crypto/hash.h"
#include "rows/row.h"

namespace kith::state {

class Rows {
 public:
  virtual ~Rows() = default;

  // Null when there is none or it was deleted. A deactivated row is returned: see Row::state.
  virtual rows::RowPtr find(rows::Kind kind, std::string_view id) const = 0;
  virtual std::vector<rows::RowPtr> list(rows::Kind kind) const = 0;  // likewise; in no particular order
  // One atomic load; grows after each change of the kind. Read it before the rows that are derived from it.
  virtual uint64_t revision(rows::Kind kind) const = 0;

  // The listener is called on the control loop after rows of a kind have changed, for as long as the
  // subscription is held. It must not block.
  using Listener = std::function<void(rows::Kind kind)>;
  using Subscription = std::shared_ptr<const Listener>;
  [[nodiscard]] virtual Subscription subscribe(Listener listener) = 0;

  // A provider's API key; empty when it has none. Fails when no configured key unseals it.
  virtual Result<crypto::Secret> credential(const rows::Row& provider) const = 0;
};

// Empty for a tombstone.
json::object fields_of(const rows::Row& row);

inline constexpr std::string_view kAuthKeyPrefix = "sk_kith_";

// SHA-256 of what follows the prefix.
crypto::Digest hash_auth_key(std::string_view value);
// A key's id is a UUID made from its hash, so a lookup by hash needs no second index.
std::string auth_key_id(const crypto::Digest& hash);

// Whether the key is enabled, not expired and not deactivated. fields: of the row.
bool is_active_key(const rows::Row& key, const json::object& fields, WallTime now);

struct AuthKey {
  rows::RowPtr row;
  json::object fields;
};
// The active key with this hash; nullopt for every other.
std::optional<AuthKey> find_auth_key(const Rows& rows, const crypto::Digest& hash, WallTime now);

// Of each scope the workflow with the highest version, unless that one is deactivated: an earlier version
// never becomes active again. Equal versions, from two sides of a split, are ordered by creation, then id.
std::vector<rows::RowPtr> active_workflows(const Rows& rows);

}  // namespace kith::state
