#include "users/user_rows.h"

#include <boost/json/serialize.hpp>
#include <limits>

#include "base/codec.h"
#include "base/compression.h"
#include "base/json.h"
#include "base/text.h"
#include "crypto/hash.h"
#include "gateway/session/session_body.h"

namespace kith::users {
namespace {

constexpr size_t kPlainGroupsBytes = 160;  // up to this size, compression saves less than base64 adds
constexpr size_t kMaxGroupsBytes = 1 << 20;
// The format version ("v") that marks a record as UserRecord::is_detailed. The field is kept short because
// every record in memory contains it.
constexpr int64_t kDetailedVersion = 2;

std::optional<json::object> object_in(std::string_view body) {
  Result<json::value> parsed = parse_json(body, {.max_bytes = rows::kMaxBody});
  if (!parsed || !parsed->is_object()) return std::nullopt;
  return std::move(parsed->get_object());
}

bool flag_of(const json::object& fields, std::string_view name) {
  const json::value* value = find(fields, name);
  return value != nullptr && value->is_bool() && value->get_bool();
}

std::optional<std::vector<std::string>> texts_of(const json::value& list) {
  if (!list.is_array()) return std::nullopt;
  std::vector<std::string> texts;
  for (const json::value& each : list.get_array()) {
    if (!each.is_string()) return std::nullopt;
    texts.emplace_back(each.get_string());
  }
  return texts;
}

std::optional<std::vector<std::string>> groups_in(const json::object& fields) {
  const json::value* groups = find(fields, "groups");
  if (groups == nullptr) return std::vector<std::string>();
  if (!groups->is_string()) return texts_of(*groups);
  const std::optional<Bytes> plain = inflate_bytes(unbase64(groups->get_string()).value_or(Bytes()),
                                                   find_uint(fields, "size").value_or(0), kMaxGroupsBytes);
  if (!plain) return std::nullopt;
  const Result<json::value> parsed = parse_json(as_text(*plain), {.max_bytes = kMaxGroupsBytes});
  return parsed ? texts_of(*parsed) : std::nullopt;
}

}  // namespace

std::string user_key(const store::Key& scope) {
  return std::string(as_text(scope.view().first(kUserKeyBytes)));
}

std::string user_key(std::string_view connector, std::string_view subject) {
  return user_key(gateway::scope_of(connector, subject));
}

std::optional<std::string> parse_user_id(std::string_view id) {
  const std::optional<Bytes> key = unhex(id);
  if (!key || key->size() != kUserKeyBytes) return std::nullopt;
  return std::string(as_text(*key));
}

std::string_view to_string(DisableCause cause) {
  return cause == DisableCause::administrator ? "administrator" : "provisioning";
}

std::string encode_user(const UserRecord& user) {
  json::object fields{{"connector", user.connector}, {"sub", user.subject}};
  const auto add = [&fields](std::string_view name, const std::string& text) {
    if (!text.empty()) fields[name] = text;
  };
  add("id", user.immutable_id);
  if (user.username != user.subject) fields["username"] = user.username;
  add("name", user.name);
  add("email", user.email);
  if (user.is_gone) fields["gone"] = true;
  if (user.is_detailed) fields["v"] = kDetailedVersion;
  if (user.is_email_unverified) fields["unverified"] = true;
  add("password", user.password);
  if (!user.roles.empty()) fields["roles"] = json::array(user.roles.begin(), user.roles.end());
  if (!user.lost_roles.empty())
    fields["lost_roles"] = json::array(user.lost_roles.begin(), user.lost_roles.end());
  if (!user.stated.empty()) fields["stated"] = user.stated;
  json::array groups(user.groups.begin(), user.groups.end());
  if (const std::string plain = json::serialize(groups); plain.size() > kPlainGroupsBytes) {
    fields["groups"] = base64(deflate_bytes(as_bytes(plain)));
    fields["size"] = plain.size();
  } else if (!groups.empty()) {
    fields["groups"] = std::move(groups);
  }
  std::string body = json::serialize(fields);
  body.shrink_to_fit();
  return body;
}

std::optional<UserRecord> decode_user(std::string_view body, bool with_groups) {
  const std::optional<json::object> fields = object_in(body);
  if (!fields) return std::nullopt;
  const auto text = [&fields](std::string_view name) { return std::string(find_string(*fields, name)); };
  UserRecord user{.connector = text("connector"),
                  .subject = text("sub"),
                  .immutable_id = text("id"),
                  .username = text(fields->contains("username") ? "username" : "sub"),
                  .name = text("name"),
                  .email = text("email"),
                  .is_gone = flag_of(*fields, "gone"),
                  .is_detailed = find_int(*fields, "v") >= kDetailedVersion,
                  .is_email_unverified = flag_of(*fields, "unverified"),
                  .password = text("password"),
                  .roles = find_strings(*fields, "roles"),
                  .lost_roles = find_strings(*fields, "lost_roles"),
                  .stated = object_at(*fields, "stated")};
  if (user.connector.empty() || user.subject.empty()) return std::nullopt;
  if (!with_groups) return user;
  std::optional<std::vector<std::string>> groups = groups_in(*fields);
  if (!groups) return std::nullopt;
  user.groups = std::move(*groups);
  return user;
}

std::string encode_status(const UserStatus& status) {
  json::object fields{{"connector", status.connector},
                      {"sub", status.subject},
                      {"enabled", !status.is_disabled},
                      {"by_name", status.is_by_name},
                      {"actor", status.actor}};
  if (!status.reason.empty()) fields["reason"] = status.reason;
  if (!status.reuse_link.empty()) fields["link"] = hex(as_bytes(status.reuse_link));
  if (status.ended) fields["ended_ms"] = unix_ms(*status.ended);
  // Release 0.4.0 stores followed_name in `reason`, so decode_status() reads it from there if the actor is
  // kAnotherRegion and `follows` is absent. An administrator may have that very name. An empty `follows` then
  // keeps the administrator's reason from being misread.
  if (!status.followed_name.empty() || (status.actor == kAnotherRegion && !status.reason.empty()))
    fields["follows"] = status.followed_name;
  if (!status.followed_name.empty()) {
    fields["actor"] = kAnotherRegion;
    fields["reason"] = status.followed_name;
  }
  return json::serialize(fields);
}

std::optional<UserStatus> decode_status(std::string_view body) {
  const std::optional<json::object> fields = object_in(body);
  if (!fields) return std::nullopt;
  UserStatus status{.connector = std::string(find_string(*fields, "connector")),
                    .subject = std::string(find_string(*fields, "sub")),
                    .is_disabled = !flag_of(*fields, "enabled"),
                    .is_by_name = flag_of(*fields, "by_name"),
                    .actor = std::string(find_string(*fields, "actor")),
                    .reason = std::string(find_string(*fields, "reason"))};
  if (const std::optional<int64_t> ms = find_int(*fields, "ended_ms")) status.ended = from_unix_ms(*ms);
  status.reuse_link = parse_user_id(find_string(*fields, "link")).value_or("");
  const bool has_former_form = status.actor == kAnotherRegion && !fields->contains("follows");
  status.followed_name = find_string(*fields, has_former_form ? "reason" : "follows");
  if (!status.followed_name.empty()) status.reason.clear();
  return status;
}

bool is_password_status(const rows::Row& status) {
  return status.id.ends_with(static_cast<char>(DisableCause::password_change));
}

bool has_a_flag_set(std::string_view status_body) {
  return status_body.find("true") != std::string_view::npos;
}

bool is_enabling(std::string_view status_body) {
  if (!has_a_flag_set(status_body)) return false;
  const std::optional<UserStatus> status = decode_status(status_body);
  return status && !status->is_disabled;
}

std::string status_id(std::string_view user_key, DisableCause cause) {
  return std::string(user_key) + static_cast<char>(cause);
}

std::string subject_row_id(SubjectLink link, std::string_view connector, std::string_view text) {
  Bytes words;
  Writer out(words);
  out.string("kith user link 1");
  out.u8(static_cast<uint8_t>(link));
  out.string(connector);
  out.string(text);
  const crypto::Digest digest = crypto::sha256(words);
  return std::string(as_text(ByteView(digest).first(kUserKeyBytes)));
}

std::string reuse_link_of(const UserStatus& status) {
  return status.subject.empty() ? status.reuse_link
                                : subject_row_id(SubjectLink::reused_name, status.connector, status.subject);
}

std::string hash_texts(std::initializer_list<std::string_view> texts) {
  Bytes words;
  Writer out(words);
  for (const std::string_view text : texts) out.string(text);
  return std::string(as_text(crypto::sha256(words)));
}

rows::Row first_version(rows::Kind kind, std::string id, std::string body, WallTime now) {
  rows::Row row = rows::next_version(nullptr, kind, std::move(id), rows::State::live, std::move(body), now);
  row.generation = std::numeric_limits<uint32_t>::max() - static_cast<uint32_t>(unix_ms(now) / 1000);
  return row;
}

}  // namespace kith::users
