#include "gateway/tokens/own_tokens.h"

#include <algorithm>

#include "base/text.h"
#include "gateway/policy/client_caller.h"
#include "http/message.h"
#include "identity/oidc/id_token.h"

namespace kith::gateway {
namespace {

Error own_token_refusal(std::string why) { return {Code::unauthenticated, std::move(why), Side::client}; }

bool is_same_audience(std::string_view left, std::string_view right) {
  if (left.ends_with('/')) left.remove_suffix(1);
  if (right.ends_with('/')) right.remove_suffix(1);
  return left == right;
}

Result<void> check_own_audience(const AppConfig& app, std::string_view url, const json::object& claims) {
  std::vector<std::string> named = identity::oidc::audiences_of(claims).value_or(std::vector<std::string>());
  // Every token that was requested without a resource has the issuer as its audience.
  const std::string_view issuer = find_string(claims, "iss");
  std::erase_if(named, [issuer](const std::string& one) { return is_same_audience(one, issuer); });
  if (named.empty())
    return own_token_refusal("its audience is the issuer: the client has to request it with `resource`");
  const std::vector<std::string> accepted = own_token_audiences(app, url);
  if (std::ranges::find_first_of(named, accepted, is_same_audience) != named.end()) return {};
  return own_token_refusal("its audience is '" + printable(named.front()) + "', and the app expects '" +
                           (accepted.empty() ? "" : accepted.front()) + "'");
}

// The client stands in for a user of each policy's first connector.
Identities identities_of_client(const AppConfig& app, const json::object& claims) {
  const std::string_view client_id = find_string(claims, "sub");
  Identities identities;
  for (const PolicyConfig& policy : app.policies) {
    if (policy.idps.empty() ||
        std::ranges::count(identities, policy.idps.front(), &identity::Identity::connector) > 0)
      continue;
    identity::Identity& client = identities.emplace_back();
    client.connector = policy.idps.front();
    client.issuer = find_string(claims, "iss");
    client.subject = std::string(kClientSubjectPrefix).append(client_id);
    client.claims["client_id"].values.emplace_back(client_id);
    client.claims[std::string(kClientClaim)].values.emplace_back(client_id);
  }
  return identities;
}

// The app loads its own attributes, and the provider's tokens belong to the browser's session.
Identities take_user_of_grant(IssuedToken& issued) {
  Identities identities;
  if (!issued.user) return identities;
  identity::Identity& user = identities.emplace_back(*std::exchange(issued.user, std::nullopt));
  user.attributes.clear();
  user.id_token.clear();
  user.tokens = {};
  return identities;
}

}  // namespace

std::vector<std::string> own_token_audiences(const AppConfig& app, std::string_view url) {
  if (app.access_tokens && !app.access_tokens->audiences.empty()) return app.access_tokens->audiences;
  std::vector<std::string> origins;
  Result<http::Url> place = http::parse_url(url);
  for (const std::string& pattern : app.route_patterns) {
    const std::string host = pattern.substr(0, pattern.find('/'));
    if (host.empty()) continue;
    if (place && host.find(':') == std::string::npos) {
      place->host = host;
      origins.push_back(place->origin());
    }
    origins.push_back("https://" + host);
    origins.push_back("http://" + host);
  }
  return origins;
}

Result<void> check_own_token(const AppConfig& app, std::string_view url, const OwnToken& token) {
  if (!app.access_tokens || !app.access_tokens->enabled)
    return own_token_refusal("the app has no accessTokens");
  KITH_TRY_VOID(check_own_audience(app, url, token.issued.claims));
  if (!token.is_of_client()) return {};
  // The two differ after a token exchange.
  for (const std::string_view claim : {"sub", "client_id"}) {
    const std::string_view client = find_string(token.issued.claims, claim);
    if (std::ranges::count(app.access_tokens->clients, client) == 0)
      return own_token_refusal("it has no user, and accessTokens.clients lacks '" + printable(client) + "'");
  }
  return {};
}

runtime::Task<Result<std::shared_ptr<OwnToken>>> find_own_token(LocalTokens& verifier, std::string text) {
  auto verifying = verifier.verify(std::move(text));
  Result<std::optional<IssuedToken>> found = co_await std::move(verifying);
  if (!found) co_return Error(Code::unavailable, "its grant is not known: " + found.error().message());
  std::optional<IssuedToken>& issued = *found;
  if (!issued) co_return own_token_refusal("it is not genuine, has expired or has been revoked");
  issued->check_again = WallTime();  // so that is_revoked() also notices a user who has been disabled
  co_return std::make_shared<OwnToken>(OwnToken{verifier, *std::move(issued)});
}

runtime::Task<Result<std::shared_ptr<const VerifiedToken>>> verify_own_token(LocalTokens& verifier,
                                                                             const AppConfig& app,
                                                                             std::string url,
                                                                             std::string text) {
  auto finding = find_own_token(verifier, text);
  KITH_CO_TRY(std::shared_ptr<OwnToken> own, co_await std::move(finding));
  KITH_CO_TRY_VOID(check_own_token(app, url, *own));
  own->is_by_app = true;
  const json::object& claims = own->issued.claims;
  auto token = std::make_shared<VerifiedToken>();
  token->body.identities =
      own->is_of_client() ? identities_of_client(app, claims) : take_user_of_grant(own->issued);
  if (token->body.identities.empty()) {
    co_return own_token_refusal(
        own->is_of_client() ? "no policy of the app names a connector"
                            : "its grant had no room for the user's claims, and the session has ended");
  }
  token->text = std::move(text);
  token->bound_key = find_string(object_at(claims, "cnf"), "jkt");
  token->own = std::move(own);
  co_return std::shared_ptr<const VerifiedToken>(std::move(token));
}

}  // namespace kith::gateway
