// The parts of JSON Schema that providers can bind a model to. Each schema is from an index of all levels.
#pragma once

#include <optional>
#include <string>

#include "base/json_index.h"

namespace kith::modes::llm::dialects {

// The schema as Anthropic's structured outputs take it, with its own bytes if they do already. Objects are
// closed, and a constraint that is not taken moves into the description. Nothing if that would rule out
// values that the schema is about: it is recursive, or has an object with free keys.
std::optional<std::string> in_claude_subset(Json schema);

// Whether OpenAI takes it with `strict`: each object is closed and requires all of its properties.
bool is_strict_for_openai(Json schema);

// A tool's arguments are one object, and Anthropic refuses anyOf, oneOf and allOf there.
bool has_union_at_top(Json schema);
// One object with the properties of all alternatives, which its description keeps.
std::string without_union_at_top(Json schema);

}  // namespace kith::modes::llm::dialects
