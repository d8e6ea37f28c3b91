#include "modes/llm/ledger/slices.h"

#include <algorithm>
#include <limits>

#include "metering/quota/quotas.h"
#include "modes/llm/alerts/budget_alerts.h"
#include "modes/llm/dialects/stream.h"
#include "modes/llm/ledger/parts.h"
#include "modes/llm/ledger/refusals.h"
#include "modes/llm/ledger/reservation.h"
#include "modes/llm/usage/metering.h"

namespace kith::modes::llm::ledger {
namespace {

constexpr Duration kLookEvery = 1s;
constexpr Duration kAskAgainAfter = 100ms;
// Early enough to ride out a slow disk or an election.
constexpr double kRenewWithSecondsLeft = 12;
// The next look would be too late for the provider to stop in time.
constexpr double kEndWithSecondsLeft = kClosingSeconds + 1.5;
constexpr uint64_t kShortestRenewalSeconds = 3;

}  // namespace

void Slices::begin() {
  seen_tokens_ = 0;
  tokens_per_second_ = kOutputTokensPerSecond;
  look_later();
}

runtime::Task<void> Slices::stop() {
  timer_.reset();
  co_await renewing_.close();
}

void Slices::look_later() {
  timer_ = reservation_.parts.loop.call_after(kLookEvery, [this] { look(); });
}

void Slices::look() {
  if (!ticket_.hold.is_open()) return;
  if (reservation_.relay != nullptr) {
    const uint64_t seen = reservation_.relay->outcome().usage.output_tokens / reservation_.estimate.choices();
    tokens_per_second_ = std::max(kOutputTokensPerSecond, metering::minus(seen, seen_tokens_));
    seen_tokens_ = seen;
  }
  const double left = seconds_left();
  const bool is_renewing = renewing_.running() > 0;
  if (is_renewing && left < kEndWithSecondsLeft) return cut_off();
  look_later();
  if (!is_renewing && left < kRenewWithSecondsLeft) renewing_.spawn(renew());
}

uint64_t Slices::covered_by(const metering::Share& share) const {
  if (share.unit != metering::Unit::money || std::ranges::count(ended_, share.window) > 0) return UINT64_MAX;
  const metering::Amount held = metering::plus(share.taken - share.margin.value_or(0), share.grown);
  return reservation_.estimate.output_within(share.unit, held, ticket_.tool_calls);
}

double Slices::seconds_left() const {
  uint64_t covered = UINT64_MAX;
  for (const metering::Share& share : ticket_.hold.shares) covered = std::min(covered, covered_by(share));
  if (covered >= reservation_.output_limit(ticket_)) return std::numeric_limits<double>::infinity();
  const std::chrono::duration<double> age = reservation_.parts.loop.now() - reservation_.begun;
  const double written = std::max(age.count() * kOutputTokensPerSecond, static_cast<double>(seen_tokens_));
  return (static_cast<double>(covered) - written) / static_cast<double>(tokens_per_second_);
}

// Only of the budgets that cover least, or a large one would be asked each time that a small one is.
void Slices::list_shares(std::vector<metering::Share>& shares) {
  const Estimate& estimate = reservation_.estimate;
  const uint64_t limit = reservation_.output_limit(ticket_);
  const uint64_t slice = tokens_per_second_ * metering::kCoveredSeconds;
  uint64_t least = UINT64_MAX;
  for (const metering::Share& share : ticket_.hold.shares) least = std::min(least, covered_by(share));
  for (const metering::Share& held : ticket_.hold.shares) {
    const uint64_t covered = covered_by(held);
    if (covered >= limit || covered - least > tokens_per_second_) continue;
    const std::optional<metering::Amount> amount = reservation_.parts.present_limit(reservation_.call, held);
    if (!amount) {
      ended_.push_back(held.window);
      continue;
    }
    metering::Share share{.window = held.window, .unit = held.unit, .limit = *amount};
    share.most = estimate.cost_of_output(std::min(slice, limit - covered)) + 1;
    share.usual =
        std::min(share.most, estimate.cost_of_output(tokens_per_second_ * kShortestRenewalSeconds) + 1);
    share.shortfall = share.most;
    share.parts = kSliceParts;
    share.margin = 0;
    shares.push_back(share);
  }
}

// Ends when the stream is safe for a while, so that it is running for as long as a budget is short.
runtime::Task<void> Slices::renew() {
  using Kind = metering::Verdict::Kind;
  runtime::Loop& loop = reservation_.parts.loop;
  metering::Quotas& quotas = reservation_.parts.meter->quotas();
  short_of_.reset();
  do {
    metering::Hold slice;
    list_shares(slice.shares);
    metering::Verdict verdict = quotas.try_take(slice, true);
    if (verdict.kind == Kind::unclaimed) verdict = co_await quotas.take(loop, slice);
    if (!ticket_.hold.is_open()) co_return;
    if (verdict.kind == Kind::taken) {
      ticket_.hold.extend(std::move(slice));
      short_of_.reset();
      continue;
    }
    short_of_ =
        verdict.kind == Kind::unavailable ? std::nullopt : std::optional(slice.shares.at(verdict.share));
    (void)co_await runtime::sleep(loop, kAskAgainAfter, renewing_.stop_token());
  } while (!renewing_.stopping() && ticket_.hold.is_open() && seconds_left() < kShortestSliceSeconds);
}

// Nodes that compete for the last slices of a budget take several rounds to agree.
std::optional<metering::Share> Slices::find_crowded_share() {
  const metering::QuotaTable& table = reservation_.parts.meter->quotas().table();
  std::vector<metering::Share> shares;
  list_shares(shares);
  for (const metering::Share& share : shares)
    if (metering::minus(share.limit, table.totals(share.window).claimed) < share.most) return share;
  return std::nullopt;
}

// Without a budget that is short, it is the majority that does not answer.
void Slices::cut_off() {
  Ledger::Parts& parts = reservation_.parts;
  if (!short_of_) short_of_ = find_crowded_share();
  if (short_of_) {
    reservation_.cut_off_reason = ended_error(parts.name_of(reservation_.call, *short_of_));
    parts.metrics.count_refusal("budget_exceeded");
    parts.alerts->note_refusal(short_of_->window, short_of_->limit);
  }
  ticket_.note_closing();
  // The request may end within the call, and this object with it.
  const std::function<void()> end = ticket_.cut_off;
  end();
}

}  // namespace kith::modes::llm::ledger
