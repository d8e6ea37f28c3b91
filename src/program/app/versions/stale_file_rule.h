// The level rule by which `kith config apply` keeps a node's file from undoing a later version.
#pragma once

#include "config/level_rule.h"

namespace kith::app {

// A script for an earlier release may apply a node's file, whatever has been applied since.
inline constexpr config::LevelRule kStaleNodeFiles{
    "stale_node_files_refused", Release::v0_5, RuleScope::from_its_level,
    "kith config apply refuses a node's own file that is older than the current version",
    "edit what kith config get prints, or add --base N"};

}  // namespace kith::app
