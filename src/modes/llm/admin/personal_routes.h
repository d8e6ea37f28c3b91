// Personal keys and budgets, as operators see them.
#pragma once

#include "modes/llm/admin/routes.h"

namespace kith::modes::llm {

// Such as "laptop of corp:ann". Null when there is no such key.
json::value personal_key_name(const state::Rows& all, std::string_view id);

void serve_personal(RouteTable& table, Metering& meter);

}  // namespace kith::modes::llm
