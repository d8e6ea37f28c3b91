// What modes may rely on from codes, seen ids and single flight, in every form of a state::Store. Each stage
// has two sides, which are two nodes where the form has several.
#include "state/stores.h"

#include <gtest/gtest.h>

#include <thread>

#include "../scenario/cluster_scenario.h"
#include "real_loops.h"
#include "redis/client/redis_cas_store.h"
#include "redis_server.h"

namespace kith::state {
namespace {

using Outcome = SingleUse::Outcome;
using Turn = SingleFlight::Turn;
template <class T>
using Call = std::function<runtime::Task<T>(const Store&, runtime::Loop&, size_t number)>;

class StoreStage {
 public:
  virtual ~StoreStage() = default;
  // All at once, on the sides in turn from `first` on.
  virtual void run(size_t first, size_t count, const Call<void>& call) = 0;
  virtual void pass(Duration time) = 0;
};

// In virtual time: a cluster of three, or the memory of one node.
class SimulatedStage final : public StoreStage {
 public:
  explicit SimulatedStage(bool is_cluster) : is_cluster_(is_cluster) {
    scene_.start_all();
    scene_.world.run_for(500ms);
    stores_.add_local("", scene_.nodes[0]->ports->entropy);
    for (size_t side = 0; side < 2; ++side) {
      cluster::Cluster& node = *scene_.nodes[side]->cluster;
      sides_.push_back(
          {stores_.main().cache, node.single_use(), node.seen_ids(), node.single_flight(), node.sessions()});
    }
  }
  void run(size_t first, size_t count, const Call<void>& call) override {
    runtime::Scope scope;
    for (size_t i = 0; i < count; ++i) {
      const size_t side = is_cluster_ ? (first + i) % 2 : 0;
      scope.spawn(call(is_cluster_ ? sides_[side] : stores_.main(), scene_.nodes[side]->ports->loop, i));
    }
    EXPECT_TRUE(scene_.world.run_while_not([&] { return scope.running() == 0; }, 60s));
  }
  void pass(Duration time) override { scene_.world.run_for(time); }

 private:
  struct Scene : ClusterScenario {
    void TestBody() override {}
  };
  const bool is_cluster_;
  Scene scene_;
  Stores stores_;
  std::vector<Store> sides_;
};

// On two threads: in one node's memory without addresses, else with a client of Redis for each side.
class ThreadStage final : public StoreStage {
 public:
  explicit ThreadStage(const std::vector<redis::RedisAddress>& addresses) {
    runtime::Entropy& entropy = loops_.ports().front()->entropy;
    stores_.add_local("", entropy);
    sides_ = {&stores_.main(), &stores_.main()};
    for (size_t side = 0; side < 2 && !addresses.empty(); ++side) {
      redis::RedisConfig config;
      config.addresses = addresses;
      config.encryption.current = crypto::Secret(Bytes(32, 7));
      config.command_timeout = config.connect_timeout = 20s;  // the machine may be busy
      auto values = redis::make_redis_cas_store(loops_.ports(), std::move(config), Log());
      stores_.add_over(std::to_string(side), stores_.main().cache, stores_.own(std::move(*values)),
                       stores_.main().records, nullptr, entropy);
      sides_[side] = *stores_.find(std::to_string(side));
    }
  }
  ~ThreadStage() override { loops_.stop(); }
  void run(size_t first, size_t count, const Call<void>& call) override {
    std::vector<std::future<void>> ends(count);
    for (size_t i = 0; i < count; ++i) {
      const size_t side = (first + i) % 2;
      ends[i] =
          loops_.start(side, [&, side, i](runtime::Loop& loop) { return call(*sides_[side], loop, i); });
    }
    for (std::future<void>& end : ends) end.wait();
  }
  void pass(Duration time) override { std::this_thread::sleep_for(time); }

