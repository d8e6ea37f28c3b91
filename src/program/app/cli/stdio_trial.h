// Finds the stdio servers that cannot start, before an agent does. The bridge starts them, so they get its
// user and its variables.
#pragma once

#include <string>
#include <vector>

#include "crypto/secret.h"

namespace kith::app {

// Opens a session at each server of the bridge's file, and returns the bridge's errors. Blocks for a few
// seconds at most. A server that takes longer, as for a first download, goes on starting and is no failure.
// A bridge with an address of its own is not asked, since that need not be this machine's.
std::vector<std::string> try_stdio_servers(std::string_view bridge_file_text, const crypto::Secret& token);

// False also for a bridge with an address of its own.
bool has_stdio_bridge_ended(std::string_view bridge_file_text);

}  // namespace kith::app
