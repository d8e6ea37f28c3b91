// One circuit breaker for each provider and the whole cluster (Nygard, Release It!, 2007).
//
// Its state is an entry of the replicated cache, which a request reads from this node's memory. A healthy
// provider has no entry, so nothing is written for it. Failures that nodes count at the same moment may count
// as one, which only delays the opening. While it is half open, one request in the cluster is the probe: the
// one whose claim of an id comes first.
#pragma once

#include "base/log.h"
#include "modes/llm/routing/provider.h"
#include "modes/llm/shared/records.h"
#include "state/stores.h"

namespace kith::modes::llm {

// On one loop. The store outlives it, and a provider the task that it is given to.
class Breakers {
 public:
  enum class Admission : uint8_t { refused, healthy, doubted, probe };
  enum class Verdict : uint8_t { none, success, failure };  // none: the call says nothing about health

  Breakers(const state::Store& store, runtime::Loop& loop, Log log)
      : store_(store), loop_(loop), log_(std::move(log)) {}

  runtime::Task<Admission> admit(const Provider& provider);
  // Whether report() would do anything.
  static bool matters(Admission admission, Verdict verdict);
  runtime::Task<void> report(const Provider& provider, Admission admission, Verdict verdict);
  // Also brings ProviderState::open_until_ms up to date. A store that fails counts as closed.
  runtime::Task<BreakerRecord> look(const Provider& provider);

 private:
  runtime::Task<void> write(const Provider& provider, BreakerRecord record);

  const state::Store& store_;
  runtime::Loop& loop_;
  Log log_;
};

}  // namespace kith::modes::llm
