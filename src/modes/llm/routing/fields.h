// Reading the fields of a row or of a provider's JSON. A field that is absent or of another type has its
// default, since a row may come from a later version.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/json.h"

namespace kith::modes::llm {

inline std::vector<std::string> strings_at(const json::object& fields, std::string_view key) {
  std::vector<std::string> strings;
  for (const json::value& item : array_at(fields, key))
    if (item.is_string()) strings.emplace_back(item.get_string());
  return strings;
}

inline bool flag_at(const json::object& fields, std::string_view key, bool otherwise) {
  const json::value* value = find(fields, key);
  return value != nullptr && value->is_bool() ? value->get_bool() : otherwise;
}

inline std::optional<double> number_at(const json::object& fields, std::string_view key) {
  const json::value* value = find(fields, key);
  if (value == nullptr || !value->is_number()) return std::nullopt;
  return value->to_number<double>();
}

// Cut off at 2^53, where a double stops counting.
inline uint64_t count_at(const json::object& fields, std::string_view key, uint64_t otherwise = 0) {
  const std::optional<double> number = number_at(fields, key);
  if (!number || *number < 0) return otherwise;
  return *number < 0x1p53 ? static_cast<uint64_t>(*number) : uint64_t{1} << 53;
}

}  // namespace kith::modes::llm
