// How much is left of limits and budgets, by the counts of all linked nodes. On the control loop. References
// outlive the tasks.
#pragma once

#include "modes/llm/routing/caller.h"
#include "modes/llm/usage/metering.h"

namespace kith::modes::llm {

// By the name of each limit.
runtime::Task<json::object> rate_limit_status(Metering& meter, KeyLimits limits);
// Of those that a call would be charged to, whatever its model. end_user: from end_user_key().
runtime::Task<json::array> budget_status_of(Metering& meter, const Caller& caller,
                                            const std::string& user_path, std::string_view end_user = {});

}  // namespace kith::modes::llm
