// Records of one process that are never evicted: a full store refuses new ones (Store::records).
#pragma once

#include <memory>

#include "state/session_store.h"

namespace kith::state {

std::unique_ptr<SessionStore> make_local_records(const store::SessionLimits& limits);

}  // namespace kith::state
