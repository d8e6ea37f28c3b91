#include "modes/llm/ledger/reservation.h"

#include <algorithm>

#include "base/text.h"
#include "modes/llm/ledger/known_input.h"
#include "modes/llm/ledger/parts.h"

namespace kith::modes::llm::ledger {
namespace {

using metering::Share;

constexpr Duration kShortestSilence = 1s;  // a model that shows what it writes sends more often

uint64_t tokens_in(Duration time) {
  return static_cast<uint64_t>(time / 1ms) * kOutputTokensPerSecond / 1000;
}

bool is_money(const Share& share) { return share.unit == metering::Unit::money; }

metering::Amount own_part(const Share& share) { return share.taken - share.margin.value_or(0); }

// Finds the lowest of the limits that the shares allow.
struct Lowest {
  uint64_t value = 0;  // 0: there is none
  const Share* share = nullptr;

  void add(uint64_t limit, const Share& of) {
    if (limit != 0 && (value == 0 || limit < value)) *this = {limit, &of};
  }
};

// A server may refuse a limit that is higher than its model's, so an unknown model gets a usual one.
uint64_t known_longest(const Reservation& reservation) {
  const traits::Table* table = reservation.rules;
  return table != nullptr ? longest_answer_of(table->find(reservation.model_id)) : 0;
}

// 0: the provider gets no other limit than the client's.
uint64_t bound_limit(const Reservation& reservation, const Share& share, uint64_t tool_calls,
                     bool is_sliced) {
  const Estimate& estimate = reservation.estimate;
  // With a limit that all of the budget pays for, a call that is alone ends in order and is never cut off.
  const metering::Amount amount = metering::plus(own_part(share), is_sliced ? share.left : 0);
  const uint64_t covered = estimate.output_within(share.unit, amount, tool_calls);
  if (estimate.is_stated()) return covered < estimate.longest_output() ? covered : 0;
  if (reservation.exposure.is_background) return std::min(covered, estimate.longest_output());
  if (covered >= estimate.longest_output()) return 0;
  if (known_longest(reservation) != 0) return covered;
  return is_sliced ? 0 : std::min(covered, estimate.usual_output());
}

}  // namespace

uint64_t longest_answer_of(const traits::Traits& traits) {
  // OpenAI's and Anthropic's models that are newer than the table.
  const bool is_newest = traits.has(traits::kNoMaxTokens) || traits.has(traits::kAdaptiveThinking);
  return traits.max_output_tokens == 0 && is_newest ? kLongestOutputTokens : traits.max_output_tokens;
}

Reservation::Reservation(Ledger::Parts& ledger_parts, const Call& asked, const Demand& demand,
                         bool reads_exposure)
    : parts(ledger_parts),
      call(asked),
      exposure(demand.exposure != nullptr ? Exposure(*demand.exposure)
               : reads_exposure           ? exposure_of(demand.body, demand.path, demand.upload,
                                                        parts.config.reserved_output_tokens, demand.indexed)
                                          : Exposure()),
      estimate(demand, exposure, parts.config.reserved_output_tokens),
      takes_limits(demand.takes_limits),
      is_compaction(demand.is_compaction) {}

void Reservation::grant(Ticket& ticket) {
  ticket.max_tokens = ticket.tool_calls = 0;
  ticket.lowered = ticket.lowered_model;
  if (!parts.is_strict() || !takes_limits) return;
  const std::vector<Share>& shares = ticket.hold.shares;
  Lowest calls, tokens;
  for (const Share& share : shares)
    if (is_money(share)) calls.add(estimate.covered_tool_calls(share), share);
  // A call that could not get the shortest slice would be cut off at once. It gets a limit instead.
  const bool is_sliced =
      estimate.is_sliced() && std::ranges::none_of(shares, [&](const Share& share) {
        return is_money(share) && estimate.output_within(share.unit, own_part(share), calls.value) <
                                      kOutputTokensPerSecond * kShortestSliceSeconds;
      });
  for (const Share& share : shares)
    if (share.unit != metering::Unit::places)
      tokens.add(is_money(share) && estimate.is_bound() ? bound_limit(*this, share, calls.value, is_sliced)
                                                        : estimate.covered_output(share),
                 share);
  ticket.max_tokens = tokens.value;
  ticket.tool_calls = calls.value;
  const bool has_fewer_calls = calls.value != 0 && calls.value < exposure.most_tool_calls;
  ticket.lowers_tool_calls = has_fewer_calls && estimate.is_bound();
  const auto tell = [&](std::string_view what, const Lowest& lowest) {
    ticket.lowered.append(ticket.lowered.empty() ? "" : ", ")
        .append(what)
        .append(std::to_string(lowest.value));
    ticket.lowered.append(";by=\"").append(printable(parts.name_of(call, *lowest.share), 500)).append("\"");
  };
  if (tokens.value != 0) tell("max_tokens=", tokens);
  if (has_fewer_calls && exposure.can_limit_tools) tell("max_tool_calls=", calls);
  if (is_sliced) slices = std::make_unique<Slices>(*this, ticket);
}

uint64_t Reservation::output_limit(const Ticket& ticket) const {
  return ticket.max_tokens != 0 ? ticket.max_tokens : estimate.longest_output();
}

void Reservation::presume_rest(const Ticket& ticket, Usage& seen) {
  const MonoTime now = parts.loop.now();
  const uint64_t limit = output_limit(ticket), choices = estimate.choices();
  uint64_t tokens = 0;
  if (estimate.is_bound()) {
    const Duration billed = now - begun + std::chrono::seconds(kClosingSeconds);
    tokens = choices * (attempt.stops_on_close ? tokens_in(billed) : limit);
    const uint64_t seen_calls = seen.web_searches + seen.storage_searches + seen.code_executions;
    const uint64_t allowed_calls = ticket.tool_calls != 0 ? ticket.tool_calls : exposure.likely_tool_calls;
    surcharge +=
        estimate.cost_of_tools(attempt.stops_on_close ? std::min(seen_calls, allowed_calls) : allowed_calls);
    if (seen.input_tokens == attempt.estimated_input_tokens) surcharge += estimate.cost_of_files();
  } else if (attempt.bills_on) {
    tokens = choices * estimate.usual_output();
  } else if (attempt.may_hide_output) {
    const Duration unseen = silence + (now - last_event >= kShortestSilence ? now - last_event : Duration());
    tokens = seen.output_tokens + choices * std::min(tokens_in(unseen), estimate.usual_output());
  }
  seen.output_tokens = std::max(seen.output_tokens, std::min(tokens, choices * limit));
}

Ticket::Ticket() = default;
Ticket::~Ticket() = default;

const dialects::ApiError* Ticket::cut_off_reason() const {
  return reservation && reservation->cut_off_reason ? &*reservation->cut_off_reason : nullptr;
}

const KnownInput* Ticket::input_known_for(const Model& model) const {
  return known_input && known_input->is_of(model) ? known_input.get() : nullptr;
}

bool Ticket::is_for_another(const Model& model) const {
  return reservation &&
         (reservation->provider_name != model.provider_name || reservation->model_id != model.id);
}

bool Ticket::begin(const Attempt& attempt) {
  if (!reservation) return false;
  reservation->attempt = attempt;
  reservation->begun = reservation->last_event = reservation->parts.loop.now();
  reservation->silence = {};
  reservation->has_ended = false;
  if (reservation->slices) reservation->slices->begin();
  if (attempt.stops_on_close || reservation->exposure.is_background) return false;
  // At an unknown provider, reading on may cost what closing would have saved.
  return attempt.bills_on || reservation->estimate.is_bound();
}

void Ticket::count_output_of(const dialects::StreamRelay* relay) {
  if (reservation) reservation->relay = relay;
}

void Ticket::note_reading() {
  if (reservation) reservation->last_event = reservation->parts.loop.now();
}

void Ticket::note_end() {
  if (reservation) reservation->has_ended = true;
}

void Ticket::note_event() {
  if (!reservation) return;
  const MonoTime now = reservation->parts.loop.now();
  const Duration gap = now - std::exchange(reservation->last_event, now);
  if (gap >= kShortestSilence) reservation->silence += gap;
}

void Ticket::note_closing() {
  if (reservation) reservation->is_closed_early = true;
}

void Ticket::presume_unread_output(Usage& seen) {
  if (!seen.estimated) return;
  if (!reservation) {
    seen.output_tokens = std::max(seen.output_tokens, usual_output);
    return;
  }
  reservation->attempt.stops_on_close = false;
  reservation->attempt.bills_on = true;
  note_closing();
}

bool Ticket::has_slices() const { return reservation && reservation->slices; }

runtime::Task<void> Ticket::stop_slices() {
  co_await reservation->slices->stop();
  reservation->slices.reset();
}

void Ticket::note_timeout(const Model& model, uint64_t input_tokens) {
  Usage usage{.input_tokens = input_tokens, .estimated = true};
  if (reservation && reservation->estimate.is_bound() && !presumed) {
    reservation->attempt.estimated_input_tokens = input_tokens;
    reservation->presume_rest(*this, usage);
  } else {
    usage.output_tokens = max_tokens > 0 ? std::min(max_tokens, usual_output) : usual_output;
  }
  timeouts.push_back({model, std::move(usage)});
}

}  // namespace kith::modes::llm::ledger
