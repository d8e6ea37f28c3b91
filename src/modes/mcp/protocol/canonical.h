// One spelling for JSON values that mean the same, so that they can be hashed, and one for people to read.
// Numbers stay as they were written: a double would make two long ids one.
#pragma once

#include <optional>
#include <string>

namespace kith::modes::mcp {

// Both take a value that is_json has accepted.
// Members are sorted. nullopt when an object has a name twice, since parsers differ on which counts.
std::optional<std::string> canonical_json(std::string_view value);
// Indented, with escapes for the characters that are invisible or reorder a line.
std::string readable_json(std::string_view value);

}  // namespace kith::modes::mcp