 private:
  RealLoops loops_{2};
  Stores stores_;
  std::vector<const Store*> sides_;
};

template <class Server>
Server& shared_server() {
  static Server server;
  return server;
}

struct StoreForm {
  std::string name;
  std::function<std::unique_ptr<StoreStage>()> make;
};

class StoresTest : public ::testing::TestWithParam<StoreForm> {
 protected:
  template <class T>
  std::vector<T> at_once(size_t count, const Call<T>& call, size_t first = 0) {
    std::vector<std::optional<T>> kept(count);
    stage_->run(first, count, [&](const Store& store, runtime::Loop& loop, size_t number) {
      return keep(call(store, loop, number), kept[number]);
    });
    std::vector<T> out;
    out.reserve(count);
    for (auto& each : kept) out.push_back(std::move(*each));
    return out;
  }
  template <class T>
  T at(size_t side, const Call<T>& call) {
    return std::move(at_once<T>(1, call, side).front());
  }

  static once::ProofHash proof(std::string_view client) { return once::proof_of(as_bytes(client)); }
  Result<SingleUse::Minted> mint(const SingleUse::NewCode& code) {
    return at<Result<SingleUse::Minted>>(0, [&](const Store& store, runtime::Loop& loop, size_t) {
      return store.single_use.mint(loop, code, loop.now() + 20s);
    });
  }
  SingleUse::Redemption redeem(const std::string& code, std::string_view client, std::string_view kind = {}) {
    return at<SingleUse::Redemption>(1, [&](const Store& store, runtime::Loop& loop, size_t) {
      return store.single_use.redeem(loop, code, proof(client), loop.now() + 20s, kind);
    });
  }
  std::vector<Claim> claim(size_t count, const std::string& issuer, Duration valid_for) {
    return at_once<Claim>(count, [&](const Store& store, runtime::Loop& loop, size_t) {
      const WallTime until = loop.wall_now() + std::chrono::floor<std::chrono::milliseconds>(valid_for);
      return store.seen_ids.claim(loop, "jti", issuer, name_, until, loop.now() + 20s);
    });
  }
  Result<Turn> join(size_t side, uint64_t known, Duration hold = 30s, Duration patience = 20s) {
    return at<Result<Turn>>(side, [&](const Store& store, runtime::Loop& loop, size_t) {
      return store.single_flight.join(loop, name_, known, hold, loop.now() + patience);
    });
  }
  Result<void> end(uint64_t number, const std::optional<Bytes>& result) {
    return at<Result<void>>(0, [&](const Store& store, runtime::Loop& loop, size_t) {
      return store.single_flight.end(loop, name_, number, result, loop.now() + 20s);
    });
  }

