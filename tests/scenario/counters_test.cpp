// Counters that nodes share, in a network that loses, delays, splits, and whose nodes die: by how much a
// limit is missed at worst, checked for each window of each run.
#include "store/counters.h"

#include <gtest/gtest.h>

#include <memory>
#include <random>

#include "seeds.h"

namespace kith {
namespace {

using store::Counters;

constexpr auto kWindow = std::chrono::seconds(10);
constexpr uint64_t kMost = 20;

struct Trial {
  explicit Trial(uint64_t seed) : random(seed) {}

  struct Node {
    Replica life;
    std::unique_ptr<Counters> counters;
    std::map<Replica, uint64_t> told;  // as cluster/services/shared_counters.h keeps it
  };
  struct Letter {
    int64_t arrives;
    size_t from, to;
    Replica writer, reader;
    Counters::News news;
  };

  void start(size_t index) {
    Node& node = nodes[index];
    node.life.node.bytes[0] = static_cast<uint8_t>(index + 1);
    ++node.life.incarnation;
    node.counters = std::make_unique<Counters>();
    node.told.clear();
    ++lives;
  }
  WallTime wall(size_t node) const { return from_unix_ms(1'800'000'000'000 + now + skew[node]); }
  bool apart(size_t a, size_t b) const { return split && (a == 0) != (b == 0); }

  void send() {
    for (size_t from = 0; from < nodes.size(); ++from) {
      for (size_t to = 0; to < nodes.size(); ++to) {
        const bool busy = std::any_of(letters.begin(), letters.end(),
                                      [&](const Letter& each) { return each.from == from && each.to == to; });
        if (from == to || busy || apart(from, to)) continue;
        auto news = nodes[from].counters->news(nodes[from].told[nodes[to].life]);
        if (!news.slots.empty())
          letters.push_back({now + 1 + static_cast<int64_t>(random() % delay), from, to, nodes[from].life,
                             nodes[to].life, std::move(news)});
      }
    }
  }
  void deliver() {
    for (size_t i = 0; i < letters.size();) {
      if (letters[i].arrives > now) {
        ++i;
        continue;
      }
      const Letter letter = std::move(letters[i]);
      letters.erase(letters.begin() + static_cast<std::ptrdiff_t>(i));
      const bool lost =
          random() % 100 < loss || apart(letter.from, letter.to) || nodes[letter.to].life != letter.reader;
      if (lost) continue;
      EXPECT_TRUE(nodes[letter.to].counters->merge(letter.writer, letter.news.slots, wall(letter.to)));
      // The answer may be lost, too: then it is told again.
      if (random() % 100 >= loss && nodes[letter.from].life == letter.writer)
        nodes[letter.from].told[letter.reader] = letter.news.version;
    }
  }
  bool attempt(size_t node, std::string_view name) {
    const Counters::Limit limit{Counters::of(name, kWindow, wall(node)), kMost};
    const bool taken = nodes[node].counters->take({&limit, 1}, wall(node)) == 1;
    if (taken) ++taken_in[limit.counter.key];
    return taken;
  }
  void pass(int64_t ms) {
    for (const int64_t end = now + ms; now < end; ++now) {
      deliver();
      send();
    }
  }

  std::mt19937_64 random;
  std::vector<Node> nodes = std::vector<Node>(3);
  std::vector<int64_t> skew = {0, 0, 0};
  std::vector<Letter> letters;
  std::map<replication::Key, uint64_t> taken_in;  // in each window, on all nodes
  int64_t now = 0;
  uint64_t delay = 5, loss = 0, lives = 0;
  bool split = false;
};

TEST(SharedCounters, WhenNewsIsFasterThanAttemptsALimitIsExact) {
  sim::for_each_seed([](uint64_t seed) {
    Trial trial(seed);
    for (size_t i = 0; i < 3; ++i) trial.start(i);
    for (int i = 0; i < 200; ++i) {
      trial.attempt(trial.random() % 3, "a");
      trial.pass(static_cast<int64_t>(2 * trial.delay + trial.random() % 50));
    }
    for (const auto& [window, taken] : trial.taken_in) EXPECT_LE(taken, kMost);
    EXPECT_GE(trial.taken_in.size(), 1u);
  });
}

TEST(SharedCounters, InSplitsLossAndCrashesEachLifeOfANodeLetsThroughTheLimitAtMost) {
  sim::for_each_seed(
      [](uint64_t seed) {
        Trial trial(seed);
        for (size_t i = 0; i < 3; ++i) trial.start(i);
        trial.loss = trial.random() % 60;
        trial.delay = 1 + trial.random() % 400;
        trial.skew = {0, static_cast<int64_t>(trial.random() % 2000), 0};
        for (int step = 0; step < 600; ++step) {
          const uint64_t what = trial.random() % 100;
          if (what == 0) trial.start(trial.random() % 3);
          if (what == 1) trial.split = !trial.split;
          trial.attempt(trial.random() % 3, trial.random() % 2 == 0 ? "a" : "b");
          trial.pass(static_cast<int64_t>(trial.random() % 40));
        }
        for (const auto& [window, taken] : trial.taken_in) EXPECT_LE(taken, kMost * trial.lives);
        // In the end all know the same of the present window.
        trial.split = false;
        trial.skew = {0, 0, 0};
        trial.loss = 0;
        trial.now += kWindow / 1ms * 2 - trial.now % (kWindow / 1ms);
        trial.letters.clear();
        for (int i = 0; i < 5; ++i) trial.attempt(trial.random() % 3, "a");
        trial.pass(8000);
        const auto counter = Counters::of("a", kWindow, trial.wall(0));
        for (const Trial::Node& node : trial.nodes) EXPECT_EQ(node.counters->count(counter), 5u);
      },
      4);
}

}  // namespace
}  // namespace kith
