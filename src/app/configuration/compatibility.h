// The key `compatibility` and its variable (docs/compatibility.md).
#pragma once

#include "app/configuration/config.h"
#include "config/schema.h"

namespace kith::app {

config::Key<Config> compatibility_key();

// Before the decoding, since defaults depend on it: the key, else KITH_COMPATIBILITY, else the level of
// `around`. A value that is no level is left for the decoding to report.
Compatibility take_compatibility(config::Node& root, const config::Surroundings& around);

}  // namespace kith::app
