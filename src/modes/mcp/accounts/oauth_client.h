// Kith as a client of a server's authorization server: its requests for tokens, and their revocation.
#pragma once

#include "identity/oidc/token_response.h"
#include "modes/mcp/accounts/account.h"
#include "modes/mcp/accounts/discovery.h"

namespace kith::modes::mcp {

// Where browsers and authorization servers find the gateway, for one app.
struct ClientAddresses {
  std::string redirect_uri, document_url;
};

// A refresh token may be spent once it is sent, so giving up early would lose the account.
inline constexpr Duration kRefreshTimeout = 40s;

// How a secret is sent to this server.
std::string secret_method(const ServerAuthorization& server);
// Without an id when none is configured.
OAuthClient configured_client(const App& app, const ServerAuthorization& server);

std::string authorization_request(const App& app, const ServerAuthorization& server,
                                  const OAuthClient& client, const ClientAddresses& addresses,
                                  std::string_view state, std::string_view verifier);

// These put the new tokens into the account. denied: the grant or the registration is certainly dead.
// References outlive the tasks.
runtime::Task<Result<void>> request_tokens(const gateway::Services& node, const App& app, Account& account,
                                           identity::oidc::Grant grant);
runtime::Task<Result<void>> redeem_code(const gateway::Services& node, const App& app, Account& account,
                                        const std::string& code, const std::string& redirect_uri,
                                        const std::string& verifier);
runtime::Task<Result<void>> refresh_tokens(const gateway::Services& node, const App& app, Account& account);
// RFC 7009. False when the authorization server has no endpoint for it.
runtime::Task<Result<bool>> revoke_tokens(const gateway::Services& node, const App& app,
                                          const Account& account);

}  // namespace kith::modes::mcp
