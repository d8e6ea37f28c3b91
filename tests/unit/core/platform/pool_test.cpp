#include "platform/pool.h"

#include <gtest/gtest.h>

#include <csignal>
#include <future>
#include <set>

#include "on_a_loop.h"
#include "runtime/sync.h"

namespace kith::platform {
namespace {

// While it lives no thread can start, because its stack would not fit into the address space.
class NoNewThreads {
 public:
  NoNewThreads() {
    ::pthread_getattr_default_np(&usual_);
    pthread_attr_t huge;
    ::pthread_attr_init(&huge);
    ::pthread_attr_setstacksize(&huge, size_t{1} << 60);
    ::pthread_setattr_default_np(&huge);
    ::pthread_attr_destroy(&huge);
  }
  ~NoNewThreads() {
    ::pthread_setattr_default_np(&usual_);
    ::pthread_attr_destroy(&usual_);
  }

 private:
  pthread_attr_t usual_{};
};

bool is_signal_held(int number) {
  sigset_t held;
  ::pthread_sigmask(SIG_BLOCK, nullptr, &held);
  return sigismember(&held, number) == 1;
}

class PoolThreads : public testing::Test {
 protected:
  // The job keeps its thread until `gate` opens. The result names that thread, and is invalid after a
  // refusal.
  std::future<std::thread::id> occupy() {
    auto began = std::make_shared<std::promise<std::thread::id>>();
    std::future<std::thread::id> thread = began->get_future();
    const auto job = [began, until = opened] {
      began->set_value(std::this_thread::get_id());
      until.wait();
    };
    if (!pool.submit(job, machine.control(), [] {})) return {};
    return thread;
  }

  Runtime machine{0};
  ThreadPool pool{2, 8};
  std::promise<void> gate;
  std::shared_future<void> opened = gate.get_future().share();
};

TEST_F(PoolThreads, StartForJobsThatOverlapUpToTheLimit) {
  auto first = occupy(), second = occupy(), third = occupy();
  const std::set threads{first.get(), second.get()};
  EXPECT_EQ(threads.size(), 2u);
  gate.set_value();
  EXPECT_TRUE(threads.contains(third.get()));
}

TEST_F(PoolThreads, ThatCannotStartRefuseAJobOnlyWhileThereIsNone) {
  std::optional<NoNewThreads> limit(std::in_place);
  EXPECT_FALSE(occupy().valid());
  limit.reset();
  const std::thread::id only = occupy().get();
  limit.emplace();
  auto waiting = occupy();
  ASSERT_TRUE(waiting.valid());
  gate.set_value();
  EXPECT_EQ(waiting.get(), only);
}

TEST_F(PoolThreads, TakeNoSignalButThoseOfTheirOwnFaults) {
  std::promise<std::pair<bool, bool>> held;
  auto answer = held.get_future();
  const auto job = [&held] { held.set_value({is_signal_held(SIGTERM), is_signal_held(SIGSEGV)}); };
  ASSERT_TRUE(pool.submit(job, machine.control(), [] {}));
  EXPECT_EQ(answer.get(), std::pair(true, false));
  EXPECT_FALSE(is_signal_held(SIGTERM));
  pool.stop();
}

TEST(Pool, RunsJobsThatFollowEachOtherOnOneThread) {
  run_on_a_loop([](runtime::Ports& ports, IoLoop&) -> runtime::Task<void> {
    const std::function<std::thread::id()> job = [] { return std::this_thread::get_id(); };
    std::set<std::optional<std::thread::id>> threads;
    for (int i = 0; i < 100; ++i) {
      const auto thread = co_await runtime::run_in_pool(ports.loop, ports.pool, job);
      threads.insert(thread);
    }
    EXPECT_EQ(threads.size(), 1u);
    EXPECT_FALSE(threads.contains(std::nullopt));
  });
}

}  // namespace
}  // namespace kith::platform
