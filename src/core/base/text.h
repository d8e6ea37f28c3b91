// Small text helpers, ASCII only: protocol text is never subject to a locale.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "base/time.h"

namespace kith {

constexpr char lower(char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c + 32) : c; }
constexpr bool is_digit(char c) { return c >= '0' && c <= '9'; }
constexpr bool is_letter(char c) { return lower(c) >= 'a' && lower(c) <= 'z'; }
constexpr bool is_letter_or_digit(char c) { return is_letter(c) || is_digit(c); }
// Whether the text is not empty, and has only letters, digits and these signs.
constexpr bool is_word_with(std::string_view text, std::string_view signs) {
  for (const char c : text)
    if (!is_letter_or_digit(c) && signs.find(c) == std::string_view::npos) return false;
  return !text.empty();
}
// What a shell takes as the name of a variable.
constexpr bool is_shell_name(std::string_view text) { return is_word_with(text, "_") && !is_digit(text[0]); }
std::string lower(std::string_view text);
bool iequals(std::string_view a, std::string_view b);
constexpr std::string_view trim(std::string_view text) {  // blanks and tabs, both ends
  while (!text.empty() && (text.front() == ' ' || text.front() == '\t')) text.remove_prefix(1);
  while (!text.empty() && (text.back() == ' ' || text.back() == '\t')) text.remove_suffix(1);
  return text;
}
std::vector<std::string_view> split(std::string_view text, char separator);

// Decimal digits only, no sign, no blanks, no overflow.
std::optional<uint64_t> parse_u64(std::string_view text);

// Go-style duration text as the documented configuration uses it: "300ms", "1.5h", "2h45m", "0".
// Units ns, us, ms, s, m, h and, beyond Go's, d. Negative values are refused.
Result<Duration> parse_duration(std::string_view text);
std::string format_duration(Duration duration);

// "2026-11-21T09:14:30.123Z" (RFC 3339, UTC).
std::string format_rfc3339(WallTime time);

// The candidate nearest to word by edit distance, when near enough to be a likely slip of the pen.
std::optional<std::string_view> nearest(std::string_view word,
                                        const std::vector<std::string_view>& candidates);

// Of a C1 control, a line separator or a change of direction at the beginning of the text; else 0.
size_t steering_size(std::string_view text);

// Text that may come from outside, made safe for one log line: control characters, quotes and
// backslashes escaped, cut at max bytes.
std::string printable(std::string_view text, size_t max = 200);

// "example.org:443" or "[::1]:443" into host and port. The host may be empty (":443").
struct HostPort {
  std::string host;
  uint16_t port = 0;
};
Result<HostPort> parse_host_port(std::string_view text);

}  // namespace kith
