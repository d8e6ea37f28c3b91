// Ends the sessions and grants that a mark misses because a wrong clock has dated them in the future.
//
// Problem: a mark ends what is dated before it, and cannot be dated far ahead without locking its users out.
// Idea: what a node holds was made before now, whatever its date. So a node that sets a mark, or hears of one
// that was just set, revokes such records one by one. An old mark ends none, since a clock that is behind
// sees all records in the future.
#pragma once

#include <mutex>

#include "runtime/scope.h"
#include "state/session_store.h"

namespace kith::state {

// For the store in which a mark is set. Thread-safe.
class MisdatedRecords {
 public:
  // Returns how many it has ended.
  runtime::Task<size_t> end(runtime::Loop& here, SessionStore& store, store::Key scope);

 private:
  // The last search. It is used again for a while, so that many marks cannot keep a node searching.
  std::mutex mutex_;
  std::shared_ptr<const std::vector<SessionListing>> found_;
  MonoTime found_until_ = MonoTime::min();
};

// For the stores that a node has beside that of the events cluster. On one loop.
class MisdatedFollower {
 public:
  // All of it outlives the scope's tasks.
  struct Parts {
    runtime::Loop& loop;
    runtime::Scope& scope;
    SessionStore& marks;
    std::vector<SessionStore*> stores;
    std::function<WallTime()> agreed_now;
  };
  explicit MisdatedFollower(Parts parts) : parts_(std::move(parts)) {}

  void note_marks();

 private:
  runtime::Task<void> follow();
  runtime::Task<void> end_marked(SessionStore& store);

  const Parts parts_;
  bool has_news_ = false, is_following_ = false;
};

}  // namespace kith::state
