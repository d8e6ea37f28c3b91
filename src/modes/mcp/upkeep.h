// What a loop does beside requests. Both run until the scope of the services stops.
#pragma once

#include "modes/mcp/services.h"

namespace kith::modes::mcp {

// Stops the calls and streams of this loop whose token has been revoked. A token that only expires stops
// nothing that has begun.
Task<void> watch_revocations(Services& services);
// Ends the node's idle sessions. The loops take turns.
Task<void> sweep_sessions(Services& services);

}  // namespace kith::modes::mcp
