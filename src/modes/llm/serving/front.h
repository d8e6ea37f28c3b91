// The gateway on one loop: it authenticates each request and hands it to its route.
#pragma once

#include "modes/llm/serving/services.h"

namespace kith::modes::llm {

std::unique_ptr<gateway::Mode> make_front(NodeServices& node, const gateway::ModeServices& services);

}  // namespace kith::modes::llm
