// Requests for one tool, prompt or resource: find its app, ask the policy, count, relay, record.
#pragma once

#include "modes/mcp/reply.h"

namespace kith::modes::mcp {

// Also methods of extensions, where one server alone could be meant.
Task<void> serve_call(Call& call, Reply& reply);

}  // namespace kith::modes::mcp
