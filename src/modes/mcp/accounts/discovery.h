// Finds the authorization server of an MCP server, as a client does (MCP, Authorization Server Discovery): by
// the server's challenge, its metadata (RFC 9728) and the authorization server's (RFC 8414, OpenID Connect
// Discovery). It is done for each new connection of an account, and nothing is remembered.
#pragma once

#include "identity/outbound.h"
#include "modes/mcp/provider.h"

namespace kith::modes::mcp {

struct ServerAuthorization {
  std::string issuer;         // "" where the configuration names the endpoints
  bool sends_issuer = false;  // RFC 9207
  std::string authorization_url, token_url;
  std::string registration_url, revocation_url;  // "" = there is none
  bool takes_client_documents = false;
  Strings auth_methods;
  std::string resource;  // to ask for; "" = none
  std::string scope;     // likewise
};

// Errors say what the operator can do. The arguments outlive the tasks.
runtime::Task<Result<ServerAuthorization>> discover_authorization(const gateway::Services& node,
                                                                  const App& app);

// The scopes that a response's challenge demands (RFC 6750 section 3.1), as far as furtherScopes allows them.
// None unless it allows all.
Strings demanded_scopes(const App& app, const http::Headers& headers);
// Adds those that the text lacks.
void add_scopes(std::string& scope, const Strings& more);

// identity::exchange, with the TLS profile that is for this URL.
runtime::Task<Result<identity::Answer>> call_authorization_server(const gateway::Services& node,
                                                                  const App& app, std::string url,
                                                                  identity::Call call,
                                                                  Duration timeout = identity::kCallTimeout);

}  // namespace kith::modes::mcp
