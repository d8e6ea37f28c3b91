#include "identity/connectors/oidc/bearer_verifier.h"

#include <algorithm>

#include "base/text.h"
#include "identity/oidc/access_token.h"

namespace kith::identity::oidc {
namespace {

// How long a token is believed without a look at the provider's keys.
constexpr Duration kBelievedFor = 60s;

// Entra ID issues version 1 access tokens unless the API's manifest asks for version 2, whichever endpoint
// the client used.
std::string entra_v1_issuer(std::string_view issuer) {
  constexpr std::string_view kBefore = "https://login.microsoftonline.com/";
  constexpr std::string_view kAfter = "v2.0";
  if (!issuer.starts_with(kBefore) || !issuer.ends_with(kAfter)) return {};
  issuer.remove_prefix(kBefore.size());
  issuer.remove_suffix(kAfter.size());
  return "https://sts.windows.net/" + std::string(issuer);
}

}  // namespace

std::vector<std::string> OidcBearerVerifier::issuers(const Metadata& metadata) const {
  std::vector<std::string> all = provider_.config().bearer_tokens.issuers;
  all.push_back(metadata.issuer);
  all.push_back(metadata.access_token_issuer);
  if (provider_.habits().is_entra) all.push_back(entra_v1_issuer(metadata.issuer));
  std::erase(all, "");
  return all;
}

runtime::Task<Result<BearerIdentity>> OidcBearerVerifier::verify(std::string token) {
  const OidcConnectorConfig& config = provider_.config();
  const Result<json::object> claimed = jose::unverified_claims(token);
  if (!claimed) co_return Error(Code::not_found, "it is not a JWT", Side::client);
  KITH_CO_TRY(const Provider::MetadataPtr metadata, co_await provider_.metadata());
  AccessExpectation expected;
  expected.issuers = issuers(*metadata);
  const std::string_view named = find_string(*claimed, "iss");
  const auto is_named = [named](const std::string& issuer) { return is_issuer(issuer, named); };
  if (std::none_of(expected.issuers.begin(), expected.issuers.end(), is_named))
    co_return Error(Code::not_found, "its issuer is '" + printable(named) + "'", Side::client);

  KITH_CO_TRY(const Provider::KeysPtr keys, co_await provider_.keys());
  std::string text = token;
  const Result<jose::Token> verified = co_await provider_.verify(std::move(text));
  if (!verified && verified.error().code() == Code::unavailable) co_return verified.error();
  if (!verified) co_return Error(Code::unauthenticated, verified.error().message(), Side::client);

  expected.tenants = provider_.tenants();
  expected.audiences = config.bearer_tokens.audiences;
  if (expected.audiences.empty()) expected.audiences.push_back(config.client_id);
  expected.client_is_audience = provider_.habits().client_is_audience;
  expected.max_age = config.bearer_tokens.max_age;
  expected.now = provider_.now();
  KITH_CO_TRY(AccessSubject found, check_access_token(*verified, expected));

  BearerIdentity bearer;
  bearer.identity = to_identity(config.name, std::move(found.subject), to_claims(verified->claims, {}));
  bearer.identity.tokens.access_token = std::move(token);
  bearer.identity.tokens.expires = found.expires;
  bearer.issued = found.issued;
  const auto believed =
      std::chrono::duration_cast<std::chrono::milliseconds>(std::min(kBelievedFor, keys->max_age));
  bearer.verify_again = std::min(found.expires, expected.now + believed);
  co_return bearer;
}

}  // namespace kith::identity::oidc
