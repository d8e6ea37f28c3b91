// The keys and checks of forward auth.

#include "gateway/keys.h"

#include <algorithm>

#include "config/level_rules.h"
#include "gateway/login/return_target.h"
#include "gateway/own_address.h"
#include "gateway/short_apps.h"
#include "gateway/tokens/keys.h"
#include "modes/forward_auth/config.h"

namespace kith::modes::forward_auth {

namespace {

// A login at `url` is handed over only to a host that a route names. At any other, the proxy would be asked
// for the form itself. check_own_address() warns of the same for providers that send the browser back.
void check_forms_beside_url(const gateway::Checks& checks, const std::string& path,
                            const gateway::AppConfig& app) {
  const gateway::GatewayConfig& site = checks.gateway;
  if (site.url.empty() || checks.reader.failed("connectors") ||
      gateway::cookie_domain_covers(site.session.cookie, gateway::host_of_url(site.url)))
    return;
  for (const gateway::PolicyConfig& policy : app.policies)
    for (const std::string& name : policy.idps)
      for (const identity::ConnectorSettings* one : identity::providers_of(site.connectors, name))
        if (one != nullptr && one->has_logins() && one->return_urls().first.empty())
          return checks.reader.slip_at(
              path,
              "has a route without a host, and a login at url reaches only the hosts that routes name: name "
              "the app's hosts, or set session.cookie.domain");
}

}  // namespace

gateway::ModeType mode_type() {
  auto paths = gateway::path_keys();
  // The proxy in front makes the application's request.
  std::erase_if(paths, [](const auto& key) { return key.property.name == "stripPrefix"; });
  auto keys =
      gateway::hosted_app_keys(
          "forwardAuth",
          "An application behind NGINX, Caddy, Traefik or Envoy, which asks this gateway "
          "whether to pass each request.") +
      std::move(paths) + gateway::access_keys() +
      gateway::mode_keys<ForwardAuthConfig>(
          {config::key(
               "extAuthzPrefixSlash", &ForwardAuthConfig::prefix_ends_with_slash, config::flag(),
               "Says that Envoy's path prefix ends with a slash, as /api/authz/ext-authz/ does, so that "
               "this slash is not read as a part of the client's path."),
           config::key("autheliaPrefixSlash", &ForwardAuthConfig::authelia_prefix_ends_with_slash,
                       config::flag(),
                       "Says the same of /api/authz/ext-authz/ alone, which Authelia's guides write with the "
                       "slash."),
           gateway::acts_as_user_key<ForwardAuthConfig>()});
  keys.push_back(gateway::access_tokens_key());
  return {.apps = {gateway::with_host_or_routes(gateway::app_type<ForwardAuthConfig>(std::move(keys)))}};
}

void ForwardAuthConfig::complete(config::Reader& reader, const gateway::GatewayConfig& gateway,
                                 const std::string& path, gateway::AppConfig& app) const {
  gateway::add_policy_of_allow(reader, gateway, path, app);
}

void ForwardAuthConfig::check(const gateway::Checks& checks, const std::string& path,
                              const gateway::AppConfig& app) const {
  if (checks.gateway.http.trusted_proxies.empty())
    checks.reader.error_at(path,
                           "forward auth needs the address of the proxy that asks in http.trustedProxies");
  gateway::check_acts_as_user(checks, path, app);
  checks.reader.note_change(config::change_by("start_loop_refusal", path));
  auto fits_every_host = [](const std::string& pattern) { return pattern.starts_with('/'); };
  if (std::ranges::any_of(app.route_patterns, fits_every_host)) check_forms_beside_url(checks, path, app);
  const bool others_name_hosts =
      std::ranges::any_of(checks.gateway.apps, [&](const gateway::AppConfig& other) {
        return &other != &app && is_forward_auth(other) &&
               !std::ranges::all_of(other.route_patterns, fits_every_host);
      });
  if (others_name_hosts && std::ranges::any_of(app.route_patterns, fits_every_host)) {
    checks.reader.warn_at(
        path + ".routePatterns",
        "a pattern fits every host, and other forwardAuth apps name theirs: unless the proxy sets "
        "X-Original-URL or X-Forwarded-Host, a client can choose among them. Name the host");
  }
}

}  // namespace kith::modes::forward_auth
