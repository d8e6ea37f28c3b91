// Personal keys and budgets, as operators see them.
#pragma once

#include "modes/llm/admin/routes.h"
#include "modes/llm/routing/caller.h"

namespace kith::modes::llm {

// Such as "laptop of corp:ann". Null when there is no such key.
json::value personal_key_name(const state::Rows& all, std::string_view id);

// A person's path, budgets and usage. On the control loop; the arguments outlive the task.
runtime::Task<json::object> describe_spending(Metering& meter, const Caller& caller);

void serve_personal(RouteTable& table, Metering& meter);

}  // namespace kith::modes::llm
