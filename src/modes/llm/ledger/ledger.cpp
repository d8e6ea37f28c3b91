#include "modes/llm/ledger/ledger.h"

#include <algorithm>
#include <charconv>

#include "metering/quota/quotas.h"
#include "modes/llm/alerts/budget_alerts.h"
#include "modes/llm/ledger/call_facts.h"
#include "modes/llm/ledger/call_metrics.h"
#include "modes/llm/ledger/error_text.h"
#include "modes/llm/ledger/estimate.h"
#include "modes/llm/ledger/refusals.h"
#include "modes/llm/rows/budgets.h"
#include "modes/llm/rows/refunds.h"
#include "modes/llm/usage/metering.h"

namespace kith::modes::llm::ledger {
namespace {

constexpr Duration kLookForLostCounts = 50ms;

// What the provider has counted, and for the rest what the request asked for.
std::optional<Usage> with_presumed(const Outcome& outcome, const Usage& presumed) {
  const bool was_taken = outcome.status / 100 == 2 || outcome.status == 499 || outcome.status == 504;
  if (outcome.usage ? outcome.usage->is_refused : !was_taken) return std::nullopt;
  const bool is_batch = presumed.tier.service_tier == "batch";
  Usage usage = is_batch ? presumed : outcome.usage.value_or(Usage{.estimated = true});
  usage.estimated = usage.estimated || is_batch;
  for (size_t i = 0; i < kUnits.size() && !is_batch; ++i) {
    const Unit unit = kUnits.at(i).unit;
    if (i < kTokenUnits && usage.estimated) usage.*unit += presumed.*unit;
    if (i >= kTokenUnits && usage.*unit == 0) usage.*unit = presumed.*unit;
  }
  // The last event of a stream of images does not say that its output is one.
  if (presumed.output_images > 0 && usage.output_image_tokens == 0)
    usage.output_image_tokens = usage.output_tokens;
  return usage;
}

}  // namespace

class Ledger::Parts {
 public:
  Parts(const Config& config_in, const gateway::Services& node)
      : config(config_in),
        loop(node.ports.loop),
        meter(node.stores.service<Metering>()),
        alerts(node.stores.service<BudgetAlerts>()),
        metrics(*node.metrics),
        biller(node.stores.rows(), config.unpriced == Config::Unpriced::estimate),
        rows_(node.stores.rows()) {
    if (rows_ != nullptr) budgets_.emplace(*rows_);
    if (rows_ != nullptr) refunds_.emplace(*rows_);
  }

  bool has_limits(const Call& call);
  // The shares that the call needs. Returns a refusal when a budget cannot be charged.
  std::optional<Refusal> list_shares(const Call& call, const Demand& demand, const Exposure& exposure,
                                     Estimate& estimate, std::vector<metering::Share>& shares);
  Refusal refuse(const Call& call, const Demand& demand, metering::Verdict::Kind kind, metering::Share share);
  struct Spent {
    metering::Amount tokens = 0, money = 0;
  };
  // Prices and records one answer, or one attempt that timed out.
  void book(const Call& call, const Outcome& outcome, const Usage* usage, Spent& spent);
  void store(const Call& call, const Outcome& outcome, RequestRecord& record) const;
  bool is_strict() const { return config.enforcement == Config::Enforcement::strict; }

  const Config config;
  runtime::Loop& loop;
  Metering* const meter;       // null: the node keeps no rows
  BudgetAlerts* const alerts;  // likewise
  CallMetrics metrics;
  Biller biller;

 private:
  bool is_count_lost(rows::Kind kind, std::string_view id, int64_t began_ms, WallTime now) const;

