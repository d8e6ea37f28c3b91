// What a ticket knows of a call that has reserved tokens or money: enough to price it for another model, to
// get it further slices, and to charge it when its provider's counts never come.
#pragma once

#include "base/recycle.h"
#include "modes/llm/ledger/estimate.h"
#include "modes/llm/ledger/ledger.h"
#include "modes/llm/ledger/slices.h"
#include "modes/llm/traits/traits.h"

namespace kith::modes::llm::ledger {

struct Reservation : recycle::Object {
  // reads_exposure: from the body, unless the demand has one.
  Reservation(Ledger::Parts& ledger_parts, const Call& asked, const Demand& demand, bool reads_exposure);
  Reservation(const Reservation&) = delete;
  Reservation& operator=(const Reservation&) = delete;

  // Sets the ticket's limits to what its hold covers, and gives it slices if it needs them.
  void grant(Ticket& ticket);
  // What a passthrough call without a model costs is unknown, but a spent budget refuses it too.
  bool takes_money(const Model* model) const { return model != nullptr || call.operation == "passthrough"; }
  // The longest answer that the provider was allowed.
  uint64_t output_limit(const Ticket& ticket) const;
  // Raises what was seen of the attempt to what its provider can bill, now that its connection is closed.
  void presume_rest(const Ticket& ticket, Usage& seen);

  Ledger::Parts& parts;
  const Call& call;
  const Exposure exposure;
  Estimate estimate;
  const bool takes_limits, is_compaction;

  // Of the model that money is reserved for. An empty name: none is, since a fallback did not fit.
  std::string_view provider_name;
  std::string model_id;
  const traits::Table* rules = nullptr;
  bool is_free = false;              // it has a price of 0 for all that the request asks
  metering::Amount fixed_price = 0;  // as Demand has it

  Attempt attempt;  // the last one
  MonoTime begun{}, last_event{};
  Duration silence{};  // of the attempt, in which a model may have reasoned unseen
  const dialects::StreamRelay* relay = nullptr;
  bool has_ended = false, is_closed_early = false;
  std::optional<dialects::ApiError> cut_off_reason;

  metering::Amount surcharge = 0;  // for the files and tools of attempts that nobody has counted
  metering::Amount charged = 0;    // before a fallback was reserved for
  std::unique_ptr<Slices> slices;
};

// The longest answer that the model is known to allow as a limit; 0 if none is known.
uint64_t longest_answer_of(const traits::Traits& traits);

}  // namespace kith::modes::llm::ledger
