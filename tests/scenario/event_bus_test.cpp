// What nodes tell one another on the event bus, through splits and crashes: every member hears all of it.
#include <gtest/gtest.h>

#include <map>
#include <random>
#include <set>

#include "cluster_scenario.h"
#include "seeds.h"

namespace kith {
namespace {

using cluster::EventBus;
using state::AckLevel;

std::string text(const json::object& event, std::string_view name) {
  return std::string(find_string(event, name));
}

struct EventScenario : ClusterScenario {
  explicit EventScenario(uint64_t seed = 7) : ClusterScenario(3, seed) {}
  std::vector<json::object> all(ClusterNode& node, std::string_view kind) {
    std::vector<json::object> out;
    for (json::object& event : node.cluster->events().since(WallTime{}))
      if (find_string(event, "kind") == kind) out.push_back(std::move(event));
    return out;
  }
  void revoke(ClusterNode& node, int session) {
    auto write = run(
        node.cluster->sessions().revoke(node.ports->loop, key_of(session), state::EndReason::logout,
                                        world.wall_now(node.host) + 24h, AckLevel::local, world.now() + 5s));
    ASSERT_TRUE(write);
  }
  void split_off_first() { world.split({&nodes[0]->host}, {&nodes[1]->host, &nodes[2]->host}); }
};

TEST_F(EventScenario, ASessionThatEndsOnOneNodeIsToldOnAllWithWhoKnowsIt) {
  start_all();
  std::vector<json::object> live;
  const auto watching = nodes[1]->cluster->events().subscribe([&](const json::object& event) {
    if (find_string(event, "kind") == "session.ended") live.push_back(event);
  });
  create(*nodes[0], 1);
  revoke(*nodes[0], 1);
  ASSERT_TRUE(world.run_while_not([&] { return !live.empty(); }, 1s));
  const json::object& event = live[0];
  EXPECT_EQ(text(event, "node"), "a");
  EXPECT_EQ(text(event, "cluster"), "main");
  EXPECT_EQ(text(event, "reason"), "logout");
  EXPECT_EQ(text(event, "actor"), "user");
  EXPECT_EQ(text(event, "outcome"), "confirmed");
  EXPECT_EQ(event.at("seq"), 1);
  EXPECT_EQ(event.at("confirmed_by"), 2);
  EXPECT_TRUE(event.at("confirmed_us").as_object().contains("b"));
  EXPECT_TRUE(event.at("waiting_for").as_array().empty());
  world.run_for(1s);
  revoke(*nodes[0], 1);
  world.run_for(2s);
  for (auto& node : nodes)
    EXPECT_EQ(all(*node, "session.ended").size(), 1u) << "one that had ended ends no more";
}

TEST_F(EventScenario, WhoHasNotConfirmedIsNamedAfterASecond) {
  start_all();
  create(*nodes[0], 1);
  world.pause(*nodes[2]->process);
  revoke(*nodes[0], 1);
  world.run_for(500ms);
  EXPECT_TRUE(all(*nodes[1], "session.ended").empty());
  ASSERT_TRUE(world.run_while_not([&] { return !all(*nodes[1], "session.ended").empty(); }, 2s));
  const json::object event = all(*nodes[1], "session.ended")[0];
  EXPECT_EQ(text(event, "outcome"), "unconfirmed");
  EXPECT_EQ(event.at("waiting_for"), (json::array{"c"}));
  world.resume(*nodes[2]->process);
  EXPECT_TRUE(world.run_while_not([&] { return !all(*nodes[2], "session.ended").empty(); }, 30s));
}

TEST_F(EventScenario, EachNodeTellsOfMembersAndTheLeaderWhatItSees) {
  start_all();
  ASSERT_TRUE(world.run_while_not([&] { return !all(*nodes[0], "leader.changed").empty(); }, 10s));
  EXPECT_EQ(all(*nodes[0], "member.joined").size(), 2u);
  nodes[2]->kill();
  for (size_t i : {0u, 1u}) {
    ASSERT_TRUE(world.run_while_not([&] { return !all(*nodes[i], "member.gone").empty(); }, 5s));
    const auto gone = all(*nodes[i], "member.gone");
    ASSERT_EQ(gone.size(), 1u);
    EXPECT_EQ(text(gone[0], "member"), "c");
    EXPECT_EQ(text(gone[0], "reason"), "crashed");
    EXPECT_EQ(text(gone[0], "level"), "warn");
    EXPECT_EQ(text(gone[0], "node"), nodes[i]->name);
    EXPECT_FALSE(gone[0].contains("seq"));
  }
}

TEST_F(EventScenario, ANodeThatHearsNoMajorityKnowsAndSaysSoAlsoWhenItNeverHeardOne) {
  for (const auto& node : nodes)
    node->customize = [](cluster::ClusterConfig& config) { config.failover.quorum = 2; };
  start_all();
  world.run_for(15s);
  for (const auto& node : nodes) EXPECT_TRUE(all(*node, "node.blind").empty()) << node->name;
  split_off_first();
  ASSERT_TRUE(world.run_while_not([&] { return !all(*nodes[0], "node.blind").empty(); }, 20s));
  nodes[0]->kill();
  nodes[0]->start(seeds());
  ASSERT_TRUE(world.run_while_not([&] { return !all(*nodes[0], "node.blind").empty(); }, 60s));
  world.heal();
  ASSERT_TRUE(world.run_while_not([&] { return !all(*nodes[0], "node.fresh").empty(); }, 60s));
  EXPECT_EQ(all(*nodes[0], "node.blind").size(), 1u);
  EXPECT_TRUE(all(*nodes[1], "node.blind").empty());
}

TEST_F(EventScenario, AStormIsCountedAndWhatIsUrgentPassesIt) {
  start_all();
  EventBus& bus = nodes[0]->cluster->events();
  for (size_t i = 0; i < 2 * EventBus::kMostTold; ++i) bus.tell(Level::info, "storm", {});
  bus.tell(Level::error, "alarm", {});
  world.run_for(EventBus::kWindow + 1s);
  EXPECT_EQ(all(*nodes[1], "alarm").size(), 1u);
  const size_t heard = all(*nodes[1], "storm").size();
  EXPECT_LE(heard, EventBus::kMostTold);
  ASSERT_EQ(all(*nodes[1], "events.skipped").size(), 1u);
  EXPECT_EQ(all(*nodes[1], "events.skipped")[0].at("count"), 2 * EventBus::kMostTold - heard);
  bus.tell(Level::info, "storm", {});
  world.run_for(1s);
  EXPECT_EQ(all(*nodes[1], "storm").size(), heard + 1);
}

TEST_F(EventScenario, ANodeThatComesLateKnowsWhatOneThatIsGoneHasTold) {
  nodes[0]->start(seeds());
  nodes[1]->start(seeds());
  ASSERT_TRUE(world.run_while_not([&] { return all_joined(2); }, 20s));
  nodes[0]->cluster->events().tell(Level::warn, "last.words", {{"say", "farewell"}, {"seq", 99}});
  world.run_for(100ms);
  nodes[0]->kill();
  world.run_for(5s);
  nodes[2]->start(seeds());
  ASSERT_TRUE(world.run_while_not([&] { return all_joined(2); }, 20s));
  ASSERT_EQ(all(*nodes[2], "last.words").size(), 1u);
  EXPECT_EQ(text(all(*nodes[2], "last.words")[0], "say"), "farewell");
  EXPECT_EQ(all(*nodes[2], "last.words")[0].at("seq"), 1) << "its number is the log's word";
}

// Nodes tell, are cut off, die and come back. In the end all have the same events, none of a node that still
// lives is missing, and who watched a node heard each of them once.
class Troubled final : public EventScenario {
 public:
  explicit Troubled(uint64_t seed) : EventScenario(seed), random_(seed) {}
  void TestBody() override {
    for (auto& node : nodes) start(*node);
    ASSERT_TRUE(world.run_while_not([&] { return all_joined(3); }, 20s));
    for (int step = 0; step < 60; ++step) {
      step_on(*nodes[random_() % nodes.size()]);
      world.run_for(std::chrono::milliseconds(random_() % 700));
    }
    world.heal();
    for (auto& node : nodes)
      if (!node->cluster) start(*node);
    ASSERT_TRUE(world.run_while_not([&] { return all_joined(3); }, 90s));
    world.run_for(5s);
    const std::set<std::string> expected = ids(*nodes[0]);
    for (auto& node : nodes) {
      EXPECT_EQ(ids(*node), expected) << node->name;
      for (const std::string& id : told_[node->name])
        EXPECT_TRUE(expected.contains(id)) << id << " is missing";
      for (const auto& [id, times] : heard_[node->name]) EXPECT_EQ(times, 1) << id << " at " << node->name;
      EXPECT_EQ(heard_[node->name].size(), expected.size());
    }
  }

