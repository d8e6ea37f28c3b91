#include "modes/llm/personal/key_rows.h"

#include <algorithm>

#include "base/text.h"
#include "gateway/session/packed_identities.h"
#include "identity/factors/store.h"
#include "modes/llm/rows/fields.h"

namespace kith::modes::llm {

std::string owner_name(std::string_view connector, std::string_view subject) {
  return gateway::scope_of(connector, subject).hex();
}

PersonalKey::PersonalKey(rows::RowPtr key_row) : row(std::move(key_row)), fields(state::fields_of(*row)) {}

WallTime PersonalKey::ends(Duration lifetime) const {
  const auto stated_ms = static_cast<int64_t>(count_at(fields, "ends_ms"));
  return from_unix_ms(std::min<int64_t>(stated_ms, row->created_ms + lifetime / 1ms));
}

void PersonalKey::judge(const identity::Users* users, const KeyHolder& holder) {
  const identity::Identity& who = holder.identities.front();
  const identity::Holding holding{identity::Credential::personal_key, from_unix_ms(row->created_ms)};
  const identity::Refusal refusal = identity::decide_user(users, who, holding).refusal;
  // A key whose holder only lacks a factor works again once they have signed in with one.
  is_revoked = refusal == identity::Refusal::second_factor
                   ? users->factors()->is_from_before_reset(who, holding.made)
                   : is_final(refusal);
}

bool PersonalKey::expires_soon(Duration lifetime, WallTime now) const {
  const WallTime end = ends(lifetime);
  return !is_rotated() && now < end && end <= now + kKeyNotice && end > from_unix_ms(row->created_ms) + 24h;
}

json::object PersonalKey::view(Duration lifetime) const {
  json::object shown;
  shown["id"] = row->id;
  shown["name"] = find_string(fields, "name");
  shown["redacted_value"] = find_string(fields, "redacted_value");
  shown["created"] = format_rfc3339(from_unix_ms(row->created_ms));
  shown["expires_at"] = format_rfc3339(ends(lifetime));
  shown["rotated"] = is_rotated();
  if (is_revoked) shown["revoked"] = true;
  if (const json::value* tools = find(fields, "allowed_tools")) shown["allowed_tools"] = *tools;
  return shown;
}

rows::RowPtr PersonalKey::rotated(std::string_view successor, Duration lifetime, WallTime now) const {
  constexpr std::chrono::milliseconds kRotationOverlap = 1h;
  json::object ending = fields;
  ending["rotated_to"] = successor;
  ending["ends_ms"] = std::min<int64_t>(unix_ms(ends(lifetime)), unix_ms(now) + kRotationOverlap.count());
  return personal_row(row.get(), row->id, admin::stored_text(ending), now);
}

std::vector<PersonalKey> keys_of_owner(const state::Rows& all, const std::string& owner) {
  std::vector<rows::RowPtr> likely = all.list(kPersonalKeyKind);
  // Few rows are parsed.
  std::erase_if(likely, [&owner](const rows::RowPtr& row) {
    return !PersonalKey::is_id(row->id) || row->body.find(owner) == std::string::npos;
  });
  std::ranges::sort(likely, {}, [](const rows::RowPtr& row) { return row->created_ms; });
  std::vector<PersonalKey> found;
  for (rows::RowPtr& row : likely)
    if (PersonalKey one(std::move(row)); one.owner() == owner) found.push_back(std::move(one));
  return found;
}

std::vector<PersonalKey> judged_keys_of(const state::Rows& all, const identity::Users* users,
                                        const std::string& owner, const rows::Row* next_holder) {
  std::vector<PersonalKey> own = keys_of_owner(all, owner);
  const std::optional<KeyHolder> holder =
      next_holder != nullptr ? KeyHolder::of(*next_holder) : KeyHolder::of_owner(all, owner);
  if (holder)
    for (PersonalKey& one : own) one.judge(users, *holder);
  return own;
}

std::optional<KeyHolder> KeyHolder::of_owner(const state::Rows& all, std::string_view owner) {
  const rows::RowPtr row = all.find(kPersonalKeyKind, id_of(owner));
  return row ? of(*row) : std::nullopt;
}

std::optional<KeyHolder> KeyHolder::of(const rows::Row& row) {
  const json::object fields = state::fields_of(row);
  const Bytes packed = unbase64(find_string(fields, "identities")).value_or(Bytes());
  const Bytes session_key = unhex(find_string(fields, "session")).value_or(Bytes());
  KeyHolder holder;
  holder.identities = gateway::unpack_identities(as_text(packed));
  holder.session = state::SessionKey::from(session_key).value_or(state::SessionKey());
  holder.session_created_ms = static_cast<int64_t>(count_at(fields, "session_created_ms"));
  if (holder.identities.size() != 1) return std::nullopt;
  return holder;
}

std::string KeyHolder::body() const {
  const std::string packed = gateway::pack_identities(identities);
  if (packed.empty()) return "";
  json::object fields;
  fields["identities"] = base64(as_bytes(packed));
  fields["session"] = session.hex();
  if (session_created_ms != 0) fields["session_created_ms"] = session_created_ms;
  return admin::stored_text(fields);
}

rows::RowPtr personal_row(const rows::Row* former, std::string id, std::string body, WallTime now) {
  const rows::State next_state = body.empty() ? rows::State::deleted : rows::State::live;
  return std::make_shared<const rows::Row>(
      rows::next_version(former, kPersonalKeyKind, std::move(id), next_state, std::move(body), now));
}

runtime::Task<Result<void>> write_personal_rows(runtime::Loop& loop, admin::ControlPlane& plane,
                                                PersonalChange change) {
  const auto write = [&plane, &change] {
    return plane.write(change.versions, change.actor, change.action, change.target, change.changes);
  };
  auto writing = runtime::run_on<Result<json::object>>(loop, plane.ports().loop, write);
  const Result<json::object> confirmation = co_await std::move(writing);
  if (!confirmation) co_return Error(Code::unavailable, confirmation.error().message());
  co_return Result<void>();
}

}  // namespace kith::modes::llm
