#include "modes/llm/personal/app_callers.h"

#include <algorithm>

#include "gateway/acting/admission.h"
#include "gateway/config.h"
#include "gateway/policy/access.h"
#include "gateway/user_apps.h"
#include "modes/llm/personal/holder_watch.h"
#include "modes/llm/personal/person.h"
#include "modes/llm/rows/labels.h"

namespace kith::modes::llm {

std::string_view app_token_in(const http::Headers& headers) {
  for (const http::Header& header : headers)
    if (const std::string_view value = credential_in(header); value.starts_with(kAppTokenPrefix))
      return value;
  return "";
}

AppCallers::AppCallers(const LlmConfig& config, const state::Rows* rows, const gateway::ModeServices& mode)
    : config_(config), rows_(rows), tokens_(mode) {}

runtime::Task<Result<std::shared_ptr<const Caller>>> AppCallers::authenticate(
    const gateway::RequestContext& context) {
  const std::string_view text = app_token_in(context.request().headers);
  KITH_CO_TRY(gateway::ActingUser acting, co_await tokens_.verify(text));
  if (acting.list->models.empty())
    co_return Error(Code::denied, "The app " + acting.token.app + " has no actsAsUser.models.", Side::client);
  KITH_CO_TRY(Caller caller, caller_of_user(context, acting.identities.front()));
  caller.models_of_app = acting.list->models;
  auto holder = std::make_shared<Holder>();
  holder->identities = std::move(acting.identities);
  holder->session = acting.token.session;
  holder->app = static_cast<size_t>(acting.app - context.routes.apps.data());
  holder->admits_through_app = [this, &context, app = acting.app](const gateway::Identities& present) {
    return gateway::is_user_of(*app, present) && caller_of_user(context, present.front()).has_value();
  };
  caller.holder = std::move(holder);
  co_return through_app(std::move(caller), acting.token.app);
}

// The terms of personal keys decide, and then the policies for bearer tokens. Where neither speaks of these
// users, the app's list is the operator's only word.
Result<Caller> AppCallers::caller_of_user(const gateway::RequestContext& context,
                                          const identity::Identity& who) const {
  const SelfServiceConfig& service = config_.self_service;
  const gateway::AccountPage* page = gateway::find_account_page(context.routes.config);
  Error refusal(Code::denied, "No rule gives you access to models.", Side::client);
  const auto logs_user_in = [&](const gateway::AppConfig& app) {
    return app.name == service.login_app && gateway::client_admits(app, who);
  };
  const bool has_terms = service.enabled && ((page != nullptr && page->serves_users_of(who.connector)) ||
                                             std::ranges::any_of(context.routes.config.apps, logs_user_in));
  if (has_terms) {
    Result<Person> person = person_of(service, who, rows_, context.now);
    if (person) return std::move(person->caller);
    refusal = person.error();
  }
  const gateway::Identities alone(1, who);
  const gateway::Claims claims(alone, nullptr, context.now);
  const bool has_policies =
      std::ranges::any_of(context.app->config.policies, [&who](const gateway::PolicyConfig& policy) {
        return std::ranges::count(policy.idps, who.connector) > 0;
      });
  if (!has_policies && service.enabled) return refusal;
  if (has_policies &&
      gateway::judge_request(*context.app, context.request(), claims).decision != gateway::Decision::allow)
    return refusal;
  KITH_TRY(Caller caller, caller_of_claims(config_, who, claims));
  if (has_terms) caller.budget = budget_by_terms(service, who, caller, rows_, context.now);
  return caller;
}

std::shared_ptr<const Caller> through_app(Caller caller, std::string_view app) {
  caller.method = "app";
  caller.app = app;
  caller.tags.push_back(std::string(kAppTagPrefix).append(app));
  caller.app_path = "/apps/" + http::encode_component(app);
  return std::make_shared<const Caller>(std::move(caller));
}

}  // namespace kith::modes::llm