 private:
  void start(ClusterNode& node) {
    node.start(seeds());
    told_[node.name].clear();
    auto& heard = heard_[node.name] = {};
    watching_[node.name] = node.cluster->events().subscribe([&heard](const json::object& event) {
      if (find_string(event, "kind") == "test") ++heard[text(event, "id")];
    });
  }
  void step_on(ClusterNode& node) {
    const uint64_t what = random_() % 16;
    if (!node.cluster) {
      if (what < 8) start(node);
    } else if (what == 0) {
      node.kill();
    } else if (what == 1) {
      split_off_first();
    } else if (what == 2) {
      world.heal();
    } else {
      const std::string id = std::to_string(++last_);
      told_[node.name].insert(id);
      node.cluster->events().tell(what < 8 ? Level::info : Level::warn, "test", {{"id", id}});
    }
  }
  std::set<std::string> ids(ClusterNode& node) {
    std::set<std::string> out;
    for (const json::object& event : all(node, "test")) out.insert(text(event, "id"));
    return out;
  }

  std::mt19937_64 random_;
  int last_ = 0;
  std::map<std::string, std::set<std::string>> told_;  // by each node in this life
  std::map<std::string, std::map<std::string, int>> heard_;
  std::map<std::string, EventBus::Subscription> watching_;
};

TEST(EventScenarios, EveryMemberHearsAllInSplitsAndCrashes) {
  sim::for_each_seed([](uint64_t seed) { Troubled(seed).TestBody(); }, 20);
}

}  // namespace
}  // namespace kith
