#include "modes/llm/personal/personal_callers.h"

#include <algorithm>

#include "base/text.h"
#include "gateway/config.h"
#include "gateway/recheck/user_checks.h"
#include "gateway/token_issuer.h"
#include "gateway/tokens/possession.h"
#include "gateway/tokens/refresh_phase.h"
#include "gateway/user_apps.h"
#include "identity/connector.h"
#include "identity/users.h"
#include "modes/llm/personal/key_rows.h"
#include "modes/llm/personal/own_amount.h"
#include "modes/llm/personal/person.h"
#include "modes/llm/serving/offers.h"
#include "modes/llm/usage/metering.h"

namespace kith::modes::llm {
namespace {

// SCIM's groups and the end of a kept login give no time at which to look again.
constexpr std::chrono::milliseconds kCheckedKeyLasts = 2s;
constexpr size_t kMaxTriedTokens = 2;  // a client may send two, of which one is a placeholder

Error holder_must_sign_in() {
  return {Code::unauthenticated,
          "The login behind this key has ended. Sign in at your account page, and the key works again.",
          Side::client};
}

Error own_key_expired(const PersonalKey& key, WallTime ends) {
  return expired_key_error(key.fields, format_rfc3339(ends), "Make a new one on your account page.");
}

// A failure loses nothing, since the next check finds the same.
runtime::Task<void> write_holder_aside(runtime::Loop& loop, admin::ControlPlane& plane,
                                       PersonalChange change) {
  auto writing = write_personal_rows(loop, plane, std::move(change));
  (void)co_await std::move(writing);
}

// Else they would work for whoever comes under the holder's subject next.
PersonalChange end_keys_of(const storage::RowStore& all, const rows::RowPtr& holder_row,
                           const identity::Identity& who, WallTime now) {
  PersonalChange change;
  for (const PersonalKey& one : keys_of_owner(all, owner_name(who.connector, who.subject)))
    change.versions.push_back(personal_row(one.row.get(), one.row->id, "", now));
  change.versions.push_back(personal_row(holder_row.get(), holder_row->id, "", now));
  if (const rows::RowPtr amount = all.find(kPersonalKeyKind, own_amount_id(counted_name(who))))
    change.versions.push_back(personal_row(amount.get(), amount->id, "", now));
  change.actor.name = "recheck";
  change.action = "key_holder.deleted";
  change.target = who.connector + ":" + who.subject;
  return change;
}

PersonalChange end_key(const rows::RowPtr& row, WallTime now) {
  PersonalChange change;
  change.versions.push_back(personal_row(row.get(), row->id, "", now));
  change.actor.name = "recheck";
  change.action = "personal_key.deleted";
  change.target = row->id;
  return change;
}

}  // namespace

struct PersonalCallers::Refused {
  rows::RowPtr row, holder_row;
  const identity::Identity& who;
  gateway::UserChecks::Outcome outcome;
};

PersonalCallers::PersonalCallers(const SelfServiceConfig& service, const gateway::ModeServices& mode,
                                 KeyDigests& digests)
    : service_(service),
      digests_(digests),
      stores_(mode.node.stores),
      loop_(mode.node.ports.loop),
      scope_(mode.scope),
      user_checks_(mode.user_checks),
      node_(mode.node),
      page_(gateway::find_account_page(mode.routes.config)),
      users_(identity::users_of(&stores_)) {
  if (!service.enabled) return;
  user_checks_.refreshes().keep_logins_also_for(stores_.main().records, longest_lifetime(service));
  const Result<std::string> client_id = login_client_id(mode.routes.config, service);
  for (const gateway::App& app : mode.routes.apps) {
    gateway::TokenIssuer* issuer = app.mode->token_issuer();
    if (issuer == nullptr || !client_id) continue;
    tokens_ = issuer->make_local_tokens(mode);
    login_offer_["issuer"] = issuer->issuer();
    login_offer_["client_id"] = *client_id;
  }
}

PersonalCallers::~PersonalCallers() = default;

std::shared_ptr<const Caller> PersonalCallers::under_own_budget(const gateway::RequestContext& context,
                                                                std::shared_ptr<const Caller> caller) const {
  const identity::Identity& who = context.session.identities().front();
  if (!service_.enabled || page_ == nullptr || !page_->serves_users_of(who.connector)) return caller;
  auto limited = std::make_shared<Caller>(*caller);
  limited->budget = budget_by_terms(service_, who, *caller, stores_.rows(), context.now);
  return limited;
}

runtime::Task<PersonalCallers::Found> PersonalCallers::authenticate(const gateway::RequestContext& context) {
  Found found = co_await find_key(context);
  const bool has_no_key = found ? !*found : found.error().is(kKeyExpired);
  if (!has_no_key || !tokens_) co_return found;
  // A client that has turned to a login may still send its old key beside the token.
  Found by_token = co_await find_token(context);
  co_return by_token && !*by_token ? found : by_token;
}

// Verified each time, so that a revocation holds from when this node knows of it.
runtime::Task<PersonalCallers::Found> PersonalCallers::find_token(const gateway::RequestContext& context) {
  // Beside that header, the others hold what is meant for a provider.
  const bool has_gateway_header = std::ranges::any_of(context.request().headers, is_gateway_key_header);
  size_t tried = 0;
  const gateway::DpopProof proof = gateway::read_proof(context).value_or(gateway::DpopProof());
  for (const http::Header& header : context.request().headers) {
    if (has_gateway_header && !is_gateway_key_header(header)) continue;
    const bool is_bound = !proof.thumbprint.empty() && header.is("Authorization");
    const std::string_view value =
        is_bound ? gateway::dpop_token_of(context.request().headers) : credential_in(header);
    if (value.empty() || value.starts_with(kAuthKeyPrefix) || ++tried > kMaxTriedTokens) continue;
    auto finding =
        tokens_->find_bearer(std::string(value), std::string(find_string(login_offer_, "client_id")),
                             is_bound ? proof.thumbprint : "");
    Result<std::optional<gateway::IssuedToken>> bearer = co_await std::move(finding);
    if (!bearer) co_return Error(Code::unavailable, "The token cannot be verified right now.");
    std::optional<gateway::IssuedToken>& issued = *bearer;
    if (!issued || !issued->user) continue;
    identity::Identity who = std::move(*issued->user);
    if (is_bound) {
      const Result<void> spent = co_await gateway::spend_proof(loop_, context.routes, proof, who.subject);
      if (!spent && spent.error().code() == Code::unavailable) co_return spent.error();
      if (!spent) continue;
    }
    auto holder = std::make_shared<Holder>();
    holder->token = std::make_shared<LoginToken>(LoginToken{*tokens_, scope_});
    holder->token->issued.claims = std::move(issued->claims);
    holder->token->issued.grants = std::move(issued->grants);
    holder->identities.push_back(who);
    KITH_CO_TRY(Person person, admit(context, who));
    person.caller.holder = std::move(holder);
    person.caller.method = "bearer";
    co_return std::make_shared<const Caller>(std::move(person.caller));
  }
  co_return std::shared_ptr<const Caller>();
}

runtime::Task<PersonalCallers::Found> PersonalCallers::find_key(const gateway::RequestContext& context) {
  const std::shared_ptr<const Caller> nobody;
  const Metering* meter = stores_.service<Metering>();
  if (meter == nullptr) co_return nobody;
  const storage::RowStore& all = meter->plane().store();
  for (const http::Header& header : context.request().headers) {
    const std::string_view value = credential_in(header);
    if (!value.starts_with(kAuthKeyPrefix)) continue;
    if (all.fails_closed(kPersonalKeyKind))
      co_return Error(Code::unavailable,
                      "A file of this gateway was damaged, and its list of keys may be incomplete.");
    const crypto::Digest hash = digests_.of(value);
    // Read before the rows, so that a change during the check leads to another check.
    const uint64_t rows_revision = all.revision(kPersonalKeyKind);
    const CheckedKey* known = checked_.find(hash);
    const bool is_recent = known != nullptr && context.now < known->until && known->revision == revision();
    if (is_recent && known->rows_revision == rows_revision) co_return known->caller;
    const rows::RowPtr row = all.find(kPersonalKeyKind, auth_key_id(hash));
    if (!row) continue;
    digests_.keep(value, hash);
    auto checking = check(context, row, hash, rows_revision);
    co_return co_await std::move(checking);
  }
  co_return nobody;
}

Result<Person> PersonalCallers::admit(const gateway::RequestContext& context,
                                      const identity::Identity& who) const {
  Result<Person> person = person_of(service_, who, stores_.rows(), context.now);
  if (person) return person;
  return with_offer(person.error(), link_for_terms(context, service_, who));
}

runtime::Task<PersonalCallers::Found> PersonalCallers::check(const gateway::RequestContext& context,
                                                             rows::RowPtr row, crypto::Digest hash,
                                                             uint64_t rows_revision) {
  const WallTime now = context.now;
  const std::shared_ptr<const Caller> nobody;
  const PersonalKey key(row);
  if (!has_hash(key.fields, hash)) co_return nobody;
  if (now >= key.ends(kMaxKeyLifetime)) co_return own_key_expired(key, key.ends(kMaxKeyLifetime));
  const rows::RowPtr holder_row = stores_.rows()->find(kPersonalKeyKind, KeyHolder::id_of(key.owner()));
  std::optional<KeyHolder> holder = holder_row ? KeyHolder::of(*holder_row) : std::nullopt;
  if (!holder) co_return holder_must_sign_in();
  // Nobody would be asked about such a holder any more, and they could not delete the key.
  const std::string& connector = holder->identities.front().connector;
  const auto is_theirs = [&connector](const auto& each) { return each->name() == connector; };
  if (std::ranges::none_of(node_.connectors, is_theirs) ||
      (page_ != nullptr && !page_->serves_users_of(connector)))
    co_return Error(Code::denied, "The users of your connector have no keys any more.", Side::client);

  const uint64_t judged = revision();
  const identity::Holding holding{identity::Credential::personal_key, from_unix_ms(row->created_ms)};
  auto checking =
      user_checks_.check(holder->identities, holding, holder->session, gateway::Patience::request);
  const gateway::UserChecks::Outcome outcome = co_await std::move(checking);
  if (!outcome.may_go_on()) {
    const Refused refused{row, holder_row, holder->identities.front(), outcome};
    co_return refuse(refused);
  }
  if (outcome.has_new_claims) keep_claims(holder_row, *holder);
  KITH_CO_TRY(Person person, admit(context, holder->identities.front()));
  const WallTime ends = key.ends(person.lifetime);
  if (now >= ends) co_return own_key_expired(key, ends);

  person.caller.key_id = row->id;
  person.caller.expires_at = format_rfc3339(ends);
  person.caller.holder = std::make_shared<const Holder>(
      Holder{std::move(holder->identities), holder->session, holding.made, row->id});
  CheckedKey checked;
  checked.revision = judged;
  checked.rows_revision = rows_revision;
  checked.until = std::min(std::min(outcome.until, ends), WallTime(now + kCheckedKeyLasts));
  checked.caller = std::make_shared<const Caller>(std::move(person.caller));
  co_return checked_.put(hash, std::move(checked)).caller;
}

uint64_t PersonalCallers::revision() const { return users_ != nullptr ? users_->revision() : 0; }

// What can never work again is deleted, so that it is listed no more and leaves room for another key.
PersonalCallers::Found PersonalCallers::refuse(const Refused& refused) {
  using identity::Refusal;
  const Refusal refusal = refused.outcome.refusal;
  if (refused.outcome.standing != gateway::UserStanding::gone)
    return Error(Code::unavailable, "The holder of this key could not be checked for too long.");
  if (refusal == Refusal::disabled) return std::shared_ptr<const Caller>();
  admin::ControlPlane& plane = stores_.service<Metering>()->plane();
  const WallTime now = loop_.wall_now();
  const auto is_latest = [&](const rows::RowPtr& row) {
    return !scope_.stopping() && plane.store().find(kPersonalKeyKind, row->id) == row;
  };
  if (is_final(refusal)) {
    if (is_latest(refused.row)) scope_.spawn(write_holder_aside(loop_, plane, end_key(refused.row, now)));
    return Error(Code::unauthenticated,
                 refusal == Refusal::revoked ? "This key ended when its holder was disabled."

                                             : "This key ended when its holder's password was changed.",
                 Side::client);
  }
  if (refusal == Refusal::second_factor) {
    return Error(Code::unauthenticated,
                 "The holder of this key has to open the account page with a second factor, and make a new "
                 "key there if the factors were reset.",
                 Side::client);
  }
  if (user_checks_.refreshes().serves(refused.who.connector)) return holder_must_sign_in();
  // A finding that is due again may be from before the user came back.
  if (now < refused.outcome.until && is_latest(refused.holder_row)) {
    PersonalChange change = end_keys_of(plane.store(), refused.holder_row, refused.who, now);
    scope_.spawn(write_holder_aside(loop_, plane, std::move(change)));
  }
  return Error(Code::unauthenticated, "The holder of this key no longer has an account.", Side::client);
}

// For a node that starts while the directory is down, which must not go back to older claims.
void PersonalCallers::keep_claims(const rows::RowPtr& holder_row, const KeyHolder& holder) {
  admin::ControlPlane& plane = stores_.service<Metering>()->plane();
  std::string body = holder.body();
  const bool is_latest = plane.store().find(kPersonalKeyKind, holder_row->id) == holder_row;
  if (body.empty() || body == holder_row->body || !is_latest || scope_.stopping()) return;
  const identity::Identity& who = holder.identities.front();
  PersonalChange change;
  change.versions.push_back(
      personal_row(holder_row.get(), holder_row->id, std::move(body), loop_.wall_now()));
  change.actor.name = "recheck";
  change.action = "key_holder.updated";
  change.target = who.connector + ":" + who.subject;
  scope_.spawn(write_holder_aside(loop_, plane, std::move(change)));
}

dialects::ApiError personal_key_refusal(const Error& error) {
  if (error.code() == Code::unauthenticated) return {401, error.message(), "invalid_api_key", ""};
  if (error.code() == Code::denied) {
    dialects::ApiError refusal{403, error.message(), "key_holder_not_allowed", ""};
    // The link of an offer goes to the caller alone, and into no record.
    refusal.quoted_bytes = error.message().size() - error.gist().size();
    return refusal;
  }
  return {503, error.message(), "key_not_verified", ""};
}

}  // namespace kith::modes::llm
