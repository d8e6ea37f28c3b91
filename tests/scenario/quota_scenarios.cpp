// Quotas in the simulator: the real table, roster and exchanges over links that are slow, lossy and split, on
// nodes that crash, leave, join and lose their disks.
#include <gtest/gtest.h>

#include <array>
#include <deque>

#include "metering/quota/quotas.h"
#include "scenario/seeds.h"
#include "sim/ports.h"

namespace kith::metering {
namespace {

using runtime::Task;

class QuotaWorld {
 public:
  struct Disk {
    VoterId voter = 0;
    Roster roster;
    std::map<std::pair<Window, Life>, Slot> slots;
  };

  // The common loop, with a wall clock of its own.
  struct OwnClock final : runtime::Loop {
    explicit OwnClock(runtime::Loop& common_in) : common(common_in) {}
    MonoTime now() const override { return common.now(); }
    WallTime wall_now() const override { return from_unix_ms(unix_ms(common.wall_now()) + ahead / 1ms); }
    void post(std::function<void()> fn) override { common.post(std::move(fn)); }
    runtime::Timer call_at(MonoTime when, std::function<void()> fn) override {
      return common.call_at(when, std::move(fn));
    }
    bool on_this_thread() const override { return common.on_this_thread(); }

    runtime::Loop& common;
    Duration ahead{};
  };

  // One life of a node. A dead one stays as a ghost that reaches neither peers nor its disk.
  struct Process final : QuotaPorts {
    Process(QuotaWorld& world_in, size_t index_in) : world(world_in), index(index_in), clock(world.loop) {}

    std::vector<NodeId> linked() const override {
      std::vector<NodeId> ids;
      for (size_t other = 0; other < world.nodes.size(); ++other)
        if (other != index && reaches(other)) ids.emplace_back().bytes[0] = static_cast<uint8_t>(other);
      return ids;
    }
    Task<Result<Bytes>> ask(NodeId peer, Bytes request) override {
      const size_t other = peer.bytes[0];
      co_await world.delay();
      if (world.nodes[other].is_paused) {
        (void)co_await runtime::sleep(world.loop, 3s);
        co_return Error(Code::timeout, "paused");
      }
      if (!reaches(other) || world.loses()) co_return Error(Code::unavailable, "lost");
      Process& responder = *world.nodes[other].process;
      Task<Result<Bytes>> responding = responder.quotas->sync().respond(std::move(request));
      Result<Bytes> response = co_await std::move(responding);
      co_await world.delay();
      if (!responder.is_alive || !reaches(other) || world.loses()) co_return Error(Code::unavailable, "lost");
      co_return response;
    }
    Task<Result<void>> save(SavedQuotas changes) override {
      co_await world.delay();
      if (world.save_time > Duration()) (void)co_await runtime::sleep(world.loop, world.save_time);
      if (!is_alive) co_return Error(Code::io, "dead");
      Disk& disk = world.nodes[index].disk;
      disk.voter = changes.voter;
      disk.roster = changes.roster;
      for (const SlotEntry& entry : changes.entries) disk.slots[{entry.window, entry.life}] = entry.slot;
      co_return Result<void>();
    }
    bool may_found() const override { return world.is_founding; }
    bool reaches(size_t other) const {
      return is_alive && world.is_up(other) && world.nodes[other].side == world.nodes[index].side;
    }

    QuotaWorld& world;
    const size_t index;
    OwnClock clock;
    bool is_alive = true, is_leaving = false;
    std::optional<Quotas> quotas;
  };

  struct Node {
    Disk disk;
    Process* process = nullptr;
    uint64_t side = 0;
    bool is_paused = false;  // its links stay, and it answers nothing
  };

  QuotaWorld(uint64_t seed, size_t count) : world(seed), loop(world.start(world.add_host("all"))) {
    nodes.resize(Roster::kMaxVoters + 2);
    for (size_t i = 0; i < count; ++i) start(i);
    world.run_for(3s);
    is_founding = false;
  }
  ~QuotaWorld() {
    for (size_t i = 0; i < nodes.size(); ++i) crash(i);
    world.run_for(2 * Quotas::kPatience);
  }

