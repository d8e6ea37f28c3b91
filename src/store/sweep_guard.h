// Keeps a clock that nobody checks from freeing revocations and grants that are still needed.
//
// Problem: a node that is alone cannot tell a clock that is a year ahead from a year's stop, and what it has
// freed is missing once the clock is set. Idea: it judges by the clock, and puts off only the freeing: for a
// day after the clock has leapt by over a day, unless the table needs the room.
#pragma once

#include <mutex>
#include <optional>

#include "store/session_table.h"

namespace kith::store {

// For reading a journal: takes what the table has turned away as expired. Then sweep_after_reading() decides.
void keep_expired(SessionTable& table, const replication::Op& op, WallTime now);
void keep_expired(SessionTable& table, const replication::StateEntry& state, WallTime now);
void sweep_after_reading(SessionTable& table, WallTime now);

// The latest time in a sample of the table. nullopt: it is empty.
std::optional<WallTime> last_write_in(SessionTable& table);

// Thread-safe.
class SweepGuard {
 public:
  // The table has been read from the disk, and outlives this.
  explicit SweepGuard(SessionTable& table) : table_(table), last_wall_(last_write_in(table)) {}

  // Each call notes the clock.
  bool allows(WallTime wall, MonoTime now);

 private:
  const SessionTable& table_;
  std::mutex mutex_;
  std::optional<WallTime> last_wall_;
  std::optional<MonoTime> last_look_;
  MonoTime doubts_until_ = MonoTime::min();
};

}  // namespace kith::store
