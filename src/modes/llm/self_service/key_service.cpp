
#include <algorithm>
#include <boost/json/serialize.hpp>
#include <functional>
#include <utility>

#include "base/text.h"
#include "base/utf8.h"
#include "gateway/recheck/user_checks.h"
#include "gateway/tokens/refresh_phase.h"
#include "modes/llm/admin/auth_keys.h"
#include "modes/llm/admin/personal_routes.h"
#include "modes/llm/personal/key_rows.h"
#include "modes/llm/personal/own_amount.h"
#include "modes/llm/personal/person.h"
#include "modes/llm/personal/regions.h"
#include "modes/llm/self_service/client_settings.h"
#include "modes/llm/self_service/key_service.h"
#include "modes/llm/serving/endpoints.h"
#include "modes/llm/serving/offers.h"
#include "modes/llm/usage/metering.h"

namespace kith::modes::llm {
namespace {

constexpr size_t kMaxKeyNameBytes = 400;     // the form's 100 characters
constexpr uint64_t kMaxNewKeysPerDay = 100;  // of a person, since each leaves a row for good

std::string gateway_address(const LlmConfig& llm, const gateway::RequestContext& context) {
  std::string address = llm.self_service.url;
  const bool has_host = !llm.hosts.empty() && !llm.hosts.front().empty();
  if (address.empty())
    address = (has_host ? context.client.scheme + "://" + llm.hosts.front() : context.client.origin()) +
              llm.base_path;
  return address.substr(0, address.find_last_not_of('/') + 1);
}

// What a person reads about their use of models (docs/reference/account-api.md).
// All but the keys. The arguments outlive the task.
runtime::Task<json::object> describe_person(const gateway::AccountUser& user, const NodeServices& node,
                                            Metering& meter, const Person& person) {
  const auto describe = [&meter, &person] { return describe_spending(meter, person.caller); };
  auto describing = runtime::run_on<json::object>(user.node.ports.loop, meter.plane().ports().loop, describe);
  json::object shown = co_await std::move(describing);
  std::shared_ptr<const Catalog> catalog;
  node.catalogs.refresh(catalog);
  const Strings models = usable_models(*node.config, *catalog, person.caller);
  shown["models"] = json::array(models.begin(), models.end());
  shown["clients"] =
      client_settings(*node.config, *catalog, person.caller, gateway_address(*node.config, user.context),
                      std::string(kKeyPlaceholder));
  co_return shown;
}

Error no_such_own_key() { return {Code::not_found, "You have no such key.", Side::client}; }

bool is_key_name(std::string_view name) {
  return !trim(name).empty() && name.size() <= kMaxKeyNameBytes && is_utf8(name) &&
         std::ranges::none_of(name, [](char c) { return static_cast<uint8_t>(c) < 0x20 || c == 0x7f; });
}

std::string owner_of_user(const gateway::AccountUser& user) {
  return owner_name(user.who.connector, user.who.subject);
}

PersonalChange change_by(const gateway::AccountUser& user, std::string action, std::string target) {
  PersonalChange change;
  change.actor.name = user.who.connector + ":" + user.who.subject;
  change.actor.method = "session";
  change.actor.client_ip = user.context.client.address.text();
  change.action = std::move(action);
  change.target = std::move(target);
  return change;
}

// The holder's row with the claims and the session of this request. Null when it has them, or later ones.
runtime::Task<Result<rows::RowPtr>> present_holder(const gateway::AccountUser& user,
                                                   const admin::ControlPlane& plane) {
  KeyHolder holder;
  holder.identities.push_back(user.who);
  holder.identities.front().attributes.clear();
  holder.session = user.context.session.known->key();
  holder.session_created_ms = unix_ms(user.context.session.created);
  std::string body = holder.body();
  if (body.empty())
    co_return Error(Code::denied, "Your claims are too large for a key. The limit is 64 KiB.", Side::client);
  const std::string id = KeyHolder::id_of(owner_of_user(user));
  const rows::RowPtr former = plane.store().table().find(kPersonalKeyKind, id).row;
  // Where the provider is not asked again, an older session must not bring back the groups of its login.
  const std::optional<KeyHolder> known = former ? KeyHolder::of(*former) : std::nullopt;
  if (known && known->session_created_ms > holder.session_created_ms &&
      !user.checks.refreshes().serves(user.who.connector))
    co_return rows::RowPtr();
  KITH_CO_TRY_VOID(co_await user.checks.refreshes().keep_login(holder.session));
  if (former && former->body == body) co_return rows::RowPtr();
  co_return personal_row(former.get(), id, std::move(body), user.context.now);
}

runtime::Task<PersonalRegions::Keys> find_foreign_keys(const gateway::AccountUser& user,
                                                       const admin::ControlPlane& plane) {
  PersonalRegions* regions = PersonalRegions::of(plane);
  if (regions == nullptr) co_return PersonalRegions::Keys();
  auto finding = regions->find_keys(user.node.ports.loop, owner_of_user(user));
  co_return co_await std::move(finding);
}

// successor: empty, to delete the key.
runtime::Task<Result<void>> end_foreign_key(const gateway::AccountUser& user,
                                            const admin::ControlPlane& plane,
                                            const PersonalRegions::Keys& foreign, std::string id,
                                            std::string successor) {
  const auto holder = foreign.holders.find(id);
  if (holder == foreign.holders.end() && foreign.is_complete) co_return no_such_own_key();
  if (holder == foreign.holders.end())
    co_return Error(Code::unavailable, "the key may be of another region, which does not answer");
  PersonalRegions::Ending order{holder->second, owner_of_user(user), std::move(id), std::move(successor)};
  auto ending = PersonalRegions::of(plane)->end_key(user.node.ports.loop, std::move(order));
  co_return co_await std::move(ending);
}

// Once its successor is written, since no region can take a rotation back. After a failure nobody gets the
// successor's value, so the successor is deleted.
runtime::Task<Result<void>> retire_foreign_key(const gateway::AccountUser& user, admin::ControlPlane& plane,
                                               const PersonalRegions::Keys& foreign, std::string id,
                                               rows::RowPtr successor) {
  auto ending = end_foreign_key(user, plane, foreign, std::move(id), successor->id);
  Result<void> ended = co_await std::move(ending);
  if (ended) co_return ended;
  runtime::Loop& loop = user.node.ports.loop;
  PersonalChange change = change_by(user, "personal_key.deleted", successor->id);
  change.versions.push_back(personal_row(successor.get(), successor->id, "", loop.wall_now()));
  auto deleting = write_personal_rows(loop, plane, std::move(change));
  (void)co_await std::move(deleting);  // else the page lists it, and its holder can delete it
  co_return ended;
}

bool take_key_quota(const gateway::AccountUser& user) {
  const WallTime now = user.context.now;
  const store::Counters::Limit limit{store::Counters::of("new keys " + owner_of_user(user), 24h, now),
                                     kMaxNewKeysPerDay, store::Counters::WhenFull::refuse};
  return user.node.limits.take(std::span(&limit, 1), now) == 1;
}

Error too_many_new_keys() {
  return Error(Code::limit,
               "You have made as many keys today as you may: " + std::to_string(kMaxNewKeysPerDay) + ".",
               Side::client);
}

bool is_full(const std::vector<PersonalKey>& own, uint32_t max_keys) {
  return std::cmp_greater_equal(std::ranges::count(own, false, &PersonalKey::is_rotated), max_keys);
}

// The key that is to be rotated, or null when there is room for one more.
Result<const PersonalKey*> find_room(const std::vector<PersonalKey>& own,
                                     const std::optional<std::string>& rotated, uint32_t max_keys) {
  const PersonalKey* former = nullptr;
  for (const PersonalKey& one : own)
    if (one.row->id == rotated) former = &one;
  if (rotated && former == nullptr) return no_such_own_key();
  if (former != nullptr && former->is_rotated())
    return Error(Code::conflict, "This key was rotated already.", Side::client);
  if (former == nullptr && is_full(own, max_keys))
    return Error(Code::conflict,
                 "You have as many keys as you may: " + std::to_string(max_keys) +
                     " (llm.selfService.maxKeys). Delete one first.",
                 Side::client);
  return former;
}

// A successor has the tools of the key that it replaces, and the consents that were given to that.
void give_tools(json::object& fields, Strings tools, const PersonalKey* former) {
  if (former != nullptr) tools = find_strings(former->fields, "allowed_tools");
  if (tools.empty()) return;
  fields["allowed_tools"] = json::array(tools.begin(), tools.end());
  if (former != nullptr) fields["first_key_id"] = first_key_id(former->row->id, former->fields);
}

// Takes the keys that have ended out of `own`. Those of this region become deletions.
void sweep_keys(std::vector<PersonalKey>& own, const PersonalRegions::Keys& foreign,
                const std::function<bool(const PersonalKey&)>& has_ended, WallTime now,
                PersonalChange& change) {
  for (const PersonalKey& one : own)
    if (has_ended(one) && !foreign.holders.contains(one.row->id))
      change.versions.push_back(personal_row(one.row.get(), one.row->id, "", now));
  std::erase_if(own, has_ended);
}

// One that only the present terms have ended is shown too, since other terms would bring it back.
json::array view_live_keys(const std::vector<PersonalKey>& own, Duration lifetime, WallTime now) {
  json::array shown;
  for (const PersonalKey& one : own) {
    if (now >= one.ends(kMaxKeyLifetime)) continue;
    json::object view = one.view(lifetime);
    view["expired"] = now >= one.ends(lifetime);
    if (one.expires_soon(lifetime, now)) view["expires_soon"] = true;
    shown.emplace_back(std::move(view));
  }
  return shown;
}

// For the audit log, whose target is only the key's id. side: "from" or "to".
std::string audited_key_name(const PersonalKey& key, std::string_view side) {
  json::object changes;
  json::object& name = changes["name"].emplace_object();
  name["from"] = nullptr;
  name["to"] = nullptr;
  name[side] = find_string(key.fields, "name");
  if (const json::value* tools = find(key.fields, "allowed_tools")) {
    json::object listed{{"from", nullptr}, {"to", nullptr}};
    listed[side] = *tools;
    changes["allowed_tools"] = std::move(listed);
  }
  return json::serialize(changes);
}

}  // namespace

Result<admin::ControlPlane*> KeyService::ready_plane() const {
  const Metering* meter = stores_.service<Metering>();
  if (meter == nullptr) return Error(Code::unavailable, "this node keeps no rows: set server.master_key");
  admin::ControlPlane& plane = meter->plane();
  if (!plane.is_ready() || plane.store().fails_closed(kPersonalKeyKind))
    return Error(Code::unavailable, "this node does not have all keys");
  return &plane;
}

KeyService::Json KeyService::describe_keys(gateway::AccountUser user) {
  KITH_CO_TRY(admin::ControlPlane* const plane, ready_plane());
  runtime::Loop& loop = user.node.ports.loop;
  const auto own_keys = [&] {
    return judged_keys_of(plane->store(), identity::users_of(&stores_), owner_of_user(user));
  };
  std::vector<PersonalKey> own = own_keys();
  // Also for one who has no terms any more, whose keys must learn of it.
  if (!own.empty()) {
    KITH_CO_TRY(rows::RowPtr holder_row, co_await present_holder(user, *plane));
    if (holder_row) {
      PersonalChange change =
          change_by(user, "key_holder.updated", user.who.connector + ":" + user.who.subject);
      change.versions.push_back(std::move(holder_row));
      auto writing = write_personal_rows(loop, *plane, std::move(change));
      KITH_CO_TRY_VOID(co_await std::move(writing));
      own = own_keys();
    }
  }
  const Result<Person> person =
      person_of(node().config->self_service, user.who, node().rows, user.context.now);
  json::object shown;
  if (person) {
    shown = co_await describe_person(user, node(), *stores_.service<Metering>(), *person);
  } else {
    shown["error"] = person.error().message();
    const std::string link = link_for_terms(user.context, node().config->self_service, user.who);
    if (!link.empty()) shown["access_link"] = link;
  }
  const PersonalRegions::Keys foreign = co_await find_foreign_keys(user, *plane);
  own.insert(own.end(), foreign.found.begin(), foreign.found.end());
  if (!foreign.is_complete) shown["keys_are_partial"] = true;
  shown["keys"] = view_live_keys(own, person ? person->lifetime : kMaxKeyLifetime, user.context.now);
  co_return shown;
}

KeyService::Json KeyService::make_key(gateway::AccountUser user, std::string name, Strings tools) {
  return issue(user, std::move(name), std::move(tools), std::nullopt);
}

KeyService::Json KeyService::rotate_key(gateway::AccountUser user, std::string id) {
  return issue(user, "", {}, std::move(id));
}

KeyService::Json KeyService::issue(gateway::AccountUser user, std::string name, Strings tools,
                                   std::optional<std::string> rotated) {
  if (!rotated && !is_key_name(name))
    co_return Error(Code::invalid, "A key's name is one line of text, of at most 400 bytes.", Side::client);
  const LlmConfig& llm = *node().config;
  KITH_CO_TRY(admin::ControlPlane* const plane, ready_plane());
  KITH_CO_TRY(const Person person, person_of(llm.self_service, user.who, node().rows, user.context.now));
  const PersonalRegions::Keys foreign = co_await find_foreign_keys(user, *plane);
  KITH_CO_TRY(rows::RowPtr holder_row, co_await present_holder(user, *plane));
  const WallTime now = user.context.now;
  const std::string owner = owner_of_user(user);
  PersonalChange change = change_by(user, rotated ? "personal_key.rotated" : "personal_key.created", "");
  std::vector<PersonalKey> own =
      judged_keys_of(plane->store(), identity::users_of(&stores_), owner, holder_row.get());
  own.insert(own.end(), foreign.found.begin(), foreign.found.end());
  const auto has_expired = [&](const PersonalKey& one) { return now >= one.ends(person.lifetime); };
  sweep_keys(own, foreign, has_expired, now, change);
  // A revoked key can be rotated, so it counts until it is deleted. Those of other regions stay there.
  const auto gives_way = [&](const PersonalKey& one) {
    return one.is_revoked && !foreign.holders.contains(one.row->id);
  };
  if (!rotated && is_full(own, llm.self_service.max_keys)) sweep_keys(own, foreign, gives_way, now, change);
  KITH_CO_TRY(const PersonalKey* const former, find_room(own, rotated, llm.self_service.max_keys));
  if (!take_key_quota(user)) co_return too_many_new_keys();

  json::object fields;
  const NewAuthKey made = make_auth_key(user.node.ports.entropy, fields);
  fields["owner"] = owner;
  fields["name"] = former != nullptr ? find_string(former->fields, "name") : std::string_view(name);
  fields["ends_ms"] = unix_ms(now) + person.lifetime / 1ms;
  give_tools(fields, std::move(tools), former);
  const PersonalKey key(personal_row(nullptr, made.id, admin::stored_text(fields), now));
  if (holder_row) change.versions.push_back(std::move(holder_row));
  change.versions.push_back(key.row);
  change.target = rotated.value_or(made.id);
  change.changes = audited_key_name(key, "to");
  const bool is_foreign = former != nullptr && foreign.holders.contains(former->row->id);
  if (former != nullptr && !is_foreign)
    change.versions.push_back(former->rotated(made.id, person.lifetime, now));
  auto writing = write_personal_rows(user.node.ports.loop, *plane, std::move(change));
  KITH_CO_TRY_VOID(co_await std::move(writing));
  if (is_foreign) {
    auto retiring = retire_foreign_key(user, *plane, foreign, former->row->id, key.row);
    KITH_CO_TRY_VOID(co_await std::move(retiring));
  }
  json::object shown = key.view(person.lifetime);
  shown["value"] = made.value;
  shown["clients"] = client_settings(llm, *node().catalogs.current(), person.caller,
                                     gateway_address(llm, user.context), made.value);
  co_return shown;
}

KeyService::Json KeyService::delete_key(gateway::AccountUser user, std::string id) {
  KITH_CO_TRY(admin::ControlPlane* const plane, ready_plane());
  const rows::RowPtr row = plane->store().find(kPersonalKeyKind, id);
  if (!row) {
    const PersonalRegions::Keys foreign = co_await find_foreign_keys(user, *plane);
    auto ending = end_foreign_key(user, *plane, foreign, id, "");
    KITH_CO_TRY_VOID(co_await std::move(ending));
    co_return json::object();
  }
  if (PersonalKey(row).owner() != owner_of_user(user)) co_return no_such_own_key();
  PersonalChange change = change_by(user, "personal_key.deleted", id);
  change.changes = audited_key_name(PersonalKey(row), "from");
  change.versions.push_back(personal_row(row.get(), id, "", user.context.now));
  auto writing = write_personal_rows(user.node.ports.loop, *plane, std::move(change));
  KITH_CO_TRY_VOID(co_await std::move(writing));
  co_return json::object();
}

// Also while selfService is off, since that may change back.
runtime::Task<Result<void>> KeyService::end_accounts(runtime::Loop& loop, std::string connector,
                                                     std::string subject, std::string app) {
  const Metering* meter = stores_.service<Metering>();
  if (meter == nullptr || !app.empty()) co_return Result<void>();
  admin::ControlPlane& plane = meter->plane();
  const std::string owner = owner_name(connector, subject);
  PersonalChange change;
  for (const PersonalKey& one : keys_of_owner(plane.store(), owner))
    change.versions.push_back(personal_row(one.row.get(), one.row->id, "", loop.wall_now()));
  if (const rows::RowPtr holder_row = plane.store().find(kPersonalKeyKind, KeyHolder::id_of(owner)))
    change.versions.push_back(personal_row(holder_row.get(), holder_row->id, "", loop.wall_now()));
  if (const rows::RowPtr amount =
          plane.store().find(kPersonalKeyKind, own_amount_id(connector + ":" + subject)))
    change.versions.push_back(personal_row(amount.get(), amount->id, "", loop.wall_now()));
  if (change.versions.empty()) co_return Result<void>();
  change.actor.name = "users";
  change.action = "key_holder.deleted";
  change.target = connector + ":" + subject;
  auto writing = write_personal_rows(loop, plane, std::move(change));
  co_return co_await std::move(writing);
}

void KeyService::list_keys(const Strings& connectors, const std::string& subject, WallTime now,
                           json::object& holdings) const {
  if (node().rows == nullptr) return;
  json::array& listed = holdings["llm_keys"].emplace_array();
  for (const std::string& connector : connectors) {
    const std::vector<PersonalKey> own =
        judged_keys_of(*node().rows, identity::users_of(&stores_), owner_name(connector, subject));
    for (json::value& one : view_live_keys(own, kMaxKeyLifetime, now)) listed.push_back(std::move(one));
  }
}

}  // namespace kith::modes::llm
