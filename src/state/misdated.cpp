#include "state/misdated.h"

#include <algorithm>
#include <utility>

#include "runtime/sync.h"
#include "store/marks.h"

namespace kith::state {
namespace {

constexpr auto kTolerated = std::chrono::minutes(5);  // that the members' clocks may differ by
// A search reads the whole store, so the next one waits for this many times as long as it took.
constexpr int kRest = 50;
constexpr Duration kLongestRest = 1min;

runtime::Task<std::vector<SessionListing>> find_misdated(runtime::Loop& here, SessionStore& store,
                                                         WallTime now) {
  std::vector<SessionListing> found;
  const SessionStore::Seen take = [&found, now](SessionListing& each) {
    if (each.view.state == SessionState::live && each.view.record->created > now + kTolerated)
      found.push_back(std::move(each));
    return SessionStore::Walk::on;
  };
  (void)co_await store.visit(here, take);  // only a store that is elsewhere fails
  co_return found;
}

runtime::Task<Result<SessionWrite>> revoke(runtime::Loop& here, SessionStore& store,
                                           const SessionListing& each) {
  return store.revoke(here, each.key, EndReason::administrator, each.view.record->expires, AckLevel::local,
                      here.now());
}

Duration rest_after(Duration search) { return std::min(kRest * search, kLongestRest); }

}  // namespace

runtime::Task<size_t> MisdatedRecords::end(runtime::Loop& here, SessionStore& store, store::Key scope) {
  const MonoTime began = here.now();
  std::shared_ptr<const std::vector<SessionListing>> found;
  {
    const std::lock_guard lock(mutex_);
    if (began < found_until_) found = found_;
    if (!found) found_until_ = began + kLongestRest;
  }
  if (!found) {
    std::vector<SessionListing> searched = co_await find_misdated(here, store, here.wall_now());
    found = std::make_shared<const std::vector<SessionListing>>(std::move(searched));
    const std::lock_guard lock(mutex_);
    found_ = found;
    found_until_ = here.now() + rest_after(here.now() - began);
  }
  size_t ended = 0;
  for (const SessionListing& each : *found) {
    if (scope != store::everybody() && std::ranges::count(each.view.record->scopes, scope) == 0) continue;
    const Result<SessionWrite> written = co_await revoke(here, store, each);
    if (written) ++ended;
  }
  co_return ended;
}

void MisdatedFollower::note_marks() {
  has_news_ = true;
  if (!parts_.scope.stopping() && !std::exchange(is_following_, true)) parts_.scope.spawn(follow());
}

runtime::Task<void> MisdatedFollower::follow() {
  const std::stop_token stop = parts_.scope.stop_token();
  // The first pause takes the work out of the turn in which the cluster merges.
  for (Duration rest = 1ms;;) {
    const bool goes_on = co_await runtime::sleep(parts_.loop, rest, stop);
    if (!goes_on || !std::exchange(has_news_, false)) break;
    const MonoTime began = parts_.loop.now();
    for (SessionStore* store : parts_.stores) co_await end_marked(*store);
    rest = rest_after(parts_.loop.now() - began);
  }
  is_following_ = false;
}

runtime::Task<void> MisdatedFollower::end_marked(SessionStore& store) {
  const WallTime now = parts_.agreed_now();
  const std::vector<SessionListing> found = co_await find_misdated(parts_.loop, store, now);
  for (const SessionListing& each : found) {
    const SessionRecord& record = *each.view.record;
    const WallTime marked = parts_.marks.marked_at(record.scopes, now);
    // A login after a mark is dated just after that, also if the mark is ahead.
    if (std::chrono::abs(marked - now) > kTolerated || record.created <= marked + 1s) continue;
    (void)co_await revoke(parts_.loop, store, each);
  }
}

}  // namespace kith::state
