// Sessions in Redis, where the suite of all stores does not look: several nodes, a Redis that forgets, fails
// or is tampered with. Real servers; waits poll for what they wait for.
#include "redis/client/redis_sessions.h"

#include <gtest/gtest.h>

#include <atomic>

#include "crypto/hash.h"
#include "redis_fixture.h"
#include "redis_server.h"
#include "state/global_revocations.h"
#include "store/marks.h"

namespace kith::redis {
namespace {

using state::AckLevel;
using state::SessionKey;
using state::SessionLookup;
using state::SessionRecord;
using state::SessionState;
using state::SessionWrite;

constexpr auto kIdle = std::chrono::minutes(60);

SessionKey key(const std::string& name) { return *SessionKey::from(crypto::sha256(as_bytes(name))); }

// The store of one node, called from the test's thread.
class NodeStore {
 public:
  explicit NodeStore(RedisConfig config) {
    auto made = make_redis_sessions(loops_.ports(), std::move(config), kIdle, Log(lines, "sessions"));
    EXPECT_TRUE(made);
    store_ = std::move(*made);
  }
  ~NodeStore() {
    loops_.start(0, [&](Loop&) { return store_->stop(); }).wait();
    loops_.stop();
  }

  Result<SessionWrite> create(const std::string& name, const std::string& user = "alice") {
    return loops_.call<Result<SessionWrite>>([&](Loop& here) {
      const WallTime now = here.wall_now();
      SessionRecord record{
          to_bytes("what nobody may see"), now, now + std::chrono::hours(8), now, {key(user)}};
      return store_->create(here, key(name), std::move(record), AckLevel::one, here.now() + 20s);
    });
  }
  Result<SessionWrite> revoke(const std::string& name) {
    return loops_.call<Result<SessionWrite>>([&](Loop& here) {
      return store_->revoke(here, key(name), state::EndReason::logout,
                            here.wall_now() + std::chrono::hours(8), AckLevel::one, here.now() + 20s);
    });
  }
  Result<SessionWrite> end_all() {
    return loops_.call<Result<SessionWrite>>([&](Loop& here) {
      return store_->mark(here, store::everybody(), here.wall_now() + std::chrono::hours(8), AckLevel::one,
                          here.now() + 20s);
    });
  }
  Result<SessionLookup> look(const std::string& name) {
    return loops_.call<Result<SessionLookup>>(
        [&](Loop& here) { return store_->look(here, key(name), here.wall_now(), here.now() + 20s); });
  }
  SessionState state(const std::string& name) {
    auto found = look(name);
    EXPECT_TRUE(found) << found.error().message();
    return found ? found->state : SessionState::unknown;
  }
  RedisStats stats() const { return store_->stats(); }
  // On the loop.
  void run(const std::function<void()>& what) {
    loops_.start(0, [&](Loop&) { return plain(what); }).wait();
  }
  runtime::Loop& loop() { return loops_.ports().front()->loop; }
  RedisSessions& store() { return *store_; }

  std::shared_ptr<Lines> lines = std::make_shared<Lines>();

