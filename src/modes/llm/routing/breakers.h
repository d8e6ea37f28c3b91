// The health of each provider's credential and of each of its models, for the whole cluster: a circuit
// breaker (breaker_rules.h), and the rest that the provider has asked for.
//
// All of a provider's is one entry of the replicated cache, which a request reads from this node's memory. A
// healthy provider has no entry, so nothing is written for it. Of two changes that nodes make at the same
// moment one may be lost, which costs one more failed call. While a breaker is half open, one request in the
// cluster is the probe: the one whose claim of an id comes first.
//
// Many servers respond to a bad request with 500, so failures are counted for each caller, or one caller
// could open the breaker for all. An open breaker makes a provider the last resort, since a refusal would
// turn a fault of half a second into an outage. After slow failures it refuses, since each attempt could keep
// its caller waiting for minutes.
#pragma once

#include "base/log.h"
#include "modes/llm/routing/breaker_rules.h"
#include "modes/llm/routing/provider.h"
#include "state/stores.h"

namespace kith::modes::llm {

// On one loop. The store outlives it, and a provider, a model and a caller the task that they are given to.
class Breakers {
 public:
  struct Admission {
    Gate provider = Gate::healthy, model = Gate::healthy;
    bool is_resting = false;
    bool fails_slowly = false;  // by a breaker that is open for this caller

    bool is_held() const { return provider == Gate::held || model == Gate::held; }
    bool is_probe() const { return provider == Gate::probe || model == Gate::probe; }
  };

  enum class Verdict : uint8_t {
    none,  // the call says nothing about health
    success,
    model_failed,
    provider_failed,  // it cannot be reached
  };
  struct Report {
    Verdict verdict = Verdict::none;
    Duration rest{};
    bool rests_all_models = false;
    int status = 0;        // of the response, or 0
    bool is_slow = false;  // as in CountedCall
  };

  Breakers(const state::Store& store, runtime::Loop& loop, Log log)
      : store_(store), loop_(loop), log_(std::move(log)) {}

  // heeds_rest: a model that rests will not be called now, so the request does not become its probe.
  runtime::Task<Admission> admit(const Provider& provider, std::string_view model, const Caller& caller,
                                 bool heeds_rest);
  // Whether report() could do anything.
  static bool matters(const Provider& provider, Admission admission, const Report& call);
  runtime::Task<void> report(const Provider& provider, std::string_view model, const Caller& caller,
                             Admission admission, Report call);
  // Closes all breakers of the provider and ends its rests, on all nodes.
  runtime::Task<Result<void>> reset(const Provider& provider);
  // Also brings ProviderState::health up to date. A store that fails counts as healthy.
  runtime::Task<HealthRecord> look(const Provider& provider);

 private:
  runtime::Task<bool> claim_probe(const Provider& provider, BreakerRecord breaker);
  void count(const Provider& provider, Health& health, const CountedCall& call);
  void rest(const Provider& provider, Health& health, const Report& call);
  runtime::Task<Result<void>> write(const Provider& provider, HealthRecord record);

  const state::Store& store_;
  runtime::Loop& loop_;
  Log log_;
};

}  // namespace kith::modes::llm
