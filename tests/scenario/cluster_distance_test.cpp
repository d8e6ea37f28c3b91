// Whole clusters whose members are all 300 ms of round trip apart, as on three continents. The delay hardly
// varies, so chance does not end a race that repeats itself.
#include <gtest/gtest.h>

#include <algorithm>
#include <deque>

#include "cluster_scenario.h"
#include "seeds.h"

namespace kith {
namespace {

struct FarApart : ClusterScenario {
  explicit FarApart(uint64_t seed) : ClusterScenario(3, seed) {
    world.network().min_latency = 149ms;
    world.network().max_latency = 151ms;
  }
  void TestBody() override {}

  bool joins(size_t members) {
    const bool has_joined = world.run_while_not([&] { return all_joined(members); }, 20s);
    world.run_for(3s);
    return has_joined && all_joined(members);
  }

  bool starts() {
    start_all();
    return joins(nodes.size());
  }

  ClusterNode* leader_within(Duration time) {
    const auto leads = [&](const auto& node) {
      return node->cluster && node->cluster->leadership().core().leads(world.now());
    };
    if (!world.run_while_not([&] { return std::ranges::any_of(nodes, leads); }, time)) return nullptr;
    return std::ranges::find_if(nodes, leads)->get();
  }
};

TEST(Distance, ANodeJoinsWithTheLastOfItsKeysAndHasTheSessionsWhenItIsReady) {
  sim::for_each_seed([](uint64_t seed) {
    FarApart far(seed);
    far.nodes[0]->start(far.seeds());
    far.nodes[1]->start(far.seeds());
    ASSERT_TRUE(far.joins(2));
    far.create(*far.nodes[0], 1);
    ClusterNode& late = *far.nodes[2];
    late.start(far.seeds(), {crypto::Secret(Bytes(32, 1)), crypto::Secret(Bytes(32, 2)), kPsk});
    ASSERT_TRUE(far.world.run_while_not([&] { return late.ready(); }, 20s));
    EXPECT_EQ(late.state_of(1), state::SessionState::live);
    EXPECT_TRUE(far.joins(3));
  });
}

TEST(Distance, ACodeIsRedeemedAtEachMemberAlsoWithoutTheOneThatMintedIt) {
  sim::for_each_seed([](uint64_t seed) {
    FarApart far(seed);
    ASSERT_TRUE(far.starts());
    ClusterNode& minter = *far.nodes[0];
    std::vector<std::string> codes;
    while (codes.size() < 5) {
      const cluster::SingleUse::NewCode code{to_bytes("alice"), 60s, {}};
      const auto minted =
          far.run(minter.cluster->single_use().mint(minter.ports->loop, code, far.world.now() + 3s));
      ASSERT_TRUE(minted && minted->acknowledged);
      codes.push_back(minted->code);
    }
    const auto redeem_at_each = [&] {
      for (const auto& node : far.nodes) {
        if (!node->cluster) continue;
        const auto told = far.run(node->cluster->single_use().redeem(
            node->ports->loop, codes.back(), once::proof_of(as_bytes("alice")), far.world.now() + 3s));
        EXPECT_TRUE(told.may_act) << to_string(told.outcome) << " at " << node->name;
        codes.pop_back();
      }
    };
    redeem_at_each();
    minter.kill();
    ASSERT_TRUE(far.joins(2));
    redeem_at_each();
  });
}

TEST(Distance, ABurstDoesNotWasteAStrictLimit) {
  sim::for_each_seed([](uint64_t seed) {
    std::deque<store::Counters> counters;  // outlive the clusters
    FarApart far(seed);
    for (auto& node : far.nodes)
      node->before_start = [&](cluster::Cluster& one) { one.counters().share(counters.emplace_back(1000)); };
    ASSERT_TRUE(far.starts());
    const store::Counters::Limit limit{store::Counters::of("a", 24h, far.world.wall_now(far.nodes[0]->host)),
                                       100};
    const NodeId home = far.nodes[0]->cluster->cache().home_of(limit.counter.key);
    ClusterNode& node = *far.nodes[far.nodes[0]->cluster->id() == home ? 1 : 0];
    const auto take = [&] {
      return node.cluster->counters().take(node.ports->loop, limit, far.world.now() + 1s);
    };
    std::vector<std::optional<bool>> burst(100);
    runtime::Scope scope;
    for (auto& told : burst) {
      scope.spawn(keep(take(), told));
      far.world.run_for(1ms);
    }
    far.world.run_for(2s);
    ASSERT_EQ(scope.running(), 0u);
    auto taken = std::count(burst.begin(), burst.end(), true);
    while (taken <= 100 && far.run(take())) ++taken;
    EXPECT_EQ(taken, 100);
  });
}

TEST(Distance, TwoSurvivorsDoNotSplitTheirVotesAgainAndAgain) {
  sim::for_each_seed([](uint64_t seed) {
    FarApart far(seed);
    for (auto& node : far.nodes) {
      node->customize = [](cluster::ClusterConfig& config) {
        config.failover.mode = cluster::FailoverConfig::Mode::active_passive;
      };
    }
    ASSERT_TRUE(far.starts());
    far.world.run_for(20s);
    ClusterNode* leader = far.leader_within(0s);
    ASSERT_NE(leader, nullptr);
    leader->kill();
    EXPECT_NE(far.leader_within(8s), nullptr);
  });
}

}  // namespace
}  // namespace kith
