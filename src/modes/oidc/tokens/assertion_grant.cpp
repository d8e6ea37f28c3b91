// Enterprise-managed authorization (draft-ietf-oauth-identity-assertion-authz-grant): the company's identity
// provider tells us in a signed grant that a client may act for a user. The client trades that for an access
// token, without a page. It gets no refresh token, so the provider is asked again for each.

#include <boost/json/serialize.hpp>

#include "identity/connectors/oidc/oidc_connector.h"
#include "modes/oidc/tokens/connector_tokens.h"

namespace kith::modes::oidc {
namespace {

struct AssertionGrant {
  identity::BearerIdentity user;
  json::object claims;
};

Task<Result<AssertionGrant>> verify_assertion(Services& services, const TokenRequest& request) {
  identity::oidc::AccessExpectation expected;
  expected.use = identity::oidc::TokenUse::assertion_grant;
  expected.audiences.push_back(services.provider.issuer());
  expected.audiences_key = "oidcProvider.discovery.issuer";
  std::optional<Error> failure;
  for (const auto& any : services.node.connectors) {
    auto* connector = dynamic_cast<identity::oidc::OidcConnector*>(any.get());
    if (connector == nullptr || !contains(request.client.config.policy.idps, any->name())) continue;
    identity::oidc::OidcBearerVerifier verifier(connector->provider(), expected,
                                                identity::users_of(&services.node.stores));
    Result<identity::oidc::AcceptedToken> accepted =
        co_await verifier.accept(request.params.get("assertion"));
    if (!accepted) {
      identity::keep_most_telling(failure, std::move(accepted).error());
      continue;
    }
    AssertionGrant grant;
    KITH_CO_TRY(grant.user.identity, verifier.identify(*accepted));
    grant.user.identity.tokens.expires = WallTime::max();  // the token outlasts the few minutes of the grant
    grant.user.issued = accepted->access.issued;
    grant.user.bound_key = accepted->access.bound_key;
    grant.claims = std::move(accepted->claims);
    co_return grant;
  }
  co_return failure.value_or(Error(Code::not_found, "the client has no OpenID Connect connector"));
}

Result<void> check_assertion(const TokenRequest& request, const AssertionGrant& grant) {
  if (find_string(grant.claims, "client_id") != request.client.id())
    return invalid_grant("The assertion is for another client.");
  if (find_string(grant.claims, "sub").empty() || find_string(grant.claims, "jti").empty() ||
      grant.user.issued == WallTime() || find_strings(grant.claims, "aud").size() != 1)
    return invalid_grant("The assertion needs sub, jti, iat and one audience.");
  if (!grant.user.bound_key.empty() && grant.user.bound_key != request.dpop.thumbprint)
    return invalid_grant("The assertion is bound to another DPoP key.");
  return {};
}

Result<Strings> asserted_audiences(const TokenRequest& request, const json::object& claims) {
  Params asserted;
  for (const std::string& resource : find_strings(claims, "resource")) asserted.add("resource", resource);
  if (!asserted.has("resource")) return authorized_audiences(request.client, request.params);
  KITH_TRY(Strings granted, requested_audiences(asserted, request.client.config.allowed_audiences));
  KITH_TRY(Strings narrowed, requested_audiences(request.params, granted));
  return narrowed.empty() ? granted : narrowed;
}

// Those of the grant that the client can have here, and that it asks for if it names any.
std::string asserted_scope(const TokenRequest& request, const json::object& claims) {
  Strings scopes = split_words(find_string(claims, "scope"));
  const Strings asked = split_words(request.params.get("scope"));
  std::erase_if(scopes, [&](const std::string& one) {
    const bool is_known = contains(kStandardScopes, one) || request.client.find_custom_scope(one) != nullptr;
    return !is_known || (!asked.empty() && !contains(asked, one));
  });
  return join_words(scopes);
}

}  // namespace

Task<Result<std::string>> grant_assertion(Services& services, const TokenRequest& request) {
  if (!request.params.has("assertion")) co_return invalid_request("The parameter assertion is missing.");
  Result<AssertionGrant> grant = co_await verify_assertion(services, request);
  if (!grant && grant.error().code() == Code::unavailable) co_return grant.error();
  if (!grant) {
    services.log.info("assertion refused",
                      {{"request_id", request.context.request_id}, {"error", grant.error().message()}});
    co_return invalid_grant("The assertion is no valid identity assertion grant of the client's connectors.");
  }
  const json::object& claims = grant->claims;
  KITH_CO_TRY_VOID(check_assertion(request, *grant));
  AccessTokenTerms terms;
  terms.dpop_thumbprint = request.dpop.thumbprint;
  KITH_CO_TRY(terms.audiences, asserted_audiences(request, claims));
  KITH_CO_TRY_VOID(co_await spend_dpop_proof(services, request.dpop));
  // The draft lets a client present a grant again. Without credentials, so could whoever has copied it.
  if (request.client.config.is_public) {
    KITH_CO_TRY(const bool is_first,
                co_await services.claim_once("oidc/id-jag", find_string(claims, "iss"),
                                             find_string(claims, "jti"), find_time(claims, "exp")));
    if (!is_first) co_return invalid_grant("The assertion has been used before.");
  }
  const std::string scope = asserted_scope(request, claims);
  const Result<std::optional<AccessToken>> adopted =
      co_await adopt_bearer(services, request, grant->user, scope);
  if (!adopted && adopted.error().code() == Code::denied)
    co_return invalid_grant("The user may not use this application.");
  if (!adopted) co_return adopted.error();
  const StoredGrant& stored = (*adopted)->stored;
  terms.scopes = stored.grant.authorization.scopes;
  const Issuance issuance{request.context, request.client, name_of(request.type)};
  KITH_CO_TRY(const json::object response, co_await issue_access_token(services, issuance, stored, terms));
  services.count_tokens(request.client, name_of(request.type));
  services.audit(request.context, "tokens issued", stored.grant.authorization, name_of(request.type));
  co_return json::serialize(response);
}

}  // namespace kith::modes::oidc