  const state::Rows* rows_;
  std::optional<BudgetIndex> budgets_;
  std::optional<Refunds> refunds_;
};

bool Ledger::Parts::has_limits(const Call& call) {
  return (call.limits != nullptr && !call.limits->limits.empty()) ||
         (budgets_ && call.checks_budgets &&
          !budgets_->covering(call.user_path, call.tenant, call.budget).empty());
}

// The key or the budget may be younger than its period.
bool Ledger::Parts::is_count_lost(rows::Kind kind, std::string_view id, int64_t began_ms,
                                  WallTime now) const {
  const int64_t lost_ms = meter->counts_lost_ms(now);
  if (lost_ms == 0 || began_ms >= lost_ms) return false;
  const rows::RowPtr row = rows_->find(kind, id);
  return !row || row->created_ms < lost_ms;
}

std::optional<Refusal> Ledger::Parts::list_shares(const Call& call, const Demand& demand,
                                                  const Exposure& exposure, Estimate& estimate,
                                                  std::vector<metering::Share>& shares) {
  using metering::Unit;
  const WallTime now = loop.wall_now();
  const auto add = [&shares](const metering::Share& share) {
    if (shares.empty()) shares.reserve(6);
    shares.push_back(share);
  };
  if (call.limits != nullptr) {
    for (const KeyLimit& limit : call.limits->limits) {
      if (is_count_lost(kAuthKeyKind, call.key_id, limit.window_at(now).ends_ms - limit.window_ms, now))
        return shut_refusal("the count of the key's limit " + std::string(limit.name));
      if (limit.unit == Unit::requests) {
        add({.window = limit.window_at(now), .unit = limit.unit, .limit = limit.limit});
      } else if (!demand.models.empty()) {
        add(estimate.share_of(limit.window_at(now), limit.unit, limit.limit));
      }
    }
  }
  // What a passthrough call without a model costs is unknown, but a spent budget refuses it too.
  const bool may_cost = !demand.models.empty() || call.operation == "passthrough";
  if (!budgets_ || !refunds_ || !call.checks_budgets || !may_cost) return std::nullopt;
  const std::vector<const Budget*>& budgets = budgets_->covering(call.user_path, call.tenant, call.budget);
  if (budgets.empty()) return std::nullopt;
  for (const Model& model : demand.models) {
    for (size_t i = 0; i <= exposure.other_models.size(); ++i) {
      Model one = model;
      if (i > 0) one.id = exposure.other_models[i - 1];
      if (!estimate.add_model(biller, one, now) && config.unpriced != Config::Unpriced::allow)
        return unpriced_refusal(one, exposure.is_unbounded, budgets.front()->id);
    }
  }
  for (const Budget* budget : budgets) {
    const Period period = budget->period_at(now, budgets_->anchors());
    if (is_count_lost(kBudgetKind, budget->id, std::max(period.start_ms, budget->reset_ms), now))
      return shut_refusal("the count of the budget " + budget->id);
    const metering::Window window{period.end_ms, budget->limit};
    const metering::Amount limit = refunds_->of(window).limit_of(budget->amount);
    add(demand.models.empty() ? metering::Share{.window = window, .unit = Unit::money, .limit = limit}
                              : estimate.share_of(window, Unit::money, limit));
  }
  return std::nullopt;
}

Refusal Ledger::Parts::refuse(const Call& call, const Demand& demand, metering::Verdict::Kind kind,
                              metering::Share share) {
  const WallTime now = loop.wall_now();
  if (share.unit != metering::Unit::money) {
    const auto limit = std::ranges::find(call.limits->limits, share.window.limit, &KeyLimit::id);
    return refusal_of(kind, share, limit->name, now);
  }
  std::string_view name = call.user_path;  // if it was reset or deleted while the call waited
  for (const Budget* budget : budgets_->covering(call.user_path, call.tenant, call.budget)) {
    if (budget->limit != share.window.limit) continue;
    name = budget->id;
    share.limit = budget->amount;  // without the refunds of batches
  }
  Refusal refusal = refusal_of(kind, share, name, now);
  const auto guessed = std::ranges::find_if(demand.models, [&](const Model& model) {
    return biller.bill(model, Usage(), now).source == kEstimateSource;
  });
  if (guessed != demand.models.end() && refusal.error.status == 429)
    refusal.error.message.append(". ")
        .append(guessed->provider_name)
        .append("/")
        .append(guessed->id)
        .append(" has no price, so it counts as its provider's dearest model until an operator sets one");
  return refusal;
}

void Ledger::Parts::book(const Call& call, const Outcome& outcome, const Usage* usage, Spent& spent) {
  const MonoTime now = loop.now();
  RequestRecord record;
  record.time = loop.wall_now();
  record.duration = now - call.context->started;
  if (usage != nullptr) {
    const Bill bill = biller.bill(outcome.model, *usage, record.time);
    record.has_tokens = true;
    record.is_estimated = bill.is_estimated;
    record.tokens = with_iterations(*usage);
    record.cost = bill.cost;
    record.cost_source = bill.source;
    record.billed = billed_details(*usage, bill);
  }
  if (!outcome.is_cache_hit) {
    spent.tokens = metering::plus(spent.tokens, record.tokens.total_tokens());
    spent.money = metering::plus(spent.money, record.cost ? to_amount(record.cost->total()) : 0);
    if (!outcome.model.provider_name.empty())
      metrics.observe(call, outcome, usage != nullptr ? &record.tokens : nullptr, record.cost, now);
  }
  add_call_facts(call, outcome, record);
  store(call, outcome, record);
}

void Ledger::Parts::store(const Call& call, const Outcome& outcome, RequestRecord& record) const {
  record.in_usage = config.usage && call.records_usage;
  record.in_audit = config.audit && call.records_audit;
  if (meter == nullptr || (!record.in_usage && !record.in_audit)) return;
  const gateway::RequestContext& context = *call.context;
  record.status = outcome.status;
  record.is_stream = call.is_stream;
  record.is_cache_hit = outcome.is_cache_hit;
  record.request_id = context.request_id;
  record.response_id = outcome.response_id;
  record.path = context.request().target.path;
  record.key_id = call.key_id;
  record.labels = call.labels;
  record.tenant = call.tenant;
  record.user_path = call.user_path;
  record.requested_model = call.requested_model;
  record.provider_name = outcome.model.provider_name;
  record.provider_type = outcome.model.provider_type;
  record.model = outcome.model.id;
  record.error_type = outcome.error_type;
  std::string client_ip, error_message;
  if (record.in_audit) {
    client_ip = context.client.address.text();
    record.client_ip = client_ip;
    record.auth_method = call.auth_method;
    record.subject = call.subject;
    record.user_agent = context.request().headers.get("User-Agent");
    record.method = context.request().method;
    record.workflow_id = call.workflow_id;
    record.error_message = outcome.error_message;
    if (!config.audit_bodies && outcome.error_type == "provider_error") {
      error_message = without_quotations(outcome.error_message, outcome.request_body);
      record.error_message = error_message;
    }
    if (config.audit_bodies) record.request_body = outcome.request_body;
    if (config.audit_bodies) record.response_body = outcome.response_body;
  }
  meter->record(record);
}

Ledger::Ledger(const Config& config, const gateway::ModeServices& services)
    : parts_(std::make_unique<Parts>(config, services.node)) {}

Ledger::~Ledger() = default;

void Ledger::start() {
  if (parts_->meter != nullptr)
    parts_->meter->set_retention({parts_->config.usage_retention_days, parts_->config.audit_retention_days});
}

bool Ledger::logs_bodies() const { return parts_->config.audit && parts_->config.audit_bodies; }

Metering* Ledger::meter() const { return parts_->meter; }

admin::ControlPlane* Ledger::plane() const {
  return parts_->meter != nullptr ? &parts_->meter->plane() : nullptr;
}

std::optional<Refusal> Ledger::refuse_if_shut(bool needs_auth_keys, bool needs_other_rows) {
  if (parts_->meter == nullptr) return std::nullopt;
  const admin::RowStore& store = parts_->meter->plane().store();
  if (store.shut_kinds() == 0) return std::nullopt;
  const auto is_shut = [&store](rows::Kind kind) { return store.is_shut(kind); };
  const bool lacks_keys = needs_auth_keys && is_shut(kAuthKeyKind);
  if (!lacks_keys && !(needs_other_rows && std::ranges::any_of(kRuleKinds, is_shut))) return std::nullopt;
  parts_->metrics.count_refusal(kShutCode);
  return shut_refusal(lacks_keys ? "its list of keys" : "its rules for calls");
}

runtime::Task<std::optional<Refusal>> Ledger::admit(const Call& call, const Demand& demand, Ticket& ticket) {
  using Kind = metering::Verdict::Kind;
  Parts& parts = *parts_;
  const uint64_t reserved_tokens = parts.config.reserved_output_tokens;
  // Reading it is another pass over the body.
  const bool needs_exposure = !demand.models.empty() && (!demand.path.empty() || parts.has_limits(call));
  const Exposure exposure =
      demand.exposure != nullptr ? *demand.exposure
      : needs_exposure ? exposure_of(demand.body, demand.path, demand.upload, reserved_tokens, demand.indexed)
                       : Exposure();
  Estimate estimate(demand, exposure, reserved_tokens);
  ticket.usual_output = estimate.usual_output();
  if (exposure.is_presumed && !exposure.is_unbounded)
    ticket.presumed = std::make_unique<Usage>(exposure.likely);
  if (parts.meter == nullptr) co_return std::nullopt;
  std::vector<metering::Share>& shares = ticket.hold.shares;
  std::optional<Refusal> refusal = parts.list_shares(call, demand, exposure, estimate, shares);
  while (refusal && refusal->error.code == kShutCode && parts.meter->expects_lost_counts()) {
    (void)co_await runtime::sleep(parts.loop, kLookForLostCounts);
    shares.clear();
    refusal = parts.list_shares(call, demand, exposure, estimate, shares);
  }
  if (!refusal && !shares.empty()) {
    metering::Quotas& quotas = parts.meter->quotas();
    metering::Verdict verdict = quotas.try_take(ticket.hold, parts.is_strict());
    if (verdict.kind == Kind::unclaimed) verdict = co_await quotas.take(parts.loop, ticket.hold);
    if (verdict.kind == Kind::taken && parts.is_strict() && ticket.cut_off &&
        !quotas.lease().watch(parts.loop, ticket.hold, ticket.watch, ticket.cut_off)) {
      ticket.hold.settle(0, 0);
      verdict.kind = Kind::unavailable;
    }
    const metering::Share& at_fault = shares.at(verdict.share);
    if (verdict.kind == Kind::spent && at_fault.unit == metering::Unit::money)
      parts.alerts->note_refusal(at_fault.window, at_fault.limit);
    if (verdict.kind != Kind::taken) refusal = parts.refuse(call, demand, verdict.kind, at_fault);
  }
  if (refusal) {
    shares.clear();
    parts.metrics.count_refusal(refusal->error.code);
    co_return refusal;
  }
  for (const metering::Share& share : shares) {
    const uint64_t covered = parts.is_strict() ? estimate.covered_output(share) : 0;
    if (covered != 0 && (ticket.max_tokens == 0 || covered < ticket.max_tokens)) ticket.max_tokens = covered;
    if (!parts.is_strict() || share.unit != metering::Unit::money) continue;
    // One of two figures, since each change of a tool voids the provider's prompt cache.
    const uint64_t calls = share.taken >= share.most ? exposure.most_tool_calls : exposure.likely_tool_calls;
    if (ticket.tool_calls == 0 || calls < ticket.tool_calls) ticket.tool_calls = calls;
  }
  co_return std::nullopt;
}

void Ticket::note_timeout(const Model& model, uint64_t input_tokens) {
  const uint64_t output_tokens = max_tokens > 0 ? std::min(max_tokens, usual_output) : usual_output;
  timeouts.push_back(
      {model, {.input_tokens = input_tokens, .output_tokens = output_tokens, .estimated = true}});
}

void Ledger::settle(const Call& call, Ticket& ticket, const Outcome& outcome) {
  const Usage* usage = outcome.usage && !outcome.usage->is_refused ? &*outcome.usage : nullptr;
  std::optional<Usage> completed;
  if (ticket.presumed) completed = with_presumed(outcome, *ticket.presumed);
  if (completed) usage = &*completed;
  Parts::Spent spent;
  for (const Ticket::Timeout& timeout : ticket.timeouts) {
    const bool is_of_last_model =
        timeout.model.provider_name == outcome.model.provider_name && timeout.model.id == outcome.model.id;
    if (is_of_last_model && completed) continue;
    if (is_of_last_model && usage == nullptr) {
      usage = &timeout.usage;
      continue;
    }
    // An attempt that another followed has a usage record of its own. The request is audited once.
    Call attempt = call;
    attempt.records_audit = false;
    const Outcome unanswered{
        .status = 504, .error_type = "provider_error", .model = timeout.model, .usage = timeout.usage};
    const Usage asked =
        ticket.presumed ? with_presumed(unanswered, *ticket.presumed).value_or(timeout.usage) : timeout.usage;
    parts_->book(attempt, unanswered, &asked, spent);
  }
  parts_->book(call, outcome, usage, spent);
  ticket.hold.settle(spent.tokens, spent.money);
}

void Ledger::add_cost_header(const Outcome& outcome, http::Headers& headers) const {
  if (!outcome.usage) return;
  const std::optional<Cost> cost =
      outcome.is_cache_hit ? Cost()
                           : parts_->biller.bill(outcome.model, *outcome.usage, parts_->loop.wall_now()).cost;
  if (!cost) return;
  std::array<char, 40> digits{};
  const auto made = std::to_chars(digits.begin(), digits.end(), to_dollars(to_amount(cost->total())),
                                  std::chars_format::fixed);
  headers.add("X-Kith-Cost", std::string(digits.data(), made.ptr));
}

// Requests before tokens, since what is left of the tokens depends on how the call ends.
void Ledger::add_limit_headers(const Ticket& ticket, http::Headers& headers) const {
  const metering::Share* tightest = nullptr;
  for (const metering::Share& share : ticket.hold.shares)
    if (tightest == nullptr || std::pair(share.unit, share.left) < std::pair(tightest->unit, tightest->left))
      tightest = &share;
  if (tightest == nullptr || tightest->unit == metering::Unit::money) return;
  headers.add("X-RateLimit-Limit", std::to_string(tightest->limit));
  headers.add("X-RateLimit-Remaining", std::to_string(tightest->left));
  headers.add("X-RateLimit-Reset", std::to_string(tightest->window.ends_ms / 1000));
}

}  // namespace kith::modes::llm::ledger
