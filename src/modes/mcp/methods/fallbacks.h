// Which clients fall back to `initialize` when `server/discover` is refused.
//
// Problem: a client of both eras is better off with a session, and gets one only after that refusal. A client
// of the modern era alone gives up at it. The first requests of the two are alike.
// Idea: remember the refusal for the user and the client's name. Who comes back without having initialized
// has no other way in.
#pragma once

#include "modes/mcp/services.h"

namespace kith::modes::mcp {

// For a `server/discover` that is about to be refused. False also when the cache does not respond.
Task<bool> cannot_fall_back(Call& call);
// For an `initialize`.
Task<void> note_fallback(Call& call);

}  // namespace kith::modes::mcp
