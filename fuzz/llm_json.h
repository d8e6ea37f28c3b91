// What the targets of the LLM gateway check of all JSON that it writes.
#pragma once

#include "base/check.h"
#include "modes/llm/dialects/json_index.h"

// A translation may put a value a few levels deeper than it came, and so past the limit.
inline void check_json_object(std::string_view text) {
  kith::modes::llm::dialects::JsonIndex index;
  KITH_CHECK(index.parse(text) ? index.root().is_object() : index.problem().starts_with("is nested"));
}
