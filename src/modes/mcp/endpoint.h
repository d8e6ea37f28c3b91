// The gateway's HTTP side on one loop. A request passes, in this order: its Origin, its token, the node that
// owns its session, the size and the form of its message. Only then may it reach a server.
#pragma once

#include "modes/mcp/services.h"

namespace kith::modes::mcp {

// The provider and the state outlive the mode.
std::unique_ptr<gateway::Mode> make_endpoint(const gateway::ModeServices& services, const Provider& provider,
                                             NodeState& state);

}  // namespace kith::modes::mcp
