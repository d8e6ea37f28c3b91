// What is done with each message of a client.
#pragma once

#include "modes/mcp/reply.h"

namespace kith::modes::mcp {

// Serves a request, and finishes the reply.
Task<void> serve_request(Call& call, Reply& reply);
// Passes a notification or a response on to the servers that it is for.
Task<void> pass_on(Call& call);

}  // namespace kith::modes::mcp
