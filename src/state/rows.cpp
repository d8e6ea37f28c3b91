#include "state/rows.h"

#include <map>
#include <tuple>

#include "base/text.h"

namespace kith::state {

json::object fields_of(const rows::Row& row) {
  auto parsed = parse_json(row.body, {.max_bytes = rows::kMaxBody});
  return parsed && parsed->is_object() ? std::move(parsed->as_object()) : json::object();
}

crypto::Digest hash_auth_key(std::string_view value) {
  if (value.starts_with(kAuthKeyPrefix)) value.remove_prefix(kAuthKeyPrefix.size());
  return crypto::sha256(as_bytes(value));
}

// Version 8, the one for custom contents (RFC 9562 section 5.8).
std::string auth_key_id(const crypto::Digest& hash) {
  crypto::Digest bytes = hash;
  bytes[6] = static_cast<uint8_t>((bytes[6] & 0x0f) | 0x80);
  bytes[8] = static_cast<uint8_t>((bytes[8] & 0x3f) | 0x80);
  std::string id = hex(ByteView(bytes).first(16));
  id.reserve(36);
  for (const size_t at : {8U, 13U, 18U, 23U}) id.insert(at, 1, '-');
  return id;
}

bool is_active_key(const rows::Row& key, const json::object& fields, WallTime now) {
  const json::value* enabled = find(fields, "enabled");
  if (key.state != rows::State::live || (enabled != nullptr && *enabled != json::value(true))) return false;
  // Times are stored as format_rfc3339 writes them, which sorts as they do.
  const std::string_view expires = find_string(fields, "expires_at");
  return expires.empty() || format_rfc3339(now) < expires;
}

std::optional<AuthKey> find_auth_key(const Rows& rows, const crypto::Digest& hash, WallTime now) {
  rows::RowPtr row = rows.find(rows::Kind::auth_key, auth_key_id(hash));
  if (!row) return std::nullopt;
  json::object fields = fields_of(*row);
  const bool matches =
      crypto::equal_constant_time(as_bytes(find_string(fields, "secret_hash")), as_bytes(hex(hash)));
  if (!matches || !is_active_key(*row, fields, now)) return std::nullopt;
  return AuthKey{std::move(row), std::move(fields)};
}

std::vector<rows::RowPtr> active_workflows(const Rows& rows) {
  using Rank = std::tuple<int64_t, int64_t, std::string>;
  std::map<std::string, std::pair<Rank, rows::RowPtr>> newest;
  for (rows::RowPtr& row : rows.list(rows::Kind::workflow)) {
    const json::object fields = fields_of(*row);
    const json::value* version = find(fields, "version");
    Rank rank(version != nullptr && version->is_int64() ? version->as_int64() : 0, row->created_ms, row->id);
    auto& best = newest[std::string(find_string(fields, "scope_key"))];
    if (!best.second || rank > best.first) best = {std::move(rank), std::move(row)};
  }
  std::vector<rows::RowPtr> active;
  for (auto& [scope, best] : newest)
    if (best.second->state == rows::State::live) active.push_back(std::move(best.second));
  return active;
}

}  // namespace kith::state
