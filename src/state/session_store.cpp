#include "state/session_store.h"

#include "runtime/sync.h"

namespace kith::state {
namespace {

constexpr size_t kAtOnce = 100;  // sessions that are seen before other work of the loop goes on

}  // namespace

runtime::Task<Result<SessionLookup>> SessionStore::look(runtime::Loop&, SessionKey key, WallTime now,
                                                        MonoTime) {
  co_return get(key, now);
}

runtime::Task<Result<WallTime>> SessionStore::look_marked(runtime::Loop& here, std::vector<store::Key> scopes,
                                                          MonoTime) {
  co_return marked_at(scopes, here.wall_now());
}

runtime::Task<Result<void>> SessionStore::visit(runtime::Loop& here, Seen seen) {
  size_t count = 0;
  for (size_t part = 0; part < kParts; ++part) {
    std::vector<SessionListing> held = list(part, here.wall_now());
    for (SessionListing& each : held) {
      if (++count % kAtOnce == 0) co_await runtime::sleep(here, 0ns);
      if (seen(each) == Walk::enough) co_return Result<void>();
    }
  }
  co_return Result<void>();
}

}  // namespace kith::state
