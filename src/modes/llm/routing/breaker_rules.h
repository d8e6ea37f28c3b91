// How calls move one circuit breaker (Nygard, Release It!, 2007), and whom it holds back. No IO.
//
// Many servers answer a request that they cannot handle with a 5xx, so a caller can make a provider fail at
// will. A breaker therefore remembers whose calls failed. It holds back a caller whose own failures reach the
// threshold, and everybody only when the failures reach it without those of the caller who has the most.
#pragma once

#include "modes/llm/routing/provider.h"
#include "modes/llm/shared/records.h"

namespace kith::modes::llm {

struct Caller;

// What one breaker says to one caller.
enum class Gate : uint8_t {
  held,     // it is open, so the call is refused or is the request's last resort
  healthy,  // it knows of no failure
  doubted,  // it counts failures, or is open for another caller
  probe,
};

enum class BreakerChange : uint8_t { none, opens_for_one, opens_for_all, closes };

// The same on all nodes, for all keys of one person, and after a key's rotation.
CallerTag tag_of(const Caller& caller);

// `probe` means that the caller may apply to be the probe.
Gate gate_of(const Health& health, CallerTag caller, const Resilience& resilience, int64_t now_ms);

// Whether the model rests, or a breaker holds the caller back from it.
bool is_out_of_service(const Provider& provider, std::string_view model, const Caller* caller, WallTime now);

// gate: what the breaker said when the call began.
struct CountedCall {
  CallerTag caller = 0;
  Gate gate = Gate::healthy;
  std::optional<bool> has_failed;  // none: the call says nothing about this breaker
  bool is_slow = false;            // its failure was a timeout, or came late
};
BreakerChange count_call(Health& health, const CountedCall& call, const Resilience& resilience,
                         int64_t now_ms);

}  // namespace kith::modes::llm
