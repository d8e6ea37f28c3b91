#include "modes/llm/admin/limits_health.h"

#include "base/in_words.h"
#include "cluster/cluster_services.h"
#include "cluster/leadership.h"
#include "cluster/peers.h"
#include "gateway/config.h"
#include "modes/llm/factory.h"
#include "modes/llm/level_table.h"

namespace kith::modes::llm {
namespace {

constexpr Duration kLookAtLimitsEvery = 250ms;
constexpr uint32_t kStandbyPercent = 10, kEqualPercent = 50;

constexpr metrics::WarningKind kFragileLimits{
    "llm_limits_fragile", metrics::Severity::warning,
    "Set llm.limits.shares to true on all nodes, or add a third region, or a third node to a pair."};
constexpr metrics::WarningKind kShareOutOfReach{
    "llm_limits_share_unreachable", metrics::Severity::warning,
    "Start these nodes, or fix the network. If they are gone for good, run kith forget for each."};

}  // namespace

void LimitsHealth::reload(const gateway::Routes& routes) {
  const auto served =
      std::static_pointer_cast<const GatewayFactory>(admin::factory_of(routes, LlmConfig::kType));
  const ledger::Config config = served ? served->node().config->ledger : ledger::Config();
  is_strict_ = config.enforcement == ledger::Config::Enforcement::strict;
  metering_.quotas().want_shares(is_strict_ && config.shares.value_or(config::holds(
                                                   llm_rule("limit_shares"), routes.config.compatibility)));
  const bool favours_leader = config::holds(llm_rule("standby_share"), routes.config.compatibility);
  standby_percent_ = config.standby_percent.value_or(favours_leader ? kStandbyPercent : kEqualPercent);
  is_standby_percent_chosen_ = config.standby_percent.has_value();
  if (standby_percent_ == kEqualPercent) standby_percent_.reset();
}

// A standby of an earlier release would go on spending an equal share.
std::optional<metering::Amount> LimitsHealth::lead() const {
  const cluster::Peers* cluster = metering_.plane().cluster();
  if (cluster == nullptr || cluster->phase() != cluster::Phase::ready) return std::nullopt;
  const cluster::Leadership& leadership = cluster->services().leadership();
  if (leadership.config().mode != cluster::FailoverConfig::Mode::active_passive ||
      !cluster->all_speak(cluster::kRelease05Version))
    return 0;
  if (!leadership.core().leads(cluster->loop().now())) return std::nullopt;
  return standby_percent_ ? 100 - *standby_percent_ : 0;
}

runtime::Task<void> LimitsHealth::stop() {
  timer_.reset();
  co_return;
}

// Calls wait for a majority before they are refused.
void LimitsHealth::look() {
  runtime::Loop& loop = metering_.plane().ports().loop;
  const MonoTime now = loop.now();
  metering_.quotas().lead(lead(), is_standby_percent_chosen_);
  blocked_since_ = is_blocked() ? std::min(blocked_since_, now) : kNever;
  is_refusing_ = blocked_since_ != kNever && now - blocked_since_ >= metering::Quotas::kTimeout;
  timer_ = loop.call_at(runtime::next_tick(now, kLookAtLimitsEvery), [this] { look(); });
}

bool LimitsHealth::enforces() const {
  const std::shared_ptr<const Catalog> catalog = served_catalog(metering_.plane());
  return is_strict_ && catalog && !catalog->providers.items->empty();
}

void LimitsHealth::collect(metrics::Samples& out) const {
  out.gauge("llm_limits_blocked", "1 if this node has providers, and no majority for strict limits.", {},
            is_blocked() ? 1 : 0);
}

std::vector<std::string> LimitsHealth::holders_out_of_reach() const {
  const metering::Roster& roster = metering_.quotas().sync().roster();
  const std::set<metering::VoterId> live = metering_.quotas().sync().live_voters();
  std::vector<std::string> names;
  if (roster.division().is_whole()) return names;
  for (const auto& [voter, seat] : roster.seats())
    if (seat.role() != metering::Roster::Role::out && !live.contains(voter) &&
        !roster.is_quorum_of(roster.side_of(voter), live))
      names.push_back(seat.name);
  std::ranges::sort(names);
  return names;
}

// Those of one region, or one of a pair, without which the others are no majority.
std::vector<std::string> LimitsHealth::indispensable_voters() const {
  const metering::Roster& roster = metering_.quotas().sync().roster();
  const std::optional<metering::Division::By> by = roster.possible_division();
  if (!by || !roster.division().is_whole()) return {};
  const metering::Division division{.by = *by, .sides = {}};
  std::map<metering::SideId, std::vector<std::string>> sides;
  for (const auto& [voter, seat] : roster.seats())
    if (seat.role() != metering::Roster::Role::out)
      sides[division.side_of(voter, seat.region)].push_back(seat.name);
  for (auto& [side, names] : sides) {
    std::ranges::sort(names);
    if (2 * names.size() >= roster.size()) return names;
  }
  return {};
}

void LimitsHealth::add_warnings(metrics::Warnings& out) const {
  const metering::Quotas& quotas = metering_.quotas();
  if (!enforces() || !quotas.has_quorum()) return;
  if (const std::vector<std::string> names = holders_out_of_reach(); !names.empty())
    out.push_back({kShareOutOfReach,
                   "a share of each limit and budget cannot be spent here without " + in_words(names)});
  if (quotas.sync().do_all_want_shares() || quotas.table().size() == 0) return;
  if (const std::vector<std::string> names = indispensable_voters(); !names.empty())
    out.push_back({kFragileLimits, "strict limits and budgets would have no majority without " +
                                       in_words(names) + ", and calls under them would get 503"});
}

void LimitsHealth::add_blocked(std::string_view node, std::vector<std::string>& out) const {
  if (!enforces()) return;
  const std::string_view name = node.substr(0, metering::Roster::kMaxName);
  const auto is_named = [name](const auto& each) { return each.second.name == name; };
  if (is_blocked() && std::ranges::any_of(metering_.quotas().sync().roster().seats(), is_named)) {
    out.emplace_back("limits");
  } else if (std::ranges::count(holders_out_of_reach(), name) > 0) {
    out.emplace_back("share");
  }
}

}  // namespace kith::modes::llm
