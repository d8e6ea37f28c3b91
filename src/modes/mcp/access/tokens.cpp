#include "modes/mcp/access/tokens.h"

#include <algorithm>

#include "base/codec.h"
#include "identity/connectors/oidc/provider.h"
#include "identity/jose/strict_json.h"
#include "identity/oidc/access_token.h"

namespace kith::modes::mcp {
namespace {

namespace jose = identity::jose;
using Milliseconds = std::chrono::milliseconds;

constexpr Milliseconds kVerifiedFor = 60s;  // by then a key may have been withdrawn
constexpr Duration kMarksTimeout = 2s;

Error invalid_token(std::string why) { return {Code::unauthenticated, std::move(why), Side::client}; }

std::string_view without_slash(std::string_view text) {
  return text.ends_with('/') ? text.substr(0, text.size() - 1) : text;
}

WallTime time_claim(const json::object& claims, std::string_view name) {
  return jose::optional_date(claims, name).value_or(std::nullopt).value_or(WallTime());
}

// URL libraries add a slash to a bare origin, so clients ask for either spelling.
Strings accepted_audiences(const AuthorizationServerConfig& config) {
  Strings all = config.audiences;
  for (const std::string& audience : config.audiences) {
    const Result<http::Url> url = http::parse_url(audience);
    if (url && url->text() == url->origin() + "/") all.insert(all.end(), {url->origin(), url->text()});
  }
  return all;
}

Result<void> check_audience(const json::object& claims, const Strings& accepted) {
  const Strings named = identity::oidc::audiences_of(claims).value_or(Strings());
  if (std::ranges::find_first_of(named, accepted) != named.end()) return {};
  return invalid_token("its audience '" + printable(named.empty() ? "" : named.front()) +
                       "' is not in expectedAudiences");
}

// `scope` (RFC 9068), or `scp` as Entra ID and Okta have it; a text or a list.
Strings scopes_of(const json::object& claims) {
  const std::string_view name = claims.contains("scope") ? "scope" : "scp";
  Strings scopes = jose::optional_texts(claims, name).value_or(Strings());
  for (const std::string_view word : split(find_string(claims, name), ' '))
    if (!word.empty()) scopes.emplace_back(word);
  return scopes;
}

std::shared_ptr<Principal> make_principal(std::string_view token, json::object claims, std::string subject) {
  auto principal = std::make_shared<Principal>();
  principal->text = token;
  principal->issuer = find_string(claims, "iss");
  principal->user_id = principal->subject = std::move(subject);
  for (const char* name : {"appid", "cid", "azp", "client_id"})
    if (const std::string_view id = find_string(claims, name); !id.empty()) principal->client_id = id;
  if (const json::value* act = find(claims, "act"); act != nullptr && act->is_object())
    principal->actor = find_string(act->get_object(), "sub");
  principal->granted = scopes_of(claims);
  principal->user = hash_of({principal->issuer, principal->subject});
  principal->token_hash = hash_of({token});
  principal->claims = std::move(claims);
  return principal;
}

// An administrator names a user by subject, user name or address.
void add_revocation_scopes(Principal& principal, const std::string& connector) {
  principal.scopes.push_back(gateway::scope_of(connector));
  const std::string email = lower(find_string(principal.claims, "email"));
  for (const std::string_view name : {std::string_view(principal.subject), std::string_view(email),
                                      find_string(principal.claims, "preferred_username")})
    if (!name.empty()) principal.scopes.push_back(gateway::scope_of(connector, name));
}

Result<identity::oidc::AccessSubject> check_foreign_token(const jose::Token& token, const std::string& issuer,
                                                          const AuthorizationServerConfig& config,
                                                          WallTime now) {
  identity::oidc::AccessExpectation expected;
  expected.issuers = {issuer};
  expected.audiences = accepted_audiences(config);
  KITH_TRY_VOID(check_audience(token.claims, expected.audiences));
  expected.max_age = config.max_age;
  const auto skew = std::chrono::duration_cast<Milliseconds>(config.clock_skew);
  const WallTime begins = std::max(time_claim(token.claims, "iat"), time_claim(token.claims, "nbf"));
  if (skew > 0s && begins > now + skew) return invalid_token("it is not valid yet");
  // That check knows no skew, so it gets the moment within ours that suits the token best.
  expected.now = skew > 0s ? std::max(now - skew, begins) : now;
  return identity::oidc::check_access_token(token, expected);
}

}  // namespace

HashKey hash_of(std::initializer_list<std::string_view> parts) {
  Bytes bytes;
  Writer out(bytes);
  for (const std::string_view part : parts) out.string(part);
  return {crypto::sha256(bytes)};
}

Result<std::shared_ptr<const crypto::TlsContext>> tls_profile(const gateway::Services& node,
                                                              const std::string& name) {
  if (name.empty()) return std::shared_ptr<const crypto::TlsContext>();
  if (!node.tls || !node.tls->contains(name))
    return Error(Code::internal, "no TLS profile " + name, Side::config);
  return node.tls->at(name)->get();
}

TokenVerifier::TokenVerifier(const gateway::ModeServices& services, const ProviderConfig& config)
    : node_(services.node), loop_(node_.ports.loop), log_(node_.log.named("mcp")) {
  for (const AuthorizationServerConfig& server : config.servers) add_server(services, server);
}

void TokenVerifier::add_server(const gateway::ModeServices& services,
                               const AuthorizationServerConfig& config) {
  Server& server = *servers_.emplace_back(std::make_unique<Server>(Server{config, config.expected_issuer()}));
  for (const gateway::App& app : services.routes.apps) {
    auto* own = dynamic_cast<gateway::LocalIssuer*>(app.mode.get());
    if (own == nullptr || !own->serves_metadata_at(config.well_known_url)) continue;
    if (!local_) local_ = own->make_local_tokens(services);
    local_issuer_ = own->issuer();
    server.issuer = without_slash(local_issuer_);
    server.is_local = true;
    return;
  }
  server.connectors.emplace_back(ProviderConfig::kType);
  for (const identity::ConnectorConfig& connector : services.routes.config.connectors) {
    const auto* oidc = dynamic_cast<const identity::OidcConnectorConfig*>(connector.get());
    if (oidc == nullptr) continue;
    const AuthorizationServerConfig same{identity::oidc::discovery_url(*oidc), oidc->issuer};
    if (same.expected_issuer() == server.issuer) server.connectors.push_back(oidc->name);
  }
  const identity::CacheTimes times{.refresh = config.refresh_interval, .keep = config.refresh_interval + 24h};
  server.metadata = std::make_unique<identity::Cached<identity::oidc::Metadata>>(
      loop_, "metadata of " + server.issuer, log_, [this, &server] { return fetch_metadata(server); }, times);
  server.keys = std::make_unique<identity::Cached<jose::KeySet>>(
      loop_, "keys of " + server.issuer, log_, [this, &server] { return fetch_keys(server); }, times);
}

Task<Result<std::string>> TokenVerifier::fetch(const Server& server, http::Url url) {
  identity::Call call;
  call.url = std::move(url);
  call.max_bytes = jose::kMaxKeySetBytes;
  KITH_CO_TRY(call.tls, tls_profile(node_, server.config.tls));
  KITH_CO_TRY(identity::Answer answer, co_await identity::exchange(loop_, node_.client, std::move(call)));
  if (answer.status != 200)
    co_return Error(Code::protocol, "status " + std::to_string(answer.status), Side::upstream);
  co_return std::move(answer.body);
}

Task<Result<identity::oidc::Metadata>> TokenVerifier::fetch_metadata(const Server& server) {
  identity::oidc::MetadataRules rules;
  rules.any_issuer = true;  // it is compared below, with or without its closing slash
  rules.plain_http = server.config.allow_plain_http;
  KITH_CO_TRY(http::Url url, http::parse_url(server.config.well_known_url));
  KITH_CO_TRY(const std::string document, co_await fetch(server, std::move(url)));
  KITH_CO_TRY(identity::oidc::Metadata metadata,
              identity::oidc::parse_metadata(document, server.config.well_known_url, rules));
  if (without_slash(metadata.issuer) == server.issuer) co_return metadata;
  co_return Error(Code::invalid, "it names the issuer '" + printable(metadata.issuer) +
                                     "': if that is right, set `issuer` to it");
}

Task<Result<jose::KeySet>> TokenVerifier::fetch_keys(const Server& server) {
  KITH_CO_TRY(const auto metadata, co_await server.metadata->get());
  http::Url url = metadata->jwks_uri;
  KITH_CO_TRY(const std::string document, co_await fetch(server, std::move(url)));
  co_return jose::KeySet::parse(document);
}

Task<Strings> TokenVerifier::issuers() {
  Strings all;
  for (const std::unique_ptr<Server>& server : servers_) {
    std::string issuer = server->is_local ? local_issuer_ : server->issuer;
    if (!server->is_local) {
      const auto metadata = co_await server->metadata->get();
      if (metadata) issuer = (*metadata)->issuer;
    }
    if (std::ranges::count(all, issuer) == 0) all.push_back(std::move(issuer));
  }
  co_return all;
}

Task<Result<PrincipalPtr>> TokenVerifier::verify(std::string_view token) {
  PrincipalPtr principal = std::static_pointer_cast<const Principal>(memo_.find(token, 0, loop_.wall_now()));
  if (!principal) {
    KITH_CO_TRY(principal, co_await verify_anew(token));
    memo_.note(principal);
  }
  KITH_CO_TRY(const bool has_ended, co_await is_revoked(*principal));
  if (has_ended) co_return invalid_token("it has been revoked");
  co_return principal;
}

Task<Result<bool>> TokenVerifier::is_revoked(const Principal& principal) {
  if (principal.local && !local_) co_return true;
  if (principal.local) co_return co_await local_->is_revoked(*principal.local);
  if (principal.text.empty()) co_return false;
  if (!node_.store.is_elsewhere())
    co_return gateway::is_revoked(principal, node_.store.marked_at(principal.scopes, loop_.wall_now()));
  std::vector<store::Key> scopes = principal.scopes;
  KITH_CO_TRY(const WallTime marked,
              co_await node_.store.look_marked(loop_, std::move(scopes), loop_.now() + kMarksTimeout));
  co_return gateway::is_revoked(principal, marked);
}

// The issuer that a token claims only chooses the keys, so a server that is down delays no other's tokens.
TokenVerifier::Made TokenVerifier::verify_anew(std::string_view token) {
  const Result<json::object> claimed = jose::unverified_claims(token);
  const std::string_view issuer = without_slash(claimed ? find_string(*claimed, "iss") : local_issuer_);
  Result<std::shared_ptr<Principal>> made =
      invalid_token(claimed ? "its issuer '" + printable(issuer) + "' is not listed" : "it is not a JWT");
  for (const std::unique_ptr<Server>& server : servers_) {
    if (server->issuer != issuer) continue;
    Made making = server->is_local ? verify_local(*server, token) : verify_foreign(*server, token);
    made = co_await std::move(making);
    if (made) break;
  }
  co_return made;
}

TokenVerifier::Made TokenVerifier::verify_local(const Server& server, std::string_view token) {
  std::string text(token);
  KITH_CO_TRY(std::optional<gateway::IssuedToken> issued, co_await local_->verify(std::move(text)));
  if (!issued) co_return invalid_token("it is invalid, expired or revoked");
  if (issued->claims.contains("cnf")) co_return invalid_token("it is bound to a key, and so no bearer token");
  KITH_CO_TRY_VOID(check_audience(issued->claims, accepted_audiences(server.config)));
  json::object claims = issued->claims;
  claims.insert(issued->user_claims.begin(), issued->user_claims.end());
  issued->user_claims.clear();
  std::shared_ptr<Principal> principal =
      make_principal(token, std::move(claims), std::string(find_string(issued->claims, "sub")));
  if (!issued->user_id.empty()) principal->user_id = issued->user_id;
  principal->verify_again = std::min(time_claim(issued->claims, "exp"), loop_.wall_now() + kVerifiedFor);
  principal->local = std::move(issued);
  co_return principal;
}

TokenVerifier::Made TokenVerifier::verify_foreign(const Server& server, std::string_view token) {
  KITH_CO_TRY(const auto metadata, co_await server.metadata->get());
  KITH_CO_TRY(auto keys, co_await server.keys->get());
  Result<jose::Token> verified = jose::verify_token(token, *keys, jose::AlgorithmSet::all());
  if (!verified && verified.error().code() == Code::not_found) {
    const auto newer = co_await server.keys->renewed(std::move(keys));
    verified = jose::verify_token(token, *newer, jose::AlgorithmSet::all());
  }
  if (!verified) co_return invalid_token(verified.error().message());
  const WallTime now = loop_.wall_now();
  KITH_CO_TRY(identity::oidc::AccessSubject found,
              check_foreign_token(*verified, metadata->issuer, server.config, now));
  std::shared_ptr<Principal> principal =
      make_principal(token, std::move(verified->claims), std::move(found.subject.subject));
  // An issuer whose clock is ahead must not lift a token that we have seen over a later revocation.
  principal->issued = std::min(found.issued, now);
  principal->verify_again = std::min(found.expires, now + kVerifiedFor);
  for (const std::string& connector : server.connectors) add_revocation_scopes(*principal, connector);
  co_return principal;
}

}  // namespace kith::modes::mcp
