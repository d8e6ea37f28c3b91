// Finds the live sessions of one person, by a walk through the store.
#pragma once

#include <functional>
#include <vector>

#include "identity/identity.h"
#include "runtime/task.h"
#include "state/session_store.h"

namespace kith::gateway {

// Those in `scope` with an identity that `is_user` accepts. Another claim can put a session into a scope of
// the same name, so its identities decide.
runtime::Task<Result<std::vector<state::SessionListing>>> find_user_sessions(
    state::SessionStore& store, runtime::Loop& loop, store::Key scope,
    std::function<bool(const identity::Identity&)> is_user);

}  // namespace kith::gateway
