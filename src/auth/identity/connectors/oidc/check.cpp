// Checks between the keys of an OpenID Connect connector.

#include "base/text.h"
#include "config/checks.h"
#include "config/level_rules.h"
#include "http/keys.h"
#include "identity/connector_type.h"
#include "identity/connectors/oidc/entra.h"
#include "identity/connectors/oidc/provider.h"
#include "identity/connectors/oidc/workload.h"

namespace kith::identity {
namespace {

Error misconfigured(std::string message) { return {Code::invalid, std::move(message), Side::config}; }

// The provider's URLs, by key.
std::vector<std::pair<std::string, std::string>> provider_urls(const OidcConnectorConfig& config) {
  const oidc::Endpoints& endpoints = config.endpoints;
  std::vector<std::pair<std::string, std::string>> urls = {
      {config.well_known_url.empty() ? "issuer" : "oidcWellKnownURL", oidc::discovery_url(config)},
      {"endpoints.authorization", endpoints.authorization},
      {"endpoints.token", endpoints.token},
      {"endpoints.jwks", endpoints.jwks},
      {"endpoints.userinfo", endpoints.userinfo},
      {"graphURL", config.graph_url},
      {"logoutURL", endpoints.end_session}};
  std::erase_if(urls, [](const auto& url) { return url.second.empty(); });
  return urls;
}

Result<void> check_own_urls(const std::vector<std::string>& urls, std::string_view key) {
  for (const std::string& text : urls) {
    if (!http::parse_url(text))
      return misconfigured(std::string(key) + ": '" + printable(text) + "' is not an absolute http(s) URL");
  }
  return {};
}

Result<void> check_provider(const OidcConnectorConfig& config) {
  const std::string discovery = oidc::discovery_url(config);
  if (discovery.empty()) return misconfigured("oidcWellKnownURL is missing");
  for (const auto& [key, text] : provider_urls(config)) {
    const Result<http::Url> url = oidc::parse_provider_url(text, config.allow_plain_http);
    if (!url) return misconfigured(key + ": " + url.error().message());
  }
  const Result<http::Url> url = oidc::parse_well_known_url(discovery, oidc::metadata_rules(config));
  if (!url) return misconfigured("oidcWellKnownURL: " + url.error().message());
  if (config.tenants.empty() && config.issuer.find(oidc::kTenantPlaceholder) != std::string::npos)
    return misconfigured("issuer: {tenantid} needs the list `tenants`");
  for (const std::string& issuer : config.bearer_tokens.issuers) {
    if (config.tenants.empty() && issuer.find(oidc::kTenantPlaceholder) != std::string::npos)
      return misconfigured("bearerTokens.issuers: {tenantid} needs the list `tenants`");
  }
  return {};
}

Result<void> check_credentials(const OidcConnectorConfig& config) {
  using oidc::ClientAuth;
  const bool is_client = config.has_logins() || config.api_token.empty() || config.bearer_tokens.enabled;
  if (is_client && config.client_id.empty()) return misconfigured("oauthClientID is missing");
  const ClientAuth method = config.client_auth;
  if ((method == ClientAuth::client_secret_basic || method == ClientAuth::client_secret_post) &&
      config.client_secret.empty())
    return misconfigured("tokenEndpointAuthMethod needs oauthClientSecret");
  if (config.client_assertion.private_key.empty()) {
    if (method != ClientAuth::private_key_jwt && config.client_assertion.certificate.empty()) return {};
    return misconfigured(
        "private_key_jwt needs clientAssertion.privateKey or clientAssertion.privateKeyFile");
  }
  const Result<oidc::ClientAssertion> assertion = oidc::ClientAssertion::make(config.client_assertion);
  if (!assertion) return misconfigured("clientAssertion: " + assertion.error().message());
  return {};
}

Result<void> check_directory(const OidcConnectorConfig& config) {
  const oidc::Habits& habits = oidc::habits_of(config);
  if (!config.api_token.empty() && habits.type != "okta")
    return misconfigured("apiToken needs the type okta");
  if (config.imported_groups && config.api_token.empty())
    return misconfigured("importedGroups needs apiToken");
  if (config.graph_url.empty()) {
    if (config.always_asks_graph || config.wants_group_names)
      return misconfigured("graphGroups needs graphURL");
    return {};
  }
  if (!habits.is_entra) return misconfigured("graphURL needs the type azure");
  if (config.client_secret.empty() && config.client_assertion.private_key.empty())
    return misconfigured("graphURL needs oauthClientSecret or clientAssertion");
  const std::string discovery = oidc::discovery_url(config);
  if (discovery.find("/common/") != std::string::npos ||
      discovery.find("/organizations/") != std::string::npos)
    return misconfigured("graphURL needs the discovery document of one tenant");
  return {};
}

void warn_of_surprises(const OidcConnectorConfig& config, config::Reader& reader, const std::string& path) {
  for (const auto& [key, text] : provider_urls(config)) {
    const Result<http::Url> url = http::parse_url(text);
    if (!url) continue;
    if (!config.allow_plain_http && url->scheme == "http" &&
        oidc::reach_of(url->host) == oidc::Reach::inside) {
      reader.warn_at(
          (path + ".").append(key),
          "the provider is reached without TLS, so whoever is in that network can log in as anybody: "
          "use https, or set allowPlainHTTP: true if you trust the network");
    }
    const std::string& at = url->target.path;
    const bool is_shared = at.starts_with("/common/") || at.starts_with("/organizations/");
    if (key == "oidcWellKnownURL" && is_shared && oidc::habits_of(config).is_entra &&
        config.tenants.empty() && config.issuer.empty())
      reader.warn_at((path + ".").append(key),
                     "this endpoint serves all tenants: nobody can log in without `tenants`");
  }
  if (config.type == "google" && config.has_logins() && config.client_secret.empty() &&
      !reader.failed(path + ".oauthClientSecret"))
    reader.warn_at(path, "without oauthClientSecret Google refuses every login");
  if (oidc::habits_of(config).is_entra && oidc::is_guid(config.client_secret.reveal_text()))
    reader.slip_at(path + ".oauthClientSecret",
                   "this looks like the Secret ID, with which Entra ID refuses every login: use the secret's "
                   "Value, which Certificates & secrets shows only when the secret is new");
  if (config.type == "cognito" && config.logout_redirect_urls.empty() && !config.disable_provider_logout &&
      !config.logout_params.contains("logout_uri"))
    reader.warn_at(path, "without oauthLogoutRedirect.urls a logout leaves the user logged in at Cognito");
}

}  // namespace

void OidcConnectorConfig::check_keys(const ConnectorChecks& checks, const std::string& path) const {
  config::Reader& reader = checks.reader;
  http::check_tls_reference(reader, checks.profiles, path + ".tls", tls);
  if (only_verifies) return;
  config::check_twice(reader, path + ".oauthLoginRedirect", path + ".oauthRedirectURL");
  config::check_twice(reader, path + ".oauthLogoutRedirect", path + ".oidcLogoutCallbackURL");
  config::check_twice(reader, path + ".oauthLogoutRedirect", path + ".logoutCallbackURL");
  for (const char* key : {".clientAssertion.privateKey", ".clientAssertion.certificate"}) {
    if (reader.has(path + key) && reader.has(path + key + "File"))
      reader.error_at(path + key + "File", "give the file or its content, not both");
  }
  if (oidc::discovery_url(*this).empty() && !reader.has(path + ".oidcWellKnownURL") &&
      !reader.has(path + ".issuer"))
    reader.error_at(path + ".oidcWellKnownURL",
                    std::string("expected the URL of the provider's discovery document, found nothing") +
                        (type == "okta" ? ": set domain, as in domain: example.okta.com" : ""));
  // The callback follows from url as soon as the connector has its client ID.
  const bool has_own_callback = reader.has(path + ".oauthLoginRedirect");
  if (has_logins() && login_redirect_urls.empty() && !reader.failed(path + ".oauthLoginRedirect") &&
      !reader.has(path + ".oauthRedirectURL") &&
      (has_own_callback || !reader.has("url") || reader.has(path + ".oauthClientID"))) {
    reader.error_at(
        path + ".oauthLoginRedirect.urls",
        std::string("expected at least one URL, found none") +
            (has_own_callback ? "" : ": set the top-level key url, as in url: https://login.example.com"));
  }
  warn_of_surprises(*this, reader, path);
  if (reader.has("oidcProvider") && !reader.has(path + ".assumeFreshLogin"))
    reader.note_change(config::change_by("max_age_needs_auth_time", path + ".assumeFreshLogin"));
}

// Scopes that are given are believed, since many providers send groups without being asked.
std::string OidcConnectorConfig::why_no_groups(const ConnectorChecks& checks, const std::string& path,
                                               bool is_needed) const {
  const std::string_view provider = oidc::habits_of(*this).type;
  if (only_verifies) return "";
  if (provider == "google") return is_needed ? "Google sends none" : "";
  if (provider == "cognito") return is_needed ? "Cognito names them cognito:groups" : "";
  const bool needs_scope = provider == "oidc" || provider == "okta";
  if (!needs_scope || has_attributes() || checks.reader.has(path + ".scopes")) return "";
  return "it does not ask for them. Set its `scopes` to \"openid profile email groups\", or to the first "
         "three "
         "if the provider sends groups anyway";
}

// Google has no logout, and Cognito has a warning of its own.
std::string OidcConnectorConfig::why_no_logout() const {
  const std::string_view provider = oidc::habits_of(*this).type;
  if (!has_logins() || disable_provider_logout || !logout_redirect_urls.empty() || !logout_params.empty() ||
      provider == "google" || provider == "cognito")
    return "";
  return "a logout leaves the browser at this provider: set oauthLogoutRedirect.urls, or "
         "disableProviderLogout";
}

Result<void> OidcConnectorConfig::check() const {
  if (only_verifies) return oidc::check_workload(*this);
  KITH_TRY_VOID(check_provider(*this));
  KITH_TRY_VOID(check_credentials(*this));
  KITH_TRY_VOID(check_directory(*this));
  if (has_logins() && login_redirect_urls.empty()) return misconfigured("oauthLoginRedirect.urls is empty");
  KITH_TRY_VOID(check_own_urls(login_redirect_urls, "oauthLoginRedirect.urls"));
  KITH_TRY_VOID(check_own_urls(logout_redirect_urls, "oauthLogoutRedirect.urls"));
  const Result<jose::AlgorithmSet> algorithms = jose::AlgorithmSet::named(signing_algorithms);
  if (!algorithms) return misconfigured("idTokenSigningAlgs: " + algorithms.error().message());
  return {};
}

}  // namespace kith::identity
