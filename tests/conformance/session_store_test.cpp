// What every SessionStore must do, whatever is behind it: one suite, one factory per store. A store joins
// by adding its factory to kStores at the end.
#include "state/session_store.h"

#include <gtest/gtest.h>

#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <thread>

#include "../scenario/cluster_node.h"
#include "crypto/hash.h"
#include "real_loops.h"
#include "redis/client/redis_sessions.h"
#include "redis_server.h"
#include "runtime/scope.h"
#include "secured_redis.h"
#include "sim/ports.h"
#include "sim/world.h"

namespace kith::cluster {
namespace {

constexpr auto kIdle = std::chrono::minutes(60);

// A store in its world, real or simulated, ready for use. The destructor ends it in order.
class Stage {
 public:
  virtual ~Stage() = default;
  virtual state::SessionStore& store() = 0;
  virtual runtime::Loop& loop() = 0;               // where the caller lives
  virtual void run(runtime::Task<void> task) = 0;  // there, to its end
  virtual void pass(Duration time) = 0;
  virtual void settle() {}  // until what touch() began is over
};

struct StoreKind {
  std::string name;
  std::function<std::unique_ptr<Stage>()> make;
};

class SessionStoreTest : public ::testing::TestWithParam<StoreKind> {
 protected:
  SessionStoreTest() : stage_(GetParam().make()) {}

  state::SessionStore& store() { return stage_->store(); }
  WallTime now() { return stage_->loop().wall_now(); }

  static state::SessionKey key(const std::string& name) {
    return *state::SessionKey::from(crypto::sha256(as_bytes(name)));
  }
  state::SessionRecord record(Bytes body = {1, 2, 3}) {
    return {std::move(body), now(), now() + std::chrono::hours(8), now()};
  }

  template <class T>
  static runtime::Task<void> keep(runtime::Task<T> task, std::optional<T>* out) {
    out->emplace(co_await std::move(task));
  }
  template <class T>
  T run(runtime::Task<T> task) {
    std::optional<T> out;
    stage_->run(keep(std::move(task), &out));
    return std::move(*out);
  }
  static runtime::Task<void> call(std::function<void()> what) {
    what();
    co_return;
  }
  MonoTime soon() { return stage_->loop().now() + 20s; }  // the machine may be busy
  Result<state::SessionWrite> create(const std::string& name, state::SessionRecord with) {
    return run(store().create(stage_->loop(), key(name), std::move(with), state::AckLevel::one, soon()));
  }
  Result<state::SessionWrite> update(const std::string& name, Bytes body) {
    return run(store().update(stage_->loop(), key(name), std::move(body), state::AckLevel::one, soon()));
  }
  Result<state::SessionWrite> revoke(const std::string& name) {
    return run(store().revoke(stage_->loop(), key(name), state::EndReason::logout,
                              now() + std::chrono::hours(8), state::AckLevel::one, soon()));
  }
  Result<state::SessionWrite> mark(const store::Key& scope) {
    return run(
        store().mark(stage_->loop(), scope, now() + std::chrono::hours(8), state::AckLevel::one, soon()));
  }
  void touch(const std::string& name, WallTime at) {
    store().touch(key(name), at);
    stage_->settle();
  }
  state::SessionRecord record_of(std::initializer_list<std::string> users) {
    state::SessionRecord made = record();
    for (const std::string& user : users) made.scopes.push_back(key("user " + user));
    return made;
  }
  state::SessionLookup look(const std::string& name, std::optional<WallTime> at = std::nullopt) {
    auto found = run(store().look(stage_->loop(), key(name), at.value_or(now()), soon()));
    EXPECT_TRUE(found) << found.error().message();
    return found ? *found : state::SessionLookup{};
  }
  state::SessionState state(const std::string& name) { return look(name).state; }
  std::vector<state::SessionListing> all() {
    std::vector<state::SessionListing> seen;
    auto done = run(store().visit(stage_->loop(), [&](state::SessionListing& each) {
      seen.push_back(each);
      return state::SessionStore::Walk::on;
    }));
    EXPECT_TRUE(done) << done.error().message();
    return seen;
  }

  // Counts how often the end of a session is told while it is there.
  class Ends {
   public:
    Ends(SessionStoreTest& test, const std::string& name) : test_(test) {
      test_.stage_->run(call([this, name] {
        watch_.emplace(test_.store().watches().add(test_.stage_->loop(), key(name), [this] { ++count_; }));
      }));
    }
    ~Ends() {
      test_.stage_->run(call([this] { watch_.reset(); }));
    }
    int count() const { return count_; }

