// Primaries, handovers and retired voters: the right node leads, and never two at once.
#include "lease_world.h"
#include "seeds.h"

namespace kith::sim {
namespace {

// The last node has the best rank, so that the primary need not be a voter.
void start_ranked(LeaseWorld& leases) {
  std::map<NodeId, size_t> ranks;
  for (size_t i = 0; i < leases.size(); ++i) ranks[leases[i].id] = leases.size() - i;
  for (size_t i = 0; i < leases.size(); ++i) {
    leases.start(leases[i]);
    leases.act(leases[i], [&](lease::Core& core) { core.set_ranks(ranks, leases.now(leases[i])); });
  }
}

void hand_lease_to(LeaseWorld& leases, size_t successor) {
  for (LeaseWorld::Node* leader : leases.leaders())
    leases.act(*leader,
               [&](lease::Core& core) { core.hand_over(leases[successor].id, leases.now(*leader)); });
}

bool is_led_by(LeaseWorld& leases, size_t index) { return leases.leaders() == std::vector{&leases[index]}; }

TEST(LeaseSuccession, AnyMemberGetsTheLeaseThatIsHandedToIt) {
  for_each_seed([](uint64_t seed) {
    World world(seed);
    LeaseWorld leases(world, 2 + seed % 9, {});
    start_ranked(leases);
    world.run_for(10s);
    for (int turn = 0; turn < 5; ++turn) {
      const size_t successor = world.random().below(leases.size());
      hand_lease_to(leases, successor);
      world.run_for(1s);
      ASSERT_TRUE(is_led_by(leases, successor)) << leases.describe();
      world.run_for(world.random().between(0s, 3s));
    }
    EXPECT_EQ(leases.violations(), std::vector<std::string>());
  });
}

TEST(LeaseSuccession, AHandoverWaitsUntilVotersThatHaveJustStartedCanGrant) {
  for_each_seed([](uint64_t seed) {
    World world(seed);
    LeaseWorld leases(world, 3, {});
    leases.start(leases[0]);
    ASSERT_TRUE(leases.run_until_led(10s)) << leases.describe();
    world.run_for(world.random().between(0s, 2s));
    leases.start(leases[1]);
    leases.start(leases[2]);
    world.run_for(world.random().between(0s, 3s));
    for (int attempt = 0; attempt < 200 && (leases.leaders().empty() || is_led_by(leases, 0)); ++attempt) {
      const bool was_led = is_led_by(leases, 0);
      hand_lease_to(leases, 2);
      if (was_led && !is_led_by(leases, 0)) break;
      world.run_for(50ms);
    }
    world.run_for(500ms);
    EXPECT_EQ(leases.leaders().size(), 1u) << leases.describe();
    EXPECT_FALSE(is_led_by(leases, 0)) << leases.describe();
    EXPECT_EQ(leases.violations(), std::vector<std::string>());
  });
}

TEST(LeaseSuccession, HandoversThatAreLostOrMeetACrashLeaveOneLeader) {
  for_each_seed([](uint64_t seed) {
    World world(seed);
    LeaseWorld leases(world, 5, {});
    start_ranked(leases);
    world.run_for(10s);
    leases.loss_per_mille = 200;
    for (int turn = 0; turn < 20; ++turn) {
      const size_t successor = world.random().below(leases.size());
      hand_lease_to(leases, successor);
      if (turn == 10) leases.kill(leases[successor]);
      world.run_for(world.random().between(0s, 1s));
    }
    leases.loss_per_mille = 0;
    EXPECT_TRUE(leases.run_until_led(15s)) << leases.describe();
    EXPECT_EQ(leases.violations(), std::vector<std::string>());
  });
}

TEST(LeaseSuccession, TheRestElectsOnceEnoughOfTheLostVotersAreRetired) {
  for_each_seed([](uint64_t seed) {
    World world(seed);
    LeaseWorld leases(world, 5, {});
    start_ranked(leases);
    world.run_for(10s);
    for (size_t i = 0; i < 3; ++i) leases.kill(leases[i]);
    std::set<NodeId> retired;
    for (size_t lost = 0; lost < 2; ++lost) {
      world.run_for(15s);
      EXPECT_TRUE(leases.leaders().empty()) << leases.describe();
      retired.insert(leases[lost].id);
      for (size_t i = 3; i < 5; ++i)
        leases.act(leases[i], [&](lease::Core& core) { core.set_retired(retired, leases.now(leases[i])); });
    }
    world.run_for(5s);
    EXPECT_TRUE(is_led_by(leases, 4)) << leases.describe();
    EXPECT_EQ(leases.violations(), std::vector<std::string>());
  });
}

}  // namespace
}  // namespace kith::sim
