// The results of one of OpenAI's batches as one list, as Aurora has them at /v1/batches/ID/results.
#pragma once

#include "modes/llm/serving/objects/object_call.h"

namespace kith::modes::llm {

// call.body is the batch, which it replaces by the list.
runtime::Task<ObjectCall::Refusal> list_batch_results(ObjectCall& call);

}  // namespace kith::modes::llm
