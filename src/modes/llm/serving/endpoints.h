// The routes of the gateway. Each responds to the request of its call context and, but for the models and the
// limits, records it. Views outlive the task.
#pragma once

#include "modes/llm/serving/call_context.h"

namespace kith::modes::llm {

// Chat completions, responses, messages, counting tokens and embeddings. pinned: the provider of a /p/ route.
runtime::Task<void> serve_inference(CallContext& ctx, dialects::Operation operation, std::string_view pinned);

// Only providers of the Responses API have it.
inline constexpr std::string_view kCompactionPath = "/responses/compact";
runtime::Task<void> serve_compaction(CallContext& ctx);

// rest: what follows /v1/responses/.
runtime::Task<void> serve_stored_response(CallContext& ctx, std::string_view rest);

// id: what follows /v1/models/, still encoded; empty for the list.
runtime::Task<void> serve_models(CallContext& ctx, std::string_view id);

// All that GET /v1/models may list.
NameSet all_model_names(const Catalog& catalog, const LlmConfig& config);
// The names that a caller with a user path of its own may put into `model`.
Strings usable_models(const LlmConfig& config, const Catalog& catalog, const Caller& caller);

runtime::Task<void> serve_limits(CallContext& ctx);

// path: one that is_model_api accepts.
runtime::Task<void> serve_model_api(CallContext& ctx, std::string_view path);

// path: below the provider's base_url, beginning with a slash.
runtime::Task<void> serve_passthrough(CallContext& ctx, const Provider& provider, std::string_view path);

// Passes on what a GET of this path gives. The call has already been admitted.
runtime::Task<void> serve_download(CallContext& ctx, const Provider& provider, std::string_view path);

}  // namespace kith::modes::llm
