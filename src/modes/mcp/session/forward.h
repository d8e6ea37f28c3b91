// Hands a request to the node that owns its session, over the cluster of http.routing.
#pragma once

#include "gateway/context.h"
#include "gateway/gateway.h"

namespace kith::modes::mcp {

enum class Forwarded : uint8_t {
  owner_gone,  // and the session with it
  owner_busy,  // the session may still be there
  answered,
};
runtime::Task<Forwarded> forward_to_owner(const gateway::Services& node, gateway::RequestContext& context,
                                          NodeId owner);

}  // namespace kith::modes::mcp
