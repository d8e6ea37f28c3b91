#include "modes/llm/routing/pool.h"

#include <algorithm>
#include <cmath>

#include "base/codec.h"
#include "crypto/hash.h"

namespace kith::modes::llm {
namespace {

constexpr double kErrorShare = 0.5, kLatencyShare = 0.2, kLoadShare = 0.05, kWeightShare = 0.25;
// A score that is 0.2 lower gets an eighth of the requests. No member gets none, or it could never recover.
constexpr double kScoreExponent = 9, kLowestScore = 0.5;
constexpr double kHeaviestWeight = 1e9;

int64_t load_of(const Pool::Member& member) { return member.provider->state->in_flight.load(); }

}  // namespace

PoolConfig pool_of_row(const json::object& fields) {
  PoolConfig config;
  config.members = find_strings(fields, "members");
  config.strategy = find_string(fields, "strategy");
  for (const std::string& name : config.members)
    config.weights[name] = find_double(object_at(fields, "weights"), name).value_or(1);
  config.is_health_aware = find_bool(fields, "health_aware").value_or(true);
  return config;
}

Pool::Pool(const PoolConfig& config)
    : names_(config.members), is_health_aware_(config.is_health_aware), credits_(names_.size()) {
  const auto named = std::ranges::find(kStrategyNames, std::string_view(config.strategy));
  if (named != kStrategyNames.end()) strategy_ = static_cast<Strategy>(named - kStrategyNames.begin());
  weights_.reserve(names_.size());
  for (const std::string& name : names_) {
    const auto weight = config.weights.find(name);
    weights_.push_back(weight == config.weights.end() ? 1 : std::clamp(weight->second, 0.0, kHeaviestWeight));
  }
}

void Pool::order(std::vector<Member>& members, const Draw& draw) const {
  const bool uses_weights = strategy_ == Strategy::weighted || strategy_ == Strategy::adaptive;
  const auto is_preferred = [&](const Member& member) {
    return !(is_health_aware_ && member.is_out_of_service) && !(uses_weights && weights_[member.index] == 0);
  };
  auto end = members.begin();
  for (auto at = members.begin(); at != members.end(); ++at)
    if (is_preferred(*at)) std::iter_swap(end++, at);
  if (end == members.begin()) return;
  const size_t chosen = choose(Members(members.begin(), end), draw);
  std::rotate(members.begin(), members.begin() + static_cast<ptrdiff_t>(chosen), end);
}

size_t Pool::choose(Members members, const Draw& draw) const {
  for (size_t i = 0; i < members.size(); ++i)
    if (members[i].provider->name == draw.signer) return i;
  if (!draw.affinity.empty()) return choose_by_affinity(members, draw.affinity);
  if (strategy_ == Strategy::adaptive) return choose_adaptive(members, draw.random);
  if (strategy_ == Strategy::weighted)
    return draw.is_reserve ? draw_weighted(members, draw.random) : choose_weighted(members);
  const size_t turn = strategy_ == Strategy::random || draw.is_reserve
                          ? static_cast<size_t>(draw.random * static_cast<double>(members.size()))
                          : turn_.fetch_add(1, std::memory_order_relaxed);
  const size_t first = turn % members.size();
  size_t best = first;
  for (size_t i = 1; strategy_ == Strategy::least_loaded && i < members.size(); ++i) {
    const size_t other = (first + i) % members.size();
    if (load_of(members[other]) < load_of(members[best])) best = other;
  }
  return best;
}

// Smooth weighted round robin, as in NGINX: exact shares, evenly spread.
size_t Pool::choose_weighted(Members members) const {
  const std::lock_guard lock(mutex_);
  double total = 0;
  size_t best = 0;
  for (size_t i = 0; i < members.size(); ++i) {
    total += weights_[members[i].index];
    credits_[members[i].index] += weights_[members[i].index];
    if (credits_[members[i].index] > credits_[members[best].index]) best = i;
  }
  credits_[members[best].index] -= total;
  return best;
}

size_t Pool::draw_weighted(Members members, double random) const {
  double rest = 0;
  for (const Member& member : members) rest += weights_[member.index] * random;
  for (size_t i = 0; i + 1 < members.size(); ++i) {
    rest -= weights_[members[i].index];
    if (rest < 0) return i;
  }
  return members.size() - 1;
}

size_t Pool::choose_adaptive(Members members, double random) const {
  double fastest = HUGE_VAL, heaviest = 0;
  for (const Member& member : members) {
    if (const double latency = member.provider->state->latency_us.load(); latency > 0)
      fastest = std::min(fastest, latency);
    heaviest = std::max(heaviest, weights_[member.index]);
  }
  std::vector<double> sums;
  sums.reserve(members.size());
  double total = 0;
  for (const Member& member : members) {
    const ProviderState& state = *member.provider->state;
    const double latency = state.latency_us.load();
    const double score = kErrorShare * (1 - state.error_rate.load()) +
                         kLatencyShare * (latency > fastest ? fastest / latency : 1) +
                         kLoadShare / static_cast<double>(1 + load_of(member)) +
                         kWeightShare * weights_[member.index] / heaviest;
    total += std::pow(std::max(score, kLowestScore), kScoreExponent);
    sums.push_back(total);
  }
  const auto chosen = std::ranges::upper_bound(sums, random * total) - sums.begin();
  return std::min(static_cast<size_t>(chosen), members.size() - 1);
}

// Weighted rendezvous hashing: all nodes agree, and only the sessions of a member that leaves move.
size_t Pool::choose_by_affinity(Members members, std::string_view affinity) const {
  const bool uses_weights = strategy_ == Strategy::weighted || strategy_ == Strategy::adaptive;
  size_t best = 0;
  double highest = 0;
  for (size_t i = 0; i < members.size(); ++i) {
    const crypto::Digest hash =
        crypto::sha256({as_bytes(names_[members[i].index]), as_bytes("/"), as_bytes(affinity)});
    const double uniform = (static_cast<double>(Reader(hash).u64() >> 12) + 0.5) * 0x1p-52;
    const double score = (uses_weights ? weights_[members[i].index] : 1) / -std::log(uniform);
    if (score <= highest) continue;
    highest = score;
    best = i;
  }
  return best;
}

}  // namespace kith::modes::llm
