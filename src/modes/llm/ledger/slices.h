// Keeps a stream's reservation ahead of what its provider can have billed, and ends the stream when a budget
// has nothing more for it. Reasoning can be hidden, so that is judged by the time, and by the text only where
// the text is faster. Each slice is an ordinary hold of the quota table, which joins the call's own.
// Source: RFC 8506, section 5 (session-based credit control).
//
// Reserving a call's maximum refuses honest calls, and reserving a usual amount lets the bill pass the
// budget. Only those streams are sliced whose provider stops billing when the connection closes.
#pragma once

#include "modes/llm/ledger/ledger.h"
#include "runtime/scope.h"

namespace kith::modes::llm::ledger {

// The references outlive it. Await stop() before its end.
class Slices {
 public:
  Slices(Reservation& reservation, Ticket& ticket) : reservation_(reservation), ticket_(ticket) {}

  // An attempt begins now.
  void begin();
  runtime::Task<void> stop();

 private:
  void look_later();
  void look();
  runtime::Task<void> renew();
  void list_shares(std::vector<metering::Share>& shares);
  uint64_t covered_by(const metering::Share& share) const;  // output tokens
  double seconds_left() const;                              // infinite once the longest answer is covered
  std::optional<metering::Share> find_crowded_share();
  void cut_off();

  Reservation& reservation_;
  Ticket& ticket_;
  runtime::Timer timer_;
  runtime::Scope renewing_;
  uint64_t seen_tokens_ = 0, tokens_per_second_ = 0;
  std::vector<metering::Window> ended_;      // of budgets that were deleted or reset
  std::optional<metering::Share> short_of_;  // that the last renewal had no room in
};

}  // namespace kith::modes::llm::ledger
