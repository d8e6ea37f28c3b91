// Signals from outside in two regions with an events cluster, while regions are cut off, go down and lose
// nodes. A node is two hosts here, one in each of its clusters, which live and die together.
#include "cluster_scenario.h"
#include "seeds.h"
#include "state/global_revocations.h"

namespace kith {
namespace {

constexpr size_t kRegionSize = 2, kSignalUsers = 6, kSignalSteps = 40;

store::Key scope_of_user(size_t user) { return key_of(-1 - static_cast<int>(user)); }

class Regions : public ClusterScenario {
 public:
  explicit Regions(uint64_t seed) : ClusterScenario(4 * kRegionSize, seed) {
    world.network().max_latency = world.random().between(1ms, 40ms);
    for (size_t site = 0; site < kSites; ++site) {
      regional(site).host.wall_offset = global(site).host.wall_offset = world.random().between(0ms, 100ms);
      for (ClusterNode* node : {&regional(site), &global(site)}) {
        node->idle_timeout = 0s;
        node->customize = [](cluster::ClusterConfig& config) {
          config.journal.directory = "/journal";
          config.journal.key = crypto::Secret(Bytes(32, 0x51));
        };
      }
    }
  }
  void TestBody() override {}

  void play() {
    repair();
    for (size_t step = 0; step < kSignalSteps && !HasFailure(); ++step) {
      const size_t site = world.random().below(kSites);
      const uint64_t choice = world.random().below(20);
      if (choice < 9) {
        log_in(site);
      } else if (choice < 14) {
        signal(site);
      } else if (choice < 18) {
        disturb(site);
      } else {
        repair();
        expect_ends_everywhere();
      }
      world.run_for(world.random().between(0ms, 700ms));
      expect_nothing_came_back();
    }
    repair();
    expect_ends_everywhere();
    expect_others_spared_and_at_home();
    expect_equal_stores();
  }

 private:
  static constexpr size_t kSites = 2 * kRegionSize;
  struct Login {
    size_t region, user;
    WallTime created;
    bool is_acknowledged;
    std::set<size_t> seen_ended{};  // by these sites, in their present lives
  };
  struct Signal {
    size_t user;
    WallTime before;
    bool is_acknowledged;
  };

  ClusterNode& regional(size_t site) { return *nodes[site]; }
  ClusterNode& global(size_t site) { return *nodes[kSites + site]; }
  static size_t region_of(size_t site) { return site / kRegionSize; }
  bool serves(size_t site) { return regional(site).ready() && global(site).ready(); }
  WallTime clock(size_t site) { return world.wall_now(regional(site).host); }
  state::GlobalRevocations store_at(size_t site) {
    return {regional(site).cluster->sessions(), global(site).cluster->sessions()};
  }
  state::SessionState state_at(size_t site, size_t login) {
    return store_at(site).get(key_of(static_cast<int>(login)), clock(site)).state;
  }

  void start(size_t site) {
    const std::vector<Multiaddr> all = seeds();
    const auto first = all.begin() + static_cast<ptrdiff_t>(region_of(site) * kRegionSize);
    regional(site).start({first, first + kRegionSize}, {kPsk}, "region" + std::to_string(region_of(site)));
    global(site).start({all.begin() + kSites, all.end()}, {kPsk}, "global");
  }

  void kill(size_t site) {
    if (!regional(site).cluster) return;
    regional(site).kill();
    global(site).kill();
    for (Login& login : logins_) login.seen_ended.erase(site);
  }

  void disturb(size_t site) {
    const uint64_t kind = world.random().below(3);
    if (kind == 0) {
      world.split({&global(0).host, &global(1).host}, {&global(2).host, &global(3).host});
    } else if (is_whole_) {  // what was acknowledged at `one` outlives one loss at a time
      kill(site);
      world.run_for(1s);  // the region's other node writes its journal
      if (kind == 1) kill(site ^ 1);
    }
    is_whole_ = false;
    if (world.random().chance(1, 10)) world.run_for(1min);
  }

