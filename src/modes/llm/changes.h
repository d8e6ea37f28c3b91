// What has changed for the LLM gateway of a file, for `kith upgrade check` (docs/upgrading/README.md).
#pragma once

#include "modes/llm/config.h"

namespace kith::modes::llm {

// may_have_keys: the node may keep rows, such as keys, budgets and workflows.
void note_changes(config::Reader& reader, const LlmConfig& llm, bool may_have_keys);

}  // namespace kith::modes::llm
