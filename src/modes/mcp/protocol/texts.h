// The texts of a call's arguments and of a response, for guardrails. A result may have its data twice, as
// `content` and as `structuredContent`, and the latter has to fit a schema. So all string values are taken,
// and nothing else is changed.
#pragma once

#include <optional>
#include <string>
#include <vector>

namespace kith::modes::mcp {

inline constexpr size_t kMaxGuardedTexts = 100'000;

// In a message, the protocol's own words and binary content are left out.
enum class TextsOf : uint8_t { data, message };

// Views of the strings with their quotes, in order. nullopt when there are too many.
std::optional<std::vector<std::string_view>> find_texts(std::string_view json, TextsOf kind);
// One text for each place.
std::string with_texts(std::string_view json, const std::vector<std::string_view>& places,
                       const std::vector<std::string>& texts);

}  // namespace kith::modes::mcp