 private:
  static Task<void> plain(std::function<void()> what) {
    what();
    co_return;
  }
  RealLoops loops_{1};
  std::unique_ptr<RedisSessions> store_;
};

std::vector<std::string> names_in(const RedisServer& server, const std::string& pattern) {
  std::vector<std::string> names;
  for (const resp::Reply& name : server.command({"KEYS", pattern}).items) names.push_back(name.text);
  return names;
}

TEST(RedisSessions, AreThoseOfAllNodesAndEndOnAllOfThem) {
  RedisServer server;
  NodeStore a(config_for({server.address()})), b(config_for({server.address()}));
  ASSERT_TRUE(a.create("one"));
  EXPECT_EQ(b.state("one"), SessionState::live);
  std::atomic<int> told = 0;
  std::optional<state::SessionWatches::Watch> open;  // a WebSocket at the other node
  b.run([&] { open.emplace(b.store().watches().add(b.loop(), key("one"), [&] { ++told; })); });
  ASSERT_TRUE(a.revoke("one"));
  EXPECT_EQ(b.state("one"), SessionState::ended);
  EXPECT_TRUE(eventually([&] { return told == 1; })) << "b finds out by itself";
  b.run([&] { open.reset(); });
}

TEST(RedisSessions, MadeRightAfterAMarkAreBeyondTheReachOfAnotherNodesCopyOfIt) {
  RedisServer server;
  NodeStore a(config_for({server.address()})), b(config_for({server.address()}));
  const WallTime before = a.loop().wall_now();
  ASSERT_TRUE(a.end_all());
  ASSERT_TRUE(b.create("one"));
  const Result<SessionLookup> found = a.look("one");
  ASSERT_TRUE(found && found->record);
  EXPECT_GT(found->record->created, before + state::GlobalRevocations::kClockAllowance);
}

TEST(RedisSessions, OfTwoClustersInOneRedisDoNotMeet) {
  RedisServer server;
  RedisConfig staging = config_for({server.address()});
  staging.session_prefix = "staging-session";
  NodeStore production(config_for({server.address()})), other(staging);
  ASSERT_TRUE(production.create("one"));
  ASSERT_TRUE(other.create("one"));
  ASSERT_TRUE(other.end_all());
  EXPECT_EQ(other.state("one"), SessionState::ended);
  EXPECT_EQ(production.state("one"), SessionState::live);
  for (const std::string& name : names_in(server, "*staging*"))
    EXPECT_TRUE(name.starts_with("staging-session")) << name;
}

TEST(RedisSessions, AreEncryptedAndOnlyWhatTheyWere) {
  RedisServer server;
  NodeStore node(config_for({server.address()}));
  ASSERT_TRUE(node.create("one"));
  const std::vector<std::string> one = names_in(server, "kith-session:*");
  ASSERT_EQ(one.size(), 1u);
  const std::string stored = server.command({"GET", one[0]}).text;
  EXPECT_EQ(stored.find("nobody may see"), std::string::npos);
  ASSERT_TRUE(node.create("two"));
  std::string two;
  for (const std::string& name : names_in(server, "kith-session:*")) two = name == one[0] ? two : name;
  server.command({"SET", two, stored});
  EXPECT_EQ(node.state("two"), SessionState::unknown) << "nobody gets another's session";
  std::string flipped = stored;
  flipped.back() = static_cast<char>(flipped.back() ^ 1);
  server.command({"SET", one[0], flipped});
  EXPECT_EQ(node.state("one"), SessionState::unknown);
  server.command({"DEL", one[0]});
  server.command({"LPUSH", one[0], "x"});
  EXPECT_EQ(node.state("one"), SessionState::unknown);
  EXPECT_EQ(node.stats().unreadable, 3u);
  EXPECT_EQ(node.lines->count("cannot be opened"), 1u);
}

TEST(RedisSessions, EndWithWhateverRedisLoses) {
  RedisServer server;
  NodeStore node(config_for({server.address()}));
  for (const char* name : {"one", "two", "three"}) ASSERT_TRUE(node.create(name, name));
  const std::vector<std::string> scopes = names_in(server, "kith-session-scope:*");
  EXPECT_EQ(scopes.size(), 4u) << "one for each user, and one for everybody";
  for (const std::string& scope : scopes) server.command({"DEL", scope});  // as if there were no room
  for (const char* name : {"one", "two", "three"}) EXPECT_EQ(node.state(name), SessionState::ended);
  ASSERT_TRUE(node.create("four", "one"));
  EXPECT_EQ(node.state("four"), SessionState::live);
  EXPECT_EQ(node.state("one"), SessionState::ended) << "a new login does not bring an old one back";
}

TEST(RedisSessions, ScopesLiveAsLongAsTheirSessions) {
  RedisServer server;
  NodeStore node(config_for({server.address()}));
  ASSERT_TRUE(node.create("one"));
  const int64_t session = server.command({"PTTL", names_in(server, "kith-session:*").at(0)}).number;
  EXPECT_GT(session, 7 * 3'600'000);
  const std::vector<std::string> scopes = names_in(server, "kith-session-scope:*");
  for (const std::string& scope : scopes) {
    EXPECT_GT(server.command({"PTTL", scope}).number, session);
    server.command({"PEXPIRE", scope, "3600000"});
  }
  ASSERT_TRUE(node.create("two"));
  for (const std::string& scope : scopes) EXPECT_GT(server.command({"PTTL", scope}).number, session);
  EXPECT_EQ(node.state("one"), SessionState::live);
}

TEST(RedisSessions, AreNotTakenForGoneWhileRedisIsAway) {
  RedisServer server;
  NodeStore node(config_for({server.address()}));
  ASSERT_TRUE(node.create("one"));
  server.kill();
  auto found = node.look("one");
  ASSERT_FALSE(found);
  EXPECT_EQ(found.error().code(), Code::unavailable);
  // The store's first check may be connecting at the kill. Its error then stands until the next attempt.
  EXPECT_TRUE(eventually([&] {
    found = node.look("one");
    return !found && found.error().message().find("refused") != std::string::npos;
  }));
  EXPECT_FALSE(node.create("two"));
  EXPECT_FALSE(node.revoke("one")) << "who is told that it is done believes it";
  EXPECT_GE(node.stats().failures, 3u);
  EXPECT_EQ(node.lines->count("redis cannot be used"), 1u);
  server.start();  // empty
  EXPECT_TRUE(eventually([&] { return node.look("one").has_value(); }));
  EXPECT_EQ(node.state("one"), SessionState::unknown);
  EXPECT_TRUE(node.create("two"));
}

TEST(RedisSessions, SayAtTheStartWhatIsWrong) {
  RedisServer server({"--user", "kith", "on", ">sesame", "~kith-session*", "+get", "+set"});
  RedisConfig config = config_for({server.address()});
  config.username = "kith";
  config.password = crypto::Secret("sesame");
  NodeStore node(config);
  EXPECT_TRUE(eventually([&] { return node.lines->count("NOPERM") == 1; }));
}

TEST(RedisSessions, AndTheirCookiesFollowTheKeys) {
  RedisServer server;
  RedisConfig first = config_for({server.address()}), second = first;
  second.encryption.old.push_back(std::exchange(second.encryption.current, crypto::Secret(Bytes(32, 8))));
  NodeStore before(first), after(second);
  ASSERT_TRUE(before.create("one"));
  EXPECT_EQ(after.state("one"), SessionState::live);
  const auto old_keys = session_cookie_keys(first.encryption),
             new_keys = session_cookie_keys(second.encryption);
  ASSERT_EQ(new_keys.size(), 2u);
  EXPECT_EQ(to_bytes(new_keys[1].reveal_text()), to_bytes(old_keys[0].reveal_text()));
  EXPECT_NE(to_bytes(new_keys[0].reveal_text()), to_bytes(old_keys[0].reveal_text()));
}

TEST(RedisSessions, AreRefusedWithoutEncryption) {
  RealLoops loops(1);
  RedisConfig config = config_for({{"127.0.0.1", 1}});
  config.encryption.disabled = true;
  auto made = make_redis_sessions(loops.ports(), std::move(config), kIdle, Log());
  ASSERT_FALSE(made);
  EXPECT_EQ(made.error().side(), Side::config);
  loops.stop();
}

}  // namespace
}  // namespace kith::redis
