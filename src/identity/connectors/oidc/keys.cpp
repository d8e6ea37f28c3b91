// The keys and checks of OpenID Connect connectors.

#include <algorithm>

#include "base/text.h"
#include "config/checks.h"
#include "http/keys.h"
#include "identity/connector_type.h"
#include "identity/connectors/oidc/config.h"

namespace kith::identity {

using namespace config;

namespace {

Codec<std::string> scopes() {
  return leaf<std::string>(
      {Shape::Kind::text, "scopes with blanks between them, openid among them"},
      [](const std::string& value) -> Result<std::string> {
        auto words = split(value, ' ');
        if (value.size() > 1000 || std::find(words.begin(), words.end(), "openid") == words.end()) {
          return plain_mismatch();
        }
        bool good = std::all_of(value.begin(), value.end(), [](char c) {  // RFC 6749 section 3.3
          return c >= 0x20 && c <= 0x7e && c != '"' && c != '\\';
        });
        if (!good) return plain_mismatch();
        return value;
      },
      [](const std::string& value) { return json::value(value); });
}

// Asymmetric ones only (RFC 7518 section 3.1, RFC 8037): never "none", never a shared secret.
Codec<std::string> signing_algorithm() {
  std::vector<std::pair<std::string, std::string>> words;
  for (const char* one :
       {"RS256", "RS384", "RS512", "PS256", "PS384", "PS512", "ES256", "ES384", "ES512", "EdDSA"}) {
    words.emplace_back(one, one);
  }
  return choice<std::string>(words);
}

// The parameters that carry the protocol's protection are ours alone.
Key<OidcConnectorConfig> extra_params_key() {
  static constexpr std::string_view kOurs[] = {
      "response_type", "client_id",     "redirect_uri",   "scope",
      "state",         "nonce",         "code_challenge", "code_challenge_method",
      "client_secret", "response_mode", "request",        "request_uri"};
  auto codec = map_of(text("a text", 1000), "a map of parameters");
  auto base = key("oauthExtraParams", &OidcConnectorConfig::extra_params, codec,
                  "Extra parameters for the authorization request.");
  auto read = base.read;
  base.read = [read](config::Reader& reader, const Node& node, OidcConnectorConfig& out) {
    read(reader, node, out);
    for (const Entry& entry : node.entries) {
      if (std::find(std::begin(kOurs), std::end(kOurs), entry.key) == std::end(kOurs)) continue;
      Problem problem;
      problem.place = entry.place;
      problem.found = entry.key;
      problem.message = "the parameter \"" + entry.key + "\" is set by kith itself";
      reader.report(std::move(problem));
    }
  };
  return base;
}

// The old forms hold one URL where the new ones hold a list.
Key<OidcConnectorConfig> old_url_key(std::string name, std::vector<std::string> OidcConnectorConfig::*member,
                                     std::string doc) {
  auto codec = http::url();
  Key<OidcConnectorConfig> out{
      Property{std::move(name), std::move(doc), codec.shape},
      [member, codec](config::Reader& reader, const Node& node, OidcConnectorConfig& value) {
        std::string one;
        codec.read(reader, node, one);
        if (!one.empty()) value.*member = {one};
      },
      [](const OidcConnectorConfig&) { return std::nullopt; }};
  return std::move(out).old_spelling();
}

Keys<OidcConnectorConfig> oidc_keys() {
  return connector_keys<OidcConnectorConfig>("oidc", "An OpenID Connect provider.") +
         Keys<OidcConnectorConfig>{
             key("oidcWellKnownURL", &OidcConnectorConfig::well_known_url, http::url(),
                 "The URL of the provider's discovery document.")
                 .required(),
             key("oauthClientID", &OidcConnectorConfig::client_id, text("a client id", 500),
                 "The client id that is registered at the provider.")
                 .required(),
             key("oauthClientSecret", &OidcConnectorConfig::client_secret, secret("a client secret"),
                 "The client secret, preferably as a secret reference. Without it Kith is a public client."),
             group<OidcConnectorConfig>(
                 "oauthLoginRedirect", "The redirect URIs for login.",
                 {key(
                     "urls", &OidcConnectorConfig::login_redirect_urls, list(http::url(), "a list of URLs"),
                     "Callback URLs on this gateway, as registered at the provider. Kith uses the one on the "
                     "request's host, or else the first.")}),
             group<OidcConnectorConfig>(
                 "oauthLogoutRedirect", "The post-logout redirect URIs.",
                 {key("urls", &OidcConnectorConfig::logout_redirect_urls, list(http::url(), "a list of URLs"),
                      "URLs on this gateway, as registered at the provider.")}),
             key("scopes", &OidcConnectorConfig::scopes, scopes(), "The scopes to request."),
             key("disablePKCE", &OidcConnectorConfig::disable_pkce, flag(),
                 "Turns PKCE off, for providers that do not support it."),
             group<OidcConnectorConfig>(
                 "offlineAccess", "Refresh tokens.",
                 {key("enabled", &OidcConnectorConfig::offline_access, flag(),
                      "has no effect in this version: nothing uses refresh tokens yet")}),
             extra_params_key(),
             key("idTokenSigningAlgs", &OidcConnectorConfig::signing_algorithms,
                 list(signing_algorithm(), "a list of signature algorithms"),
                 "The accepted signature algorithms of ID tokens. The default is RS, PS and ES with 256, 384 "
                 "or "
                 "512, and EdDSA."),
             key("tls", &OidcConnectorConfig::tls, name("the name of a TLS profile"),
                 "The TLS profile for requests to the provider. Without it the system's CAs are trusted."),
             old_url_key("oauthRedirectURL", &OidcConnectorConfig::login_redirect_urls,
                         "oauthLoginRedirect.urls with one URL"),
             old_url_key("oidcLogoutCallbackURL", &OidcConnectorConfig::logout_redirect_urls,
                         "oauthLogoutRedirect.urls with one URL"),
             unsupported<OidcConnectorConfig>("healthCheck", "health checks of connectors"),
         };
}

}  // namespace

void OidcConnectorConfig::check_keys(const ConnectorChecks& checks, const std::string& path) const {
  config::Reader& reader = checks.reader;
  http::check_tls_reference(reader, checks.profiles, path + ".tls", tls);
  if (offline_access)
    reader.warn_at(path + ".offlineAccess.enabled", "has no effect: nothing uses refresh tokens yet");
  check_twice(reader, path + ".oauthLoginRedirect", path + ".oauthRedirectURL");
  check_twice(reader, path + ".oauthLogoutRedirect", path + ".oidcLogoutCallbackURL");
  if (login_redirect_urls.empty() && !reader.failed(path + ".oauthLoginRedirect") &&
      !reader.has(path + ".oauthRedirectURL")) {
    reader.error_at(path + ".oauthLoginRedirect.urls", "expected at least one URL, found none");
  }
}

namespace oidc {

std::vector<ConnectorType> connector_types() { return {connector_type("oidc", object(oidc_keys()))}; }

}  // namespace oidc
}  // namespace kith::identity