   private:
    SessionStoreTest& test_;
    std::atomic<int> count_{0};
    std::optional<state::SessionWatches::Watch> watch_;
  };
  bool eventually(const std::function<bool()>& condition) {
    for (int i = 0; i < 3000 && !condition(); ++i) stage_->pass(10ms);
    return condition();
  }

  std::unique_ptr<Stage> stage_;
};

TEST_P(SessionStoreTest, KnowsNothingOfAKeyThatWasNeverWritten) {
  const state::SessionLookup lookup = look("a");
  EXPECT_EQ(lookup.state, state::SessionState::unknown);
  EXPECT_EQ(lookup.record, nullptr);
}

TEST_P(SessionStoreTest, ReadsBackWhatWasCreated) {
  const state::SessionRecord made = record({9, 8, 7});
  ASSERT_TRUE(create("a", made));
  const state::SessionLookup lookup = look("a");
  ASSERT_EQ(lookup.state, state::SessionState::live);
  EXPECT_EQ(lookup.record->body, made.body);
  EXPECT_EQ(lookup.record->created, made.created);
  EXPECT_EQ(lookup.record->expires, made.expires);
  EXPECT_EQ(all().size(), 1u);
}

TEST_P(SessionStoreTest, CoversThePositionsOfItsOwnWritesAndTheZeroPosition) {
  EXPECT_TRUE(store().covers(Dot{}));
  auto write = create("a", record());
  ASSERT_TRUE(write);
  EXPECT_TRUE(store().covers(write->position));
  const state::CatchUp caught =
      run(store().catch_up(stage_->loop(), key("a"), write->position, 10ms, true, soon()));
  EXPECT_EQ(caught.kind, state::CatchUp::Kind::here);
}

TEST_P(SessionStoreTest, SaysThatAPositionIsLostWhenNobodyHasIt) {
  Dot position;
  position.origin.node.bytes.fill(0x77);
  position.origin.incarnation = 3;
  position.seq = 12;
  EXPECT_FALSE(store().covers(position));
  const state::CatchUp caught = run(store().catch_up(stage_->loop(), key("a"), position, 10ms, true, soon()));
  EXPECT_EQ(caught.kind, state::CatchUp::Kind::lost);
}

TEST_P(SessionStoreTest, RefusesToCreateAKeyTwiceAndKeepsTheFirst) {
  ASSERT_TRUE(create("a", record({1})));
  auto again = create("a", record({2}));
  ASSERT_FALSE(again);
  EXPECT_EQ(again.error().code(), Code::conflict);
  EXPECT_EQ(look("a").record->body, Bytes{1});
}

TEST_P(SessionStoreTest, RefusesABodyAbove64KiB) {
  EXPECT_TRUE(create("a", record(Bytes(64 << 10))));
  auto large = create("b", record(Bytes((64 << 10) + 1)));
  ASSERT_FALSE(large);
  EXPECT_EQ(large.error().code(), Code::limit);
  auto grown = update("a", Bytes((64 << 10) + 1));
  ASSERT_FALSE(grown);
  EXPECT_EQ(grown.error().code(), Code::limit);
}

TEST_P(SessionStoreTest, ReplacesTheBodyAndNothingElse) {
  const state::SessionRecord made = record({1});
  ASSERT_TRUE(create("a", made));
  stage_->pass(10ms);
  ASSERT_TRUE(update("a", {2, 2}));
  const state::SessionLookup lookup = look("a");
  ASSERT_EQ(lookup.state, state::SessionState::live);
  EXPECT_EQ(lookup.record->body, (Bytes{2, 2}));
  EXPECT_EQ(lookup.record->created, made.created);
  EXPECT_EQ(lookup.record->expires, made.expires);
}

TEST_P(SessionStoreTest, DoesNotUpdateWhatIsNotLive) {
  auto unknown = update("a", {1});
  ASSERT_FALSE(unknown);
  EXPECT_EQ(unknown.error().code(), Code::not_found);
  ASSERT_TRUE(create("a", record()));
  ASSERT_TRUE(revoke("a"));
  auto ended = update("a", {1});
  ASSERT_FALSE(ended);
  EXPECT_EQ(ended.error().code(), Code::not_found);
}

TEST_P(SessionStoreTest, EndsARevokedSessionForGood) {
  ASSERT_TRUE(create("a", record()));
  ASSERT_TRUE(revoke("a"));
  EXPECT_EQ(state("a"), state::SessionState::ended);
  EXPECT_TRUE(revoke("a"));
  touch("a", now());
  EXPECT_FALSE(create("a", record()));
  EXPECT_EQ(state("a"), state::SessionState::ended);
}

TEST_P(SessionStoreTest, RemembersTheRevocationOfAKeyThatItDoesNotKnow) {
  ASSERT_TRUE(revoke("a"));
  EXPECT_FALSE(create("a", record()));
  EXPECT_EQ(state("a"), state::SessionState::ended);
}

TEST_P(SessionStoreTest, EndsASessionThatIsIdle) {
  const state::SessionRecord made = record();
  const WallTime start = made.last_seen;
  ASSERT_TRUE(create("a", made));
  const auto quantum = store::touch_quantum(kIdle);
  EXPECT_EQ(look("a", start + kIdle).state, state::SessionState::live);
  EXPECT_EQ(look("a", start + kIdle + quantum).state, state::SessionState::ended);
}

TEST_P(SessionStoreTest, EndsNoSessionEarlyForAUseThatWasNotWrittenDown) {
  const state::SessionRecord made = record();
  const WallTime start = made.last_seen;
  ASSERT_TRUE(create("a", made));
  const WallTime used = start + store::touch_quantum(kIdle) - std::chrono::seconds(1);
  touch("a", used);
  EXPECT_EQ(look("a", used).record->last_seen, start) << "too soon to be noted";
  EXPECT_EQ(look("a", used + kIdle - std::chrono::seconds(1)).state, state::SessionState::live);
  EXPECT_EQ(look("a", used + kIdle + std::chrono::seconds(1)).state, state::SessionState::ended);
}

TEST_P(SessionStoreTest, KeepsASessionThatIsTouchedAndNotPastItsAbsoluteExpiry) {
  const state::SessionRecord made = record();
  ASSERT_TRUE(create("a", made));
  for (WallTime at = made.created; at < made.expires; at += std::chrono::minutes(30)) touch("a", at);
  EXPECT_EQ(look("a", made.expires - 1ms).state, state::SessionState::live);
  EXPECT_EQ(look("a", made.expires).state, state::SessionState::ended);
}

TEST_P(SessionStoreTest, KnowsTheLastActivityToATwentiethOfTheIdleTime) {
  const state::SessionRecord made = record();
  ASSERT_TRUE(create("a", made));
  WallTime at = made.created;
  for (int i = 0; i < 40; ++i) {
    at += std::chrono::minutes(1);
    touch("a", at);
    const WallTime seen = look("a", at).record->last_seen;
    EXPECT_LE(seen, at);
    EXPECT_LT(at - seen, kIdle / 20);
  }
}

TEST_P(SessionStoreTest, ARecordInHandDoesNotChange) {
  ASSERT_TRUE(create("a", record({1})));
  const auto held = look("a").record;
  ASSERT_TRUE(update("a", {2}));
  ASSERT_TRUE(revoke("a"));
  EXPECT_EQ(held->body, Bytes{1});
}

TEST_P(SessionStoreTest, TellsWhoWatchesASessionThatItWasRevokedAndNobodyElse) {
  ASSERT_TRUE(create("a", record()));
  ASSERT_TRUE(create("b", record()));
  const Ends ends(*this, "a"), others(*this, "b");
  { const Ends left(*this, "a"); }  // is not told: it is not there any more
  ASSERT_TRUE(update("a", {2}));
  stage_->pass(10ms);
  EXPECT_EQ(ends.count(), 0);
  ASSERT_TRUE(revoke("a"));
  ASSERT_TRUE(revoke("a"));
  EXPECT_TRUE(eventually([&] { return ends.count() > 0; }));
  EXPECT_EQ(ends.count(), 1);
  EXPECT_EQ(others.count(), 0);
}

TEST_P(SessionStoreTest, SaysWhyASessionWasEnded) {
  ASSERT_TRUE(create("a", record()));
  ASSERT_TRUE(revoke("a"));
  EXPECT_EQ(look("a").reason, state::EndReason::logout);
  ASSERT_TRUE(create("b", record()));
  const state::SessionLookup expired = look("b", now() + std::chrono::hours(9));
  EXPECT_EQ(expired.state, state::SessionState::ended);
  EXPECT_EQ(expired.reason, state::EndReason::unknown);
}

TEST_P(SessionStoreTest, AMarkEndsWhatItsScopeHadAndNothingElse) {
  ASSERT_TRUE(create("a1", record_of({"alice"})));
  ASSERT_TRUE(create("a2", record_of({"bob", "alice"})));
  ASSERT_TRUE(create("b", record_of({"bob"})));
  ASSERT_TRUE(mark(key("user alice")));
  for (const char* name : {"a1", "a2"}) {
    EXPECT_EQ(state(name), state::SessionState::ended) << name;
    EXPECT_EQ(look(name).reason, state::EndReason::administrator);
    EXPECT_FALSE(update(name, {1}));
  }
  EXPECT_EQ(state("b"), state::SessionState::live);
  ASSERT_TRUE(create("a3", record_of({"alice"})));
  EXPECT_EQ(state("a3"), state::SessionState::live) << "a login after the mark";
  ASSERT_TRUE(mark(store::everybody()));
  for (const char* name : {"a1", "a2", "a3", "b"}) EXPECT_EQ(state(name), state::SessionState::ended) << name;
  ASSERT_TRUE(create("c", record()));
  EXPECT_EQ(state("c"), state::SessionState::live);
}

TEST_P(SessionStoreTest, ADatedMarkSparesWhatWasCreatedAfterItsTime) {
  const WallTime happened = now() - 10min;
  state::SessionRecord old = record_of({"alice"});
  old.created = happened;
  ASSERT_TRUE(create("old", old));
  ASSERT_TRUE(create("new", record_of({"alice"})));
  for (const WallTime before : {happened, happened - 1h}) {
    ASSERT_TRUE(run(store().mark_before(stage_->loop(), key("user alice"), before, now() + 8h,
                                        state::AckLevel::one, soon())));
    EXPECT_EQ(state("old"), state::SessionState::ended) << "an earlier time takes nothing back";
    EXPECT_EQ(state("new"), state::SessionState::live);
  }
  EXPECT_EQ(run(store().look_marked(stage_->loop(), {key("user alice")}, soon())).value_or(WallTime()),
            happened);
  for (const state::SessionListing& each : all())
    EXPECT_EQ(each.view.state == state::SessionState::live, each.key == key("new"));
}

TEST_P(SessionStoreTest, AMarkIsToldToWhoWatchesWhatItEnds) {
  ASSERT_TRUE(create("a", record_of({"alice"})));
  ASSERT_TRUE(create("b", record_of({"bob"})));
  const Ends ends(*this, "a"), others(*this, "b");
  ASSERT_TRUE(mark(key("user alice")));
  ASSERT_TRUE(mark(key("user alice")));
  EXPECT_TRUE(eventually([&] { return ends.count() > 0; }));
  EXPECT_EQ(ends.count(), 1);
  EXPECT_EQ(others.count(), 0);
}

TEST_P(SessionStoreTest, ListsAllThatItHolds) {
  for (int i = 0; i < 150; ++i) ASSERT_TRUE(create("s" + std::to_string(i), record()));
  ASSERT_TRUE(revoke("s7"));
  std::set<state::SessionKey> live;
  const std::vector<state::SessionListing> held = all();
  for (const state::SessionListing& each : held) {
    EXPECT_EQ(each.view.state == state::SessionState::ended, each.key == key("s7"));
    if (each.view.state == state::SessionState::live) live.insert(each.key);
  }
  EXPECT_EQ(held.size(), 150u) << "each once";
  EXPECT_EQ(live.size(), 149u);
}

TEST_P(SessionStoreTest, ListsNoMoreThanIsWanted) {
  for (int i = 0; i < 3; ++i) ASSERT_TRUE(create("s" + std::to_string(i), record()));
  int seen = 0;
  ASSERT_TRUE(run(store().visit(stage_->loop(), [&](state::SessionListing&) {
    ++seen;
    return state::SessionStore::Walk::enough;
  })));
  EXPECT_EQ(seen, 1);
}

// ---------------------------------------------------------------- the stores

class SimulatedStage : public Stage {
 public:
  void run(runtime::Task<void> task) override {
    runtime::Scope scope;
    scope.spawn(std::move(task));
    EXPECT_TRUE(world_.run_while_not([&] { return scope.running() == 0; }, 60s)) << "the call never ended";
  }
  void pass(Duration time) override { world_.run_for(time); }

