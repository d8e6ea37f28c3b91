// Reading the fields of a row or of a provider's JSON. A field that is absent or of another type has its
// default, since a row may come from a later version.
#pragma once

#include <algorithm>
#include <cmath>

#include "base/json.h"
#include "metering/quota/hold.h"

namespace kith::modes::llm {

// Cut off at 2^53, where a double stops counting.
inline uint64_t count_at(const json::object& fields, std::string_view key, uint64_t otherwise = 0) {
  const std::optional<double> number = find_double(fields, key);
  if (!number || *number < 0) return otherwise;
  return *number < 0x1p53 ? static_cast<uint64_t>(*number) : uint64_t{1} << 53;
}

inline metering::Amount to_amount(double dollars) {
  const double billionths = std::round(dollars * 1e9);
  return billionths > 0 ? static_cast<metering::Amount>(
                              std::min(billionths, static_cast<double>(metering::kMaxAmount) / 2))
                        : 0;
}
inline double to_dollars(metering::Amount amount) { return static_cast<double>(amount) / 1e9; }

}  // namespace kith::modes::llm
