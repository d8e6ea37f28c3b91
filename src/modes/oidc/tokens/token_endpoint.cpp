#include "modes/oidc/tokens/token_endpoint.h"

#include <boost/json/serialize.hpp>
#include "gateway/attributes/attributes.h"
#include "gateway/config.h"
#include "gateway/history/notes.h"
#include "gateway/recheck/user_checks.h"

#include "identity/connectors/oidc/config.h"
#include "modes/oidc/grants/user_claims.h"

namespace kith::modes::oidc {
namespace {

constexpr Duration kOwnGrantUse = 10min;  // how long one serves new tokens

// A token is for the resources that the request names, of those that were authorized (RFC 8707 section 2.2).
// Where none were, the client may name any of its own, or of those that a consent page has named.
Result<AccessTokenTerms> terms_for(const TokenRequest& request, const Authorization& authorization,
                                   Strings scopes) {
  const Strings& allowed = request.client.config.allowed_audiences;
  Strings authorized = authorization.audiences;
  std::erase_if(authorized, [&](const std::string& audience) { return !contains(allowed, audience); });
  KITH_TRY(Strings audiences,
           requested_audiences(request.params, authorization.audiences.empty() ? allowed : authorized));
  if (authorization.audiences.empty()) {
    // Of a registered client there is such a grant only from before it had any audience, or of release 0.2.0.
    if (request.client.terms != nullptr && !audiences.empty())
      return invalid_grant("The user has not allowed this resource.");
    if (request.client.terms == nullptr) authorized = request.client.config.default_audiences;
  }
  if (contains(authorization.audiences, kUnchosenAudiences)) authorized.clear();
  return AccessTokenTerms{.scopes = std::move(scopes),
                          .audiences = audiences.empty() ? std::move(authorized) : std::move(audiences),
                          .dpop_thumbprint = request.dpop.thumbprint};
}

Task<Result<json::object>> make_tokens(Services& services, const TokenRequest& request,
                                       const StoredGrant& stored, const AccessTokenTerms& terms,
                                       const RefreshToken* refresh, std::string_view nonce) {
  const Issuance issuance{request.context, request.client, name_of(request.type)};
  KITH_CO_TRY(json::object response, co_await issue_access_token(services, issuance, stored, terms));
  const std::optional<User>& user = stored.grant.authorization.user;
  if (user && contains(terms.scopes, "openid")) {
    IdTokenTerms id_terms;
    id_terms.nonce = nonce;
    id_terms.access_token = find_string(response, "access_token");
    KITH_CO_TRY(const std::string id_token,
                co_await issue_id_token(services, issuance, *user, terms.scopes, id_terms));
    response["id_token"] = id_token;
  }
  if (refresh != nullptr) response["refresh_token"] = refresh->text(services.position_keys.get());
  co_return response;
}

std::string hand_out(Services& services, const TokenRequest& request, const StoredGrant& stored,
                     const json::object& response) {
  services.count_tokens(request.client, name_of(request.type));
  services.audit(request.context, "tokens issued", stored.grant.authorization, name_of(request.type));
  if (gateway::History* history = request.context.history) {
    history->note_use(request.client.configured().name);
    const std::optional<User>& user = stored.grant.authorization.user;
    if (user && request.type == GrantType::password) {
      gateway::HistoryEntry entry =
          gateway::success_of(request.context, gateway::kSignIn, user->connector, user->connector_subject);
      entry.cause = "The client has signed the user in with their password.";
      entry.counts_repeats = true;
      history->record(std::move(entry));
    }
    if (user && request.type != GrantType::authorization_code && request.type != GrantType::device_code)
      services.first_uses.note_tokens(request.context, request.client.configured().name, user->connector,
                                      user->connector_subject);
  }
  return json::serialize(response);
}

Task<Result<std::string>> token_response(Services& services, const TokenRequest& request,
                                         const StoredGrant& stored, const AccessTokenTerms& terms,
                                         const RefreshToken* refresh, std::string_view nonce) {
  KITH_CO_TRY(const json::object response,
              co_await make_tokens(services, request, stored, terms, refresh, nonce));
  co_return hand_out(services, request, stored, response);
}

// Until when the client may refresh; nullopt when it gets no refresh token.
std::optional<WallTime> refresh_until(const Client& client, const Approval& approval, WallTime now) {
  if (!client.config.allows(GrantType::refresh_token)) return std::nullopt;
  const WallTime until = later_by(now, client.config.refresh_token_lifetime);
  return contains(approval.authorization.scopes, "offline_access")
             ? until
             : std::min(until, approval.session_expires);
}

// What the configuration has taken from the client since the login is not renewed.
Result<Strings> renewable_scopes(const Client& client, const Authorization& authorization) {
  if (!authorization.user || !client.config.accepts_connector(authorization.user->connector))
    return invalid_grant("The client no longer accepts the connector of this user.");
  if (!client.config.allow_offline_access && contains(authorization.scopes, "offline_access"))
    return invalid_grant("The client no longer has offline access.");
  Strings scopes = authorization.scopes;
  std::erase_if(scopes, [&](const std::string& scope) {
    return !contains(kStandardScopes, scope) && client.find_custom_scope(scope) == nullptr;
  });
  return scopes;
}

// Clients send the scopes of their login again, also those that it ignored.
Result<Strings> refreshed_scopes(const Provider& provider, const TokenRequest& request,
                                 const Strings& renewable) {
  if (!request.params.has("scope")) return renewable;
  KITH_TRY(Strings scopes, provider.grant_scopes(request.client, request.params.get("scope")));
  std::erase_if(scopes, [&](const std::string& scope) {
    const ScopeConfig* custom = request.client.find_custom_scope(scope);
    const bool may_be_withheld = custom != nullptr && !custom->policy.rules.empty();
    return may_be_withheld && !contains(renewable, scope);
  });
  if (!std::ranges::all_of(scopes, [&](const std::string& scope) { return contains(renewable, scope); }))
    return oauth_error("invalid_scope", "One of these scopes was not granted to the client.");
  return scopes;
}

// Most providers send groups only when they are asked to, and the client would find nobody in any.
void warn_of_missing_groups(Services& services, const RequestContext& context,
                            const Authorization& authorization) {
  if (!authorization.user || !contains(authorization.scopes, "groups") ||
      authorization.user->claims.find("\"groups\":") != std::string::npos)
    return;
  const auto* upstream = identity::find_settings<identity::OidcConnectorConfig>(
      context.routes.config.connectors, authorization.user->connector);
  if (upstream == nullptr || contains(split_words(upstream->scopes), "groups") ||
      !services.take_quota("no groups " + upstream->name, 1))
    return;
  services.log.warn("a client asks for groups, and the connector has brought none",
                    {{"client_id", authorization.client_id},
                     {"connector", upstream->name},
                     {"hint", "add groups to the connector's scopes, or let the provider send the claim"}});
}

// Making tokens takes time, and the write must not undo a rotation that came meanwhile.
Task<Result<void>> note_rotation(Services& services, StoredGrant& stored, uint64_t generation) {
  const state::SessionKey key = GrantStore::key_of(stored.ref.id);
  KITH_CO_TRY(const auto record, co_await services.grants.look(key));
  const std::optional<Grant> latest = record ? decode_grant(record->body) : std::nullopt;
  if (latest && latest->family && latest->family->generation > stored.grant.family->generation &&
      latest->family->generation >= generation)
    co_return Result<void>();
  stored.grant.family->generation = generation;
  stored.grant.family->rotated = services.loop.wall_now();
  co_return co_await services.grants.update(stored);
}

Task<Result<std::string>> grant_refresh_token(Services& services, const TokenRequest& request) {
  if (!request.params.has("refresh_token"))
    co_return invalid_request("The parameter refresh_token is missing.");
  KITH_CO_TRY(auto presented, co_await find_refresh_token(services, request.params.get("refresh_token")));
  if (!presented || presented->stored.grant.authorization.client_id != request.client.id())
    co_return invalid_grant("The refresh token is invalid, expired or revoked.");
  StoredGrant& stored = presented->stored;
  if (const std::optional<User>& holder = stored.grant.authorization.user)
    gateway::note_person(request.context, holder->connector, holder->connector_subject);
  const TokenFamily& family = *stored.grant.family;
  if (!family.dpop_thumbprint.empty() && family.dpop_thumbprint != request.dpop.thumbprint)
    co_return invalid_grant("The refresh token is bound to another DPoP key.");
  const WallTime now = services.loop.wall_now();
  const uint64_t generation = presented->token.generation;
  const Rotation rotation = judge_rotation(family, generation, now, request.client.config.reuse_window);
  if (rotation == Rotation::reused) {
    KITH_CO_TRY_VOID(co_await services.grants.revoke(GrantStore::key_of(stored.ref.id), stored.expires));
    services.report_reuse(request.context, request.client, "refresh_token", stored.ref.id);
    co_return invalid_grant("The refresh token has been used before, and its grant is now revoked.");
  }
  KITH_CO_TRY(const Strings renewable, renewable_scopes(request.client, stored.grant.authorization));
  KITH_CO_TRY(const PresentUser user,
              co_await find_present_user(services, stored, gateway::Patience::issuance));
  if (!user.is_allowed) co_return invalid_grant("The user may no longer use this application.");
  KITH_CO_TRY(Strings scopes, refreshed_scopes(services.provider, request, renewable));
  std::erase_if(scopes, [&user](const std::string& scope) { return contains(user.withheld_scopes, scope); });
  KITH_CO_TRY(const AccessTokenTerms terms,
              terms_for(request, stored.grant.authorization, std::move(scopes)));
  KITH_CO_TRY_VOID(co_await spend_dpop_proof(services, request.dpop));
  const bool moves_on = request.client.config.rotates_refresh_tokens || rotation == Rotation::retry;
  const RefreshToken successor =
      RefreshToken::of(stored.ref, presented->token.secret, family, generation + (moves_on ? 1 : 0));
  // The tokens first: a client that a policy or a failure leaves without them keeps the token that it has.
  KITH_CO_TRY(const json::object response,
              co_await make_tokens(services, request, stored, terms, &successor, ""));
  if (rotation == Rotation::newest)
    KITH_CO_TRY_VOID(co_await note_rotation(services, stored, successor.generation));
  co_return hand_out(services, request, stored, response);
}

Task<Result<std::string>> grant_client_credentials(Services& services, const TokenRequest& request) {
  Strings allowed;
  for (const ScopeConfig& scope : request.client.config.custom_scopes)
    if (scope.policy.rules.empty()) allowed.push_back(scope.name);  // rules are about a user
  // Libraries send their default scopes along, and these say nothing without a user.
  Strings scopes = split_words(request.params.get("scope"));
  std::erase_if(scopes, [&](const std::string& scope) {
    return contains(kStandardScopes, scope) && !contains(allowed, scope);
  });
  if (!std::ranges::all_of(scopes, [&](const std::string& scope) { return contains(allowed, scope); }))
    co_return oauth_error("invalid_scope", "The client may not request one of these scopes.");
  if (!request.params.has("scope")) scopes = std::move(allowed);
  const Authorization unrestricted;
  KITH_CO_TRY(const AccessTokenTerms terms, terms_for(request, unrestricted, std::move(scopes)));
  KITH_CO_TRY_VOID(co_await spend_dpop_proof(services, request.dpop));
  KITH_CO_TRY(StoredGrant stored, co_await own_grant(services, request.client));
  stored.grant.authorization.scopes = terms.scopes;  // for the audit trail
  co_return co_await token_response(services, request, stored, terms, nullptr, "");
}

Task<Result<identity::Identity>> verify_user_password(Services& services, const TokenRequest& request) {
  if (request.client.config.backchannel_authenticate)
    co_return co_await verify_password_by_hook(services, request.context, request.client, request.params);
  bool has_verifier = false;
  for (const auto& connector : services.node.connectors) {
    identity::PasswordVerifier* verifier = connector->password_verifier();
    if (verifier == nullptr || !contains(request.client.config.policy.idps, connector->name())) continue;
    has_verifier = true;
    std::string username = request.params.get("username");
    crypto::Secret password(request.params.get("password"));
    auto verified = co_await verifier->verify_password(std::move(username), std::move(password),
                                                       request.context.client.address);
    if (!verified && verified.error().code() == Code::unauthenticated) continue;
    if (!verified && verified.error().code() == Code::limit)
      co_return oauth_error("temporarily_unavailable", "Too many attempts. Wait a minute.");
    co_return verified;
  }
  if (!has_verifier)
    co_return oauth_error("unauthorized_client", "No connector of this client checks passwords.");
  co_return invalid_grant("Wrong username or password.");
}

Task<Result<std::string>> grant_password(Services& services, const TokenRequest& request) {
  const Provider& provider = services.provider;
  if (!request.params.has("username") || !request.params.has("password"))
    co_return invalid_request("The parameter username or password is missing.");
  KITH_CO_TRY(Strings scopes, provider.grant_scopes(request.client, request.params.get("scope")));
  KITH_CO_TRY(Strings audiences,
              requested_audiences(request.params, request.client.config.allowed_audiences));
  gateway::Identities identities(1);
  gateway::note_typed_name(request.context, "", request.params.get("username"));
  KITH_CO_TRY(identities.front(), co_await verify_user_password(services, request));
  auto checking =
      services.user_checks.check(identities, {identity::Credential::grant}, {}, gateway::Patience::issuance);
  const auto checked = co_await std::move(checking);
  if (!checked.may_go_on()) co_return invalid_grant("The user may not use this application.");
  KITH_CO_TRY_VOID(co_await request.context.attributes->load(request.client.attr_providers, identities));
  KITH_CO_TRY(const bool is_allowed,
              co_await authorize_identities(request.context, request.client, identities));
  Result<Approval> approval = approve_user(provider, request.client, identities, identities.front(),
                                           std::move(scopes), std::move(audiences));
  if (!is_allowed || !approval) co_return invalid_grant("The user may not use this application.");
  approval->session_expires = later_by(services.loop.wall_now(), provider.session_lifetime);
  GrantId id;
  id.bytes = services.random<GrantId::kSize>();
  co_return co_await start_grant(services, request, *approval, id, services.random<32>());
}

}  // namespace

Task<Result<std::string>> start_grant(Services& services, const TokenRequest& request,
                                      const Approval& approval, GrantId id, crypto::Digest seed) {
  KITH_CO_TRY(const AccessTokenTerms terms,
              terms_for(request, approval.authorization, approval.authorization.scopes));
  KITH_CO_TRY_VOID(co_await spend_dpop_proof(services, request.dpop));
  const WallTime now = services.loop.wall_now();
  const crypto::Digest secret = crypto::hmac_sha256(seed, as_bytes("secret"));
  Grant grant;
  grant.authorization = approval.authorization;
  WallTime last_issue = now;
  if (const std::optional<WallTime> until = refresh_until(request.client, approval, now)) {
    TokenFamily& family = grant.family.emplace();
    family.secret_hash = crypto::sha256(secret);
    family.salt = crypto::hmac_sha256(seed, as_bytes("salt"));
    family.rotated = now;
    family.until = last_issue = std::max(*until, now);
    // A confidential client's refresh token is bound by its credentials (RFC 9449 section 5).
    if (request.client.config.is_public) family.dpop_thumbprint = request.dpop.thumbprint;
  }
  const WallTime expires = later_by(last_issue, request.client.config.access_token_lifetime + kStoreTimeout);
  std::vector<store::Key> owners = approval.owners;
  KITH_CO_TRY(const StoredGrant stored,
              co_await services.grants.create(id, grant, expires, std::move(owners)));
  warn_of_missing_groups(services, request.context, grant.authorization);
  std::optional<RefreshToken> first;
  if (stored.grant.family) first = RefreshToken::of(stored.ref, secret, *stored.grant.family, 0);
  const RefreshToken* refresh = first ? &*first : nullptr;
  co_return co_await token_response(services, request, stored, terms, refresh, approval.nonce);
}

Task<Result<std::string>> start_approved_grant(Services& services, const TokenRequest& request,
                                               Approval approval, GrantId id, crypto::Digest seed) {
  StoredGrant planned;
  planned.ref.id = id;
  planned.grant.authorization = approval.authorization;
  planned.grant.created = services.loop.wall_now();
  planned.expires = later_by(planned.grant.created, services.provider.longest_grant);
  KITH_CO_TRY(Strings scopes, renewable_scopes(request.client, approval.authorization));
  KITH_CO_TRY(const PresentUser user,
              co_await find_present_user(services, planned, gateway::Patience::issuance));
  if (!user.is_allowed) co_return invalid_grant("The user may no longer use this application.");
  std::erase_if(scopes, [&user](const std::string& scope) { return contains(user.withheld_scopes, scope); });
  approval.authorization = std::move(planned.grant.authorization);
  approval.authorization.scopes = std::move(scopes);
  co_return co_await start_grant(services, request, approval, id, seed);
}

Task<Result<StoredGrant>> own_grant(Services& services, const Client& client) {
  const WallTime needed =
      later_by(services.loop.wall_now(), client.config.access_token_lifetime + kStoreTimeout);
  const auto known = services.own_grants.find(client.id());
  if (known != services.own_grants.end() && known->second.expires >= needed) {
    StoredGrant stored = known->second;
    KITH_CO_TRY(const auto record, co_await services.grants.look(GrantStore::key_of(stored.ref.id)));
    if (record) co_return stored;
  }
  Grant grant;
  grant.authorization.client_id = client.id();
  GrantId id;
  id.bytes = services.random<GrantId::kSize>();
  std::vector<store::Key> no_owners;
  KITH_CO_TRY(StoredGrant stored, co_await services.grants.create(id, grant, later_by(needed, kOwnGrantUse),
                                                                  std::move(no_owners)));
  services.own_grants[client.id()] = stored;
  co_return stored;
}

Task<Result<std::optional<PresentedRefreshToken>>> find_refresh_token(Services& services,
                                                                      std::string_view text) {
  std::optional<PresentedRefreshToken> presented;
  const std::optional<RefreshToken> token = RefreshToken::parse(text, services.position_keys.get());
  if (!token) co_return presented;
  KITH_CO_TRY(std::optional<StoredGrant> stored, co_await services.grants.find(token->grant));
  const TokenFamily* family = stored && stored->grant.family ? &*stored->grant.family : nullptr;
  if (family == nullptr || !token->belongs_to(*family)) co_return presented;
  const Client* terms = services.provider.find_terms(stored->grant.authorization.client_id);
  if (terms == nullptr || usable_until(*family, terms->config.sliding_lifetime) <= services.loop.wall_now())
    co_return presented;
  presented.emplace();
  presented->token = *token;
  presented->stored = *std::move(stored);
  co_return presented;
}

Task<Result<std::string>> serve_token(Services& services, const ClientRequest& request) {
  const std::string& name = request.params.get("grant_type");
  if (name.empty()) co_return invalid_request("The parameter grant_type is missing.");
  const auto type =
      static_cast<GrantType>(std::ranges::find(kGrantTypeNames, name) - kGrantTypeNames.begin());
  if (type >= GrantType::implicit)
    co_return oauth_error("unsupported_grant_type", "This grant type is not supported.");
  if (!request.client.config.allows(type))
    co_return oauth_error("unauthorized_client", "The client may not use this grant type.");
  KITH_CO_TRY(DpopProof dpop, read_dpop_proof(services, request.context, Endpoint::token));
  if (request.client.config.require_dpop && dpop.thumbprint.empty())
    co_return oauth_error("invalid_dpop_proof", "The client must send a DPoP proof.");
  const TokenRequest token_request{request, type, std::move(dpop)};
  // By GrantType.
  static constexpr std::array kGrants = {
      grant_authorization_code, grant_refresh_token, grant_client_credentials, grant_password,
      grant_token_exchange,     grant_device_code,   grant_assertion};
  Task<Result<std::string>> granting = kGrants[static_cast<size_t>(type)](services, token_request);
  co_return co_await std::move(granting);
}

}  // namespace kith::modes::oidc
