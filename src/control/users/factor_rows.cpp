#include "users/factor_rows.h"

#include <boost/json/serialize.hpp>

#include "base/text.h"
#include "cluster/roster.h"
#include "cluster/writes.h"
#include "config/typing.h"
#include "gateway/recheck/present_claims.h"
#include "gateway/session/packed_identities.h"
#include "gateway/session/provisioned.h"
#include "identity/factors/proof.h"
#include "identity/factors/settings.h"
#include "state/rows.h"
#include "users/agreed_time.h"
#include "users/own/own_directory.h"
#include "users/own/own_service.h"

namespace kith::users {
namespace {

using identity::Factor;

constexpr size_t kFactorSlots = 256, kFactorIdBytes = 8;
// While a user's claims are unchanged, note_check() rewrites the stored login at most this often.
constexpr auto kConfirmationQuantum = 15min;
// An app password is stored as an application password with an `app`. Earlier releases would take a further
// kind for a second factor, and lock its user out. They accept no password with its prefix.
constexpr std::array<std::string_view, 7> kFactorKinds = {
    "passkey",  "totp", "recovery_code", "application_password", "enrollment_link", "application_password",
    "elsewhere"};

constexpr metrics::WarningKind kPasskeysStranded{
    "passkeys_stranded", metrics::Severity::warning,
    "Set secondFactor.origin to the former login URL, or have these users replace their passkeys."};
constexpr metrics::WarningKind kFactorsBypassed{
    "factors_bypassed", metrics::Severity::critical,
    "Upgrade these nodes, and keep them out of the load balancer until then."};
constexpr metrics::WarningKind kFactorsUnsaved{"factors_in_memory", metrics::Severity::critical,
                                               "Give the node a state folder."};

std::string slot_id(const std::string& key, size_t slot) { return key + static_cast<char>(slot); }
std::string name_row_id(const std::string& key, const Factor& factor) { return key + "name " + factor.id; }
std::string kept_login_id(const identity::FactorOwner& owner, std::string_view through) {
  return user_key(owner.connector, owner.subject).append("login ").append(through);
}
WallTime time_at(const json::object& fields, std::string_view name) {
  return from_unix_ms(find_int(fields, name).value_or(0));
}
std::string time_body_of(WallTime time) { return json::serialize(json::object{{"time", unix_ms(time)}}); }

std::string encode_factor(const std::string& connector, const Factor& factor) {
  json::object fields = {{"kind", kFactorKinds.at(static_cast<size_t>(factor.kind))},
                         {"id", factor.id},
                         {"created", unix_ms(factor.created)},
                         {"secret", base64url(factor.secret.reveal())}};
  if (!factor.name.empty()) fields["name"] = factor.name;
  if (factor.expires != WallTime()) fields["expires"] = unix_ms(factor.expires);
  if (factor.kind == Factor::Kind::passkey) {
    fields["connector"] = connector;
    fields["credential_id"] = factor.credential_id;
    fields["user_handle"] = factor.user_handle;
    fields["relying_party"] = factor.relying_party;
    if (factor.was_verified) fields["verified"] = *factor.was_verified;
    if (factor.is_discoverable) fields["discoverable"] = *factor.is_discoverable;
  }
  if (factor.kind == Factor::Kind::app_password) {
    fields["app"] = factor.app;
    fields["username"] = factor.username;
    fields["user_handle"] = factor.user_handle;
  }
  return json::serialize(fields);
}

// A factor of a kind that this release does not know still counts as a factor, but cannot be used.
Factor decode_factor(const json::object& fields) {
  const auto* const kind =
      std::find(kFactorKinds.begin(), kFactorKinds.end() - 1, find_string(fields, "kind"));
  return {.kind = fields.contains("app") ? Factor::Kind::app_password
                                         : static_cast<Factor::Kind>(kind - kFactorKinds.begin()),
          .id = std::string(find_string(fields, "id")),
          .created = time_at(fields, "created"),
          .name = std::string(find_string(fields, "name")),
          .secret = crypto::Secret(unbase64url(find_string(fields, "secret")).value_or(Bytes())),
          .credential_id = std::string(find_string(fields, "credential_id")),
          .user_handle = std::string(find_string(fields, "user_handle")),
          .relying_party = std::string(find_string(fields, "relying_party")),
          .expires = time_at(fields, "expires"),
          .was_verified = find_bool(fields, "verified"),
          .is_discoverable = find_bool(fields, "discoverable"),
          .app = std::string(find_string(fields, "app")),
          .username = std::string(find_string(fields, "username"))};
}

std::string encode_use(const Factor::Use& use) {
  return json::serialize(
      json::object{{"time", unix_ms(use.time)}, {"synced", use.is_synced}, {"cloned", use.may_be_cloned}});
}

}  // namespace

rows::RowPtr FactorRows::live(rows::Kind kind, std::string_view id) const {
  rows::RowPtr row = store_.table().find(kind, id).row;
  return row && row->state == rows::State::live ? row : nullptr;
}

rows::Row FactorRows::version(rows::Kind kind, const std::string& id, std::string body) const {
  const rows::State state = body.empty() ? rows::State::deleted : rows::State::live;
  return rows::next_version(store_.table().find(kind, id).row.get(), kind, id, state, std::move(body),
                            ports_.loop.wall_now());
}

WallTime FactorRows::reset_at(const std::string& key) const {
  const rows::RowPtr mark = live(kFactorEnrollments, key);
  return mark ? time_at(state::fields_of(*mark), "time") : WallTime();
}

bool FactorRows::is_from_before_reset(const identity::Identity& user, WallTime made) const {
  if (store_.table().count(kFactorEnrollments) == 0) return false;
  if (made == WallTime::max() && user.claims.contains(identity::kFactorClaim))
    made = identity::factor_time(user).value_or(user.authenticated);
  return made != WallTime::max() && made < reset_at(user_key(identity::provider_of(user), user.subject));
}

std::optional<Factor> FactorRows::factor_in(const std::string& key, size_t slot) const {
  const std::string id = slot_id(key, slot);
  const rows::RowPtr row = live(kFactors, id);
  if (!row) {
    const rows::RowPtr mark = live(kFactorEnrollments, id);
    if (!mark) return std::nullopt;
    return Factor{.kind = Factor::Kind::elsewhere, .created = time_at(state::fields_of(*mark), "time")};
  }
  Factor factor = decode_factor(state::fields_of(*row));
  if (const rows::RowPtr use = live(kFactorUses, key + factor.id)) {
    const json::object fields = state::fields_of(*use);
    factor.use = {use->generation, time_at(fields, "time"), find_bool(fields, "synced").value_or(false),
                  find_bool(fields, "cloned").value_or(false)};
  }
  if (const rows::RowPtr name = live(kFactorUses, name_row_id(key, factor)))
    factor.name = find_string(state::fields_of(*name), "name");
  return factor;
}

Result<identity::Factors> FactorRows::list(const identity::FactorOwner& owner) const {
  if (!store_.is_ready() || store_.fails_closed(kUserStatuses) || store_.fails_closed(kFactors) ||
      store_.fails_closed(kFactorEnrollments) || store_.fails_closed(kFactorUses) ||
      store_.fails_closed(kPasskeyHandles))
    return Error(Code::unavailable, "this node lacks the users' second factors");
  const std::string key = user_key(owner.connector, owner.subject);
  const WallTime reset = reset_at(key), now = ports_.loop.wall_now();
  identity::Factors factors;
  for (size_t slot = 0; slot < kFactorSlots; ++slot) {
    std::optional<Factor> factor = factor_in(key, slot);
    if (factor && factor->created > reset && (factor->expires == WallTime() || now < factor->expires))
      factors.push_back(*std::move(factor));
  }
  std::ranges::sort(factors, {}, &Factor::created);
  return factors;
}

std::optional<identity::FactorOwner> FactorRows::find_owner(std::string_view user_handle) const {
  const rows::RowPtr handle = live(kPasskeyHandles, user_handle);
  const std::optional<std::string> key = handle ? parse_user_id(handle->body) : std::nullopt;
  const rows::RowPtr record = key ? live(kUserRecords, *key) : nullptr;
  const std::optional<UserRecord> user = record ? decode_user(record->body, false) : std::nullopt;
  if (!user) return std::nullopt;
  return identity::FactorOwner{user->connector, user->subject};
}

bool FactorRows::has_credential(std::string_view credential_id) const {
  return std::ranges::any_of(store_.table().all(kFactors), [credential_id](const rows::RowPtr& row) {
    return row->body.find(credential_id) != std::string::npos &&
           find_string(state::fields_of(*row), "credential_id") == credential_id;
  });
}

// The factor's counter is stored as the row's generation, because the greatest generation wins a merge.
void FactorRows::note_use(const identity::FactorOwner& owner, const Factor& factor) {
  rows::Row row =
      version(kFactorUses, user_key(owner.connector, owner.subject) + factor.id, encode_use(factor.use));
  row.generation = std::max(row.generation, factor.use.counter);
  store_.write_soon(std::move(row));
}

// Decides whether this node may accept second-factor codes. Nodes on both sides of a network partition could
// accept the same code, so this node has to reach a majority, unless the connector's settings waive that. Of
// the clusters that share the users, the one with the fewest nodes counts: it is the node's own region, which
// has to work when it is cut off from the others. A cluster of two has no majority after any failure, so it
// needs none.
runtime::Task<bool> FactorRows::is_on_deciding_side(const identity::FactorOwner& owner) const {
  const auto* connector = identity::find_settings(connectors_, owner.connector);
  if (connector != nullptr && !connector->second_factor->codes_need_majority) co_return true;
  cluster::Roster smallest;
  for (const cluster::Peers* each : store_.clusters()) {
    cluster::Roster roster = each->roster();
    if (smallest.nodes.empty() || roster.size() < smallest.size()) smallest = std::move(roster);
  }
  co_return smallest.size() <= 2 || smallest.has_majority();
}

runtime::Task<bool> FactorRows::may_take_codes(runtime::Loop& here,
                                               const identity::FactorOwner& owner) const {
  const auto look = [this, &owner] { return is_on_deciding_side(owner); };
  auto looking = runtime::run_on<bool>(here, ports_.loop, look);
  co_return co_await std::move(looking);
}

void FactorRows::remove(const std::string& key, size_t slot, const Factor& factor,
                        std::vector<rows::Row>& out) const {
  for (const rows::Kind kind : {kFactors, kFactorEnrollments})
    if (live(kind, slot_id(key, slot))) out.push_back(version(kind, slot_id(key, slot), ""));
  for (const std::string& id : {key + factor.id, name_row_id(key, factor)})
    if (live(kFactorUses, id)) out.push_back(version(kFactorUses, id, ""));
  if (factor.kind == Factor::Kind::app_password)
    out.push_back(version(kPasskeyHandles, factor.user_handle, ""));
}

void FactorRows::add(const identity::FactorOwner& owner, size_t slot, const Factor& factor,
                     std::vector<rows::Row>& out) const {
  const std::string key = user_key(owner.connector, owner.subject);
  out.push_back(version(kFactors, slot_id(key, slot), encode_factor(owner.connector, factor)));
  if (!factor.user_handle.empty())
    out.push_back(version(kPasskeyHandles, factor.user_handle, hex(as_bytes(key))));
  if (!factor.is_authenticator()) return;
  out.push_back(version(kFactorEnrollments, slot_id(key, slot), time_body_of(factor.created)));
  out.push_back(version(kFactorUses, key + factor.id, encode_use(factor.use)));
  out.back().generation = factor.use.counter;
}

runtime::Task<Result<admin::Confirmation>> FactorRows::write(identity::FactorChange change, std::string actor,
                                                             Others others) {
  const std::string key = user_key(change.owner.connector, change.owner.subject);
  const WallTime now = agreed_time(store_, ports_.loop);
  WallTime reset = reset_at(key);
  std::vector<rows::Row> made;
  std::vector<size_t> free_slots;
  size_t count = change.added.size();
  bool is_first_way_in = std::ranges::any_of(change.added, &Factor::is_authenticator);
  for (size_t slot = 0; slot < kFactorSlots; ++slot) {
    const std::optional<Factor> factor = factor_in(key, slot);
    if (!factor) {
      free_slots.push_back(slot);
    } else if (others == Others::reset || factor->created <= reset ||
               (factor->expires != WallTime() && factor->expires <= now) ||
               std::ranges::count(change.removed, factor->id) > 0) {
      remove(key, slot, *factor, made);
    } else {
      ++count;
      if (factor->is_authenticator()) is_first_way_in = false;
      if (const auto name = change.renamed.find(factor->id); name != change.renamed.end())
        made.push_back(version(kFactorUses, name_row_id(key, *factor),
                               json::serialize(json::object{{"name", name->second}})));
    }
  }
  if (!change.added.empty() && (count > kMaxFactors || change.added.size() > free_slots.size()))
    co_return Error(Code::limit, "You have too many factors. Remove one first.", Side::client);
  if (others == Others::reset) {
    reset = now;
    made.push_back(version(kFactorEnrollments, key, time_body_of(reset)));
  }
  for (Factor& factor : change.added) {
    std::array<uint8_t, kFactorIdBytes> random{};
    ports_.entropy.fill(random);
    factor.id = hex(random);
    factor.created = std::max(now, reset + 1ms);
    std::swap(free_slots[random.front() % free_slots.size()], free_slots.back());
    add(change.owner, free_slots.back(), factor, made);
    free_slots.pop_back();
  }
  std::vector<rows::RowPtr> shared;
  shared.reserve(made.size());
  for (rows::Row& row : made) shared.push_back(std::make_shared<const rows::Row>(std::move(row)));
  // The link of an own user who has chosen a passkey ends in the write that saves it.
  const bool ends_link = is_first_way_in && stored_own_link(store_.table(), key);
  if (ends_link) shared.push_back(OwnDirectory(store_).link_row(key, OwnLink(), now));
  admin::Confirmation confirmation;
  const std::string target = change.owner.connector + ":" + change.owner.subject;
  admin::Caller caller;
  caller.name = std::move(actor);
  caller.client_ip = change.client_ip;
  storage::AuditEntry entry = store_.rows().audit_entry(caller.name, caller.client_ip, change.action, target);
  runtime::Task<void> writing = store_.write(std::move(shared), std::move(entry), confirmation);
  co_await std::move(writing);
  const std::optional<OwnUser> invited = ends_link ? OwnDirectory(store_).by_key(key) : std::nullopt;
  if (plane_ != nullptr && invited) {
    runtime::Task<void> auditing = plane_->audit(caller, "own_user.link_used", audit_target(*invited));
    co_await std::move(auditing);
  }
  if (plane_ != nullptr) {
    runtime::Task<void> auditing = plane_->audit(caller, change.action, target);
    co_await std::move(auditing);
  }
  co_return confirmation;
}

std::vector<rows::RowPtr> FactorRows::rows_adding(const identity::FactorOwner& owner,
                                                  identity::Factors added) {
  const std::string key = user_key(owner.connector, owner.subject);
  std::vector<rows::Row> made;
  std::set<size_t> taken;
  for (Factor& factor : added) {
    std::array<uint8_t, kFactorIdBytes> random{};
    ports_.entropy.fill(random);
    factor.id = hex(random);
    factor.created = agreed_time(store_, ports_.loop);
    for (size_t step = 0; step < kFactorSlots; ++step) {
      const size_t slot = (random.front() + step) % kFactorSlots;
      if (factor_in(key, slot) || !taken.insert(slot).second) continue;
      add(owner, slot, factor, made);
      break;
    }
  }
  std::vector<rows::RowPtr> shared;
  shared.reserve(made.size());
  for (rows::Row& row : made) shared.push_back(std::make_shared<const rows::Row>(std::move(row)));
  return shared;
}

bool FactorRows::has_lost_a_factor(const std::string& key) const {
  if (reset_at(key) != WallTime()) return true;
  for (size_t slot = 0; slot < kFactorSlots && store_.table().tombstones(kFactorEnrollments) > 0; ++slot) {
    const rows::RowPtr mark = store_.table().find(kFactorEnrollments, slot_id(key, slot)).row;
    if (mark && mark->state == rows::State::deleted) return true;
  }
  return false;
}

runtime::Task<Result<void>> FactorRows::change(runtime::Loop& here, identity::FactorChange change) {
  const auto begin = [this, &change] {
    return write(change, config::as_utf8(change.owner.connector + ":" + change.owner.subject), Others::stay);
  };
  auto writing = runtime::run_on<Result<admin::Confirmation>>(here, ports_.loop, begin);
  KITH_CO_TRY_VOID(co_await std::move(writing));
  co_return Result<void>();
}

void FactorRows::keep_login(const identity::Identity& identity, WallTime confirmed) {
  gateway::Identities kept(1, identity);
  identity::Identity& user = kept.front();
  gateway::take_off_provisioned(user);
  user.sid = user.id_token = user.acr = "";
  user.attributes.clear();
  user.authenticated = confirmed;
  // These claims describe one login, and not the user.
  for (const char* name :
       {"auth_time", "acr", "amr", "sid", "iat", "exp", "nbf", "jti", "nonce", "at_hash", "kith.untimed"})
    user.claims.erase(name);
  user.claims.erase(std::string(identity::kFactorClaim));
  store_.write_soon(
      version(kFactorUses, kept_login_id(owner_of(user), user.connector), gateway::pack_identities(kept)));
}

std::optional<identity::Identity> FactorRows::find_login(const identity::FactorOwner& owner,
                                                         std::string_view through) const {
  const rows::RowPtr row = live(kFactorUses, kept_login_id(owner, through));
  const rows::RowPtr record = row ? live(kUserRecords, user_key(owner.connector, owner.subject)) : nullptr;
  const std::optional<UserRecord> user = record ? decode_user(record->body, false) : std::nullopt;
  if (!user) return std::nullopt;
  gateway::Identities kept = gateway::unpack_identities(row->body);
  if (kept.empty()) return std::nullopt;
  if (user->is_gone) kept.front().authenticated = WallTime();
  return std::move(kept.front());
}

void FactorRows::note_check(const identity::Identity& present, WallTime when) {
  if (store_.table().count(kFactorUses) == 0) return;
  std::optional<identity::Identity> kept = find_login(owner_of(present), present.connector);
  if (!kept || (when < kept->authenticated + kConfirmationQuantum &&
                gateway::digest_of_claims(kept->claims) == gateway::digest_of_claims(present.claims)))
    return;
  gateway::take_present_claims(kept->claims, present.claims);
  keep_login(*kept, when);
}

void FactorRows::reload(std::vector<identity::ConnectorConfig> connectors) {
  connectors_ = std::move(connectors);
  std::erase_if(connectors_, [](const identity::ConnectorConfig& each) { return !each->second_factor; });
  stranded_.reset();
}

void FactorRows::add_warnings(metrics::Warnings& out) const {
  if (connectors_.empty() || !store_.is_ready()) return;
  if (store_.rows().path().empty())
    out.push_back(
        {kFactorsUnsaved, "Second factors are kept in memory only, and are lost when all nodes stop."});
  std::set<std::string> older;
  for (const cluster::Peers* each : store_.clusters()) {
    const cluster::Roster roster = each->roster();
    for (const cluster::Roster::Node& node : roster.nodes)
      if (node.is_member && node.version != 0 && node.version < cluster::kRelease04Version)
        older.insert(node.label);
  }
  if (!older.empty()) {
    std::string message = "These nodes run an earlier release, and ask for no second factor:";
    for (const std::string& name : older) message.append(" ").append(name);
    out.push_back({kFactorsBypassed, std::move(message)});
  }
  if (!stranded_) stranded_ = stranded_passkeys(store_.table(), connectors_);
  std::erase_if(*stranded_, [this](const rows::RowPtr& row) { return live(kFactors, row->id) != row; });
  if (stranded_->empty()) return;
  out.push_back({kPasskeysStranded, "Passkeys that belong to another login host, and no longer work: " +
                                        std::to_string(stranded_->size())});
}

std::vector<rows::RowPtr> stranded_passkeys(const rows::Table& table,
                                            const std::vector<identity::ConnectorConfig>& connectors) {
  std::vector<rows::RowPtr> stranded = table.all(kFactors);
  std::erase_if(stranded, [&connectors](const rows::RowPtr& row) {
    if (!row->body.starts_with(R"({"kind":"passkey")")) return true;
    const json::object fields = state::fields_of(*row);
    const auto* connector = identity::find_settings(connectors, find_string(fields, "connector"));
    return connector == nullptr || !connector->second_factor ||
           identity::relying_party_of(connector->second_factor->origin) ==
               find_string(fields, "relying_party");
  });
  return stranded;
}

json::array describe_factors(const identity::Factors& factors) {
  json::array described;
  for (const Factor& factor : factors) {
    json::object view = {{"kind", kFactorKinds.at(static_cast<size_t>(factor.kind))},
                         {"name", factor.name},
                         {"created", format_rfc3339(factor.created)},
                         {"last_used", nullptr}};
    if (factor.use.time != WallTime()) view["last_used"] = format_rfc3339(factor.use.time);
    if (factor.kind == Factor::Kind::passkey) {
      view["relying_party"] = factor.relying_party;
      view["stands_alone"] = factor.stands_alone();
      view["synced"] = factor.use.is_synced;
      view["may_be_cloned"] = factor.use.may_be_cloned;
    }
    if (factor.kind == Factor::Kind::app_password) {
      view["id"] = factor.id;
      view["app"] = factor.app;
    }
    described.emplace_back(std::move(view));
  }
  return described;
}

}  // namespace kith::users
