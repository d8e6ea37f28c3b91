// The token endpoint (RFC 6749 section 3.2) and its grants. Each gives the body of the response.
#pragma once

#include "modes/oidc/clients/client_auth.h"
#include "modes/oidc/clients/dpop.h"
#include "modes/oidc/grants/refresh_token.h"
#include "modes/oidc/tokens/tokens.h"

namespace kith::modes::oidc {

Task<Result<std::string>> serve_token(Services& services, const ClientRequest& request);

struct TokenRequest : ClientRequest {
  GrantType type;
  DpopProof dpop;  // verified, and not spent yet
};

Task<Result<std::string>> grant_authorization_code(Services& services,
                                                   const TokenRequest& request);               // codes.cpp
Task<Result<std::string>> grant_device_code(Services& services, const TokenRequest& request);  // device.cpp
Task<Result<std::string>> grant_token_exchange(Services& services,
                                               const TokenRequest& request);  // token_exchange.cpp
Task<Result<std::string>> grant_assertion(Services& services,
                                          const TokenRequest& request);  // assertion_grant.cpp

// Stores the grant and issues its first tokens. The family's secret is a function of `seed`, so a second call
// with the same id and seed gives tokens of the same grant.
Task<Result<std::string>> start_grant(Services& services, const TokenRequest& request,
                                      const Approval& approval, GrantId id, crypto::Digest seed);
// Likewise for an approval that has waited in a code. Its user is judged again, as at a refresh.
Task<Result<std::string>> start_approved_grant(Services& services, const TokenRequest& request,
                                               Approval approval, GrantId id, crypto::Digest seed);

// The grant that tokens depend on which the client gets for itself. One serves many tokens, so that these
// requests seldom write, and revoking the client still ends them.
Task<Result<StoredGrant>> own_grant(Services& services, const Client& client);

// The grant of a refresh token of any generation; nullopt unless the token is genuine and the grant live.
struct PresentedRefreshToken {
  RefreshToken token;
  StoredGrant stored;
};
Task<Result<std::optional<PresentedRefreshToken>>> find_refresh_token(Services& services,
                                                                      std::string_view text);

}  // namespace kith::modes::oidc
