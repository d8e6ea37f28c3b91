// Which budgets a call is charged to, and an end user's place among those that a budget has room for.
#include <algorithm>

#include "metering/quota/quotas.h"
#include "modes/llm/ledger/parts.h"
#include "modes/llm/ledger/refusals.h"
#include "modes/llm/ledger/reservation.h"
#include "modes/llm/usage/metering.h"

namespace kith::modes::llm::ledger {
namespace {

// Whether the test holds for a model that the request names beside its own, as for an advisor.
template <class Test>
bool any_further_model(const Exposure& exposure, Test test) {
  return std::ranges::any_of(exposure.other_models, test) ||
         std::ranges::any_of(exposure.most.iterations,
                             [&test](const Usage& pass) { return !pass.model.empty() && test(pass.model); });
}

bool is_covered(const BudgetRules& rules, const Model& model, const Exposure& exposure) {
  // A call that does not show its models may use any.
  if (model.id.empty() || exposure.is_unbounded) return rules.covers_provider(model.provider_name);
  const auto covers = [&](std::string_view id) { return rules.covers(model.provider_name, id); };
  const std::string_view like = model.rules != nullptr ? model.rules->like_of(model.id) : "";
  return covers(model.id) || (!like.empty() && covers(like)) || any_further_model(exposure, covers);
}

bool is_charged(const Budget& budget, const Model* model, const Reservation& reservation) {
  if (!budget.rules) return true;
  const Exposure& exposure = reservation.exposure;
  // A fallback model stands in for the request's own model, and for no other.
  if (std::ranges::count(reservation.call.spent_budgets, budget.limit) > 0 && !exposure.is_unbounded &&
      !any_further_model(exposure, [](std::string_view) { return true; }))
    return false;
  return !budget.rules->is_selective() || (model != nullptr && is_covered(*budget.rules, *model, exposure));
}

// The first budget without room refuses a call. One that knows another way may also spare the others.
int rank_of(const Budget* budget) {
  if (budget->rules && !budget->rules->fallback_model.empty()) return 0;
  return budget->is_selective() ? 1 : 2;
}

}  // namespace

const std::vector<const Budget*>& Ledger::Parts::budgets_of(const Call& call) {
  static const std::vector<const Budget*> none;
  if (!budgets_ || !call.checks_budgets) return none;
  const std::string_view end_user =
      call.labels != nullptr ? std::string_view(call.labels->budgeted_user) : "";
  return budgets_->covering(call.user_path, call.tenant, call.budget, end_user);
}

const std::vector<const Budget*>& Ledger::Parts::budgets_for(const Model* model,
                                                             const Reservation& reservation) {
  charged_.clear();
  for (const Budget* budget : budgets_of(reservation.call))
    if (is_charged(*budget, model, reservation))
      charged_.insert(std::ranges::upper_bound(charged_, rank_of(budget), {}, rank_of), budget);
  return charged_;
}

std::vector<Budget> Ledger::Parts::budgets_without_seat(const Model* model, const Reservation& reservation) {
  std::vector<Budget> found;
  const CallLabels* labels = reservation.call.labels;
  if (labels == nullptr || labels->budgeted_user.empty() || !reservation.takes_money(model)) return found;
  for (const Budget* budget : budgets_for(model, reservation)) {
    if (!budget->needs_seat()) continue;
    const int64_t ends_ms = budget->period_at(loop.wall_now(), budgets_->anchors()).end_ms;
    if (meter->quotas().table().totals(budget->own_seat(ends_ms)).claimed == 0) found.push_back(*budget);
  }
  return found;
}

// Two limits on requests, taken together: the end user's own, of one, and that of all seats. So a name counts
// once in the cluster, and the table holds nothing for the names that are refused.
runtime::Task<std::optional<Refusal>> Ledger::Parts::take_seats(std::vector<Budget> budgets) {
  using Kind = metering::Verdict::Kind;
  metering::Quotas& quotas = meter->quotas();
  for (const Budget& budget : budgets) {
    const WallTime now = loop.wall_now();
    const int64_t ends_ms = budget.period_at(now, budgets_->anchors()).end_ms;
    const metering::Share own{.window = budget.own_seat(ends_ms), .limit = 1};
    const metering::Share all{.window = budget.seats(ends_ms), .limit = budget.rules->max_end_users};
    metering::Verdict verdict{Kind::spent, 1};
    if (quotas.table().totals(all.window).used < all.limit) {
      metering::Hold hold;
      hold.shares.push_back(own);
      hold.shares.push_back(all);
      verdict = quotas.try_take(hold, is_strict());
      if (verdict.kind == Kind::unclaimed) verdict = co_await quotas.take(loop, hold);
    }
    if (verdict.kind == Kind::unavailable) co_return refusal_of(verdict.kind, all, budget.id, now);
    // Another call of the same end user may have come first.
    if (verdict.kind != Kind::taken && verdict.share != 0 && quotas.table().totals(own.window).used == 0)
      co_return crowded_refusal(budget.id, all, now);
  }
  co_return std::nullopt;
}

}  // namespace kith::modes::llm::ledger
