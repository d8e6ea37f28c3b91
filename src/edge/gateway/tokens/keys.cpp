#include "gateway/tokens/keys.h"

#include <algorithm>

#include "base/text.h"
#include "gateway/tokens/own_tokens.h"
#include "gateway/user_apps.h"

namespace kith::gateway {

config::Key<AppConfig> access_tokens_key() {
  using Tokens = AccessTokensConfig;
  config::Keys<Tokens> keys = {
      config::key("enabled", &Tokens::enabled, config::flag(), "False switches the tokens off."),
      config::key(
          "audiences", &Tokens::audiences,
          config::list(config::text("an audience", 255), "a list of audiences", true),
          "A token must be for one of these. By default, the origin of each host that the app names."),
      config::key(
          "clients", &Tokens::clients,
          config::list(config::text("a client ID", 255), "a list of client IDs", true),
          "The clients whose own tokens count, without a user. Policies see the subject `client:ID`.")};
  return config::optional_key(
      "accessTokens", &AppConfig::access_tokens,
      config::object_or_value(std::move(keys), &Tokens::enabled, config::flag()),
      "Accepts the access tokens of Kith's OpenID provider in place of a session: `true`, or a map.");
}

void check_access_tokens(const Checks& checks, const std::string& path, const AppConfig& app) {
  const std::string here = path + ".accessTokens";
  if (!app.access_tokens || !app.access_tokens->enabled || checks.reader.failed(here)) return;
  const GatewayConfig& gateway = checks.gateway;
  if (own_token_audiences(app, gateway.url).empty())
    checks.reader.error_at(here, "the app names no host, so it has no origin: list its audiences");
  if (!gateway.blocks.contains("oidcProvider"))
    return checks.reader.warn_at(here, "there is no oidcProvider, so nobody can get such a token");
  for (const std::string& wanted : app.access_tokens->clients) {
    const auto has_this_id = [&wanted](const AppConfig& other) {
      const auto* client = find_mode<OAuthClient>(other);
      return client != nullptr && client->configured_id() == wanted;
    };
    if (std::ranges::none_of(gateway.apps, has_this_id))
      checks.reader.warn_at(here + ".clients",
                            "no app of the type oidc has the client ID \"" + printable(wanted, 80) + "\"");
  }
}

}  // namespace kith::gateway