 protected:
  sim::World world_{1};
};

class LocalStage final : public SimulatedStage {
 public:
  explicit LocalStage(size_t capacity = 1000)
      : ports_(world_.start(world_.add_host("here"))),
        store_(state::make_local_session_store(capacity, kIdle)) {}
  state::SessionStore& store() override { return *store_; }
  runtime::Loop& loop() override { return ports_; }

 private:
  sim::ProcessPorts ports_;
  std::unique_ptr<state::SessionStore> store_;
};

// The store of a node of two, so that `one` has somebody to ask.
class ClusterStage final : public SimulatedStage {
 public:
  ClusterStage() {
    for (ClusterNode* node : {&here_, &there_}) {
      node->idle_timeout = kIdle;
      node->start(
          {Multiaddr::from({here_.host.address, 9450}), Multiaddr::from({there_.host.address, 9450})});
    }
    const auto joined = [](const ClusterNode& node) {
      return node.ready() && node.cluster->replication().peers() == 1;
    };
    EXPECT_TRUE(world_.run_while_not([&] { return joined(here_) && joined(there_); }, 30s));
  }
  state::SessionStore& store() override { return here_.cluster->sessions(); }
  runtime::Loop& loop() override { return here_.ports->loop; }

 private:
  ClusterNode here_{world_, "here"};
  ClusterNode there_{world_, "there"};
};

// At a real server, over a real loop.
class RedisStage final : public Stage {
 public:
  explicit RedisStage(redis::RedisConfig config) {
    config.command_timeout = config.connect_timeout = 20s;  // the machine may be busy
    auto made = redis::make_redis_sessions(loops_.ports(), std::move(config), kIdle, Log());
    EXPECT_TRUE(made);
    store_ = std::move(*made);
  }
  ~RedisStage() override {
    run(store_->stop());
    loops_.stop();
  }
  state::SessionStore& store() override { return *store_; }
  runtime::Loop& loop() override { return loops_.ports().front()->loop; }
  void run(runtime::Task<void> task) override {
    const auto box = std::make_shared<runtime::Task<void>>(std::move(task));
    loops_.start(0, [box](runtime::Loop&) { return std::move(*box); }).wait();
  }
  void pass(Duration time) override { std::this_thread::sleep_for(time); }
  void settle() override { run(store_->settled()); }

