// A group of providers that serve the same models, and the order in which a request tries them. Each node
// balances its own requests.
#pragma once

#include <array>
#include <mutex>
#include <string>
#include <vector>

#include "modes/llm/routing/provider.h"

namespace kith::modes::llm {

// In the order of Pool::Strategy.
inline constexpr std::array<std::string_view, 5> kStrategyNames = {"round_robin", "least_loaded", "weighted",
                                                                   "random", "adaptive"};

PoolConfig pool_of_row(const json::object& fields);

// For any thread.
class Pool {
 public:
  enum class Strategy : uint8_t { round_robin, least_loaded, weighted, random, adaptive };
  struct Member {
    const Provider* provider = nullptr;
    size_t index = 0;  // in names()
    bool is_out_of_service = false;
  };
  struct Draw {
    double random = 0;          // from 0 to 1
    std::string_view affinity;  // requests that share one go to the same member; may be empty
    WallTime now;
    bool is_reserve = false;  // for a fallback, which is seldom used and so must not take a turn
    std::string_view signer;  // of the conversation's last reasoning, which no other member can read
  };

  explicit Pool(const PoolConfig& config);

  const Strings& names() const { return names_; }
  bool is_health_aware() const { return is_health_aware_; }
  // Puts the strategy's choice first and the others behind it. members: those that may take the request.
  void order(std::vector<Member>& members, const Draw& draw) const;

 private:
  using Members = std::span<const Member>;
  size_t choose(Members members, const Draw& draw) const;
  size_t choose_weighted(Members members) const;
  size_t draw_weighted(Members members, double random) const;
  size_t choose_adaptive(Members members, double random) const;
  size_t choose_by_affinity(Members members, std::string_view affinity) const;

  Strings names_;
  std::vector<double> weights_;
  Strategy strategy_ = Strategy::round_robin;
  bool is_health_aware_ = true;
  mutable std::atomic<size_t> turn_{0};
  mutable std::mutex mutex_;
  mutable std::vector<double> credits_;  // of smooth weighted round robin
};

}  // namespace kith::modes::llm
