#include "users/user_admin.h"

#include <algorithm>

#include "admin/access/makers.h"
#include "admin/access/tokens.h"
#include "base/text.h"
#include "base/utf8.h"
#include "config/typing.h"
#include "identity/ldap/names.h"
#include "users/agreed_time.h"

namespace kith::users {
namespace {

using identity::ldap::fold_case;

constexpr size_t kUsersPerTurn = 512;  // records read between yields to the control loop
constexpr size_t kMaxUserNameBytes = 1024;
constexpr size_t kMaxNamesakesShown = 10;
constexpr std::chrono::seconds kLateBlock{1};

// Whether an erasure keeps this user disabled. The generation of the disable's row shows this, since that row
// may arrive before the erasure marker.
bool is_blocked_by_erasure(const UserStore& store, const std::string& key) {
  const rows::RowPtr block =
      store.table().find(kUserStatuses, status_id(key, DisableCause::administrator)).row;
  return block && block->generation == kErasedGeneration && !is_enabling(block->body);
}

runtime::Task<void> write_status(UserStore& store, UserStatus status, DisableCause cause, WallTime now,
                                 admin::Confirmation& confirmation) {
  const std::string key = user_key(status.connector, status.subject);
  std::string id = status_id(key, cause);
  const rows::RowPtr former = store.table().find(kUserStatuses, id).row;
  // Sets the time before which the user's credentials stay revoked. Lifting a disable moves it to now, so as
  // not to revive credentials that the disable missed, nor those issued while it was in force.
  const std::optional<UserStatus> before = former ? decode_status(former->body) : std::nullopt;
  if (status.is_disabled || (before && before->is_disabled)) {
    status.ended = now;
  } else if (before && before->ended) {
    status.ended = std::min(now, *before->ended);
  }
  std::vector<rows::RowPtr> written;
  written.push_back(std::make_shared<const rows::Row>(rows::next_version(
      former.get(), kUserStatuses, std::move(id), rows::State::live, encode_status(status), now)));
  storage::AuditEntry entry = store.rows().audit_entry(
      status.actor, "", status.is_disabled ? "user.disabled" : "user.enabled",
      hex(as_bytes(key)).append(status.reason.empty() ? "" : " ").append(status.reason));
  return store.write(std::move(written), std::move(entry), confirmation);
}

}  // namespace

Error ambiguous_name(const std::string& name, const std::vector<UserRecord>& users) {
  std::string words = "several users go by " + printable(name) + "; name one by its id:";
  for (const UserRecord& user : std::span(users).first(std::min(users.size(), kMaxNamesakesShown))) {
    words.append(" ").append(hex(as_bytes(user_key(user.connector, user.subject))));
    words.append(" (").append(printable(user.username)).append(" at ").append(user.connector);
    if (user.subject != user.username) words.append(", subject ").append(printable(user.subject));
    if (!user.email.empty()) words.append(", ").append(printable(user.email));
    words.append(user.is_gone ? ", gone)" : ")");
  }
  return Error(Code::conflict, std::move(words), Side::client);
}

void UserAdmin::offer_record(const rows::Row& row, const Search& search) const {
  if (!may_contain(row.body, search.text) || parts_.records.markers().has_key(row.id)) return;
  std::optional<UserRecord> user = decode_user(row.body, false);
  if (user && search.covers(*user) && !parts_.records.is_stray(*user)) search.visitor(*std::move(user));
}

void UserAdmin::offer_without_record(const std::vector<rows::RowPtr>& statuses, const Search& search) const {
  std::set<std::string> keys;
  for (const rows::RowPtr& row : statuses) {
    std::string key = row->id.substr(0, kUserKeyBytes);
    if (!is_password_status(*row) && may_contain(row->body, search.text) &&
        !parts_.store.table().find(kUserRecords, key).row)
      keys.insert(std::move(key));
  }
  for (const std::string& key : keys)
    if (std::optional<UserRecord> user = find_by_key(key); user && search.covers(*user))
      search.visitor(*std::move(user));
}

runtime::Task<void> UserAdmin::visit(std::string connector, std::string text, Visitor visitor) {
  const rows::Table& table = parts_.store.table();
  const Search search{std::move(connector), fold_case(text), std::move(visitor)};
  size_t count = 0;
  for (size_t leaf = 0; leaf < rows::kLeafCount; ++leaf) {
    for (const rows::Table::Slot& slot : table.leaf(kUserRecords, static_cast<uint16_t>(leaf))) {
      ++count;
      offer_record(*slot.row, search);
    }
    if (count < kUsersPerTurn) continue;
    count = 0;
    (void)co_await runtime::sleep(parts_.loop, 1us);
  }
  offer_without_record(table.all(kUserStatuses), search);
}

std::optional<UserRecord> UserAdmin::find_by_key(const std::string& key) const {
  if (parts_.records.markers().has_key(key)) return std::nullopt;
  if (const rows::RowPtr row = parts_.store.table().find(kUserRecords, key).row)
    return decode_user(row->body);
  const std::vector<DisabledUsers::Entry> entries = parts_.disabled.of(key);
  const auto named =
      std::ranges::find_if(entries, [](const auto& one) { return !one.status.subject.empty(); });
  if (named == entries.end() || key_of_stand_in(named->status.subject)) return std::nullopt;
  const UserStatus& status = named->status;
  return UserRecord{.connector = status.connector, .subject = status.subject, .username = status.subject};
}

bool UserAdmin::has_record(const UserRecord& user) const {
  return parts_.store.table().find(kUserRecords, user_key(user.connector, user.subject)).row != nullptr;
}

bool UserAdmin::is_name_blocked(std::string_view connector, std::string_view name) const {
  return std::ranges::any_of(parts_.disabled.of(user_key(connector, fold_case(name))),
                             [&](const DisabledUsers::Entry& block) {
                               return block.cause == DisableCause::administrator && block.status.is_by_name &&
                                      !key_of_stand_in(block.status.subject);
                             });
}

void UserAdmin::set_leavers_aside(const ProvisionedUsers::Holder& holder, Named& named) const {
  const UserRecord& joiner = holder.joiner;
  bool had_leaver = false;
  std::erase_if(named.users, [&](const UserRecord& one) {
    if (one.connector != joiner.connector || !provisioned_.is_leaver(one)) return false;
    // The name's former holder (a leaver) stays among the matches if the new holder (the joiner) has the same
    // user id. The two share an id until the joiner logs in, and without an immutable id also after that.
    const bool has_its_id = holder.subject.empty() && one.subject == joiner.subject;
    had_leaver = had_leaver || !has_its_id || !one.immutable_id.empty();
    if (!has_its_id) named.leavers.push_back(one);
    return !has_its_id;
  });
  if (!had_leaver || !holder.subject.empty()) return;
  const auto other = std::ranges::find(named.users, joiner.connector, &UserRecord::connector);
  named.has_joiner = other == named.users.end() || other->subject == joiner.subject;
  if (other == named.users.end()) named.users.push_back(joiner);
}

// Adds to `found` the users of this name whom SCIM has linked to a login in another region, and who have no
// record here. Drops the matches that are only SCIM's disable of their name, which would show up as a second
// user.
void UserAdmin::add_linked_elsewhere(const std::string& connector, const std::string& name,
                                     std::vector<UserRecord>& found) const {
  for (UserRecord& user : provisioned_.linked_under(connector, name, found.empty())) {
    if (has_record(user) || is_erased(user.connector, user.subject)) continue;
    std::erase_if(found, [&](const UserRecord& one) {
      return one.connector == user.connector && !has_record(one) &&
             (one.subject == user.subject ||
              (one.subject == user.username && !provisioned_.is_leaver(one) &&
               !parts_.disabled.has(user_key(one.connector, one.subject), DisableCause::administrator)));
    });
    found.push_back(std::move(user));
  }
  // In the region where the user logs in, SCIM's block on their name arrives as a hash only. It must not show
  // up as a second user there either.
  const std::vector<UserRecord> all = found;
  const auto is_scims_abroad = [](const DisabledUsers::Entry& block) {
    return block.cause == DisableCause::provisioning && block.status.is_by_name &&
           block.status.subject.empty();
  };
  std::erase_if(found, [&](const UserRecord& one) {
    const auto is_known = [&](const UserRecord& other) {
      return other.connector == one.connector && has_record(other);
    };
    const std::vector<DisabledUsers::Entry> blocks = parts_.disabled.of(user_key(one.connector, one.subject));
    return !has_record(one) && blocks.size() == 1 && is_scims_abroad(blocks.front()) &&
           std::ranges::any_of(all, is_known);
  });
}

// Corrects the matches in `named` by who has this name in SCIM now. A user record has the names of the last
// login, and SCIM may since have renamed the user and given the name to somebody else.
void UserAdmin::add_provisioned(const std::string& connector, const std::string& name, Named& named) const {
  std::vector<UserRecord>& found = named.users;
  const auto is_leaver = [this](const UserRecord& one) { return provisioned_.is_leaver(one); };
  // The name is free, and is also looked up as an email address in SCIM, if it matches nobody or only former
  // holders (leavers). Beside a leaver, a match without a user record does not count: it is just a disable of
  // the name's new holder.
  const auto yields = [&](const UserRecord& one) { return is_leaver(one) || !has_record(one); };
  const bool is_free =
      found.empty() || (std::ranges::any_of(found, is_leaver) && std::ranges::all_of(found, yields));
  for (ProvisionedUsers::Holder& holder : provisioned_.holders_of(connector, name, is_free)) {
    set_leavers_aside(holder, named);
    const std::string& at = holder.joiner.connector;
    if (holder.subject.empty()) {
      const auto was_renamed = [&](const UserRecord& one) {
        return one.connector == at && provisioned_.is_linked(one);
      };
      if (holder.is_active && std::ranges::any_of(found, was_renamed))
        found.push_back(std::move(holder.joiner));
      continue;
    }
    const auto is_it = [&](const UserRecord& one) {
      return one.connector == at && one.subject == holder.subject;
    };
    std::optional<UserRecord> user = find_by_key(user_key(at, holder.subject));
    if (user && std::ranges::none_of(found, is_it)) found.push_back(*std::move(user));
  }
}

runtime::Task<void> UserAdmin::offer_records(const Search& search) {
  runtime::Task<std::vector<rows::RowPtr>> finding = record_names_.candidates(search.text);
  const std::vector<rows::RowPtr> records = co_await std::move(finding);
  for (const rows::RowPtr& row : records) offer_record(*row, search);
}

runtime::Task<std::vector<UserRecord>> UserAdmin::find_named(std::string connector, std::string name) {
  std::vector<UserRecord> found;
  if (name.empty()) co_return found;
  found = find_nameless(connector, name);
  name = fold_case(name);
  Visitor collect = [&](UserRecord user) {
    if (fold_case(user.subject) == name || fold_case(user.username) == name || fold_case(user.email) == name)
      found.push_back(std::move(user));
  };
  const Search search{connector, name, std::move(collect)};
  co_await offer_records(search);
  runtime::Task<std::vector<rows::RowPtr>> blocking = status_names_.candidates(name);
  const std::vector<rows::RowPtr> statuses = co_await std::move(blocking);
  offer_without_record(statuses, search);
  co_return found;
}

runtime::Task<UserAdmin::Named> UserAdmin::resolve(std::string connector, std::string name) {
  // A login at another node may just have given the user this name, and Redis pushes nothing.
  co_await parts_.store.catch_up(parts_.loop);
  Named named;
  runtime::Task<std::vector<UserRecord>> finding = find_named(connector, name);
  named.users = co_await std::move(finding);
  if (parts_.store.border() != nullptr) add_linked_elsewhere(connector, name, named.users);
  add_provisioned(connector, name, named);
  co_return named;
}

// For compatibility, the commands on sessions and grants match everything but an address case-sensitively.
runtime::Task<admin::Subjects> UserAdmin::find_subjects(std::string connector, std::string name) {
  runtime::Task<Named> resolving = resolve(std::move(connector), name);
  const Named named = co_await std::move(resolving);
  const auto differs_in_case = [&name](const std::string& own) {
    return own != name && fold_case(own) == fold_case(name);
  };
  admin::Subjects subjects;
  for (const UserRecord& user : named.users) {
    const bool is_exact =
        user.subject == name || user.username == name || fold_case(user.email) == fold_case(name);
    if (has_record(user) && (is_exact || !(differs_in_case(user.subject) || differs_in_case(user.username))))
      subjects.emplace(user.connector, user.subject);
  }
  co_return subjects;
}

// Whether an enable by name means the leaver, and not the joiner (the new SCIM user of that name). The two
// may be the same person, and an enable is meant for whichever of them is disabled. If an earlier command
// with this name has enabled the joiner, repeating that command must not enable the leaver too.
bool UserAdmin::was_blocked_last(const UserRecord& leaver, const UserRecord& joiner) const {
  const auto is_blocked = [this](const UserRecord& one) {
    return parts_.disabled.has(user_key(one.connector, one.subject), DisableCause::administrator);
  };
  const auto changed = [this](const UserRecord& one) {
    const std::string id = status_id(user_key(one.connector, one.subject), DisableCause::administrator);
    const rows::RowPtr row = parts_.store.table().find(kUserStatuses, id).row;
    return row ? row->stamp : 0;
  };
  return !has_record(joiner) && !is_blocked(joiner) && is_blocked(leaver) &&
         changed(joiner) < changed(leaver);
}

runtime::Task<Result<UserAdmin::Target>> UserAdmin::find_target(std::string user, std::string connector,
                                                                Sought sought) {
  const bool takes_unknown = sought == Sought::anybody;
  if (user.empty() || user.size() > kMaxUserNameBytes || !is_utf8(user))
    co_return Error(Code::invalid, "a user is named by a text of 1 to 1,024 bytes", Side::client);
  std::vector<UserRecord> found;
  Target target;
  const std::optional<std::string> key = parse_user_id(user);
  if (std::optional<UserRecord> known = key ? find_by_key(*key) : std::nullopt) {
    found.push_back(std::move(*known));
  } else {
    runtime::Task<Named> resolving = resolve(connector, user);
    Named named = co_await std::move(resolving);
    found = std::move(named.users);
    if (sought == Sought::disabled && found.size() == 1 && named.leavers.size() == 1 &&
        was_blocked_last(named.leavers.front(), found.front()))
      co_return Target{named.leavers.front()};
    target.leavers = std::move(named.leavers);
    target.is_by_name = named.has_joiner;
  }
  // If `connector` is a continuity (failover) connector, the user is sought at the connectors that it lists.
  // The list of logins shows the continuity connector's name, but the users belong to those connectors.
  if (found.empty() && !connector.empty() && parts_.ways_to(connector).empty()) {
    runtime::Task<std::vector<UserRecord>> finding = find_named("", user);
    found = co_await std::move(finding);
    std::erase_if(found, [&](const UserRecord& one) {
      return std::ranges::count(parts_.ways_to(one.connector), connector) == 0;
    });
  }
  if (found.empty() && takes_unknown) {
    auto searching = sessions_.find_holders(connector, user);
    KITH_CO_TRY(const auto holders, co_await std::move(searching));
    for (const auto& [its_connector, subject] : holders)
      found.push_back({its_connector, subject, "", subject});
  }
  if (found.empty()) {
    runtime::Task<std::vector<UserRecord>> finding = find_joiners(connector, key ? "" : user, Joiners::all);
    found = co_await std::move(finding);
    const std::string name = fold_case(user);
    std::erase_if(found, [&](const UserRecord& one) {
      return key ? user_key(one.connector, one.subject) != *key
                 : fold_case(one.username) != name && fold_case(one.email) != name;
    });
    // A disable applies to the name or address that the caller gave, as for anybody who has not logged in.
    if (found.size() == 1 && takes_unknown && !key) found.front().subject = name;
    // For compatibility, a caller who names a connector can disable a name that several of these SCIM users
    // share. Dropping the matches avoids the error for an ambiguous name.
    if (found.size() > 1 && takes_unknown && !connector.empty()) found.clear();
    target.is_by_name = !found.empty();
  }
  if (found.size() > 1) co_return ambiguous_name(user, found);
  if (!found.empty()) {
    target.user = std::move(found.front());
    for (const auto& entry : parts_.disabled.of(user_key(target.user.connector, target.user.subject)))
      target.is_by_name = target.is_by_name || entry.status.is_by_name;
    co_return target;
  }
  if (!takes_unknown || connector.empty()) {
    const char* hint =
        takes_unknown ? "; to disable somebody who has never logged in, name the connector (--connector NAME)"
                      : "";
    if (parts_.store.border() != nullptr)
      hint =
          takes_unknown
              ? " in this region; to disable the name in all regions, name the connector (--connector NAME)"
              : " in this region";
    co_return Error(Code::not_found, "there is no user " + printable(user) + hint, Side::client);
  }
  if (parts_.ways_to(connector).empty())
    co_return Error(Code::not_found, "no connector " + printable(connector) + " has users", Side::client);
  target.user.connector = connector;
  target.user.subject = target.user.username = fold_case(user);
  target.is_by_name = true;
  co_return target;
}

// `confirmation` outlives the task.
runtime::Task<Result<void>> UserAdmin::end_holdings(UserStatus status, admin::Confirmation& confirmation) {
  runtime::Task<admin::ControlReply> ending =
      sessions_.end(status.connector, status.subject, status.is_by_name);
  const admin::ControlReply reply = co_await std::move(ending);
  if (parts_.plane != nullptr) {
    runtime::Task<Result<void>> revoking = admin::revoke_tokens(
        *parts_.plane,
        admin::tokens_of_user(*parts_.plane, status.connector, status.subject, status.is_by_name),
        status.actor, status.connector + ":" + status.subject);
    KITH_CO_TRY_VOID(co_await std::move(revoking));
  }
  if (reply.status == 404) co_return Result<void>();  // the connector is gone, and so are its sessions
  if (reply.status != 200) co_return Error(Code::unavailable, std::string(find_string(reply.body, "error")));
  confirmation.is_at_level = confirmation.is_at_level && reply.body.at("confirmed").as_bool();
  for (const json::value& name : reply.body.at("waiting_for").as_array())
    confirmation.waiting_for.emplace(name.as_string());
  co_return co_await end_accounts(status);
}

runtime::Task<void> UserAdmin::end_under_late_blocks(bool are_new) {
  const std::vector<rows::RowPtr> statuses = new_statuses_.take_changes(kUserStatuses);
  const WallTime now = parts_.loop.wall_now();
  for (const rows::RowPtr& row : statuses) {
    if (is_password_status(*row) || !has_a_flag_set(row->body)) continue;
    std::optional<UserStatus> status = decode_status(row->body);
    if (!status || !status->is_by_name || status->subject.empty()) continue;
    if (!are_new || !status->is_disabled || now < row->updated() + kLateBlock) continue;
    admin::Confirmation unheeded;
    runtime::Task<Result<void>> ending = end_holdings(*std::move(status), unheeded);
    const Result<void> ended = co_await std::move(ending);
    if (!ended)
      parts_.log.warn("sessions of a disabled user not ended", {{"error", ended.error().message()}});
  }
}

runtime::Task<Result<admin::Confirmation>> UserAdmin::set_status(UserStatus status, DisableCause cause) {
  status.actor = config::as_utf8(status.actor);
  const std::string key = user_key(status.connector, status.subject);
  const bool was_disabled = parts_.disabled.has(key, cause);
  admin::Confirmation confirmation;
  // SCIM providers keep repeating that each user is active, so an enable that changes nothing writes no row.
  if (!status.is_disabled && !was_disabled && cause == DisableCause::provisioning) co_return confirmation;
  // Before an enable, end the sessions that a node created before it received the disable. So far they are
  // only refused, and the enable would revive them.
  if (!status.is_disabled && was_disabled) {
    runtime::Task<Result<void>> ending = end_holdings(status, confirmation);
    KITH_CO_TRY_VOID(co_await std::move(ending));
  }
  // An enable leaves an erased user disabled. Only `kith users readmit` lifts that disable.
  if (!status.is_disabled && cause == DisableCause::administrator && is_blocked_by_erasure(parts_.store, key))
    co_return confirmation;
  runtime::Scope writing;
  writing.spawn(
      write_status(parts_.store, status, cause, agreed_time(parts_.store, parts_.loop), confirmation));
  parts_.log.info(status.is_disabled ? "user disabled" : "user enabled", {{"connector", status.connector},
                                                                          {"user_id", status.subject},
                                                                          {"cause", to_string(cause)},
                                                                          {"actor", status.actor}});
  Result<void> ended;
  if (status.is_disabled) {
    // The search for sessions takes long in a large store, so this yields to let the disable reach the
    // members first.
    (void)co_await runtime::sleep(parts_.loop, 1ms);
    runtime::Task<Result<void>> ending = end_holdings(status, confirmation);
    ended = co_await std::move(ending);
  }
  co_await writing.close();
  if (!ended) co_return std::move(ended).error().within("the user is disabled, but sessions were not ended");
  co_return confirmation;
}

}  // namespace kith::users
