// What has changed for the LLM gateway of a file, for `kith upgrade check` (docs/upgrading/README.md).
#pragma once

#include "modes/llm/config.h"

namespace kith::modes::llm {

// Those that release 0.3.0 brought.
void note_changes_since_0_2(config::Reader& reader, const LlmConfig& llm);
void note_changes_since_0_3(config::Reader& reader, const LlmConfig& llm);

}  // namespace kith::modes::llm
