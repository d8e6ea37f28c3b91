// Personal keys and budgets, as operators see them.
#pragma once

#include "modes/llm/admin/routes.h"

namespace kith::modes::llm {

void serve_personal(RouteTable& table, Metering& meter);

}  // namespace kith::modes::llm
