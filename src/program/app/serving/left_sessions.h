// The sessions of the local store, for the program that takes this one's place: nobody is to log in again
// because a node was restarted. With them goes the key that their cookies are signed with.
#pragma once

#include <optional>
#include <utility>
#include <vector>

#include "crypto/secret.h"
#include "state/cache.h"
#include "state/session_store.h"

namespace kith::app {

struct LeftSessions {
  crypto::Secret cookie_key;
  std::vector<std::pair<state::SessionKey, state::SessionRecord>> sessions;  // the longest unused first
  Bytes records;  // of modes, such as grants, and the marks (state/local_records.h)
};

// What is live in the store.
Bytes pack_sessions(state::SessionStore& store, const crypto::Secret& cookie_key, WallTime now,
                    ByteView records = {});
// nullopt when there is nothing, or when another version wrote it in another form.
std::optional<LeftSessions> unpack_sessions(ByteView packed);
// On the thread that builds the node.
void put_back(LeftSessions left, state::SessionStore& store, runtime::Loop& loop);

// What a logout of those sessions needs of a local cache (store/reserved_keys.h), and the calls that wait for
// an approval. It is added to the records, as entries of a store that a session table passes over.
void pack_cache(state::Cache& cache, MonoTime now, Bytes& records);
void put_back_cache(ByteView records, state::Cache& cache, runtime::Loop& loop);

// As put_back() and put_back_cache(), for a cluster's store and cache. On the control loop, once that runs.
// The references outlive the task. Returns the number of sessions that the store has taken.
runtime::Task<size_t> carry_sessions(LeftSessions left, state::SessionStore& store, state::Cache& cache,
                                     runtime::Loop& loop);

}  // namespace kith::app
