// A server's health and its tools are learnt from requests. This makes the request that no agent has made
// yet.
#pragma once

#include "modes/mcp/services.h"

namespace kith::modes::mcp {

// As gateway::AgentServers::try_servers. The state outlives the task.
Task<void> try_servers(NodeState& state, runtime::Loop& here, bool stdio_alone);

}  // namespace kith::modes::mcp
