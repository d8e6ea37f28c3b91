// The body for a provider that speaks the client's dialect: the client's bytes with a few members changed.
#pragma once

#include <string>
#include <string_view>

#include "modes/llm/dialects/request.h"

namespace kith::modes::llm::dialects {

// Sets out.body and out.dropped.
void pass_through(const Request& request, std::string_view body, const Target& target, ProviderRequest& out);

}  // namespace kith::modes::llm::dialects
