// Which client Kith is at a server's authorization server. Such servers limit registrations by address, and
// all users come from Kith's. So one registration (RFC 7591) serves an app, and lies sealed in the cache.
// Each account has a copy, so losing it there costs only another registration.
#pragma once

#include "gateway/session/sealer.h"
#include "modes/mcp/accounts/oauth_client.h"

namespace kith::modes::mcp {

// What Kith says of itself (RFC 7591 section 2), as a public client.
json::object client_metadata(const ClientAddresses& addresses);

// An authorization server that has forgotten a client shows its error to the user, and never to us.
enum class LastAttempt : uint8_t { none, unfinished };

// The configured client, else our metadata document or the app's registration. References outlive the tasks.
runtime::Task<Result<OAuthClient>> obtain_client(const gateway::Services& node, gateway::Sealer& sealer,
                                                 const App& app, const ServerAuthorization& server,
                                                 const ClientAddresses& addresses, LastAttempt last);
// When the token endpoint no longer knows the client.
runtime::Task<void> forget_registration(const gateway::Services& node, const App& app);

}  // namespace kith::modes::mcp
