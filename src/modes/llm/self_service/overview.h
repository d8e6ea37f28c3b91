// What a person reads about their use of models (docs/reference/account-api.md).
#pragma once

#include "gateway/key_issuer.h"
#include "modes/llm/personal/person.h"
#include "modes/llm/serving/services.h"
#include "modes/llm/usage/metering.h"

namespace kith::modes::llm {

// All but the keys. The arguments outlive the task.
runtime::Task<json::object> describe_person(const gateway::AccountUser& user, const NodeServices& node,
                                            Metering& meter, const Person& person);
// To paste for each coding client.
json::array client_settings(const LlmConfig& llm, const gateway::RequestContext& context,
                            const std::string& key);

}  // namespace kith::modes::llm
