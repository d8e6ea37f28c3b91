// The two ways in which a user approves a login. Both block until then, and tell the user what to do.
#pragma once

#include "modes/llm/login/issuer.h"

namespace kith::modes::llm::login {

// The authorization code with PKCE, at a port of loopback (RFC 8252).
Result<Tokens> authorize_in_browser(const Invocation& call, const Issuer& issuer);
// For a browser on another machine (RFC 8628).
Result<Tokens> authorize_device(const Invocation& call, const Issuer& issuer);

}  // namespace kith::modes::llm::login
