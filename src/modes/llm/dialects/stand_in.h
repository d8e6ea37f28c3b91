// A provider for trying the gateway without an account. It is no language model, and every answer says so.
// It speaks the chat dialect and counts tokens by the rule of thumb, so limits, budgets and usage all work.
#pragma once

#include <string>
#include <string_view>

#include "modes/llm/dialects/request.h"

namespace kith::modes::llm::dialects {

inline constexpr std::string_view kStandInModel = "stand-in";

// The body of the 200 response to a request that was prepared for Dialect::chat: an event stream if
// request.stream, else JSON. Treat it like the body of any provider.
std::string stand_in_response(const ProviderRequest& request);

}  // namespace kith::modes::llm::dialects