  bool is_up(size_t index) const { return nodes[index].process != nullptr && nodes[index].process->is_alive; }
  Quotas& quotas(size_t index) { return *nodes[index].process->quotas; }

  void start(size_t index) {
    if (is_up(index)) return;
    const Disk& disk = nodes[index].disk;
    SavedQuotas saved{disk.voter != 0 ? disk.voter : world.random().next() | 1, disk.roster, {}};
    for (const auto& [key, slot] : disk.slots) saved.entries.push_back({key.first, key.second, slot});
    Process& process = processes_.emplace_back(*this, index);
    nodes[index].process = &process;
    const Life life = new_life(saved.voter, world.random().next());
    process.quotas.emplace(process.clock, process, std::to_string(index), life, saved).start();
  }
  void crash(size_t index) {
    if (is_up(index)) kill(*nodes[index].process);
  }
  void leave(size_t index) {
    if (is_up(index) && !std::exchange(nodes[index].process->is_leaving, true))
      scope_.spawn(leave_and_die(*nodes[index].process));
  }

  // One request, and up to `money` of a budget, of which a random part is spent a moment later.
  void call(size_t index, Window window, Amount limit, Amount money = 0, bool is_strict = true) {
    if (is_up(index)) scope_.spawn(make_call(*nodes[index].process, window, limit, money, is_strict));
  }
  // One that may take `most`, and spends `usual` in that time.
  void long_call(size_t index, Window window, Amount limit, Amount most, Amount usual, Duration time) {
    const Share share{window, Unit::money, limit, most, usual, usual};
    if (is_up(index)) scope_.spawn(make_long_call(*nodes[index].process, share, time));
  }
  // One whose provider bills `rate` for each second, until that time or until its connection ends.
  void writing_call(size_t index, Window window, Amount limit, Amount rate, Amount seconds) {
    const Amount usual = rate * kCoveredSeconds;
    const Share share{window, Unit::money, limit, usual + rate * seconds, usual, usual + rate * seconds,
                      rate};
    if (is_up(index)) scope_.spawn(make_writing_call(*nodes[index].process, share, seconds));
  }
  // Each node in turn spends all that it can get.
  void spend_the_rest(Window window, Amount limit) {
    for (size_t i = 0; i < nodes.size(); ++i) {
      const Share share{window, Unit::money, limit, limit, limit, 1};
      if (is_up(i)) scope_.spawn(make_long_call(*nodes[i].process, share, 1ms));
      world.run_for(100ms);
    }
  }
  void forgive(size_t index, Window window) { scope_.spawn(make_forgive(quotas(index), window)); }
  // Returns how many of the calls were admitted.
  Amount burst(const std::vector<size_t>& at, size_t calls, Window window, Amount limit,
               bool is_strict = true) {
    const Amount before = consumed[window];
    for (size_t i = 0; i < calls; ++i) call(at[i % at.size()], window, limit, 0, is_strict);
    world.run_for(Quotas::kPatience + 1s);
    return consumed[window] - before;
  }
  Window window(Duration length, std::string_view name = "requests") {
    const int64_t length_ms = length / 1ms;
    return {(unix_ms(loop.wall_now()) / length_ms + 1) * length_ms, limit_id(name)};
  }

  sim::World world;
  sim::ProcessPorts loop;
  std::vector<Node> nodes;
  bool is_founding = true;
  uint64_t loss_per_mille = 0;
  Duration save_time{};  // beside the usual delay
  std::map<Window, Amount>
      consumed;  // by calls that were admitted; of those in flight, all that they reserved
  std::map<Verdict::Kind, size_t> verdicts;
  Amount forgiven = 0;
  size_t cut_off = 0;  // calls

