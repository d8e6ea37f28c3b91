#include "store/sweep_guard.h"

#include <gtest/gtest.h>

namespace kith::store {
namespace {

const WallTime kThen = from_unix_ms(1'800'000'000'000);
constexpr auto kYear = std::chrono::hours(365 * 24);
const MonoTime kStart = MonoTime() + 1h;

void read_mark(SessionTable& table, WallTime now) {
  SessionTable before({}, NodeId{});
  const replication::Op mark = before.mark(everybody(), kThen + 1h, kThen);
  if (table.apply(mark, now) == Merged::nothing) keep_expired(table, mark, now);
  sweep_after_reading(table, now);
}

TEST(SweepGuard, AShortStopFreesWhatHasExpired) {
  SessionTable table({}, NodeId{});
  read_mark(table, kThen + 23h);
  EXPECT_EQ(table.marks(), 0u);
  EXPECT_TRUE(SweepGuard(table).allows(kThen + 23h, kStart));
}

TEST(SweepGuard, AStartFarAheadFreesNothingForADay) {
  SessionTable table({}, NodeId{});
  read_mark(table, kThen + kYear);
  EXPECT_EQ(table.marks(), 1u);
  SweepGuard guard(table);
  EXPECT_FALSE(guard.allows(kThen + kYear, kStart));
  EXPECT_FALSE(guard.allows(kThen + kYear + 23h, kStart + 23h));
  EXPECT_TRUE(guard.allows(kThen + kYear + 24h, kStart + 24h));
}

TEST(SweepGuard, TellsALeapFromAQuietTime) {
  SessionTable table({}, NodeId{});
  SweepGuard guard(table);
  EXPECT_TRUE(guard.allows(kThen, kStart));
  EXPECT_TRUE(guard.allows(kThen + kYear, kStart + kYear));
  EXPECT_FALSE(guard.allows(kThen + kYear + 25h, kStart + kYear));
}

TEST(SweepGuard, GivesWayWhenTheTableNeedsRoom) {
  SessionTable table({.max_bytes = kMarkBytes}, NodeId{});
  read_mark(table, kThen + kYear);
  EXPECT_EQ(table.marks(), 0u);
}

}  // namespace
}  // namespace kith::store
