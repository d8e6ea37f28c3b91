#include "identity/connectors/ldap/password_stamp.h"

#include <chrono>

#include "base/text.h"
#include "identity/users.h"

namespace kith::identity::ldap {
namespace {

// Active Directory counts 100 ns from 1601.
std::optional<uint64_t> unix_ms_of_ticks(std::string_view text) {
  constexpr uint64_t kTicksInMs = 10'000, kEpochMs = 11'644'473'600'000;
  const std::optional<uint64_t> ticks = parse_u64(text);
  if (!ticks) return std::nullopt;
  return std::max(*ticks / kTicksInMs, kEpochMs) - kEpochMs;
}

// Servers write YYYYMMDDHHMMSS, perhaps a fraction, and Z.
std::optional<uint64_t> unix_ms_of_generalized_time(std::string_view text) {
  if (text.size() < 15 || !text.ends_with('Z') || !parse_u64(text.substr(0, 14))) return std::nullopt;
  const auto part = [text](size_t at, size_t digits) {
    return static_cast<unsigned>(parse_u64(text.substr(at, digits)).value_or(0));
  };
  const std::chrono::year_month_day date{std::chrono::year(static_cast<int>(part(0, 4))),
                                         std::chrono::month(part(4, 2)), std::chrono::day(part(6, 2))};
  if (!date.ok() || part(0, 4) < 1970) return std::nullopt;
  const auto days = static_cast<uint64_t>(std::chrono::sys_days(date).time_since_epoch().count());
  const uint64_t seconds = (((((days * 24) + part(8, 2)) * 60) + part(10, 2)) * 60) + part(12, 2);
  std::string fraction(text[14] == '.' ? text.substr(15, text.size() - 16) : std::string_view());
  fraction.resize(3, '0');
  return (seconds * 1000) + parse_u64(fraction).value_or(0);
}

}  // namespace

std::string password_stamp(const SearchEntry& user) {
  std::optional<uint64_t> changed;
  if (const std::vector<std::string>& set = user.values("pwdLastSet"); !set.empty())
    changed = unix_ms_of_ticks(set.front());
  if (const std::vector<std::string>& times = user.values("pwdChangedTime"); !changed && !times.empty())
    changed = unix_ms_of_generalized_time(times.front());
  return std::string(kPasswordTime).append(changed ? std::to_string(*changed) : "");
}

}  // namespace kith::identity::ldap
