// The compatibility level says whose behavior holds where two releases conflict (docs/upgrading/README.md).
#pragma once

#include <cstdint>
#include <string>

namespace kith {

// Ordered: code asks `level >= Compatibility::v0_4`.
enum class Compatibility : uint8_t { v0_2, v0_3, v0_4 };

// A change of behavior that concerns this installation, for `kith upgrade check` and `kith validate`.
struct BehaviorChange {
  Compatibility release;  // that brought it
  bool follows_level;     // false: it holds at every level
  std::string path;       // of the key that it concerns, or ""
  std::string message, remedy;
};

}  // namespace kith