  std::unique_ptr<StoreStage> stage_ = GetParam().make();
  const std::string name_ =
      ::testing::UnitTest::GetInstance()->current_test_info()->name();  // servers are shared
};

// What takes seconds. Redis shares that code with the local form.
class StoresInTimeTest : public StoresTest {};

TEST_P(StoresTest, OfManyClientsOneWinsACodeAndTheOthersAreToldOfItsReuse) {
  const Bytes payload(once::kMaxPayload, 7);
  const auto minted = mint({payload, 60s, {}});
  ASSERT_TRUE(minted);
  EXPECT_EQ(minted->code.size(), 92u);
  const auto all =
      at_once<SingleUse::Redemption>(16, [&](const Store& store, runtime::Loop& loop, size_t number) {
        return store.single_use.redeem(loop, minted->code, proof(std::to_string(number)), loop.now() + 20s);
      });
  size_t winners = 0;
  for (const SingleUse::Redemption& one : all) {
    winners += one.may_act ? 1 : 0;
    EXPECT_EQ(one.outcome, one.may_act ? Outcome::won : Outcome::used);
    EXPECT_EQ(one.by_other_client, !one.may_act);
    EXPECT_EQ(one.payload, one.may_act ? payload : Bytes());
    EXPECT_EQ(one.id, minted->id);
  }
  EXPECT_EQ(winners, 1u);
}

TEST_P(StoresTest, OneClientThatComesManyTimesWinsEachTimeAndMayActOnce) {
  const auto minted = mint({to_bytes("data"), 60s, {}});
  const auto all = at_once<SingleUse::Redemption>(8, [&](const Store& store, runtime::Loop& loop, size_t) {
    return store.single_use.redeem(loop, minted->code, proof("alice"), loop.now() + 20s);
  });
  EXPECT_EQ(std::ranges::count(all, Outcome::won, &SingleUse::Redemption::outcome), 8);
  EXPECT_EQ(std::ranges::count(all, true, &SingleUse::Redemption::may_act), 1);
}

TEST_P(StoresTest, AWrongProofOrKindOrTextDoesNotUseACodeUp) {
  const auto minted = mint({to_bytes("data"), 60s, proof("alice"), "one"});
  EXPECT_EQ(redeem(minted->code, "mallory", "one").outcome, Outcome::wrong_proof);
  for (const char* kind : {"", "two"})
    EXPECT_EQ(redeem(minted->code, "alice", kind).outcome, Outcome::unknown);
  std::string changed = minted->code;
  changed[50] = changed[50] == 'A' ? 'B' : 'A';
  for (const std::string& text : {std::string(), std::string(92, 'A'), std::string(92, '%'), changed})
    EXPECT_EQ(redeem(text, "alice", "one").outcome, Outcome::unknown) << text;
  EXPECT_TRUE(redeem(minted->code, "alice", "one").may_act);
  const auto afterwards = redeem(minted->code, "mallory", "one");
  EXPECT_EQ(afterwards.outcome, Outcome::wrong_proof);
  EXPECT_FALSE(afterwards.by_other_client);
}

TEST_P(StoresTest, ACodeThatIsTooLargeOrLivesTooLongOrNotAtAllIsRefused) {
  using New = SingleUse::NewCode;
  for (const New& code : {New{Bytes(once::kMaxPayload + 1), 60s, {}}, New{{}, 0s, {}}, New{{}, 25h, {}}}) {
    const auto refused = mint(code);
    ASSERT_FALSE(refused);
    EXPECT_EQ(refused.error().code(), Code::invalid);
  }
}

TEST_P(StoresTest, ACodeExpires) {
  const auto minted = mint({{}, 50ms, {}});
  stage_->pass(60ms);
  EXPECT_EQ(redeem(minted->code, "alice").outcome, Outcome::expired);
}

TEST_P(StoresTest, AnIdIsFirstOnceForEachIssuer) {
  for (const char* issuer : {"one", "two"}) {
    const std::vector<Claim> all = claim(16, issuer, 5min);
    EXPECT_EQ(std::ranges::count(all, Claim::first), 1);
    EXPECT_EQ(std::ranges::count(all, Claim::seen), 15);
  }
}

TEST_P(StoresTest, AnIdThatCannotBeRememberedIsNeverFirst) {
  EXPECT_EQ(claim(1, "one", 25h).front(), Claim::unavailable);
  EXPECT_EQ(claim(1, "one", -2min).front(), Claim::seen);
  EXPECT_EQ(claim(1, "one", -30s).front(), Claim::first) << "clocks may differ";
}

runtime::Task<Turn> work_once(SingleFlight& flights, runtime::Loop& loop, std::string name) {
  auto turn = co_await flights.join(loop, name, 0, 30s, loop.now() + 20s);
  if (!turn) co_return Turn{};
  if (!turn->ours) co_return *turn;
  (void)co_await runtime::sleep(loop, 20ms);
  std::optional<Bytes> result = to_bytes("done");
  const auto ended = co_await flights.end(loop, name, turn->number, std::move(result), loop.now() + 20s);
  EXPECT_TRUE(ended);
  co_return *turn;
}

TEST_P(StoresTest, OfManyCallersOneWorksAndTheOthersGetItsResult) {
  const auto all = at_once<Turn>(16, [&](const Store& store, runtime::Loop& loop, size_t) {
    return work_once(store.single_flight, loop, name_);
  });
  EXPECT_EQ(std::ranges::count(all, true, &Turn::ours), 1);
  EXPECT_EQ(std::ranges::count(all, to_bytes("done"), &Turn::result), 15);
  EXPECT_EQ(std::ranges::count(all, all.front().number, &Turn::number), 16);
  const auto next = join(1, all.front().number);
  EXPECT_TRUE(next->ours) << "who knows that result wants a newer one";
  EXPECT_GT(next->number, all.front().number);
}

TEST_P(StoresTest, WhoWaitsTimesOutAndHasTheTurnWhenTheHolderGivesUp) {
  const auto first = join(0, 0);
  ASSERT_TRUE(first->ours);
  const auto impatient = join(1, 0, 30s, 100ms);
  ASSERT_FALSE(impatient);
  EXPECT_EQ(impatient.error().code(), Code::timeout);
  EXPECT_TRUE(end(first->number, std::nullopt));
  const auto second = join(1, 0);
  EXPECT_TRUE(second->ours);
  EXPECT_GT(second->number, first->number);
}

TEST_P(StoresTest, AHolderThatWasOvertakenIsToldSo) {
  const auto slow = join(0, 0, 100ms);
  const auto next = join(1, 0);
  ASSERT_TRUE(slow->ours && next->ours);
  EXPECT_EQ(end(slow->number, to_bytes("late")).error().code(), Code::conflict);
  EXPECT_EQ(end(next->number, Bytes(SingleFlight::kMaxResult + 1)).error().code(), Code::limit);
  EXPECT_TRUE(end(next->number, to_bytes("in time")));
  EXPECT_EQ(join(0, 0)->result, to_bytes("in time"));
}

TEST_P(StoresInTimeTest, TheWinnerWinsAgainForTenSecondsAndIsNoThiefAfterwards) {
  const auto minted = mint({to_bytes("data"), 60s, {}});
  ASSERT_TRUE(redeem(minted->code, "alice").may_act);
  stage_->pass(9s);
  EXPECT_EQ(redeem(minted->code, "alice").outcome, Outcome::won);
  stage_->pass(2s);
  const auto late = redeem(minted->code, "alice");
  EXPECT_EQ(late.outcome, Outcome::used);
  EXPECT_FALSE(late.by_other_client);
  stage_->pass(60s);
  EXPECT_TRUE(redeem(minted->code, "mallory").by_other_client) << "shortly after its expiry, too";
  stage_->pass(2min);
  EXPECT_EQ(redeem(minted->code, "mallory").outcome, Outcome::expired);
}

TEST_P(StoresInTimeTest, AnIdStaysSeenAndAResultIsForgotten) {
  ASSERT_EQ(claim(1, "one", 3min).front(), Claim::first);
  const auto turn = join(0, 0);
  ASSERT_TRUE(end(turn->number, to_bytes("done")));
  stage_->pass(3min + 30s);
  EXPECT_EQ(claim(1, "one", -30s).front(), Claim::seen);
  const auto next = join(1, 0);
  EXPECT_TRUE(next->ours);
  EXPECT_GT(next->number, turn->number);
}

TEST(LocalCasStore, WhenFullItRefusesNewKeysAndEvictsNothing) {
  RealLoops loops(1);
  const auto values = make_local_cas_store(2000);
  const auto swap = [&](const std::string& key, const std::string& version) {
    return loops.call<Result<bool>>(
        [&](runtime::Loop& loop) { return values->swap(loop, key, version, Bytes(600), 1h, kNever); });
  };
  EXPECT_TRUE(*swap("a", "") && *swap("b", ""));
  EXPECT_EQ(swap("c", "").error().code(), Code::limit);
  const auto kept = loops.call<Result<CasStore::Read>>(
      [&](runtime::Loop& loop) { return values->read(loop, "a", kNever); });
  EXPECT_TRUE(*swap("a", kept->version));
  EXPECT_FALSE(*swap("a", kept->version));
  loops.stop();
}

const StoreForm kSimulatedForms[] = {
    {"local", [] { return std::make_unique<SimulatedStage>(false); }},
    {"cluster", [] { return std::make_unique<SimulatedStage>(true); }},
};
const StoreForm kThreadForms[] = {
    {"local", [] { return std::make_unique<ThreadStage>(std::vector<redis::RedisAddress>()); }},
    {"redis",
     [] {
       return std::make_unique<ThreadStage>(std::vector{shared_server<redis::RedisServer>().address()});
     }},
    {"redis_cluster",
     [] { return std::make_unique<ThreadStage>(shared_server<redis::RedisCluster>().addresses()); }},
};
const auto kFormName = [](const auto& each) { return each.param.name; };

INSTANTIATE_TEST_SUITE_P(Simulated, StoresTest, ::testing::ValuesIn(kSimulatedForms), kFormName);
INSTANTIATE_TEST_SUITE_P(Threads, StoresTest, ::testing::ValuesIn(kThreadForms), kFormName);
INSTANTIATE_TEST_SUITE_P(Simulated, StoresInTimeTest, ::testing::ValuesIn(kSimulatedForms), kFormName);

}  // namespace
}  // namespace kith::state
