// Simple binds (RFC 4513 section 5.1): of a service account, with a one-time credential of the facade, or
// with a user's own password.

#include "base/text.h"
#include "gateway/hooks/hooks.h"
#include "identity/attempt_check.h"
#include "modes/ldap/service.h"

namespace kith::modes::ldap {
namespace {

Error invalid_credentials() { return Error(Code::unauthenticated, "invalid credentials", Side::client); }

Error too_many_binds() { return Error(Code::limit, "too many attempts", Side::client); }

// What can be decided without looking at the name.
std::optional<protocol::Outcome> judge_method(const protocol::BindRequest& request, bool is_protected) {
  using protocol::Outcome;
  using protocol::ResultCode;
  if (request.version != 3) return Outcome{ResultCode::protocol_error, "only LDAP version 3 is served"};
  if (request.mechanism == "NTLM" || request.mechanism == "GSS-SPNEGO")
    return Outcome{ResultCode::auth_method_not_supported,
                   "NTLM is not supported: use a simple bind over TLS"};
  if (!request.mechanism.empty())
    return Outcome{ResultCode::auth_method_not_supported,
                   "SASL is not supported: use a simple bind over TLS"};
  if (request.password.empty() && request.name.empty()) return Outcome{ResultCode::success};
  // An application would take its success for a login (section 6.3.1).
  if (request.password.empty()) return Outcome{ResultCode::unwilling_to_perform, "the password is empty"};
  if (!is_protected) return Outcome{ResultCode::confidentiality_required, "a bind needs LDAPS or StartTLS"};
  return std::nullopt;
}

protocol::Outcome bind_outcome(const Result<void>& result) {
  using protocol::ResultCode;
  if (result) return {ResultCode::success};
  switch (result.error().code()) {
    case Code::unauthenticated: return {ResultCode::invalid_credentials};
    case Code::limit: return {ResultCode::unwilling_to_perform, "too many attempts: wait a minute"};
    case Code::internal: return {ResultCode::operations_error, "the password could not be checked"};
    default: return {ResultCode::unavailable, "the password cannot be checked now"};
  }
}

}  // namespace

runtime::Task<protocol::Outcome> Service::bind(const protocol::BindRequest& request, const Peer& peer,
                                               Principal& who) {
  const bool is_protected = peer.has_tls || peer.address.is_loopback() || config().allow_insecure_binds;
  std::optional<protocol::Outcome> outcome = judge_method(request, is_protected);
  if (outcome && outcome->code == protocol::ResultCode::success) co_return *outcome;
  Bind bind{request, peer, {}, "none", {}};
  if (auto dn = protocol::parse_dn(request.name)) {
    bind.dn = std::move(*dn);
  } else if (!outcome) {
    outcome = protocol::Outcome{protocol::ResultCode::invalid_dn_syntax, "the name is not a DN"};
  }
  if (!outcome) {
    const Result<void> result = co_await authenticate(bind);
    outcome = bind_outcome(result);
    if (result) who = std::move(bind.who);
    if (!result && result.error().code() == Code::limit) takes_attempts_until_ = loop_.now() + 1min;
  }
  if (log_.enabled(Level::info)) {
    log_.info(outcome->code == protocol::ResultCode::success ? "bind accepted" : "bind refused",
              {{"dn", printable(request.name)},
               {"method", bind.method},
               {"result", protocol::result_name(outcome->code)},
               {"client_ip", peer.address.text()}});
  }
  co_return *outcome;
}

runtime::Task<Result<void>> Service::authenticate(Bind& bind) {
  if (const auto account = provider_.accounts.find(bind.dn.normalized); account != provider_.accounts.end())
    co_return bind_service_account(bind, account->second);
  const std::string* user = layout().user_name(bind.dn);
  std::string name = user != nullptr ? *user : "";
  if (gateway::OneTimeCredentials::is_credential(bind.request.password.reveal_text()))
    co_return co_await bind_one_time(bind, std::move(name));
  if (config().bind_hook && !bind.dn.rdns.empty()) co_return co_await bind_by_hook(bind);
  if (user == nullptr || connector_ == nullptr) co_return invalid_credentials();
  co_return co_await bind_at_connector(bind, std::move(name));
}

// A limiter also refuses when it has no room for another counter, which only taking an attempt shows. So
// after any refusal, attempts are taken for a while before a password is compared.
bool Service::may_attempt(const std::string& account, const IpAddress& client) {
  const WallTime now = loop_.wall_now();
  if (loop_.now() >= takes_attempts_until_ &&
      !identity::are_attempts_used_up(node_.limits, account, client, now))
    return true;
  if (!attempts_.take(account, client, now)) return false;
  attempts_.refund(account, client, now);
  return true;
}

Result<void> Service::bind_service_account(Bind& bind, const Provider::Account& account) {
  bind.method = "service_account";
  const std::string attempt = "ldap " + bind.dn.normalized;
  if (!may_attempt(attempt, bind.peer.address)) return too_many_binds();
  if (!crypto::equal_constant_time(crypto::sha256(bind.request.password.reveal()), account.password))
    return attempts_.take(attempt, bind.peer.address, loop_.wall_now()) ? invalid_credentials()
                                                                        : too_many_binds();
  bind.who = {Principal::Kind::service_account, account.dn, bind.dn.normalized, account.password};
  return {};
}

// A credential cannot be guessed, so attempts are not counted.
runtime::Task<Result<void>> Service::bind_one_time(Bind& bind, std::string name) {
  using Use = gateway::OneTimeCredentials::Use;
  bind.method = "one_time";
  if (name.empty()) co_return invalid_credentials();
  auto redeeming = credentials_.redeem(name, std::string(bind.request.password.reveal_text()));
  const Use use = co_await std::move(redeeming);
  if (use == Use::unavailable) co_return Error(Code::unavailable, "the credential cannot be redeemed now");
  if (use == Use::reused && node_.tell) {
    json::object fields;
    fields["subject"] = name;
    fields["client_ip"] = bind.peer.address.text();
    node_.tell(Level::warn, "credential.reused", std::move(fields));
  }
  if (use != Use::accepted) co_return invalid_credentials();
  auto finding = credentials_.find_by_name(name);
  Result<std::optional<gateway::FacadeUser>> profile = co_await std::move(finding);
  if (profile && profile->has_value()) {
    accept_user(bind, std::move(**profile));
  } else {
    accept_user(bind, {std::move(name), {}});
  }
  co_return Result<void>();
}

runtime::Task<Result<void>> Service::bind_by_hook(Bind& bind) {
  bind.method = "hook";
  const std::string attempt = "ldap " + bind.dn.normalized;
  const WallTime now = loop_.wall_now();
  if (!attempts_.take(attempt, bind.peer.address, now)) co_return too_many_binds();
  json::array arguments;
  arguments.emplace_back(bind.request.name);
  arguments.emplace_back(bind.request.password.reveal_text());
  const Result<bool> accepted = co_await hooks_.test(config().bind_hook, nullptr, std::move(arguments));
  if (accepted && !*accepted) co_return invalid_credentials();
  if (!accepted) co_return Error(Code::internal, accepted.error().message());
  attempts_.refund(attempt, bind.peer.address, now);
  bind.who = {Principal::Kind::user, bind.request.name, bind.dn.normalized};
  co_return Result<void>();
}

runtime::Task<Result<void>> Service::bind_at_connector(Bind& bind, std::string name) {
  bind.method = "connector";
  identity::PasswordVerifier* verifier = connector_->password_verifier();
  if (verifier == nullptr) co_return invalid_credentials();
  // The connector may insist on its own spelling.
  const std::shared_ptr<const Tree> tree = provider_.tree();
  if (const auto position = tree ? tree->find(bind.dn.normalized) : std::nullopt)
    name = tree->entries()[*position].find(layout().uid)->values.front().text;

  const bool is_cached = provider_.has_local_users && config().password_cache_ttl > Duration::zero();
  const std::string attempt = connector_->name() + '\0' + name;
  crypto::Digest digest{};
  if (is_cached) {
    // The connector's own counters: the cache must not confirm a guess that the connector would not check.
    if (!may_attempt(attempt, bind.peer.address)) co_return too_many_binds();
    digest = provider_.passwords.digest(name, bind.request.password, node_.ports.entropy);
    if (provider_.passwords.contains(name, digest, loop_.now())) {
      accept_user(bind, {std::move(name), {}});
      co_return Result<void>();
    }
  }
  auto verifying = verifier->verify_password(name, bind.request.password, bind.peer.address);
  Result<identity::Identity> identity = co_await std::move(verifying);
  // A busy connector counts no attempt, and would otherwise tell wrong guesses from the cached password.
  if (!identity && is_cached && identity.error().code() == Code::unavailable)
    (void)attempts_.take(attempt, bind.peer.address, loop_.wall_now());
  if (!identity) co_return identity.error();
  if (is_cached) provider_.passwords.add(name, digest, loop_.now(), config().password_cache_ttl);
  accept_user(bind, {std::move(identity->subject), std::move(identity->claims)});
  co_return Result<void>();
}

void Service::accept_user(Bind& bind, gateway::FacadeUser profile) const {
  Principal& who = bind.who;
  who.kind = Principal::Kind::user;
  who.key = layout().user_key(profile.name);
  const std::shared_ptr<const Tree> tree = provider_.tree();
  if (const auto position = tree ? tree->find(who.key) : std::nullopt) {
    who.dn = tree->entries()[*position].dn;
  } else {
    who.dn = layout().user_dn(profile.name);
    who.profile = std::move(profile);
  }
}

}  // namespace kith::modes::ldap
