#include "modes/mcp/accounts/discovery.h"

#include <algorithm>

#include "base/text.h"
#include "gateway/tls_profile.h"
#include "http/challenge.h"
#include "identity/jose/strict_json.h"
#include "identity/oidc/metadata.h"
#include "modes/mcp/access/server_headers.h"
#include "modes/mcp/access/tokens.h"

namespace kith::modes::mcp {
namespace {

using http::challenge_parameter;

constexpr Duration kChallengeTimeout = 5s;
constexpr size_t kMaxChallengeBody = 64 << 10;
constexpr size_t kMaxDemandBytes = 1500;  // its scopes travel in a link and in a cookie

Error bad_discovery(std::string what) { return {Code::protocol, std::move(what), Side::upstream}; }

std::string no_last_slash(std::string_view text) {
  return std::string(text.substr(0, text.find_last_not_of('/') + 1));
}

Strings texts_in(const json::object& document, std::string_view name) {
  return identity::jose::optional_texts(document, name).value_or(Strings());
}

// A server on the internet must not send Kith's requests into the network.
Result<http::Url> named_url(std::string_view text, const http::Url& named_by) {
  using identity::oidc::reach_of;
  Result<http::Url> url = identity::oidc::parse_provider_url(text);
  if (!url)
    return bad_discovery(named_by.origin() + " names '" + printable(text) + "', which is no https URL");
  if (reach_of(url->host) > reach_of(named_by.host))
    return bad_discovery(named_by.origin() + " names the inside host " + url->host +
                         ": set outbound.oauth.issuer if that is right");
  return url;
}

// What the server says to a request without a token. "" when it says nothing.
runtime::Task<std::string> fetch_challenge(const gateway::Services& node, const App& app) {
  std::string challenge;
  const auto tls = gateway::tls_profile(node.tls.get(), app.settings.tls);
  if (app.is_bridge || !tls) co_return challenge;
  http::ClientRequest request;
  request.url = app.url;
  request.tls = *tls;
  request.use_proxy = app.settings.uses_proxy.value_or(true);
  request.head_timeout = request.total_timeout = kChallengeTimeout;
  request.head.method = "POST";
  request.head.headers.add("Accept", "application/json, text/event-stream");
  request.head.headers.add("Content-Type", "application/json");
  request.head.headers.add("User-Agent", "kith");
  add_server_headers(request.head.headers, app.settings.outbound, json::object());
  std::string ping = R"({"jsonrpc":"2.0","id":1,"method":"ping"})";
  auto fetching = node.client.fetch(std::move(request), std::move(ping), kMaxChallengeBody);
  const Result<http::Client::Whole> response = co_await std::move(fetching);
  if (!response) co_return challenge;
  co_return http::challenge_of(response->head.headers);
}

// The first of the URLs that has a JSON object; not_found when none has.
runtime::Task<Result<json::object>> fetch_first(const gateway::Services& node, const App& app,
                                                const Strings& urls) {
  for (const std::string& url : urls) {
    identity::Call call;
    call.max_bytes = identity::oidc::kMaxMetadataBytes;
    auto calling = call_authorization_server(node, app, url, std::move(call));
    KITH_CO_TRY(const identity::Answer answer, co_await std::move(calling));
    if (answer.status >= 500 || answer.status == 429)
      co_return bad_discovery(url + " responded with status " + std::to_string(answer.status));
    Result<json::object> document = identity::jose::parse_strict_object(answer.body, JsonLimits());
    if (answer.status == 200 && document) co_return document;
  }
  co_return Error(Code::not_found, "there is no metadata at " + urls.front(), Side::upstream);
}

// Empty for a server of 2025-03-26, which has none and is its own authorization server.
runtime::Task<Result<json::object>> fetch_resource_metadata(const gateway::Services& node, const App& app,
                                                            std::string named) {
  const std::string root = app.url.origin() + "/.well-known/oauth-protected-resource";
  Strings urls;
  if (!named.empty() && !named.starts_with(app.url.origin() + "/"))
    KITH_CO_TRY_VOID(named_url(named, app.url));
  if (!named.empty()) urls.push_back(named);
  if (app.url.target.path != "/") urls.push_back(root + no_last_slash(app.url.target.path));
  urls.push_back(root);
  Result<json::object> document = co_await fetch_first(node, app, urls);
  if (!document && document.error().code() == Code::not_found) co_return json::object();
  co_return document;
}

// RFC 9728 section 3.3. Otherwise a server could have users fetch tokens for another one.
Result<std::string> choose_resource(const App& app, const json::object& metadata) {
  const std::string& configured = app.settings.outbound.oauth.resource;
  if (!configured.empty()) return configured;
  if (metadata.empty()) return app.url.origin() + no_last_slash(app.url.target.path);
  std::string named(find_string(metadata, "resource"));
  const Result<http::Url> url = http::parse_url(named);
  if (url && url->origin() == app.url.origin() &&
      (app.url.target.path + "/").starts_with(no_last_slash(url->target.path) + "/"))
    return named;
  return bad_discovery("its metadata is of the resource '" + printable(named) +
                       "': set outbound.oauth.resource if that is right");
}

Strings metadata_urls(const http::Url& issuer) {
  const std::string origin = issuer.origin(), path = no_last_slash(issuer.target.path);
  Strings urls = {origin + "/.well-known/oauth-authorization-server" + path,
                  origin + "/.well-known/openid-configuration" + path};
  if (!path.empty()) urls.push_back(origin + path + "/.well-known/openid-configuration");
  return urls;
}

bool is_below(std::string_view url, std::string_view issuer) {
  return no_last_slash(url).starts_with(no_last_slash(issuer) + "/");
}

// RFC 8414 section 3.3. Atlassian has a document below its issuer for each tenant, which is taken if the
// operator has named the issuer or the tenant.
bool is_expected_issuer(const OAuthConfig& config, const http::Url& location, std::string_view named) {
  if (no_last_slash(named) == no_last_slash(location.text())) return true;
  return !config.issuer.empty() && named.starts_with(location.origin()) && is_below(location.text(), named);
}

// What a server of 2025-03-26 without any metadata has.
json::object default_metadata(const std::string& origin) {
  json::object document;
  document["issuer"] = origin;
  document["authorization_endpoint"] = origin + "/authorize";
  document["token_endpoint"] = origin + "/token";
  document["registration_endpoint"] = origin + "/register";
  document["code_challenge_methods_supported"].emplace_array().emplace_back("S256");
  return document;
}

// The server's own choice is tried first where it lies below the configured issuer.
runtime::Task<Result<json::object>> fetch_server_metadata(const gateway::Services& node, const App& app,
                                                          const http::Url& issuer, const Strings& named) {
  const Result<http::Url> tenant = http::parse_url(named.empty() ? "" : named.front());
  if (tenant && is_below(tenant->text(), issuer.text())) {
    const Strings urls = metadata_urls(*tenant);
    Result<json::object> document = co_await fetch_first(node, app, urls);
    if (document && no_last_slash(find_string(*document, "issuer")) == no_last_slash(issuer.text()))
      co_return document;
  }
  const Strings urls = metadata_urls(issuer);
  Result<json::object> document = co_await fetch_first(node, app, urls);
  const bool is_its_own = named.empty() && app.settings.outbound.oauth.issuer.empty() && !app.is_bridge;
  if (!document && document.error().code() == Code::not_found && is_its_own)
    co_return default_metadata(issuer.origin());
  co_return document;
}

Result<void> read_server_metadata(const OutboundConfig& outbound, const json::object& document,
                                  const http::Url& issuer, ServerAuthorization& found) {
  found.issuer = find_string(document, "issuer");
  if (!is_expected_issuer(outbound.oauth, issuer, found.issuer))
    return bad_discovery("the metadata of " + issuer.text() + " is of the issuer '" +
                         printable(found.issuer) + "': set outbound.oauth.issuer to that if it is right");
  const bool has_browser = !outbound.is_without_consent();
  if (has_browser && std::ranges::count(texts_in(document, "code_challenge_methods_supported"), "S256") == 0)
    return bad_discovery(
        found.issuer +
        " does not say that it supports PKCE: set outbound.oauth.authorizationURL and tokenURL if it does");
  found.authorization_url = find_string(document, "authorization_endpoint");
  found.token_url = find_string(document, "token_endpoint");
  found.registration_url = find_string(document, "registration_endpoint");
  if (has_browser) KITH_TRY_VOID(named_url(found.authorization_url, issuer));
  KITH_TRY_VOID(named_url(found.token_url, issuer));
  if (!found.registration_url.empty()) KITH_TRY_VOID(named_url(found.registration_url, issuer));
  if (const std::string_view url = find_string(document, "revocation_endpoint"); named_url(url, issuer))
    found.revocation_url = url;
  found.sends_issuer = find_bool(document, "authorization_response_iss_parameter_supported").value_or(false);
  found.takes_client_documents = find_bool(document, "client_id_metadata_document_supported").value_or(false);
  found.auth_methods = texts_in(document, "token_endpoint_auth_methods_supported");
  return {};
}

std::string joined_scopes(const Strings& scopes) {
  std::string text;
  add_scopes(text, scopes);
  return text;
}

}  // namespace

void add_scopes(std::string& scope, const Strings& more) {
  for (const std::string& one : more)
    if (std::ranges::count(split(scope, ' '), one) == 0) scope.append(scope.empty() ? "" : " ").append(one);
}

Strings demanded_scopes(const App& app, const http::Headers& headers) {
  Strings scopes;
  for (const http::Header& header : headers) {
    if (!header.is("WWW-Authenticate") || challenge_parameter(header.value, "error") != "insufficient_scope")
      continue;
    const std::string demand = challenge_parameter(header.value, "scope");
    if (demand.size() > kMaxDemandBytes || printable(demand, kMaxDemandBytes) != demand) break;
    for (const std::string_view one : split(demand, ' '))
      if (!one.empty()) scopes.emplace_back(one);
    break;
  }
  const OAuthConfig& config = app.settings.outbound.oauth;
  const auto is_allowed = [&config](const std::string& one) {
    return matches_any(config.further_scopes, one) || std::ranges::count(config.scopes, one) > 0;
  };
  return std::ranges::all_of(scopes, is_allowed) ? scopes : Strings();
}

runtime::Task<Result<identity::Answer>> call_authorization_server(const gateway::Services& node,
                                                                  const App& app, std::string url,
                                                                  identity::Call call, Duration timeout) {
  KITH_CO_TRY(call.url, http::parse_url(url));
  const bool is_server = call.url.origin() == app.url.origin() && !app.settings.tls.empty();
  KITH_CO_TRY(call.tls, gateway::tls_profile(node.tls.get(),
                                             is_server ? app.settings.tls : app.settings.outbound.oauth.tls));
  auto exchanging = identity::exchange(node.ports.loop, node.client, std::move(call), timeout);
  co_return co_await std::move(exchanging);
}

runtime::Task<Result<ServerAuthorization>> discover_authorization(const gateway::Services& node,
                                                                  const App& app) {
  const OAuthConfig& config = app.settings.outbound.oauth;
  ServerAuthorization found;
  found.scope = joined_scopes(config.scopes);
  if (!config.token_url.empty()) {
    found.issuer = config.issuer;
    found.authorization_url = config.authorization_url;
    found.token_url = config.token_url;
    found.resource = config.resource;
    co_return found;
  }
  const std::string challenge = co_await fetch_challenge(node, app);
  auto fetching = fetch_resource_metadata(node, app, challenge_parameter(challenge, "resource_metadata"));
  KITH_CO_TRY(const json::object resource, co_await std::move(fetching));
  KITH_CO_TRY(found.resource, choose_resource(app, resource));
  const Strings issuers = texts_in(resource, "authorization_servers");
  Result<http::Url> issuer = http::parse_url(config.issuer);
  if (config.issuer.empty())
    issuer = named_url(issuers.empty() ? app.url.origin() : issuers.front(), app.url);
  if (!issuer) co_return issuer.error();
  KITH_CO_TRY(const json::object document, co_await fetch_server_metadata(node, app, *issuer, issuers));
  KITH_CO_TRY_VOID(read_server_metadata(app.settings.outbound, document, *issuer, found));
  if (!found.scope.empty()) co_return found;
  found.scope = challenge_parameter(challenge, "scope");
  if (found.scope.empty()) found.scope = joined_scopes(texts_in(resource, "scopes_supported"));
  if (app.settings.outbound.is_without_consent()) co_return found;
  // No resource lists it. Alone it would take the place of the default scopes.
  if (!found.scope.empty() && found.scope.find("offline_access") == std::string::npos &&
      std::ranges::count(texts_in(document, "scopes_supported"), "offline_access") > 0)
    found.scope += " offline_access";
  co_return found;
}

}  // namespace kith::modes::mcp
