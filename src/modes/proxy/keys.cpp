// The keys and checks of the proxy.

#include "gateway/keys.h"

#include "gateway/hooks/keys.h"
#include "modes/proxy/config.h"
#include "modes/proxy/keys_login.h"

namespace kith::modes::proxy {

gateway::ModeType mode_type() {
  auto keys = gateway::app_keys("proxy", "Kith acts as a reverse proxy for the application.") +
              gateway::route_keys() +
              gateway::mode_keys(config::of(&ProxyConfig::upstream, gateway::upstream_keys())) +
              gateway::path_keys() + gateway::access_keys();
  keys.push_back(gateway::hook_key(
      "modifyRequestSE", &gateway::AppConfig::modify_request,
      "Changes the headers, path, query or body of an allowed request, or responds itself."));
  keys.push_back(gateway::hook_key("modifyResponseSE", &gateway::AppConfig::modify_response,
                                   "Changes the status, headers or body of the application's response."));
  keys = std::move(keys) + gateway::mode_keys<ProxyConfig>({upstream_login_key()});
  return {.apps = {gateway::app_type<ProxyConfig>(std::move(keys))}};
}

void ProxyConfig::check(const gateway::Checks& checks, const std::string& path,
                        const gateway::AppConfig& app) const {
  gateway::check_upstream(checks, path, upstream);
  if (upstream_login) check_upstream_login(checks, path + ".upstreamLogin", app, *upstream_login);
}

}  // namespace kith::modes::proxy
