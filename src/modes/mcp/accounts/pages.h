// The pages on which a user connects an account at a server.
//
// A link is given to an MCP client, and may reach anybody from there. So it names its user, and is of use
// only in a browser where that user has logged in (MCP, Elicitation, Phishing). The state of an authorization
// is in a sealed cookie of that browser, and each app has a redirect URI of its own (RFC 9700 section 4.4.2).
#pragma once

#include "modes/mcp/services.h"

namespace kith::modes::mcp {

// The page where the owner connects, replaces or disconnects the account. It is valid for an hour.
// further_scopes: that the consent is to have too. acting_app: the application that asks for the account, or
// "".
std::string account_link(Services& services, const AccountOwner& owner, const App& app,
                         const Strings& further_scopes, std::string_view acting_app);

bool is_account_page(std::string_view path);
Task<void> serve_account_page(Services& services, gateway::RequestContext& context);

}  // namespace kith::modes::mcp
