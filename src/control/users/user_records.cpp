#include "users/user_records.h"

#include <algorithm>

#include "base/codec.h"
#include "base/text.h"
#include "base/utf8.h"
#include "config/typing.h"
#include "gateway/policy/claim_paths.h"
#include "identity/group_mapping.h"
#include "identity/ldap/names.h"
#include "identity/own_users.h"
#include "identity/unread_groups.h"
#include "identity/user_names.h"
#include "users/factor_rows.h"
#include "users/sealed_subjects.h"
#include "users/stated_claims.h"

namespace kith::users {
namespace {

using identity::Identity;
using identity::Proof;

constexpr size_t kMaxShownText = 256;  // the most bytes of a name or an address that a record keeps
constexpr size_t kMaxShownGroupsBytes = 64 << 10;
constexpr size_t kMaxKeptRoles = 256;
constexpr size_t kSuffixBytes = 6;  // in "name~suffix", the subject of a name's later holder

std::string first_value(const Identity& identity, std::string_view claim) {
  const auto found = identity.claims.find(claim);
  return found == identity.claims.end() || found->second.values.empty() ? "" : found->second.values.front();
}

std::optional<identity::Claim> claim_named(const identity::ClaimMap& claims, std::string_view name) {
  const auto found = claims.find(name);
  return found != claims.end() ? found->second : gateway::find_by_path(claims, name);
}

std::string shown_text(const std::string& text) { return config::as_utf8(utf8_prefix(text, kMaxShownText)); }

std::string immutable_id_of(const Identity& identity) {
  return config::as_utf8(first_value(identity, identity::kIdClaim));
}

// Whether two immutable ids ("attribute=value") prove that their users differ. Ids from different directory
// attributes cannot be compared: they only show that the configuration has changed.
bool are_two_people(std::string_view one, std::string_view other) {
  return one != other && iequals(one.substr(0, one.find('=')), other.substr(0, other.find('=')));
}

UserRecord record_of(const Identity& identity, std::string id) {
  UserRecord user{.connector = identity::provider_of(identity),
                  .subject = config::as_utf8(identity.subject),
                  .immutable_id = std::move(id),
                  .name = shown_text(first_value(identity, "name")),
                  .email = shown_text(first_value(identity, "email"))};
  for (const std::string_view claim : identity::kLoginNameClaims)
    if (user.username.empty()) user.username = shown_text(first_value(identity, claim));
  if (user.username.empty() && !has_transient_name(identity))
    user.username = shown_text(identity::provider_subject(identity));
  if (const auto groups = identity.claims.find("groups"); groups != identity.claims.end()) {
    // Sorted, so that a different order from the provider does not count as a change.
    std::vector<std::string> sorted = groups->second.values;
    std::ranges::sort(sorted);
    size_t bytes = 0;
    for (const std::string& group : sorted) {
      bytes += group.size() + 1;
      if (bytes > kMaxShownGroupsBytes) break;
      user.groups.push_back(config::as_utf8(group));
    }
  }
  return user;
}

bool has_same_claims(const UserRecord& one, const UserRecord& other) {
  return std::tie(one.username, one.email, one.groups, one.roles) ==
         std::tie(other.username, other.email, other.groups, other.roles);
}

Claimant claimant_of(const Identity& identity) {
  return {identity.connector, identity.subject, immutable_id_of(identity),
          shown_text(first_value(identity, "name")), is_of_directory(identity)};
}

void give_subject(Identity& identity, const std::string& subject) {
  identity.claims.erase(std::string(identity::kProviderSubjectClaim));
  if (subject == identity.subject) return;
  identity.claims[std::string(identity::kProviderSubjectClaim)].values.push_back(identity.subject);
  identity.subject = subject;
  if (const auto sub = identity.claims.find("sub"); sub != identity.claims.end())
    sub->second = identity::Claim{.values = {subject}};
}

uint64_t short_key(const std::string& key) { return Reader(as_bytes(key)).u64(); }

}  // namespace

rows::RowPtr UserRecords::link(SubjectLink by, std::string_view connector, std::string_view text) const {
  return store_.table().find(kUserSubjects, subject_row_id(by, connector, text)).row;
}

std::optional<UserRecord> UserRecords::record(std::string_view connector, std::string_view subject,
                                              bool with_groups) const {
  const rows::RowPtr row = store_.table().find(kUserRecords, user_key(connector, subject)).row;
  return row ? decode_user(row->body, with_groups) : std::nullopt;
}

bool UserRecords::is_stray(const UserRecord& user) const {
  if (user.immutable_id.empty()) return false;
  const rows::RowPtr linked = link(SubjectLink::immutable_id, user.connector, user.immutable_id);
  return linked && config::as_utf8(linked->body) != user.subject;
}

// Finds the user whose subject is this identity's name, in this region's records or among the encrypted
// subjects from other regions. For a directory the lookup ignores case, since its names are case-insensitive,
// and so is the entryUUID that is derived from a name.
std::optional<UserRecord> UserRecords::holder_of_name(const Identity& identity) const {
  std::optional<UserRecord> holder = record(identity.connector, identity.subject);
  if (!holder && is_of_directory(identity)) {
    const std::string folded = identity::ldap::fold_case(identity.subject);
    const rows::RowPtr spelled = link(SubjectLink::folded_name, identity.connector, folded);
    holder = record(identity.connector, spelled ? spelled->body : folded);
  }
  if (holder && !holder->immutable_id.empty()) return holder;
  const std::optional<UserRecord> abroad = open_sealed_holder(store_.table(), claimant_of(identity));
  return abroad ? abroad : holder;
}

// Returns the subject that another region has already issued for this identity's immutable id. nullopt if
// there is none, or if this region's own rows are enough to choose the subject.
std::optional<std::string> UserRecords::subject_elsewhere(const Identity& identity) const {
  if (store_.table().count(kSealedSubjects) == 0) return std::nullopt;
  std::optional<std::string> issued = open_sealed_subject(store_.table(), claimant_of(identity));
  if (!issued) return issued;
  const std::optional<UserRecord> own = record(identity.connector, *issued);
  if (own && !own->immutable_id.empty()) return std::nullopt;
  // For a later holder of a name, this region derives the same "name~suffix" subject by itself, and then also
  // notes the name as reused.
  if (issued->starts_with(identity.subject + "~") && holder_of_name(identity)) return std::nullopt;
  return issued;
}

std::optional<UserRecord> UserRecords::renamed_to(const Identity& identity) const {
  const std::string folded = identity::ldap::fold_case(identity.subject);
  const rows::RowPtr linked = link(SubjectLink::present_name, identity.connector, folded);
  std::optional<UserRecord> user = linked ? record(identity.connector, linked->body) : std::nullopt;
  return user && identity::ldap::fold_case(user->username) == folded ? user : std::nullopt;
}

Result<UserRecords::Choice> UserRecords::choose_subject(const Identity& identity,
                                                        const std::string& id) const {
  const std::string& connector = identity.connector;
  if (id.empty()) {
    const std::optional<UserRecord> holder =
        is_of_directory(identity) ? holder_of_name(identity) : std::nullopt;
    if (!holder || holder->immutable_id.empty()) return Choice{identity.subject};
    return Error(Code::unavailable,
                 "the directory no longer gives the immutable id of " + printable(identity.subject) +
                     ", which was in " + holder->immutable_id.substr(0, holder->immutable_id.find('=')) +
                     ": check idAttribute, and that the service account may read it",
                 Side::config);
  }
  if (const rows::RowPtr former = link(SubjectLink::former_id, connector, id)) {
    if (const std::optional<UserRecord> own = record(connector, former->body))
      return Choice{.subject = former->body, .is_linked = true, .id = own->immutable_id};
  }
  if (const std::optional<std::string> issued = subject_elsewhere(identity)) {
    // If an earlier holder of the name was erased, only their disable is left, and it must not block this
    // user.
    for (const std::string& name : {identity.subject, identity::ldap::fold_case(identity.subject)})
      if (const std::string key = user_key(connector, name); *issued != name && markers_.has_key(key))
        return Choice{*issued, false, stand_in_for(key)};
    return Choice{*issued};
  }
  if (const rows::RowPtr linked = link(SubjectLink::immutable_id, connector, id)) {
    // If the record is another person's, another node had given the subject away first.
    const std::optional<UserRecord> own = record(connector, linked->body);
    if (!own || !are_two_people(own->immutable_id, id)) return Choice{linked->body, own.has_value()};
  }
  if (has_transient_name(identity)) return Choice{id.substr(id.find('=') + 1)};
  if (store_.fails_closed(kUserRecords) || store_.fails_closed(kUserSubjects))
    return Error(Code::unavailable, "this node has lost users, and cannot tell who has had this name");
  // A user who was renamed to this name keeps their subject. Their id can lack a link row, and so get here,
  // only after a change of idAttribute.
  if (const std::optional<UserRecord> renamed = renamed_to(identity);
      renamed && !are_two_people(renamed->immutable_id, id))
    return Choice{renamed->subject};
  const std::optional<UserRecord> holder = holder_of_name(identity);
  if (!holder) return Choice{identity.subject};
  const bool is_free =
      holder->immutable_id == id || (!are_two_people(holder->immutable_id, id) &&
                                     !link(SubjectLink::reused_name, connector, holder->subject));
  if (is_free) return Choice{holder->immutable_id.empty() ? identity.subject : holder->subject};
  return Choice{later_subject(identity, id), false, holder->subject};
}

// Returns "name~suffix", the subject for a user whose name is already somebody else's subject. The suffix is
// derived from the immutable id, so partitioned nodes choose the same subject.
std::string UserRecords::later_subject(const Identity& identity, const std::string& id) {
  const std::string hash = subject_row_id(SubjectLink::immutable_id, identity.connector, id);
  return identity.subject + "~" + hex(as_bytes(hash).first(kSuffixBytes));
}

UserRecords::Standing UserRecords::standing_of(const Identity& entry) const {
  const std::string id = immutable_id_of(entry);
  if (id.empty()) return {};
  for (const SubjectLink by : {SubjectLink::former_id, SubjectLink::immutable_id})
    if (const rows::RowPtr linked = link(by, entry.connector, id))
      return {Standing::Kind::known, linked->body};
  if (const std::optional<std::string> issued = open_sealed_subject(store_.table(), claimant_of(entry));
      issued && !record(entry.connector, *issued))
    return {Standing::Kind::known, *issued};
  std::optional<UserRecord> user = renamed_to(entry);
  if (!user) user = holder_of_name(entry);
  if (!user || !are_two_people(user->immutable_id, id) ||
      identity::ldap::fold_case(user->username) != identity::ldap::fold_case(entry.subject))
    return {};
  // A new id under a known name may or may not be the same person. With a different full name the entry
  // counts as a newcomer, who does not inherit the subject. But if the known user is disabled the entry stays
  // in doubt, so that a disabled user cannot come back under a new subject.
  const bool is_blocked = !disabled_.of(user_key(user->connector, user->subject)).empty();
  const std::string name = shown_text(first_value(entry, "name"));
  if (!is_blocked && !name.empty() && !user->name.empty() && name != user->name) return {};
  return {Standing::Kind::in_doubt, user->subject, is_blocked && name == user->name};
}

std::vector<std::string> UserRecords::known_names(std::string_view connector) const {
  std::vector<std::string> names;
  for (const rows::RowPtr& row : store_.table().all(kUserRecords)) {
    std::optional<UserRecord> user = decode_user(row->body, false);
    if (user && user->connector == connector && !user->immutable_id.empty() && !user->username.empty())
      names.push_back(std::move(user->username));
  }
  return names;
}

// Gives known users the new ids of a rebuilt directory, and keeps each old id as a former_id link. The new id
// goes into the record itself, so that a node of release 0.3.0, which ignores such links, accepts it too.
void UserRecords::take_new_ids(std::span<const Identity> entries) {
  const std::lock_guard lock(mutex_);
  if (!may_write()) return;
  for (const Identity& entry : entries) {
    const Standing standing = standing_of(entry);
    if (standing.kind != Standing::Kind::in_doubt) continue;
    std::optional<UserRecord> user = record(entry.connector, standing.subject, true);
    if (!user) user = holder_of_name(entry);
    if (!user) continue;
    const auto bind = [&](SubjectLink by, std::string_view text) {
      write(kUserSubjects, subject_row_id(by, entry.connector, text), standing.subject);
    };
    bind(SubjectLink::former_id, user->immutable_id);
    user->immutable_id = immutable_id_of(entry);
    write_record(*user, true);
    bind(SubjectLink::immutable_id, user->immutable_id);
    if (!have_ids_changed(entry.connector)) bind(SubjectLink::changed_ids, "");
  }
}

bool UserRecords::have_ids_changed(std::string_view connector) const {
  return link(SubjectLink::changed_ids, connector, "") != nullptr;
}

// Whether this node may write user records and links. It may not before it has synced with the members, or
// after it has lost such rows, since it cannot know who had a name first.
bool UserRecords::may_write() const {
  return store_.is_ready() && !store_.fails_closed(kUserRecords) && !store_.fails_closed(kUserSubjects);
}

void UserRecords::write(rows::Kind kind, std::string id, std::string body) {
  const rows::RowPtr former = store_.table().find(kind, id).row;
  if (former && former->body == body) return;
  const WallTime now = clock_.wall_now();
  store_.write_soon(
      former ? rows::next_version(former.get(), kind, std::move(id), rows::State::live, std::move(body), now)
             : first_version(kind, std::move(id), std::move(body), now));
}

void UserRecords::write_record(const UserRecord& user, bool is_in_directory) {
  std::string key = user_key(user.connector, user.subject);
  if (markers_.has_key(key)) return;
  const rows::RowPtr former = store_.table().find(kUserRecords, key).row;
  if (former && decode_user(former->body) == user) return;
  write(kUserRecords, std::move(key), encode_user(user));
  const std::string name = identity::ldap::fold_case(user.username);
  if (is_in_directory && !user.is_gone && name != identity::ldap::fold_case(user.subject))
    write(kUserSubjects, subject_row_id(SubjectLink::present_name, user.connector, name), user.subject);
}

// Writes a reused_name link if the provider's name for this user is somebody else's subject. Sessions, grants
// and tokens are also in the revocation scope of that name. Without the link, a disable of the name's former
// holder would block a user who was renamed to it, or who comes with a token alone.
void UserRecords::note_taken_name(const Identity& user) {
  const std::string& name = identity::provider_subject(user);
  if (name == user.subject || is_of_directory(user) || !may_write()) return;
  Identity named = user;
  named.subject = name;
  const std::optional<UserRecord> holder = holder_of_name(named);
  const std::string key = user_key(user.connector, name);
  if (!holder && !markers_.has_key(key)) return;
  const std::string former = holder ? holder->subject : stand_in_for(key);
  if (former != user.subject)
    write(kUserSubjects, subject_row_id(SubjectLink::reused_name, user.connector, former), former);
}

void UserRecords::keep_choice(const Identity& identity, const std::string& id, const Choice& choice) {
  const std::string& connector = identity.connector;
  write(kUserSubjects, subject_row_id(SubjectLink::immutable_id, connector, id), choice.subject);
  if (!choice.holder.empty()) {
    write(kUserSubjects, subject_row_id(SubjectLink::reused_name, connector, choice.holder), choice.holder);
    log_.info("a name has gone to another person, who gets a new subject",
              {{"connector", connector}, {"user_id", choice.subject}, {"former_user_id", choice.holder}});
  } else if (is_of_directory(identity)) {
    if (const std::string folded = identity::ldap::fold_case(choice.subject); folded != choice.subject)
      write(kUserSubjects, subject_row_id(SubjectLink::folded_name, connector, folded), choice.subject);
  }
}

void UserRecords::note_seen(const UserRecord& user, WallTime when) {
  WallTime& last = last_checks_[short_key(user_key(user.connector, user.subject))];
  last = std::max(last, when);
}

UserRecord UserRecords::continued(UserRecord user, const Identity& identity) const {
  const std::string verified = first_value(identity, "email_verified");
  user.is_email_unverified = !verified.empty() && !iequals(verified, "true");
  user.is_detailed = true;
  const std::optional<identity::Claim> claim = role_claim_.empty() || role_claim_ == "groups"
                                                   ? std::nullopt
                                                   : claim_named(identity.claims, role_claim_);
  if (claim) {
    for (const std::string& value : claim->values) user.roles.push_back(shown_text(value));
    std::ranges::sort(user.roles);
    user.roles.resize(std::min(user.roles.size(), kMaxKeptRoles));
  }
  const identity::ConnectorConfig settings = settings_of(user.connector);
  // The check of an admin token's maker has no issuer, and a continuity connector has mapped the claims.
  const bool is_as_stated = !identity.issuer.empty() && identity.connector == user.connector;
  if (is_as_stated && settings && settings->type != "local")
    user.stated = stated_claims(identity, user, has_transient_name(identity) ? "" : settings->name_claim(),
                                role_claim_);
  const bool keeps_groups = identity::has_unread_groups(settings.get(), identity.claims);
  const std::optional<UserRecord> former =
      record(user.connector, user.subject, keeps_groups || !is_as_stated);
  if (!former) return user;
  if (keeps_groups) user.groups = former->groups;
  if (!is_as_stated && has_same_claims(user, *former)) user.stated = former->stated;
  user.password = former->password;
  for (const std::vector<std::string>* values : {&former->roles, &former->lost_roles}) {
    for (const std::string& value : *values) {
      const bool is_held = std::ranges::binary_search(user.roles, value) ||
                           (claim && std::ranges::count(claim->values, value) > 0);
      if (!is_held && user.lost_roles.size() < kMaxKeptRoles) user.lost_roles.push_back(value);
    }
  }
  return user;
}

runtime::Task<void> UserRecords::catch_up(runtime::Loop& here, const Identity& identity) {
  if (store_.redis() == nullptr) co_return;
  const std::string id = immutable_id_of(identity);
  if (!id.empty() && !link(SubjectLink::immutable_id, identity.connector, id)) co_await store_.catch_up(here);
}

Result<void> UserRecords::admit(Identity& identity, Proof proof) {
  const std::string stamp = identity::take_password_stamp(identity.claims);
  if (const identity::ConnectorConfig settings = settings_of(identity.connector);
      proof == Proof::login && settings && settings->scim)
    identity::note_stated(identity, clock_.wall_now());
  if (!is_ready()) return Error(Code::unavailable, "this node has yet to get the users of its members");
  if (proof != Proof::none && disabled_.is_unknown())
    return Error(Code::unavailable, "this node has lost who is disabled");
  std::string id = immutable_id_of(identity);
  const std::lock_guard lock(mutex_);
  KITH_TRY(const Choice choice, choose_unerased(identity, id));
  if (proof != Proof::none && key_of_stand_in(choice.subject)) return identity::disabled_user();
  if (!choice.id.empty()) id = choice.id;
  if (!is_own_user(identity)) give_subject(identity, choice.subject);
  gateway::Provisioned verdict = gateway::Provisioned::allowed;
  if (proof != Proof::none)
    verdict = is_disabled(identity) ? gateway::Provisioned::disabled : provisioned(identity, proof);
  if (verdict == gateway::Provisioned::unavailable)
    return Error(Code::unavailable, "this node has lost what SCIM has said of users");
  if (verdict == gateway::Provisioned::disabled) {
    log_.info("a disabled user was refused",
              {{"connector", identity.connector}, {"user_id", identity.subject}});
    // The refused user's record is still updated, so that a rename does not hide from administrators who this
    // is.
    if (proof == Proof::login && choice.is_linked && may_write())
      write_record(continued(record_of(identity, id), identity), is_of_directory(identity));
    return identity::disabled_user();
  }
  if (proof != Proof::none && !is_own_user(identity)) note_taken_name(identity);
  // Decides whether to write the user's record. A login writes it, unless the login has neither an immutable
  // id nor a lasting name. An entry of a directory listing (Proof::none) writes it only if the id is new,
  // since the listing has given that user an entryUUID. A listing has less data than a login, so it leaves
  // the record of a known id alone.
  const bool is_new_id = !id.empty() && !choice.is_linked;
  const bool is_recorded = proof == Proof::login ? !id.empty() || !has_transient_name(identity)
                                                 : proof == Proof::none && is_new_id;
  if (!is_recorded || !may_write()) return {};
  UserRecord user = continued(record_of(identity, id), identity);
  if (proof != Proof::login) user.stated.clear();
  write_record(user, is_of_directory(identity));
  if (proof == Proof::login && !stamp.empty())
    take_password(identity, stamp, identity.authenticated, identity.authenticated);
  if (is_new_id) keep_choice(identity, id, choice);
  if (proof == Proof::login) note_seen(user, clock_.wall_now());
  return {};
}

std::string UserRecords::immutable_id(std::string_view connector, std::string_view subject) const {
  const std::optional<UserRecord> user = record(connector, subject);
  return user ? user->immutable_id : "";
}

void UserRecords::note_check(const Identity& present, WallTime when, bool is_gone) {
  if (has_transient_name(present) && immutable_id_of(present).empty()) return;
  const std::lock_guard lock(mutex_);
  if (!may_write()) return;
  UserRecord user = continued(record_of(present, ""), present);
  const rows::RowPtr row = store_.table().find(kUserRecords, user_key(user.connector, user.subject)).row;
  if (const std::optional<UserRecord> former = row ? decode_user(row->body) : std::nullopt) {
    if (is_gone) user = *former;
    user.immutable_id = former->immutable_id;  // only a login or a listing binds an id
  }
  user.is_gone = is_gone;
  write_record(user, is_of_directory(present));
  note_seen(user, when);
  if (factors_ != nullptr && !is_gone) factors_->note_check(present, when);
}

WallTime UserRecords::last_check(const std::string& key) const {
  const std::lock_guard lock(mutex_);
  const auto found = last_checks_.find(short_key(key));
  return found == last_checks_.end() ? WallTime() : found->second;
}

}  // namespace kith::users