 private:
  Task<void> delay() {
    const Duration time = world.random().between(50us, world.random().chance(1, 10) ? 30ms : 2ms);
    (void)co_await runtime::sleep(loop, time);
  }
  bool loses() { return world.random().chance(loss_per_mille, 1000); }
  void kill(Process& process) {
    if (std::exchange(process.is_alive, false)) scope_.spawn(process.quotas->stop());
  }
  Task<void> leave_and_die(Process& process) {
    co_await process.quotas->leave(loop.now() + 1s);
    kill(process);
  }
  Task<void> make_call(Process& process, Window window, Amount limit, Amount money, bool is_strict) {
    const Amount size = std::max<Amount>(money, 1);
    Hold hold;
    hold.shares.push_back({window, money == 0 ? Unit::requests : Unit::money, limit, size, size, size});
    Verdict verdict = process.quotas->try_take(hold, is_strict);
    if (verdict.kind == Verdict::Kind::unclaimed) verdict = co_await process.quotas->take(loop, hold);
    if (!process.is_alive) co_return;
    ++verdicts[verdict.kind];
    if (verdict.kind != Verdict::Kind::taken) co_return;
    consumed[window] += size;
    EXPECT_TRUE(!is_strict || consumed[window] <= limit) << consumed[window] << " of " << limit;
    if (money == 0) co_return;
    const Duration time = world.random().between(1ms, 300ms);
    (void)co_await runtime::sleep(loop, time);
    const Amount unspent = world.random().below(money);
    consumed[window] -= unspent;
    hold.settle(0, money - unspent);
  }

  Task<void> make_long_call(Process& process, Share share, Duration time) {
    Hold hold;
    hold.shares.push_back(share);
    Task<Verdict> taking = process.quotas->take(loop, hold);
    const Verdict verdict = co_await std::move(taking);
    if (!process.is_alive || verdict.kind != Verdict::Kind::taken) co_return;
    const Amount spent = std::min(share.usual, hold.shares[0].taken);
    consume(share, spent);
    (void)co_await runtime::sleep(loop, time);
    hold.settle(0, spent);
  }
  Task<void> make_writing_call(Process& process, Share share, Amount seconds) {
    Hold hold;
    hold.shares.push_back(share);
    Task<Verdict> taking = process.quotas->take(loop, hold);
    const Verdict verdict = co_await std::move(taking);
    if (!process.is_alive || verdict.kind != Verdict::Kind::taken) co_return;
    runtime::Timer watch;
    if (!process.quotas->lease().watch(loop, hold, watch, [this] { ++cut_off; })) co_return;
    for (Amount second = 0; second < seconds; ++second) {
      (void)co_await runtime::sleep(loop, 1s);
      if (!process.is_alive || hold.is_cut_off) co_return;  // and nobody learns the count
      consume(share, share.per_second);
    }
    hold.settle(0, share.per_second * seconds);
  }
  void consume(const Share& share, Amount amount) {
    consumed[share.window] += amount;
    EXPECT_LE(consumed[share.window], share.limit);
  }
  Task<void> make_forgive(Quotas& at, Window window) {
    const Result<Amount> freed = co_await at.forgive(window);
    forgiven += freed.value_or(0);
  }

