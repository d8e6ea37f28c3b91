// A token of a connector's provider as the subject of an exchange (RFC 8693), such as that of a CI job or of
// a user who has logged in elsewhere. It is held to the connector's bearerTokens, and begins a grant of its
// own.
#pragma once

#include "identity/tokens.h"
#include "modes/oidc/tokens/token_endpoint.h"

namespace kith::modes::oidc {

// The grant, with the scopes of the request, in the form of a token that ends when the presented one does.
// nullopt when none of the client's connectors has issued it. invalid_request when it is not valid, or its
// user may not use the client.
Task<Result<std::optional<AccessToken>>> adopt_connector_token(Services& services,
                                                               const TokenRequest& request);

// The same for a user whom a connector has verified. The grant ends with the identity's tokens.expires.
Task<Result<std::optional<AccessToken>>> adopt_bearer(Services& services, const TokenRequest& request,
                                                      identity::BearerIdentity& bearer,
                                                      const std::string& scope);

}  // namespace kith::modes::oidc