 private:
  RealLoops loops_{1};
  std::unique_ptr<redis::RedisSessions> store_;
};

redis::RedisConfig sealed(std::vector<redis::RedisAddress> addresses) {
  redis::RedisConfig config;
  config.addresses = std::move(addresses);
  config.encryption.current = crypto::Secret(Bytes(32, 7));
  return config;
}

// Servers are started once for all tests, which find them empty.
std::unique_ptr<Stage> at_redis() {
  static redis::RedisServer server;
  server.command({"FLUSHALL"});
  return std::make_unique<RedisStage>(sealed({server.address()}));
}

std::unique_ptr<Stage> at_redis_cluster() {
  static redis::RedisCluster cluster;
  for (size_t i = 0; i < 3; ++i) cluster.master(i).command({"FLUSHALL"});
  return std::make_unique<RedisStage>(sealed(cluster.addresses()));
}

// Over TLS, as a user who may do no more than sessions need (docs/formats/redis-cache.md).
std::unique_ptr<Stage> at_secured_redis() {
  static std::unique_ptr<redis::SecuredRedis> server;  // nobody may empty it
  server = std::make_unique<redis::SecuredRedis>(std::vector<std::string>{
      "~kith-session*", "+get", "+set", "+mget", "+pttl", "+eval", "+scan", "+ping"});
  return std::make_unique<RedisStage>(server->config(sealed({})));
}

const StoreKind kStores[] = {
    {"local", [] { return std::make_unique<LocalStage>(); }},
    {"cluster", [] { return std::make_unique<ClusterStage>(); }},
    {"redis", at_redis},
    {"redis_secured", at_secured_redis},
    {"redis_cluster", at_redis_cluster},
};

INSTANTIATE_TEST_SUITE_P(Stores, SessionStoreTest, ::testing::ValuesIn(kStores),
                         [](const auto& each) { return each.param.name; });

// ---------------------------------------------------------------- of the local store alone

TEST(LocalSessionStore, DropsTheLeastRecentlyUsedSessionWhenItIsFull) {
  LocalStage stage(3);
  auto add = [&](uint8_t id) {
    state::SessionKey key;
    key.bytes.fill(id);
    const WallTime now = stage.loop().wall_now();
    state::SessionRecord record{Bytes{id}, now, now + std::chrono::hours(1), now};
    runtime::Scope scope;
    scope.spawn([](runtime::Task<Result<state::SessionWrite>> task) -> runtime::Task<void> {
      EXPECT_TRUE(co_await std::move(task));
    }(stage.store().create(stage.loop(), key, std::move(record), state::AckLevel::local, kNever)));
    return key;
  };
  const WallTime now = stage.loop().wall_now();
  const state::SessionKey one = add(1), two = add(2), three = add(3);
  EXPECT_EQ(stage.store().get(one, now).state, state::SessionState::live);  // and so used
  const state::SessionKey four = add(4);
  EXPECT_EQ(stage.store().size(), 3u);
  EXPECT_EQ(stage.store().get(two, now).state, state::SessionState::unknown);
  for (const state::SessionKey& key : {one, three, four})
    EXPECT_EQ(stage.store().get(key, now).state, state::SessionState::live);
}

}  // namespace
}  // namespace kith::cluster
