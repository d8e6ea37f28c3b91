// Every change of behavior between releases that can concern a caller. `kith validate`, `kith upgrade check`,
// `kith status` and the manual's table all come from these rows. Ask for one through level_rules.h.
//
// Level 0.5 and later ones have no row here: they only give keys other defaults (level_defaults.h).
#pragma once

#include <string_view>

#include "base/compatibility.h"

namespace kith::config {

enum class RuleScope : uint8_t {
  from_its_level,  // the level of its release, and higher ones
  every_level,     // a correction
  // Release 0.4.0 had a behavior at every level, and now it is the default only from level 0.4 on. The row
  // tells that release's users at a lower level what they lose.
  given_back,
};

struct LevelRule {
  std::string_view name;
  Release release;  // that brought the change
  RuleScope scope;
  std::string_view notice;  // what changes
  std::string_view remedy;  // how to keep the former behavior, or to live with the new one
  std::string_view risk{};  // what an installation risks while the rule does not hold; `kith status` says it
};

inline constexpr LevelRule kLevelRules[] = {
#include "config/rows_app.inc"
#include "config/rows_gateway.inc"
#include "config/rows_identity.inc"
#include "config/rows_llm.inc"
#include "config/rows_modes.inc"
#include "config/rows_node.inc"
};

}  // namespace kith::config
