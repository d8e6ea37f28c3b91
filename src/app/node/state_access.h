// Whether this process's user is the one to run a node on the state that is there.
//
// Problem: root rewrites files as its own, and the service's user can no longer read them. A file that may
// not be read is whole, so to treat it as damage would end every grant for nothing.
#pragma once

#include <string>

#include "base/result.h"

namespace kith::app {

// Both take Config::state_path, and change nothing. Their errors say what to do.

// Fails if some of the state exists and this user may not read it.
Result<void> check_state_is_readable(const std::string& state_path);
// Fails if this user is root, and the state is another user's.
Result<void> check_state_is_own(const std::string& state_path);

}  // namespace kith::app
