#include "store/sweep_guard.h"

#include <algorithm>

namespace kith::store {
namespace {

using replication::StoreId;

constexpr auto kLeap = std::chrono::hours(24), kDoubt = std::chrono::hours(24);
constexpr double kRoomy = 0.5;
constexpr size_t kSampleBytes = 256 << 10;

template <class Write, class State>
void apply_in_its_time(SessionTable& table, const Write& write, const std::optional<State>& state,
                       WallTime now) {
  if (state && state->keep_until_ms < unix_ms(now)) table.apply(write, from_unix_ms(state->keep_until_ms));
}

WallTime time_of(const replication::StateEntry& state) {
  uint64_t stamp = 0;
  if (state.store == StoreId::mark) {
    stamp = Mark::decode(state.state).value_or(Mark()).hlc;
  } else if (const std::optional<SessionEntry> entry = SessionEntry::decode(state.state)) {
    stamp = entry->body_by.hlc;
  }
  return from_unix_ms(replication::hlc_ms(stamp));
}

}  // namespace

void keep_expired(SessionTable& table, const replication::Op& op, WallTime now) {
  if (op.store == StoreId::mark) apply_in_its_time(table, op, mark_of(op), now);
  if (op.store == StoreId::session) apply_in_its_time(table, op, entry_of(op), now);
}

void keep_expired(SessionTable& table, const replication::StateEntry& state, WallTime now) {
  if (state.store == StoreId::mark) apply_in_its_time(table, state, Mark::decode(state.state), now);
  if (state.store == StoreId::session)
    apply_in_its_time(table, state, SessionEntry::decode(state.state), now);
}

void sweep_after_reading(SessionTable& table, WallTime now) {
  if (SweepGuard(table).allows(now, MonoTime())) table.sweep(now, SessionTable::kShards);
}

// A time that is too early only puts off the freeing.
std::optional<WallTime> last_write_in(SessionTable& table) {
  replication::SnapshotCursor cursor;
  std::vector<replication::StateEntry> sample;
  (void)table.next(cursor, kSampleBytes, sample);
  std::optional<WallTime> last;
  for (const replication::StateEntry& state : sample)
    last = std::max(last.value_or(WallTime()), time_of(state));
  return last;
}

bool SweepGuard::allows(WallTime wall, MonoTime now) {
  const std::lock_guard lock(mutex_);
  const auto passed = std::chrono::duration_cast<std::chrono::milliseconds>(now - last_look_.value_or(now));
  if (wall - last_wall_.value_or(wall) - passed > kLeap) doubts_until_ = now + kDoubt;
  last_wall_ = wall;
  last_look_ = now;
  return now >= doubts_until_ || table_.fill() > kRoomy;
}

}  // namespace kith::store
