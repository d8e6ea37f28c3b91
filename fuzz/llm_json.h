// What the targets of the LLM gateway check of all JSON that it writes.
#pragma once

#include <string_view>

#include "base/check.h"

// A translation may put a value a few levels deeper than it came, and so past the limit.
template <class JsonIndex>
void check_json_object(std::string_view text) {
  JsonIndex index;
  KITH_CHECK(index.parse(text) ? index.root().is_object() : index.problem().starts_with("is nested"));
}
