// Who a provider's calls to its cloud are made as.
#pragma once

#include "config/secrets.h"
#include "modes/llm/config.h"
#include "modes/llm/routing/token_cache.h"

namespace kith::modes::llm {

struct FetchedToken {
  ProviderToken token;
  Duration lifetime{};
  std::string change{};  // identity_change(), below level 0.4
};

// On a thread of its own: a silent endpoint must hold up neither other providers nor the node's pool.
runtime::Task<Result<FetchedToken>> fetch_provider_token(runtime::Loop& loop,
                                                         std::shared_ptr<const ProviderConfig> provider,
                                                         Compatibility level);

// How level 0.4 changes the provider's identity, or "".
std::string identity_change(const config::Surroundings& around, const ProviderConfig& provider);

}  // namespace kith::modes::llm
