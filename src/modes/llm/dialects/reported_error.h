// An error as a provider reports it, in a body or in an event, and its way into the client's words.
#pragma once

#include <string>
#include <string_view>

#include "base/json_index.h"
#include "modes/llm/dialects/dialect.h"

namespace kith::modes::llm::dialects {

// The levels of a body that hold all of an error.
inline constexpr size_t kErrorLevels = 4;

// The status is the one that its kind stands for, else 502. The message is empty if it has none.
ApiError reported_error(Json error);

// Clients shorten a conversation when they hear that it no longer fits the model. Claude Code listens for
// "prompt is too long", and OpenAI's clients for the code context_length_exceeded. Any other error stays.
void name_overflow(Dialect client, ApiError& error);
// Likewise for a body in the client's own dialect, whose other members stay. `error` is its root.
std::string with_overflow_in_own_words(Dialect client, Json error, std::string_view body);

// Why a model has refused a prompt that another may take.
enum class PromptFault : uint8_t { none, overflow, content_filter };
PromptFault prompt_fault_of(Json error);

// One of the codes that a failed response of the Responses API can have.
std::string_view failed_response_code(const ApiError& error);

}  // namespace kith::modes::llm::dialects