  void repair() {
    world.heal();
    for (size_t site = 0; site < kSites; ++site)
      if (!regional(site).cluster) start(site);
    auto is_joined = [this] {
      for (size_t site = 0; site < kSites; ++site)
        if (!regional(site).is_joined(kRegionSize) || !global(site).is_joined(kSites)) return false;
      return true;
    };
    ASSERT_TRUE(world.run_while_not(is_joined, 3min));
    world.run_for(3s);
    is_whole_ = true;
  }

  void log_in(size_t site) {
    if (!serves(site)) return;
    const size_t user = world.random().below(kSignalUsers);
    state::SessionRecord record = regional(site).record("a user");
    record.scopes = {scope_of_user(user)};
    state::GlobalRevocations store = store_at(site);
    const state::SessionKey key = key_of(static_cast<int>(logins_.size()));
    const auto write =
        run(store.create(regional(site).ports->loop, key, record, state::AckLevel::one, world.now() + 2s));
    // A login at a node that knows of a signal is dated after it.
    const auto kept = regional(site).cluster->sessions().get(key, clock(site)).record;
    logins_.push_back(
        {region_of(site), user, kept ? kept->created : record.created, write && write->at_level});
  }

  // Its event may lie a while back, and so may be older than one that came before it.
  void signal(size_t site) {
    if (!serves(site)) return;
    const size_t user = world.random().below(kSignalUsers);
    const WallTime before = clock(site) - static_cast<int64_t>(world.random().below(3000)) * 1ms;
    state::GlobalRevocations store = store_at(site);
    const auto write = run(store.mark_before(regional(site).ports->loop, scope_of_user(user), before,
                                             clock(site) + 25h, state::AckLevel::one, world.now() + 2s));
    signals_.push_back({user, before, write && write->at_level});
  }

  bool is_meant(const Login& login, bool only_acknowledged) const {
    return std::any_of(signals_.begin(), signals_.end(), [&](const Signal& one) {
      return one.user == login.user && login.created <= one.before &&
             (one.is_acknowledged || !only_acknowledged);
    });
  }

  void expect_nothing_came_back() {
    for (size_t site = 0; site < kSites; ++site) {
      for (size_t i = 0; serves(site) && i < logins_.size(); ++i) {
        const state::SessionState found = state_at(site, i);
        if (found == state::SessionState::ended) logins_[i].seen_ended.insert(site);
        EXPECT_FALSE(found == state::SessionState::live && logins_[i].seen_ended.contains(site))
            << "login " << i << " is back at site " << site;
      }
    }
  }

  void expect_ends_everywhere() {
    for (size_t site = 0; site < kSites && !HasFailure(); ++site)
      for (size_t i = 0; i < logins_.size(); ++i)
        EXPECT_FALSE(is_meant(logins_[i], true) && state_at(site, i) == state::SessionState::live)
            << "login " << i << " has outlived its signal at site " << site;
  }

  void expect_others_spared_and_at_home() {
    for (size_t site = 0; site < kSites && !HasFailure(); ++site) {
      EXPECT_EQ(global(site).cluster->sessions().size(), 0U);
      for (size_t i = 0; i < logins_.size(); ++i) {
        const Login& login = logins_[i];
        if (login.region != region_of(site)) {
          EXPECT_EQ(state_at(site, i), state::SessionState::unknown)
              << "login " << i << " has left its region";
        } else if (login.is_acknowledged && !is_meant(login, false)) {
          EXPECT_EQ(state_at(site, i), state::SessionState::live)
              << "login " << i << " is lost at site " << site;
        }
      }
    }
  }

  void expect_equal_stores() {
    const WallTime now = clock(0);
    for (size_t site = 0; site < kSites && !HasFailure(); ++site) {
      EXPECT_EQ(regional(site).cluster->sessions_hash(now), regional(site ^ 1).cluster->sessions_hash(now));
      EXPECT_EQ(global(site).cluster->sessions_hash(now), global(0).cluster->sessions_hash(now));
    }
  }

  std::vector<Login> logins_;
  std::vector<Signal> signals_;
  bool is_whole_ = false;
};

TEST(SignalsInRegions, AnAcknowledgedSignalEndsEarlierSessionsEverywhereAndSparesLaterOnes) {
  sim::for_each_seed([](uint64_t seed) { Regions(seed).play(); });
}

}  // namespace
}  // namespace kith
