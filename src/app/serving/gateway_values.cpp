#include "app/serving/gateway_values.h"

#include "gateway/config.h"
#include "gateway/mode_config.h"
#include "gateway/routes.h"
#include "state/stores.h"

namespace kith::app {

void GatewayValues::reload(const gateway::Routes& routes) {
  using Form = part::KeyedValue::Form;
  const bool is_in_redis = routes.config.session.store == gateway::SessionConfig::Store::redis;
  const std::string own_key = is_in_redis ? "the Redis cache's encryption key" : "";
  const std::string overlap = "are replaced, and the former ones stay published until their root ends";
  const std::string replaced = "are replaced. Have applications fetch the new ones";
  values_.clear();
  values_.push_back({"cookies", Form::derived, "are signed anew when they are used", "end", own_key});
  values_.push_back({"signing keys of assertions", Form::derived, overlap, replaced,
                     routes.config.assertions.signing_keys.empty() ? own_key : "assertions.signingKeys"});
  for (const gateway::App& app : routes.apps) app.mode->add_keyed_values(values_);
  // Accounts that regions share are in the events cluster, wherever the sessions are.
  const bool shares_accounts = routes.stores && routes.stores->find(state::kAccountsStore).has_value();
  for (const gateway::AppConfig& app : routes.config.apps)
    if (app.mode && app.mode->has_user_accounts())
      values_.push_back({"users' accounts at " + app.name, Form::sealed, "stay valid",
                         "have to be connected again", shares_accounts ? "" : own_key});
}

}  // namespace kith::app
