#include "base/text.h"

#include <algorithm>
#include <cmath>
#include <cstdio>
#include <cstring>
#include <ctime>

#include "base/decimal.h"
#include "base/utf8.h"

namespace kith {
namespace {

// Eight bytes in lower case. With its high bit taken off, no byte carries into the next.
uint64_t lower_word(const char* bytes) {
  constexpr uint64_t kOnes = 0x0101010101010101, kHighBits = kOnes * 0x80;
  uint64_t word = 0;
  std::memcpy(&word, bytes, sizeof word);
  const uint64_t low = word & ~kHighBits;
  const uint64_t from_a = low + kOnes * (0x80 - 'A'), past_z = low + kOnes * (0x80 - 'Z' - 1);
  return word | (from_a & ~past_z & ~word & kHighBits) >> 2;
}

}  // namespace

std::string lower(std::string_view text) {
  std::string out(text);
  for (char& c : out) c = lower(c);
  return out;
}

bool iequals(std::string_view a, std::string_view b) {
  if (a.size() != b.size()) return false;
  constexpr size_t kWord = sizeof(uint64_t);
  if (a.size() < kWord)
    return std::ranges::equal(a, b, [](char x, char y) { return x == y || lower(x) == lower(y); });
  const size_t last = a.size() - kWord;  // overlaps the word before it
  for (size_t at = 0; at < last; at += kWord)
    if (lower_word(&a[at]) != lower_word(&b[at])) return false;
  return lower_word(&a[last]) == lower_word(&b[last]);
}

std::vector<std::string_view> split(std::string_view text, char separator) {
  std::vector<std::string_view> parts;
  for (;;) {
    size_t end = text.find(separator);
    parts.push_back(text.substr(0, end));
    if (end == std::string_view::npos) return parts;
    text.remove_prefix(end + 1);
  }
}

std::optional<uint64_t> parse_u64(std::string_view text) {
  if (text.empty() || text.size() > 20) return std::nullopt;
  uint64_t value = 0;
  for (char c : text) {
    if (!is_digit(c)) return std::nullopt;
    uint64_t digit = static_cast<uint64_t>(c - '0');
    if (value > (UINT64_MAX - digit) / 10) return std::nullopt;
    value = value * 10 + digit;
  }
  return value;
}

Result<Duration> parse_duration(std::string_view text) {
  auto bad = [&] {
    return Error(Code::invalid, "'" + printable(text, 40) + "' is not a duration such as 30s, 1.5h or 2h45m",
                 Side::config);
  };
  if (text == "0") return Duration(0);
  if (text.empty()) return bad();
  double total = 0;
  std::string_view rest = text;
  while (!rest.empty()) {
    size_t digits = 0;
    int dots = 0;
    while (digits < rest.size() && (is_digit(rest[digits]) || rest[digits] == '.')) {
      if (rest[digits] == '.') ++dots;
      ++digits;
    }
    if (digits == 0 || digits > 18 || dots > 1 || rest.substr(0, digits) == ".") return bad();
    double number = std::strtod(std::string(rest.substr(0, digits)).c_str(), nullptr);
    rest.remove_prefix(digits);
    size_t letters = 0;
    while (letters < rest.size() && !is_digit(rest[letters]) && rest[letters] != '.') ++letters;
    std::string_view unit = rest.substr(0, letters);
    rest.remove_prefix(letters);
    double scale = unit == "ns"   ? 1
                   : unit == "us" ? 1e3
                   : unit == "ms" ? 1e6
                   : unit == "s"  ? 1e9
                   : unit == "m"  ? 60e9
                   : unit == "h"  ? 3600e9
                   : unit == "d"  ? 86400e9
                                  : 0;
    if (scale == 0) return bad();
    total += number * scale;
  }
  if (total > 9.2e18) return bad();
  return Duration(std::llround(total));
}

std::string format_duration(Duration duration) {
  int64_t ns = duration.count();
  auto plain = [](double value, const char* unit) {
    char buffer[32];
    std::snprintf(buffer, sizeof buffer, "%.4g%s", value, unit);
    return std::string(buffer);
  };
  if (ns < 1'000) return std::to_string(ns) + "ns";
  if (ns < 1'000'000) return plain(static_cast<double>(ns) / 1e3, "us");
  if (ns < 1'000'000'000) return plain(static_cast<double>(ns) / 1e6, "ms");
  if (ns < 60'000'000'000) return plain(static_cast<double>(ns) / 1e9, "s");
  int64_t seconds = ns / 1'000'000'000;
  std::string text;
  if (seconds >= 3600) text += std::to_string(seconds / 3600) + "h";
  if (seconds % 3600 >= 60) text += std::to_string(seconds % 3600 / 60) + "m";
  if (seconds % 60 != 0) text += std::to_string(seconds % 60) + "s";
  return text;
}

std::string format_rfc3339(WallTime time) {
  int64_t ms = unix_ms(time);
  int64_t seconds = ms / 1000 - (ms % 1000 < 0 ? 1 : 0);
  std::time_t when = static_cast<std::time_t>(seconds);
  std::tm parts{};
  gmtime_r(&when, &parts);
  // Each call with a key that expires comes here, and snprintf would take 4 % of its instructions.
  std::string text;
  text.reserve(sizeof "2030-01-31T12:00:00.000Z");
  const auto add = [&text](int64_t number, size_t width, char behind) {
    const Digits digits(number);
    for (size_t size = digits.text().size(); size < width; ++size) text.push_back('0');
    text.append(digits.text()).push_back(behind);
  };
  add(int64_t{parts.tm_year} + 1900, 4, '-');
  add(parts.tm_mon + 1, 2, '-');
  add(parts.tm_mday, 2, 'T');
  add(parts.tm_hour, 2, ':');
  add(parts.tm_min, 2, ':');
  add(parts.tm_sec, 2, '.');
  add(ms - seconds * 1000, 3, 'Z');
  return text;
}

std::optional<std::string_view> nearest(std::string_view word,
                                        const std::vector<std::string_view>& candidates) {
  std::optional<std::string_view> best;
  size_t best_distance = std::max<size_t>(2, word.size() / 3) + 1;
  std::string folded = lower(word);
  for (std::string_view candidate : candidates) {
    std::string other = lower(candidate);
    std::vector<size_t> row(other.size() + 1);
    for (size_t j = 0; j <= other.size(); ++j) row[j] = j;
    for (size_t i = 1; i <= folded.size(); ++i) {
      size_t diagonal = row[0];
      row[0] = i;
      for (size_t j = 1; j <= other.size(); ++j) {
        size_t above = row[j];
        row[j] = std::min({row[j] + 1, row[j - 1] + 1, diagonal + (folded[i - 1] != other[j - 1])});
        diagonal = above;
      }
    }
    // Swapped letters count as two edits, but are the likelier slip.
    const bool wins_tie = best && row.back() == best_distance && std::ranges::is_permutation(folded, other);
    if (row.back() < best_distance || wins_tie) {
      best_distance = row.back();
      best = candidate;
    }
  }
  return best;
}

size_t steering_size(std::string_view text) {
  const size_t size = utf8_size(text);
  const char32_t point = size > 1 ? utf8_code_point(text.substr(0, size)) : 0;
  const bool steers = (point >= 0x80 && point <= 0x9f) || (point >= 0x2028 && point <= 0x202e) ||
                      (point >= 0x2066 && point <= 0x2069);
  return steers ? size : 0;
}

std::string printable(std::string_view text, size_t max) {
  static constexpr char kDigits[] = "0123456789abcdef";
  std::string out;
  size_t steering = 0;  // bytes that are left of such a character
  // Half a character would make a document in JSON unreadable.
  const size_t end = utf8_prefix(text, max).size();
  for (size_t at = 0; at < end; ++at) {
    const char c = text[at];
    auto byte = static_cast<uint8_t>(c);
    steering = steering > 1 ? steering - 1 : steering_size(text.substr(at));
    if (c == '"' || c == '\\') {
      out += '\\';
      out += c;
    } else if (byte < 0x20 || byte == 0x7f || steering > 0) {
      out += "\\x";
      out += kDigits[byte >> 4];
      out += kDigits[byte & 15];
    } else {
      out += c;
    }
  }
  if (text.size() > max) out += "...";
  return out;
}

Result<HostPort> parse_host_port(std::string_view text) {
  auto bad = [&] {
    return Error(Code::invalid, "'" + printable(text, 80) + "' is not host:port", Side::config);
  };
  HostPort out;
  size_t colon = text.rfind(':');
  if (colon == std::string_view::npos) return bad();
  std::string_view host = text.substr(0, colon);
  if (host.starts_with('[')) {
    if (!host.ends_with(']')) return bad();
    host = host.substr(1, host.size() - 2);
  } else if (host.find(':') != std::string_view::npos) {
    return bad();
  }
  auto port = parse_u64(text.substr(colon + 1));
  if (!port || *port > 65535) return bad();
  out.host = std::string(host);
  out.port = static_cast<uint16_t>(*port);
  return out;
}

}  // namespace kith
