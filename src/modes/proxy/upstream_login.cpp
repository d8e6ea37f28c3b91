#include "modes/proxy/upstream_login.h"

#include <algorithm>

#include "base/text.h"
#include "base/utf8.h"
#include "config/level_rules.h"
#include "gateway/config.h"
#include "gateway/hooks/hooks.h"
#include "gateway/policy/access.h"
#include "gateway/policy/user_name.h"
#include "gateway/relay/upstream.h"

namespace kith::modes::proxy {
namespace {

constexpr size_t kMaxUsernameBytes = 256;

metrics::Counter& login_counter(const gateway::ModeServices& services, const char* result) {
  return services.node.metrics->counter("upstream_logins_total", "Logins to applications by upstreamLogin.",
                                        {{"app", services.app.config.name}, {"result", result}});
}

bool is_public(const gateway::RequestContext& context) {
  return gateway::judge_request(*context.app, context.request(), gateway::Claims()).decision ==
         gateway::Decision::allow;
}

}  // namespace

UpstreamLogin::UpstreamLogin(const UpstreamLoginConfig& config, const state::Store& store,
                             gateway::UpstreamPool& pool, const gateway::ModeServices& services)
    : config_(config),
      pool_(pool),
      node_(services.node),
      upstream_(services.upstream),
      credentials_(store, services.node.ports.loop),
      log_(services.node.log.named("upstream login")),
      succeeded_(login_counter(services, "ok")),
      failed_(login_counter(services, "error")) {}

runtime::Task<void> UpstreamLogin::serve(gateway::RequestContext& context) {
  const Result<bool> has_responded = co_await log_in(context);
  if (has_responded && *has_responded) co_return;
  auto responding = has_responded ? upstream_.run(context, pool_) : fail(context, has_responded.error());
  co_await std::move(responding);
}

runtime::Task<Result<bool>> UpstreamLogin::log_in(gateway::RequestContext& context) {
  if (context.is_preflight) co_return false;
  if (config_.login) co_return co_await log_in_by_hook(context);
  // A public path, and nobody to log in.
  if (context.session.identities().empty()) co_return false;
  Result<gateway::FacadeUser> user = user_of(context);
  if (!user && is_public(context)) co_return false;
  if (!user) co_return user.error();
  auto logging_in = config_.method == UpstreamLoginConfig::Method::basic
                        ? log_in_basic(context, std::move(*user))
                        : log_in_by_form(context, std::move(*user));
  co_return co_await std::move(logging_in);
}

runtime::Task<Result<bool>> UpstreamLogin::log_in_by_hook(gateway::RequestContext& context) {
  json::array no_arguments;
  KITH_CO_TRY(const bool is_logged_in,
              co_await context.hooks->test(config_.is_logged_in, &context, std::move(no_arguments)));
  if (is_logged_in) co_return false;
  gateway::LoginRequest login;
  KITH_CO_TRY(const bool has_responded,
              co_await context.hooks->respond(config_.login, context, std::move(login)));
  succeeded_.add();
  co_return has_responded;
}

Result<gateway::FacadeUser> UpstreamLogin::user_of(const gateway::RequestContext& context) const {
  const gateway::Claims claims = context.claims();
  std::optional<std::string> name = gateway::render_user_name(config_.username, claims);
  if (!name) return Error(Code::denied, "the user has no single value for a claim of upstreamLogin.username");
  const bool is_basic = config_.method == UpstreamLoginConfig::Method::basic;
  const auto is_unusable = [is_basic](char c) {
    return static_cast<uint8_t>(c) < 0x20 || (is_basic && c == ':');
  };
  if (name->size() > kMaxUsernameBytes || !is_utf8(*name) || std::ranges::any_of(*name, is_unusable))
    return Error(Code::denied, "\"" + printable(*name, 80) + "\" cannot be a user name");

  gateway::FacadeUser user{std::move(*name), {}};
  for (const identity::Identity& each : context.session.identities())
    user.scopes.push_back(gateway::scope_of(identity::provider_of(each), each.subject));
  // The usual claims are those of the connector that names the user.
  const auto first = std::ranges::find_if(config_.username.parts, &gateway::Template::Part::is_claim);
  const std::string source = first->text.substr(0, first->text.find('.') + 1);
  for (const char* claim : {"email", "name", "given_name", "family_name", "groups"}) {
    const auto found = config_.claims.contains(claim) ? std::nullopt : claims.find(source + claim);
    if (found) user.claims[claim] = {{found->values.begin(), found->values.end()}, true};
  }
  for (const auto& [claim, value] : config_.claims) {
    const gateway::Rendered rendered = gateway::render(value, claims);
    const auto values = rendered.is_list ? rendered.list : std::span(&rendered.text, 1);
    if (rendered.complete) user.claims[claim] = {{values.begin(), values.end()}, true};
  }
  if (config::holds("disabled_users_leave_ldap_groups", context.routes.config.compatibility)) {
    for (const store::Key& scope : user.scopes)
      user.claims[std::string(gateway::kFacadeScopesClaim)].values.push_back(scope.hex());
  }
  return user;
}

// Basic has no session, so each request gets a credential of its own.
runtime::Task<Result<bool>> UpstreamLogin::log_in_basic(gateway::RequestContext& context,
                                                        gateway::FacadeUser user) {
  std::string pair = user.name + ":";
  KITH_CO_TRY(const std::string password, co_await credentials_.issue(std::move(user), config_.lifetime));
  pair += password;
  http::RequestHead request = context.request();
  request.headers.set("Authorization", "Basic " + base64(as_bytes(pair)));
  context.exchange.replace_request(std::move(request));
  // The user has no password to type into the dialog that a challenge would open.
  context.exchange.adapt_response([this](http::ResponseHead& head) {
    const bool is_refused =
        head.status == 401 && iequals(head.headers.get("WWW-Authenticate").substr(0, 5), "Basic");
    (is_refused ? failed_ : succeeded_).add();
    if (!is_refused) return;
    head.status = 403;
    head.headers.remove("WWW-Authenticate");
  });
  co_return false;
}

runtime::Task<void> UpstreamLogin::fail(gateway::RequestContext& context, const Error& error) {
  failed_.add();
  context.reason = "upstream login failed";
  log_.warn("upstream login failed",
            {{"request_id", context.request_id}, {"app", pool_.name}, {"error", error.message()}});
  if (error.code() == Code::denied)
    return gateway::answer_error(context, 403, "Your account cannot be used with this application.");
  if (error.code() == Code::internal)
    return gateway::answer_error(context, 500, "Signing in to the application failed.");
  if (error.side() == Side::upstream)
    return gateway::answer_error(context, 502, "Signing in to the application failed.");
  http::Headers extra;
  extra.add("Retry-After", "1");
  return gateway::answer_error(context, 503, "Signing in to the application does not work right now.",
                               std::move(extra));
}

}  // namespace kith::modes::proxy
