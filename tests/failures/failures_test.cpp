// The ten failure scenarios: whole sites that people use (site.h) while something goes wrong.
#include <algorithm>
#include <iostream>

#include "failures/site.h"
#include "scenario/seeds.h"

namespace kith::failures {
namespace {

using state::AckLevel;

using Scenario = std::function<void(Site&, sim::Random&)>;

// Opens a site for each seed, lets the scenario happen, and closes it, which looks at everything. In a night
// the ten scenarios share the seeds.
void for_each_site(const std::function<SiteOptions(uint64_t seed)>& options, const Scenario& scenario) {
  Figures all;
  sim::for_each_seed(
      [&](uint64_t seed) {
        Site site(seed, options(seed));
        site.open();
        if (testing::Test::HasFailure()) return;
        scenario(site, site.world.random());
        site.may_forget = nullptr;  // it may know the scenario's variables, and all is well by now
        if (!testing::Test::HasFailure()) site.close();
        all.add(site.figures);
      },
      sim::full_size() ? 10 : 1);
  std::cout << "figure: " << sim::test_name() << ": " << all << "\n";
}
void for_each_site(const Scenario& scenario) {
  for_each_site([](uint64_t seed) { return SiteOptions{.nodes = 3 + seed % 3}; }, scenario);
}

std::vector<SiteNode*> all_of(Site& site) {
  std::vector<SiteNode*> all;
  for (auto& node : site.nodes) all.push_back(node.get());
  return all;
}

std::vector<sim::Host*> hosts_of(const std::vector<SiteNode*>& nodes) {
  std::vector<sim::Host*> hosts;
  for (SiteNode* node : nodes) hosts.push_back(&node->host);
  return hosts;
}

// 1. Kills, of as many at once as the acknowledgement level is made for.
TEST(Failures, KillsLoseNothingThatWasAcknowledged) {
  constexpr std::array kLevels{AckLevel::one, AckLevel::all, AckLevel::zone, AckLevel::journal,
                               AckLevel::fsync};
  const auto options = [&](uint64_t seed) {
    const AckLevel level = kLevels[seed % kLevels.size()];
    const bool journals = level == AckLevel::journal || level == AckLevel::fsync;
    return SiteOptions{.nodes = 4, .zones = 2, .ack = level, .journals = journals};
  };
  for_each_site(options, [&](Site& site, sim::Random& random) {
    const AckLevel level = kLevels[site.world.seed() % kLevels.size()];
    site.may_refuse_logins = level != AckLevel::one;
    for (int turn = 0; turn < 4; ++turn) {
      site.world.run_for(random.between(1s, 8s));
      std::vector<SiteNode*> victims = all_of(site);
      if (level == AckLevel::zone) {
        const std::string zone = site.any().zone;
        std::erase_if(victims, [&](SiteNode* node) { return node->zone != zone; });
      } else if (level == AckLevel::all) {
        std::erase(victims, &site.any());
      } else if (level == AckLevel::one) {
        victims = {&site.any()};
      }
      level == AckLevel::fsync ? site.power_cut(victims) : site.kill(victims);
      site.world.run_for(random.between(0s, 5s));
      site.repair();
      site.world.run_for(3s);  // what one survivor had goes to the others
    }
  });
}

// 2. Nodes that stand still, and clocks that are hours wrong.
TEST(Failures, NodesThatStallAndClocksThatStepLogNobodyOut) {
  for_each_site([](Site& site, sim::Random& random) {
    site.may_refuse_logins = true;  // by a clock that is minutes ahead, a code is too old
    for (int turn = 0; turn < 5; ++turn) {
      SiteNode& node = site.any();
      if (random.chance(1, 2)) {
        site.pause(node);
        site.world.run_for(random.between(100ms, 20s));
        site.resume(node);
      } else {
        node.host.wall_offset = random.between(0s, 6h) - 3h;
      }
      site.world.run_for(random.between(1s, 8s));
    }
    for (auto& node : site.nodes) node->host.wall_offset = 0s;
  });
}

// 3. A path that is bad one way or both, a host that loses most of what it is sent, one whose line
// takes five kilobytes a second.
TEST(Failures, BadPathsAreGoneRound) {
  for_each_site([](Site& site, sim::Random& random) {
    SiteNode* bad = nullptr;
    site.may_forget = [&](const Person& person, const SiteNode& asked) {
      return bad != nullptr && (&asked == bad || person.login == bad);
    };
    site.may_refuse_logins = true;
    for (int turn = 0; turn < 4; ++turn) {
      SiteNode &one = site.any(), &other = site.any();
      switch (random.below(3)) {
        case 0:
          if (&one == &other) break;
          site.world.block(one.host, other.host);
          if (random.chance(1, 2)) site.world.block(other.host, one.host);
          break;
        case 1:
          bad = &one;
          one.host.loss_per_mille = 800;
          break;
        default: one.host.bytes_per_second = 5000;
      }
      site.world.run_for(random.between(1s, 20s));
      site.repair();
      site.world.run_for(5s);
      bad = nullptr;
    }
  });
}

// 4. Splits, with logins and logouts on all sides.
TEST(Failures, SidesOfASplitBecomeOneSite) {
  for_each_site([](Site& site, sim::Random& random) {
    bool is_split = false;
    site.may_forget = [&](const Person&, const SiteNode&) { return is_split; };
    site.may_refuse_logins = true;
    for (int turn = 0; turn < 2; ++turn) {
      site.world.run_for(random.between(1s, 5s));
      std::vector<SiteNode*> one, other;
      for (SiteNode* node : all_of(site)) (random.chance(1, 2) ? one : other).push_back(node);
      is_split = true;
      site.world.split(hosts_of(one), hosts_of(other));
      const bool long_one = sim::full_size() && site.world.seed() % 50 == 0;
      site.world.run_for(long_one ? Duration(30min) : random.between(1s, 60s));
      site.repair(10s);
      site.world.run_for(5s);
      is_split = false;
    }
  });
}

// 5. A node comes back after all that it knew has ended, or with a disk of long ago.
TEST(Failures, TheDeadComeBackAndBringNothingBack) {
  const auto options = [](uint64_t) { return SiteOptions{.lifetime = 1min, .journals = true}; };
  for_each_site(options, [](Site& site, sim::Random& random) {
    site.world.run_for(random.between(1s, 20s));
    SiteNode& node = site.any();
    site.kill({&node});
    sim::DiskState image = node.host.disk;
    for (auto& [path, file] : image.files) file = std::make_shared<sim::DiskState::File>(*file);
    if (random.chance(1, 2)) {
      site.repair();
      site.world.run_for(random.between(1s, 30s));
      site.kill({&node});
      node.host.disk = image;
    }
    site.world.run_for(random.between(0s, 4min));
    site.repair();
    site.world.run_for(random.between(0s, 10s));
  });
}

// 6. Each code is presented everywhere at once, by thieves and by its client, while nodes die and stall and
// lose each other.
TEST(Failures, ACodeMakesOneLoginHoweverManyPresentIt) {
  const auto options = [](uint64_t seed) { return SiteOptions{.nodes = 3 + seed % 3, .code_thieves = true}; };
  for_each_site(options, [](Site& site, sim::Random& random) {
    bool is_split = false;
    site.may_forget = [&](const Person&, const SiteNode&) { return is_split; };
    site.may_refuse_logins = true;
    for (int turn = 0; turn < 5; ++turn) {
      site.world.run_for(random.between(500ms, 4s));
      SiteNode& node = site.any();
      switch (random.below(3)) {
        case 0: site.kill({&node}); break;
        case 1: site.pause(node); break;
        default:
          std::vector<SiteNode*> others = all_of(site);
          std::erase(others, &node);
          is_split = true;
          site.world.split({&node.host}, hosts_of(others));
      }
      site.world.run_for(random.between(0s, 5s));
      site.repair();
      site.world.run_for(5s);
      is_split = false;
    }
  });
}

// 7. Replication is late, and whoever took a login may die the moment after.
TEST(Failures, WhoIsSentToAnotherNodeEachTimeSeesWhatWasWritten) {
  for_each_site([](Site& site, sim::Random& random) {
    site.world.network().max_latency = random.between(1ms, 200ms);
    for (int turn = 0; turn < 3; ++turn) {
      const size_t logins = site.figures.logins;
      site.world.run_while_not([&] { return site.figures.logins > logins; }, 20s);
      const Duration latency = site.world.network().max_latency;
      site.kill({&site.any()});
      site.world.run_for(random.between(0s, 5s));
      site.repair();
      site.world.network().max_latency = latency;
      site.world.run_for(5s);
    }
  });
}

// 8. One node after the other is stopped and started again, as an upgrade does.
TEST(Failures, ARollingRestartIsNotNoticed) {
  for_each_site([](Site& site, sim::Random& random) {
    site.world.run_for(3s);
    for (SiteNode* node : all_of(site)) {
      site.leave(*node);
      site.world.run_for(random.between(0s, 3s));
      site.repair();
    }
    EXPECT_EQ(site.figures.refused, 0u);
    EXPECT_EQ(site.figures.broken, 0u);
  });
}

runtime::Task<void> fill(SiteNode& node, sim::World& world, int sessions) {
  for (int i = 0; i < sessions; ++i) {
    state::SessionRecord record = node.record(std::string(500, 'x'));
    (void)co_await node.cluster->sessions().create(node.ports->loop, key_of(i), std::move(record),
                                                   AckLevel::local, world.now() + 5s);
  }
}

// ... and a node that has much to take does not mind when who gives it dies.
TEST(Failures, AJoinOutlivesWhoeverGives) {
  for_each_site([](uint64_t) { return SiteOptions{.nodes = 4}; },
                [](Site& site, sim::Random& random) {
                  SiteNode& joins = site.any();
                  site.kill({&joins});
                  SiteNode& gives = *site.nodes[site.nodes.front().get() == &joins ? 1 : 0];
                  gives.workers->spawn(fill(gives, site.world, 2000));
                  site.world.run_for(3s);
                  joins.host.bytes_per_second = 1'000'000;
                  site.start(joins);
                  for (int turn = 0; turn < 2; ++turn) {
                    site.world.run_for(random.between(0s, 1500ms));
                    SiteNode& victim = site.any();
                    if (&victim != &joins && victim.runs()) site.kill({&victim});
                    site.world.run_for(random.between(0s, 1s));
                    site.repair();
                    site.world.run_for(3s);
                  }
                  for (auto& node : site.nodes)
                    EXPECT_GE(node->cluster->sessions().size(), 2000u) << node->name;
                });
}

// 9. The mesh's key changes, while a node is away and another does not get the new one for long.
TEST(Failures, KeysRotateUnderPeople) {
  for_each_site([](Site& site, sim::Random& random) {
    SiteNode& late = site.any();
    crypto::Secret former = kPsk;
    for (uint8_t key = 1; key <= 3; ++key) {
      const crypto::Secret next(Bytes(32, key));
      std::vector<SiteNode*> order = all_of(site);
      std::rotate(order.begin(), order.begin() + static_cast<long>(random.below(order.size())), order.end());
      std::erase(order, &late);
      order.push_back(&late);
      SiteNode* away = random.chance(1, 2) ? order.front() : nullptr;
      if (away != nullptr) site.kill({away});
      for (SiteNode* node : order) {
        node->keys = {next};
        const bool given = !node->cluster || node->cluster->reload_keys(node->keys);
        EXPECT_TRUE(given);
        site.world.run_for(random.between(0s, 3s));
      }
      if (away != nullptr) away->keys.push_back(former);  // as a file that names the old one still
      site.repair();
      if (away != nullptr) {
        away->keys = {next};
        EXPECT_TRUE(away->cluster->reload_keys(away->keys));
      }
      former = next;
      site.world.run_for(3s);
    }
  });
}

runtime::Task<void> storm(SiteNode& node, sim::World& world, int sessions) {
  state::SessionStore& store = node.cluster->sessions();
  runtime::Loop& loop = node.ports->loop;
  for (int i = 0; i < sessions; ++i) {
    const state::SessionKey key = key_of(i);
    state::SessionRecord record = node.record("storm");
    (void)co_await store.create(loop, key, std::move(record), AckLevel::local, world.now() + 5s);
    (void)co_await store.revoke(loop, key, state::EndReason::logout, world.wall_now(node.host) + 24h,
                                AckLevel::local, world.now() + 5s);
  }
}

runtime::Task<void> write_one_key(SiteNode& node, int times) {
  for (int i = 0; i < times; ++i) {
    (void)node.cluster->cache().set({"shared", "hot"}, to_bytes(std::to_string(i)), std::nullopt);
    if (i % 50 == 49) (void)co_await runtime::sleep(node.ports->loop, 1ms);
  }
}

// 10. A disk that is full, a journal with wrong bytes, a storm of revocations, a key that is written without
// end, and a node with no room for sessions stay one node's trouble.
TEST(Failures, WhatFailsOnOneNodeStaysThere) {
  const auto options = [](uint64_t) { return SiteOptions{.journals = true}; };
  for_each_site(options, [](Site& site, sim::Random& random) {
    for (int turn = 0; turn < 4; ++turn) {
      site.world.run_for(random.between(500ms, 4s));
      SiteNode& node = site.any();
      switch (random.below(5)) {
        case 0:
          node.host.disk.room = node.host.disk.used() + random.below(2000);
          site.world.run_for(random.between(1s, 10s));
          node.host.disk.room = SIZE_MAX;
          break;
        case 1:
          site.kill({&node});
          for (auto& [path, file] : node.host.disk.files) {
            if (file->written.empty() || path.find("lock") != path.npos) continue;
            file->written[random.below(file->written.size())] ^= 0xff;
          }
          site.repair();
          break;
        case 2: node.workers->spawn(write_one_key(node, 10'000)); break;
        case 3:
          site.kill({&node});
          node.max_sessions = 1;
          site.repair();
          site.world.run_for(random.between(1s, 10s));
          site.kill({&node});
          node.max_sessions = store::SessionLimits{}.max_entries;
          site.repair();
          break;
        default: node.workers->spawn(storm(node, site.world, 300));
      }
      site.world.run_for(3s);
    }
  });
}

}  // namespace
}  // namespace kith::failures
