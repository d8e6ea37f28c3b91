// The version gate: a kind of write that a later version adds waits until every member speaks that version.
#include "cluster_scenario.h"

namespace kith {
namespace {

struct VersionScenario : ClusterScenario {
  uint16_t common_version(size_t node) const { return nodes[node]->cluster->writes().common_version(); }
  void restart_with(size_t node, uint16_t version) {
    nodes[node]->kill();
    nodes[node]->max_version = version;
    nodes[node]->start(seeds());
  }
  void wait_for_all() {
    ASSERT_TRUE(world.run_while_not([&] { return all_joined(3); }, 30s));
  }
};

TEST_F(VersionScenario, TheCommonVersionRisesWithTheLastUpgradeAndFallsWhenAnOldNodeJoins) {
  start_all();
  for (size_t upgraded = 0; upgraded < 3; ++upgraded) {
    for (size_t node = 0; node < 3; ++node) EXPECT_EQ(common_version(node), 1) << upgraded;
    restart_with(upgraded, 2);
    EXPECT_EQ(common_version(upgraded), 1) << "it knows no member yet";
    wait_for_all();
  }
  for (size_t node = 0; node < 3; ++node) EXPECT_EQ(common_version(node), 2);

  restart_with(1, 1);
  wait_for_all();
  for (size_t node = 0; node < 3; ++node) EXPECT_EQ(common_version(node), 1);
}

TEST_F(VersionScenario, AnOldNodeThatIsGoneHoldsNobodyBack) {
  nodes[0]->max_version = nodes[1]->max_version = 2;
  start_all();
  EXPECT_EQ(common_version(0), 1);
  nodes[2]->kill();
  EXPECT_TRUE(world.run_while_not([&] { return common_version(0) == 2 && common_version(1) == 2; }, 10s));
}

}  // namespace
}  // namespace kith
