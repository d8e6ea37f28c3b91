// The compatibility level says whose behavior holds where two releases conflict (docs/upgrading/README.md).
#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace kith {

// A program's release. A member or an earlier run may have another than this one.
enum class Release : uint8_t { v0_2, v0_3, v0_4, v0_5 };

// A level has no order in code. Ask config/level_rules.h whether a rule holds, by the rule's name.
enum class Compatibility : uint8_t { v0_2, v0_3, v0_4, v0_5 };
bool operator<(Compatibility, Compatibility) = delete;
bool operator<=(Compatibility, Compatibility) = delete;
bool operator>(Compatibility, Compatibility) = delete;
bool operator>=(Compatibility, Compatibility) = delete;

inline constexpr Compatibility kDefaultLevel = Compatibility::v0_3;  // where nothing sets or decides one
inline constexpr Compatibility kNewestLevel = Compatibility::v0_5;
inline constexpr Release kThisRelease = Release::v0_5;

// The release that brought a level, and the level at which a release's own behavior holds.
constexpr Release release_of_level(Compatibility level) { return static_cast<Release>(level); }
constexpr Compatibility level_of_release(Release release) { return static_cast<Compatibility>(release); }

// A change of behavior that concerns this installation, for `kith upgrade check`, `kith validate` and the
// status. config::change_by makes one from a rule.
struct BehaviorChange {
  std::string rule;
  Release release;                     // that brought it
  std::optional<Compatibility> level;  // from which it holds; nullopt: at every level
  std::string path;                    // of the key that it concerns, or ""
  std::string message, remedy, risk;   // as in config::LevelRule
  bool is_return = false;              // likewise
};

}  // namespace kith
