#include "modes/oidc/tokens/hooks.h"

#include "base/text.h"
#include "gateway/answers.h"
#include "gateway/hooks/hooks.h"
#include "gateway/login/login.h"
#include "gateway/policy/factor_demand.h"
#include "gateway/recheck/user_checks.h"

namespace kith::modes::oidc {
namespace {

constexpr uint64_t kHookPasswordsPerMinute = 20;  // of one name from one network
constexpr std::string_view kClaimsOfTheProtocol[] = {
    "iss", "sub",    "aud",       "exp",     "iat",    "nbf",        "jti",
    "azp", "sid",    "nonce",     "at_hash", "c_hash", "auth_time",  "cnf",
    "act", "events", "client_id", "scope",   "active", "token_type", "kith_grants"};

// While it lives, hooks see these identities as the session. What they set there is not stored.
class LentSession {
 public:
  LentSession(RequestContext& context, gateway::SessionBody body)
      : context_(context), own_(std::exchange(context.session, {})) {
    if (!body.identities.empty())
      context.session.holds = std::make_shared<const gateway::SessionBody>(std::move(body));
  }
  ~LentSession() { context_.session = std::move(own_); }
  LentSession(const LentSession&) = delete;
  LentSession& operator=(const LentSession&) = delete;

 private:
  RequestContext& context_;
  gateway::SessionView own_;
};

// Of the browser in which the user authorized the grant, with the present claims. Empty when that has ended,
// or there was none.
Task<Result<gateway::SessionBody>> session_of(Services& services, const User* user) {
  if (user == nullptr || user->session.is_zero()) co_return gateway::SessionBody();
  KITH_CO_TRY(const state::SessionLookup found,
              co_await services.node.store.look(services.loop, user->session, services.loop.wall_now(),
                                                services.deadline()));
  if (found.state != state::SessionState::live || !found.record) co_return gateway::SessionBody();
  KITH_CO_TRY(gateway::SessionBody body, gateway::decode_session_body(found.record->body));
  auto checking = services.user_checks.check(body.identities, {identity::Credential::session}, {},
                                             gateway::Patience::request);
  const auto checked = co_await std::move(checking);
  if (!checked.may_go_on()) body.identities.clear();
  co_return body;
}

json::value claims_of_user(const User* user) {
  return user != nullptr ? parse_json(user->claims).value_or(json::value()) : json::value();
}

// RFC 6749 section 5.2 allows printable ASCII without quotes and backslashes.
std::string as_error_description(std::string text) {
  std::ranges::replace(text, '"', '\'');
  std::ranges::replace_if(
      text, [](char c) { return c < ' ' || c > '~' || c == '\\'; }, '?');
  return text.empty() ? "A policy does not allow this token." : text.substr(0, 500);
}

}  // namespace

Task<Result<void>> log_user_in(Services& services, RequestContext& context, const Client& client,
                               gateway::LoginRequest login) {
  if (const gateway::Hook& hook = client.config.policy.authenticate) {
    const std::shared_ptr<gateway::KnownSession> before = context.session.known;
    auto responding = context.hooks->respond(hook, context, login);
    KITH_CO_TRY(const bool has_responded, co_await std::move(responding));
    if (has_responded) co_return Result<void>();
    if (context.session.live && context.session.known != before) {
      auto returning = gateway::answer_redirect(context, 303, login.return_url);
      co_await std::move(returning);
      co_return Result<void>();
    }
  }
  if (login.connectors.empty()) co_return oauth_error("access_denied", "The user is not logged in.");
  gateway::add_factor_demand(client.config.policy, login);
  auto beginning = services.login.begin(context, std::move(login));
  co_await std::move(beginning);
  co_return Result<void>();
}

Task<Result<identity::Identity>> verify_password_by_hook(Services& services, RequestContext& context,
                                                         const Client& client, const Params& params) {
  const gateway::Hook& hook = client.config.backchannel_authenticate;
  const std::string& username = params.get("username");
  const std::string attempt = "password " + context.client.address.network().text() + " " + lower(username);
  if (!services.take_quota(base64url(crypto::sha256(as_bytes(attempt))), kHookPasswordsPerMinute))
    co_return oauth_error("temporarily_unavailable", "Too many attempts. Wait a minute.");
  const LentSession nobody(context, {});
  json::array arguments;
  arguments.emplace_back(username);
  arguments.emplace_back(params.get("password"));
  auto calling = context.hooks->call(hook, &context, std::move(arguments));
  KITH_CO_TRY(const json::value result, co_await std::move(calling));
  if (result.is_null() || result == false) co_return invalid_grant("Wrong username or password.");
  if (!result.is_object() && !result.is_bool())
    co_return context.hooks->reject(hook, &context, "returned neither true, false nor a table of claims");
  const json::object claims = result.is_object() ? result.get_object() : json::object();
  const std::string_view subject = find_string(claims, "sub");
  co_return gateway::identity_by_hook(subject.empty() ? username : subject, claims, context.now);
}

Task<Result<bool>> authorize_identities(RequestContext& context, const Client& client,
                                        gateway::Identities& identities) {
  if (!client.config.load_attrs && !client.config.policy.is_authorized) co_return true;
  gateway::SessionBody body;
  body.identities = identities;
  const LentSession lent(context, std::move(body));
  KITH_CO_TRY(const bool allows,
              co_await context.hooks->authorize(client.config.policy, client.config.load_attrs, context));
  identities = context.session.identities();
  co_return allows;
}

Task<Result<bool>> authorize_exchange(Services& services, RequestContext& context, const Client& client,
                                      const User* user) {
  if (!client.config.policy.is_authorized) co_return true;
  KITH_CO_TRY(gateway::SessionBody body, co_await session_of(services, user));
  const LentSession lent(context, std::move(body));
  auto testing = context.hooks->test(client.config.policy.is_authorized, &context, {});
  co_return co_await std::move(testing);
}

Task<Result<json::object>> claims_by_hook(Services& services, const gateway::Hook& hook,
                                          const Issuance& issuance, const User* user, const Strings& scopes,
                                          const json::object& claims) {
  RequestContext& context = issuance.context;
  json::object token;
  token["client_id"] = issuance.client.id();
  if (!issuance.grant_type.empty()) token["grant_type"] = issuance.grant_type;
  token["scopes"] = to_array(scopes);
  token["claims"] = claims;
  token["user"] = claims_of_user(user);
  json::array arguments;
  arguments.emplace_back(std::move(token));
  KITH_CO_TRY(gateway::SessionBody body, co_await session_of(services, user));
  const LentSession lent(context, std::move(body));
  auto calling = context.hooks->table(hook, &context, std::move(arguments));
  KITH_CO_TRY(json::object returned, co_await std::move(calling));
  for (const std::string_view name : kClaimsOfTheProtocol) {
    const json::value *set = find(returned, name), *ours = find(claims, name);
    if (set != nullptr && (ours == nullptr || *ours != *set))
      co_return context.hooks->reject(
          hook, &context, "returned the claim " + std::string(name) + ", which the provider sets");
  }
  co_return returned;
}

Task<Result<void>> check_minting(Services& services, const Issuance& issuance, const User* user,
                                 const json::object& claims) {
  json::object oauth;
  oauth["grant_type"] = issuance.grant_type;
  oauth["client_id"] = issuance.client.id();
  oauth["scope"] = find_string(claims, "scope");
  oauth["audience"] = to_array(find_strings(claims, "aud"));
  oauth["claims"] = claims;
  if (user != nullptr) oauth["user"] = claims_of_user(user);
  json::object http = gateway::opa_http_input(issuance.context);
  http["headers"].as_object().erase("Authorization");  // the client's secret
  json::value input;
  json::object& request = input.emplace_object()["request"].emplace_object();
  request["http"] = std::move(http);
  request["oauth"] = std::move(oauth);
  for (const gateway::OpaConfig& policy : issuance.client.config.minting_policies) {
    const gateway::OpaDecision decision = co_await gateway::ask_opa(services.node, policy, input);
    if (decision.allows()) continue;
    if (decision.outcome == gateway::OpaDecision::Outcome::failed)
      co_return Error(Code::unavailable, "a policy of tokenMinting gave no decision");
    co_return oauth_error("access_denied", as_error_description(decision.external_message));
  }
  co_return Result<void>();
}

}  // namespace kith::modes::oidc
