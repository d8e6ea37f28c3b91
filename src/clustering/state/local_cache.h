// A cache in the memory of this node alone.
#pragma once

#include <memory>
#include <vector>

#include "state/cache.h"

namespace kith::state {

// Holds at most max_bytes, keys and book-keeping included; when a write needs room, store/fair_eviction.h
// says what goes. A write that would not fit an empty cache fails with limit. From any thread; calls never
// wait for anything but each other, shortly. Time is that of the loop that calls, so all loops share a clock.
std::unique_ptr<Cache> make_local_cache(size_t max_bytes);

// Reserved keys (store/reserved_keys.h) have max_bytes once more, for themselves.
struct CachedValue {
  std::string key;
  Bytes value;
  Duration ttl{};  // what is left of it
};
// The entries of those keys, the longest unused first. None of a cache of another kind.
std::vector<CachedValue> list_reserved(Cache& cache, MonoTime now);
// Likewise those of the other keys that begin with the prefix.
std::vector<CachedValue> list_unreserved(Cache& cache, std::string_view prefix, MonoTime now);

}  // namespace kith::state
