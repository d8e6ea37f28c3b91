// The gateway as an OAuth protected resource (RFC 9728): its metadata, its challenges, and the origins that
// may call it.
#pragma once

#include "modes/mcp/services.h"

namespace kith::modes::mcp {

// The value of WWW-Authenticate. parameters: such as error="invalid_token", or "".
std::string challenge_for(const Provider& provider, const gateway::RequestContext& context,
                          std::string_view parameters);
std::string scope_parameter(const Strings& scopes);
// 403. It asks for the scopes that the token has too, since a client logs in again with exactly these.
Refusal insufficient_scope(const Principal& principal, const Strings& needed, std::string message);

bool is_metadata_path(const Provider& provider, std::string_view path);
Task<void> serve_metadata(Services& services, gateway::RequestContext& context);

// That an Origin equals the Host proves nothing, because a page that rebinds its name has both.
bool is_allowed_origin(const Provider& provider, const gateway::RequestContext& context,
                       std::string_view origin);

}  // namespace kith::modes::mcp
