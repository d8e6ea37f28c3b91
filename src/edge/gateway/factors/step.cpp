#include "gateway/factors/step.h"

#include "gateway/config.h"
#include "gateway/history/notes.h"
#include "gateway/login/refusal_counter.h"
#include "gateway/login_notes.h"
#include "gateway/session/session_body.h"
#include "gateway/session/signal_scopes.h"
#include "identity/authentication.h"
#include "identity/factors/proof.h"
#include "identity/ldap/names.h"
#include "identity/user_names.h"
#include "runtime/random.h"
#include "state/login_keys.h"

namespace kith::gateway {
namespace {

constexpr size_t kSeedBytes = 20, kUserHandleBytes = 32;

bool is_users_mistake(const Error& error) {
  return error.side() == Side::client && error.code() != Code::not_found && error.code() != Code::denied;
}

// An invitation and a passkey alone prove the user after the ceremony has begun.
WallTime first_proof(const Ceremony& ceremony) {
  return std::max(ceremony.began, ceremony.user.authenticated);
}

}  // namespace

Error ended_ceremony() {
  return {Code::not_found, "This login has expired, or was begun in another browser.", Side::client};
}

CeremonyStep::CeremonyStep(RequestContext& context, const Services& node, Ceremony& ceremony)
    : context_(context),
      node_(node),
      ceremony_(ceremony),
      users_(*identity::users_of(&node.stores)),
      codes_{node.ports.loop, *users_.factors(), state::login_store(node.stores).seen_ids, node.limits} {}

std::string CeremonyStep::random_text(size_t bytes) const {
  return base64url(runtime::random_bytes(node_.ports.entropy, bytes));
}

// A disable, also one that is over, a changed password, a reset, a revocation and a signal each end it too.
CeremonyStep::Done CeremonyStep::load_user() {
  const identity::Identity& user = ceremony_.user;
  if (user.subject.empty()) co_return Result<void>();
  const auto* provider = identity::find_settings(context_.routes.config.connectors, provider_of(user));
  if (provider == nullptr || !provider->second_factor) co_return ended_ceremony();
  page_.settings = provider->second_factor.get();
  // NOLINTNEXTLINE(clang-analyzer-core.CallAndMessage): the constructor binds it, and each node has the store
  KITH_CO_TRY(page_.factors, codes_.store.list(owner_of(user)));
  // As for a token, which is not refused for want of the factor that is yet to come.
  const WallTime made = std::min(first_proof(ceremony_), factor_time(user).value_or(WallTime::max()));
  const identity::Decision decision = users_.decide(user, {identity::Credential::bearer_token, made});
  if (decision.refusal == identity::Refusal::disabled || decision.refusal == identity::Refusal::deprovisioned)
    co_return identity::disabled_user();
  if (!decision.lets_in()) co_return ended_ceremony();
  const identity::ClaimMap& claims = decision.claims ? *decision.claims : user.claims;
  page_.is_required = requires_factor(*provider, claims) || may_require_factor(*provider, claims);
  find_link();
  co_return co_await check_revocations();
}

CeremonyStep::Done CeremonyStep::check_revocations() {
  if (ceremony_.purpose != Ceremony::Purpose::step_up) {
    const identity::Identity& user = ceremony_.user;
    std::vector<store::Key> scopes = {scope_of(user.connector, user.subject), scope_of(user.connector),
                                      scope_of(provider_of(user), user.subject), scope_of(provider_of(user))};
    if (context_.routes.receives_signals) add_signal_scopes(scopes, Identities(1, user), store::kMaxScopes);
    auto looking = node_.store.look_marked(codes_.loop, std::move(scopes), context_.endpoint_deadline);
    KITH_CO_TRY(const WallTime marked, co_await std::move(looking));
    // A revocation from a clock that is ahead must not block every login until then.
    if (first_proof(ceremony_) < marked && marked <= codes_.loop.wall_now()) co_return ended_ceremony();
    co_return Result<void>();
  }
  KITH_CO_TRY(
      const state::SessionLookup session,
      co_await node_.store.look(codes_.loop, ceremony_.session, context_.now, context_.endpoint_deadline));
  if (session.state != state::SessionState::live) co_return ended_ceremony();
  co_return Result<void>();
}

// The link for somebody who had never logged in is kept under the name that the administrator gave.
void CeremonyStep::find_link() {
  const identity::Identity& user = ceremony_.user;
  if (ceremony_.link.empty()) return;
  std::vector<std::string> names = {user.subject, identity::ldap::fold_case(provider_subject(user))};
  for (const auto& [name, claim] : user.claims)
    if (!claim.values.empty() &&
        (name == "email" || std::ranges::count(identity::kLoginNameClaims, name) > 0))
      names.push_back(identity::ldap::fold_case(claim.values.front()));
  for (const std::string& name : names) {
    identity::FactorChange use = new_change("factor.link_used");
    use.owner.subject = name;
    const identity::Factors factors = codes_.store.list(use.owner).value_or(identity::Factors());
    const identity::Factor* link = find_secret(factors, Kind::enrollment_link, ceremony_.link);
    if (link == nullptr) continue;
    // A disable ends it for good. A new password does not, since the two are often handed out together.
    if (users_.decide(user, {identity::Credential::bearer_token, link->created}).refusal ==
        identity::Refusal::revoked)
      continue;
    use.removed.push_back(link->id);
    link_ = std::move(use);
    return;
  }
}

bool CeremonyStep::has_usable_factor() const {
  return page_.count(Kind::passkey) + page_.count(Kind::totp) > 0;
}

bool CeremonyStep::may_enroll() const {
  if (page_.settings == nullptr || is_fallback_login(ceremony_.user)) return false;
  if (ceremony_.is_proven) return ceremony_.manages || ceremony_.purpose == Ceremony::Purpose::invitation;
  if (has_usable_factor() || ceremony_.purpose == Ceremony::Purpose::passkey_login ||
      ceremony_.purpose == Ceremony::Purpose::confirmation)
    return false;
  if (link_) return true;
  // The factors of an older session's user may have been reset since this ceremony began.
  if (ceremony_.purpose == Ceremony::Purpose::step_up &&
      ceremony_.began - ceremony_.user.authenticated >= kFreshLogin)
    return false;
  return !has_authenticator(page_.factors) &&
         (!page_.settings->needs_link || ceremony_.purpose == Ceremony::Purpose::invitation);
}

CeremonyStep::Done CeremonyStep::claim_challenge() {
  if (std::exchange(is_claimed_, true)) co_return Result<void>();
  if (ceremony_.challenge.empty()) co_return ended_ceremony();
  auto claiming = codes_.claim(owner_of(ceremony_.user), ceremony_.challenge);
  Result<void> claimed = co_await std::move(claiming);
  if (claimed || claimed.error().side() != Side::client) co_return claimed;
  ceremony_.is_proven = false;
  co_return Error(Code::conflict, "This form was sent already, and nothing was done again.", Side::client);
}

CeremonyStep::Done CeremonyStep::spend() {
  KITH_CO_TRY_VOID(co_await load_user());
  Result<void> claimed = co_await claim_challenge();
  if (!claimed && claimed.error().side() == Side::client) co_return ended_ceremony();
  co_return claimed;
}

runtime::Task<Result<FactorPage>> CeremonyStep::take(std::map<std::string, std::string> form) {
  form_ = std::move(form);
  const std::string step = form_["step"];
  KITH_CO_TRY_VOID(co_await load_user());
  Result<void> done;
  // That of the account page is proven before its first form.
  if (ceremony_.is_proven && !ceremony_.challenge.empty()) done = co_await claim_challenge();
  if (done) done = co_await act(step);
  if (!done && !is_users_mistake(done.error())) co_return std::move(done).error();
  if (!done) note_mistake(done.error());
  page_.kind = next_page(step, !done);
  // It now passes a host on which an application's scripts run, so it can change no factor any more.
  if (page_.kind == FactorPage::Kind::none && !ceremony_.is_embedded) {
    ceremony_.manages = false;
    if (ceremony_.purpose == Ceremony::Purpose::invitation) ceremony_.purpose = Ceremony::Purpose::login;
  }
  ceremony_.challenge = new_challenge(node_.ports.entropy);
  if (page_.kind != FactorPage::Kind::totp) {
    ceremony_.seed.clear();
  } else if (ceremony_.seed.empty()) {
    ceremony_.seed = random_text(kSeedBytes);
  }
  const auto passkey = std::ranges::find(page_.factors, Kind::passkey, &identity::Factor::kind);
  ceremony_.user_handle =
      passkey != page_.factors.end() ? passkey->user_handle : random_text(kUserHandleBytes);
  co_return std::move(page_);
}

runtime::Task<Result<FactorPage>> CeremonyStep::repeat(LastPage last) {
  Ceremony& kept = last.ceremony;
  // The form of a login by passkey may name nobody, or another user than the one whom it has proven.
  if (ceremony_.user.subject != kept.user.subject || provider_of(ceremony_.user) != provider_of(kept.user)) {
    const WallTime proven = factor_time(kept.user).value_or(ceremony_.began);
    auto finding = log_in_alone(owner_of(kept.user));
    const Result<void> found = co_await std::move(finding);
    if (!found) co_return ended_ceremony();
    // A reload proves nothing, so a revocation since the proof still counts.
    ceremony_.user.authenticated = proven;
  }
  if (const std::optional<WallTime> time = factor_time(kept.user))
    note_factor(ceremony_.user, *time, factor_methods(kept.user));
  if (kept.is_proven && !is_fallback_login(ceremony_.user)) {
    const bool has_two_factors = std::ranges::count(factor_methods(kept.user), "mfa") > 0;
    ceremony_.user.acr =
        has_two_factors ? ceremony_.context_class : std::string(identity::kUnspecifiedContext);
  }
  ceremony_.purpose = kept.purpose;
  ceremony_.set_view(kept.view());
  ceremony_.is_proven = kept.is_proven;
  ceremony_.challenge = std::move(kept.challenge);
  ceremony_.seed = std::move(kept.seed);
  ceremony_.user_handle = std::move(kept.user_handle);
  page_ = std::move(last.page);
  KITH_CO_TRY_VOID(co_await load_user());
  co_return std::move(page_);
}

CeremonyStep::Done CeremonyStep::act(const std::string& step) {
  if (step.empty() || step == "done" || step == "totp") co_return Result<void>();
  if (step == "passkey") co_return co_await check_passkey();
  if (step == "code" && ceremony_.purpose != Ceremony::Purpose::passkey_login)
    co_return co_await check_code();
  if (step == "recover" && ceremony_.purpose == Ceremony::Purpose::passkey_login)
    co_return co_await check_recovery();
  if (may_enroll()) {
    if (step == "add_passkey") co_return co_await add_passkey();
    if (step == "add_totp" && page_.settings->totp) co_return co_await add_totp();
  }
  if (may_enroll() && ceremony_.is_proven && has_usable_factor()) {
    if (step == "rename") co_return co_await rename();
    if (step == "remove") co_return co_await remove();
    if (step == "recovery_codes") co_return co_await replace_recovery_codes();
    if (step == "add_password" && page_.settings->application_passwords)
      co_return co_await add_application_password();
  }
  co_return Error(Code::unauthenticated, "Confirm that it is you first.", Side::client);
}

FactorPage::Kind CeremonyStep::next_page(const std::string& step, bool has_failed) const {
  using Page = FactorPage::Kind;
  if (!page_.secrets.empty())
    return step == "add_password" ? Page::application_password : Page::recovery_codes;
  if (may_enroll() && page_.settings->totp && (step == "totp" || (step == "add_totp" && has_failed)))
    return Page::totp;
  if (ceremony_.is_proven) {
    if (step == "done" || !may_enroll()) return Page::none;
    if (ceremony_.purpose == Ceremony::Purpose::invitation) return Page::enroll;
    return ceremony_.has_recovered ? Page::recovered : Page::manage;
  }
  if (ceremony_.purpose == Ceremony::Purpose::passkey_login) return Page::passkey_login;
  if (has_usable_factor()) return Page::verify;
  return may_enroll() ? Page::enroll : Page::needs_link;
}

void CeremonyStep::note_mistake(const Error& error) {
  page_.secrets.clear();
  page_.error = error.message();
  page_.status = error.code() == Code::limit         ? 429
                 : error.code() == Code::invalid     ? 400
                 : error.code() == Code::conflict    ? 409
                 : error.code() == Code::unavailable ? 503
                                                     : 403;
  node_.log.named("gateway").info("second factor refused", {{"request_id", context_.request_id},
                                                            {"connector", ceremony_.user.connector},
                                                            {"user_id", ceremony_.user.subject},
                                                            {"client_ip", context_.client.address.text()},
                                                            {"error", error.message()}});
  if (!ceremony_.is_proven) {
    note_person(context_, ceremony_.user);
    note_refused_sign_in(context_, "The second factor was refused: " + error.message());
    if (page_.status < 500) refusal_counter(*node_.metrics, LoginStep::second_factor).add();
  }
  if (context_.login_log == nullptr || ceremony_.is_proven) return;
  identity::LoginLog::Facts facts = login_facts(ceremony_.user);
  facts.outcome = identity::LoginLog::Outcome::failure;
  facts.client_ip = context_.client.address.text();
  facts.cause = "second factor: " + error.message();
  context_.login_log->note(std::move(facts), context_.now, context_.request_id);
}

}  // namespace kith::gateway
