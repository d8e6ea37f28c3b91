// What the environment adds to the configuration of the LLM gateway, and when the gateway is on by itself.
#pragma once

#include "config/secrets.h"
#include "config/yaml_tree.h"

namespace kith::modes::llm {

// A gateway::ModeType::prepare. Afterwards the document has the block `llm` if the gateway is to run: when it
// has providers, or a master key and no app whose routes the gateway would take. Only then do variables
// count, since many shells have an OPENAI_API_KEY for other programs.
void take_variables(config::Node& root, const std::string& file, const config::Surroundings& around,
                    config::Problems& problems);

}  // namespace kith::modes::llm