  std::deque<Process> processes_;
  runtime::Scope scope_;
};

TEST(QuotaScenarios, ParallelCallsOnAllNodesGetExactlyTheLimit) {
  sim::for_each_seed([](uint64_t seed) {
    const size_t count = 1 + seed % 9;
    QuotaWorld quota(seed, count);
    const Window window = quota.window(24h);
    for (size_t i = 0; i < 1000; ++i) {
      quota.call(i % count, window, 100);
      if (seed % 2 == 0) quota.world.run_for(quota.world.random().between(0ms, 1ms));
    }
    quota.world.run_for(Quotas::kPatience + 1s);
    EXPECT_EQ(quota.consumed[window], 100U);
    EXPECT_EQ(quota.verdicts[Verdict::Kind::unavailable], 0U);
    EXPECT_GE(quota.quotas(0).sync().roster().count(Roster::Role::voting),
              std::min(count, Roster::kMaxVoters));
  });
}

TEST(QuotaScenarios, TheMajorityOfASplitSpendsTheRestAndTheMinorityFailsClosed) {
  sim::for_each_seed([](uint64_t seed) {
    QuotaWorld quota(seed, 3);
    const Window window = quota.window(24h);
    EXPECT_EQ(quota.burst({0, 1, 2}, 30, window, 100), 30U);
    quota.nodes[0].side = 1;
    EXPECT_EQ(quota.burst({0}, 50, window, 100), 0U);
    EXPECT_EQ(quota.verdicts[Verdict::Kind::unavailable], 50U);
    EXPECT_EQ(quota.burst({1, 2}, 200, window, 100), 70U);
    quota.nodes[0].side = 0;
    EXPECT_EQ(quota.burst({0, 1, 2}, 30, window, 100), 0U);
  });
}

TEST(QuotaScenarios, ACallWaitsForAMajorityThatIsGoneForAMoment) {
  sim::for_each_seed([](uint64_t seed) {
    QuotaWorld quota(seed, 3);
    const Window window = quota.window(24h);
    const bool loses_links = seed % 2 == 0;
    quota.nodes[0].side = loses_links ? 1 : 0;
    quota.nodes[1].is_paused = quota.nodes[2].is_paused = !loses_links;
    for (int i = 0; i < 10; ++i) quota.call(0, window, 100);
    quota.world.run_for(2s);
    quota.nodes[0].side = 0;
    quota.nodes[1].is_paused = quota.nodes[2].is_paused = false;
    quota.world.run_for(Quotas::kPatience);
    EXPECT_EQ(quota.consumed[window], 10U);
  });
}

TEST(QuotaScenarios, OnlyTheFirstCallsWaitForAMajorityThatStaysAway) {
  sim::for_each_seed([](uint64_t seed) {
    QuotaWorld quota(seed, 3);
    quota.nodes[0].side = 1;
    quota.world.run_for(Quotas::kPatience + 1s);
    quota.call(0, quota.window(24h), 100);
    quota.world.run_for(100ms);
    EXPECT_EQ(quota.verdicts[Verdict::Kind::unavailable], 1U);
  });
}

TEST(QuotaScenarios, SlowNodesThatCompeteForTheEndOfABudgetNeverSayThatTheMajorityIsGone) {
  sim::for_each_seed([](uint64_t seed) {
    QuotaWorld quota(seed, 3);
    const Window window = quota.window(8760h);
    quota.save_time = quota.world.random().between(100ms, 450ms);
    constexpr size_t kCalls = 90;
    for (size_t i = 0; i < kCalls; ++i) {
      quota.call(i % 3, window, 1000, 1 + quota.world.random().below(200));
      quota.world.run_for(quota.world.random().between(0ms, 200ms));
    }
    quota.world.run_for(Quotas::kLongestWait + Quotas::kPatience);
    using Kind = Verdict::Kind;
    EXPECT_EQ(quota.verdicts[Kind::taken] + quota.verdicts[Kind::spent] + quota.verdicts[Kind::reserved],
              kCalls);
    EXPECT_GT(quota.verdicts[Kind::taken], 0U);
  });
}

TEST(QuotaScenarios, BesideAPausedNodeACallIsServedOrToldThatTheRestIsReserved) {
  sim::for_each_seed([](uint64_t seed) {
    QuotaWorld quota(seed, 3);
    const Window window = quota.window(8760h);
    quota.long_call(2, window, 1000, 900, 900, 20s);
    quota.world.run_for(1s);
    quota.nodes[2].is_paused = true;
    constexpr size_t kCalls = 40;
    for (size_t i = 0; i < kCalls; ++i) {
      quota.call(i % 2, window, 1000, 60);
      quota.world.run_for(quota.world.random().between(0ms, 100ms));
    }
    quota.world.run_for(Quotas::kLongestWait + Quotas::kPatience);
    EXPECT_EQ(quota.verdicts[Verdict::Kind::unavailable], 0U);
    EXPECT_GT(quota.verdicts[Verdict::Kind::taken], 0U);
    EXPECT_GT(quota.verdicts[Verdict::Kind::reserved], 0U);
  });
}

TEST(QuotaScenarios, EachSideOfASplitSpendsTheRestOfALenientLimitOnce) {
  sim::for_each_seed([](uint64_t seed) {
    QuotaWorld quota(seed, 3);
    const Window window = quota.window(24h);
    EXPECT_EQ(quota.burst({2}, 30, window, 100, false), 30U);
    quota.nodes[0].side = 1;
    EXPECT_EQ(quota.burst({0}, 200, window, 100, false), 70U);
    EXPECT_EQ(quota.burst({1}, 200, window, 100, false), 70U);
    EXPECT_EQ(quota.burst({2}, 200, window, 100, false), 0U);
  });
}

TEST(QuotaScenarios, WhatWasSpentOutlivesACrashOfAllAndTheReplacementOfEveryNode) {
  sim::for_each_seed([](uint64_t seed) {
    QuotaWorld quota(seed, 3);
    const Window window = quota.window(24h);
    EXPECT_EQ(quota.burst({0, 1, 2}, 40, window, 100), 40U);
    for (size_t i = 0; i < 3; ++i) quota.crash(i);
    for (size_t i = 0; i < 3; ++i) quota.start(i);
    EXPECT_EQ(quota.burst({0, 1, 2}, 20, window, 100), 20U);
    for (size_t i = 0; i < 3; ++i) {
      seed % 2 == 0 ? quota.crash(i) : quota.leave(i);
      quota.start(3 + i);
      quota.world.run_for(Quotas::kEvictAfter + 3s);
    }
    EXPECT_EQ(quota.quotas(3).sync().roster().size(), 3U);
    EXPECT_EQ(quota.burst({3, 4, 5}, 200, window, 100), 40U);
  });
}

TEST(QuotaScenarios, AnOrderlyStopLeavesTheOthersAQuorum) {
  sim::for_each_seed([](uint64_t seed) {
    QuotaWorld quota(seed, 3);
    const Window window = quota.window(24h);
    const auto leave = [&quota](size_t index) {
      quota.leave(index);
      quota.world.run_for(2s);
    };
    leave(0);
    quota.crash(1);
    quota.start(0);
    EXPECT_EQ(quota.burst({0, 2}, 10, window, 25), 10U);
    leave(2);
    EXPECT_EQ(quota.burst({0}, 10, window, 25), 10U);
    quota.start(1);
    quota.start(2);
    EXPECT_EQ(quota.burst({0, 1, 2}, 10, window, 25), 5U);
  });
}

TEST(QuotaScenarios, ANodeThatIsBackOrGivenUpIsChargedWhatItsCallsCanHaveSpent) {
  sim::for_each_seed([](uint64_t seed) {
    QuotaWorld quota(seed, 3);
    const Window window = quota.window(8760h);
    quota.long_call(0, window, 10'000, 3000, 7, 1ms);
    quota.world.run_for(3s);
    for (int i = 0; i < 3; ++i) quota.long_call(0, window, 10'000, 3000, 100, 5s);
    quota.world.run_for(quota.world.random().between(1s, 3s));
    quota.crash(0);
    EXPECT_GT(quota.quotas(1).table().totals(window).claimed, 7000U);
    const bool returns = seed % 2 == 0;
    if (returns) quota.start(0);
    quota.world.run_for(returns ? 3s : 33s);
    const auto expect_totals = [&](Amount used, Amount presumed) {
      for (size_t i = returns ? 0 : 1; i < 3; ++i) {
        const QuotaTable::Totals totals = quota.quotas(i).table().totals(window);
        EXPECT_EQ(std::tuple(totals.used, totals.claimed, totals.presumed), std::tuple(used, used, presumed));
      }
    };
    expect_totals(307, 300);
    quota.forgive(2, window);
    quota.world.run_for(3s);
    EXPECT_EQ(quota.forgiven, 300U);
    expect_totals(7, 0);
  });
}

TEST(QuotaScenarios, ANodeThatWasGivenUpAndStillRunsCountsAgain) {
  sim::for_each_seed([](uint64_t seed) {
    QuotaWorld quota(seed, 3);
    const Window window = quota.window(8760h);
    quota.long_call(0, window, 1000, 900, 100, 45s);
    quota.world.run_for(2s);
    quota.nodes[0].side = 1;
    quota.world.run_for(33s);
    for (size_t i = 0; i < 20; ++i) quota.long_call(1 + i % 2, window, 1000, 100, 100, 1ms);
    quota.world.run_for(6s);
    EXPECT_EQ(quota.consumed[window], 1000U);
    quota.nodes[0].side = 0;
    for (int i = 0; i < 100; ++i) {
      quota.long_call(0, window, 1000, 10, 10, 1ms);
      quota.world.run_for(100ms);
    }
    const QuotaTable::Totals totals = quota.quotas(1).table().totals(window);
    EXPECT_EQ(std::tuple(totals.used, totals.claimed, totals.presumed), std::tuple(1000U, 1000U, 0U));
  });
}

TEST(QuotaScenarios, ANodeThatIsCutOffEndsItsCallsBeforeTheyOutgrowTheirCover) {
  sim::for_each_seed([](uint64_t seed) {
    QuotaWorld quota(seed, 3);
    const Window window = quota.window(8760h);
    quota.writing_call(0, window, 5000, 10, 200);
    quota.writing_call(1, window, 5000, 10, 30);
    quota.world.run_for(quota.world.random().between(1s, 10s));
    quota.nodes[0].side = 1;
    quota.world.run_for(33s);
    EXPECT_EQ(quota.cut_off, 1U);
    quota.spend_the_rest(window, 5000);
    quota.world.run_for(1s);
    EXPECT_GT(quota.consumed[window], 4900U);
    quota.nodes[0].side = 0;
    quota.world.run_for(3s);
    const QuotaTable::Totals totals = quota.quotas(1).table().totals(window);
    EXPECT_TRUE(quota.consumed[window] <= totals.used && totals.used <= 5000) << totals.used;
    EXPECT_EQ(std::pair(totals.claimed, totals.presumed), std::pair(totals.used, Amount{0}));
  });
}

TEST(QuotaScenarios, CallsOutlastAShortSplitAndOneWithoutAMajority) {
  sim::for_each_seed([](uint64_t seed) {
    const size_t count = 1 + seed % 4;
    QuotaWorld quota(seed, count);
    const Window window = quota.window(8760h);
    quota.writing_call(0, window, 5000, 10, 20);
    quota.world.run_for(2s);
    for (size_t i = 0; i < count / 2; ++i) quota.nodes[i].side = 1;
    quota.world.run_for(10s);
    if (count == 3) quota.nodes[0].side = 0;
    quota.world.run_for(9s);
    EXPECT_EQ(quota.consumed[window], 200U);
  });
}

TEST(QuotaScenarios, NodesThatReturnWithoutTheirDisksTakeTheSeatsOfTheLostOnes) {
  sim::for_each_seed([](uint64_t seed) {
    QuotaWorld quota(seed, 3);
    const Window window = quota.window(24h);
    EXPECT_EQ(quota.burst({0, 1, 2}, 40, window, 100), 40U);
    const size_t renamed = seed % 2 == 0 ? 0 : 3;
    for (size_t i = 0; i < 3; ++i) {
      quota.crash(i);
      quota.nodes[i].disk = {};
      // A node of another name that joins before the crash is noticed is taken for one more.
      quota.world.run_for(2 * Quotas::kTick);
      quota.start(renamed + i);
      quota.world.run_for(3s);
    }
    EXPECT_EQ(quota.quotas(renamed).sync().roster().size(), 3U);
    EXPECT_EQ(quota.burst({renamed, renamed + 1, renamed + 2}, 200, window, 100), 60U);
  });
}

TEST(QuotaScenarios, AClockThatJumpsRefillsNoLimit) {
  sim::for_each_seed([](uint64_t seed) {
    QuotaWorld quota(seed, 3);
    const Window window = quota.window(8760h), later{window.ends_ms + 8760h / 1ms, window.limit};
    EXPECT_EQ(quota.burst({0, 1, 2}, 90, window, 100), 90U);
    quota.nodes[2].process->clock.ahead = 8760h;
    EXPECT_EQ(quota.burst({2}, 10, later, 100), 0U);
    EXPECT_EQ(quota.burst({0, 1}, 5, window, 100), 5U);
    quota.nodes[2].process->clock.ahead = 0h;
    quota.world.run_for(1s);
    EXPECT_EQ(quota.burst({2}, 100, window, 100), 5U);
  });
}

TEST(QuotaScenarios, AClockThatIsAheadAndPassesTheEndOfAWindowRefillsNoLimit) {
  sim::for_each_seed([](uint64_t seed) {
    QuotaWorld quota(seed, seed % 2 == 0 ? 1 : 3);
    const Window window{quota.window(2s).ends_ms + 3'600'000, limit_id("requests")};
    EXPECT_EQ(quota.burst({0}, 90, window, 100), 90U);
    quota.nodes[0].process->clock.ahead = 1h + 105s;
    quota.world.run_for(20s);
    quota.nodes[0].process->clock.ahead = 0h;
    quota.world.run_for(1s);
    EXPECT_EQ(quota.burst({0}, 100, window, 100), 10U);
  });
}

void disturb(QuotaWorld& quota, bool wipes) {
  sim::Random& random = quota.world.random();
  const size_t index = random.below(quota.nodes.size());
  switch (random.below(8)) {
    case 0: return quota.crash(index);
    case 1: return quota.leave(index);
    case 2:
      for (QuotaWorld::Node& node : quota.nodes) node.side = random.below(2);
      return;
    case 3:
      for (QuotaWorld::Node& node : quota.nodes) node.side = 0;
      return;
    case 4:
      if (wipes && !quota.is_up(index)) quota.nodes[index].disk = {};
      return;
    default: return quota.start(index);
  }
}

TEST(QuotaScenarios, NoFaultMakesTheClusterExceedALimitOrABudget) {
  sim::for_each_seed([](uint64_t seed) {
    QuotaWorld quota(seed, 1 + seed % 5);
    sim::Random& random = quota.world.random();
    const bool wipes = seed % 3 == 0;
    quota.loss_per_mille = random.below(50);
    for (int step = 0; step < 200 && !testing::Test::HasFailure(); ++step) {
      if (random.chance(1, 3)) disturb(quota, wipes);
      for (uint64_t calls = random.below(16); calls > 0; --calls) {
        const size_t index = random.below(quota.nodes.size());
        quota.call(index, quota.window(300ms), 6);
        quota.call(index, quota.window(2s, "money"), 5000, 1 + random.below(200));
      }
      quota.world.run_for(random.between(1ms, 150ms));
    }
    if (wipes) return;  // they may have taken the majority for good
    quota.loss_per_mille = 0;
    quota.world.run_for(2s);
    for (size_t i = 0; i < quota.nodes.size(); ++i) {
      quota.nodes[i].side = 0;
      quota.start(i);
    }
    quota.world.run_for(5s);
    EXPECT_EQ(quota.burst({0, 4, 8}, 60, quota.window(24h), 50), 50U);
  });
}

// Faults among calls, then the time to give lives up, and then every node takes what it holds to be free.
void disturb_and_spend(QuotaWorld& quota, Window window, Amount limit) {
  sim::Random& random = quota.world.random();
  for (int step = 0; step < 20 && !testing::Test::HasFailure(); ++step) {
    for (uint64_t calls = random.below(6); calls > 0; --calls) {
      const Amount usual = 1 + random.below(random.chance(1, 2) ? 10 : 400);
      quota.long_call(random.below(quota.nodes.size()), window, limit, usual * 20, usual,
                      random.between(1ms, 900ms));
    }
    if (random.chance(1, 4))
      quota.writing_call(random.below(quota.nodes.size()), window, limit, 1 + random.below(20),
                         1 + random.below(35));
    quota.world.run_for(random.between(1ms, 150ms));
    disturb(quota, false);
  }
  quota.world.run_for(32s);
  quota.spend_the_rest(window, limit);
}

TEST(QuotaScenarios, NoFaultMakesAWriteOffFreeWhatWasSpent) {
  sim::for_each_seed([](uint64_t seed) {
    QuotaWorld quota(seed, 3 + seed % 3);
    // Exchanges grow with the square of the nodes, so only some worlds have more of them than seats.
    if (seed % 10 != 0) quota.nodes.resize(4 + seed % 3);
    const std::array windows{quota.window(8760h, "first"), quota.window(8760h, "second")};
    quota.loss_per_mille = quota.world.random().below(30);
    for (const Window& window : windows) disturb_and_spend(quota, window, 5000 * (1 + seed % 4));
    quota.loss_per_mille = 0;
    quota.world.run_for(2s);
    for (size_t i = 0; i < quota.nodes.size(); ++i) {
      quota.nodes[i].side = 0;
      quota.start(i);
    }
    quota.world.run_for(10s);
    for (const Window& window : windows) {
      const QuotaTable::Totals totals = quota.quotas(0).table().totals(window);
      EXPECT_GE(totals.used, quota.consumed[window]);
      EXPECT_EQ(totals.claimed, totals.used) << "nothing is stranded";
    }
  });
}

}  // namespace
}  // namespace kith::metering
