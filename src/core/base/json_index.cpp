#include "base/json_index.h"

#include <charconv>
#include <cmath>
#include <utility>

#include "base/text.h"

namespace kith {

namespace {

// These two are rare, and would otherwise be copied into each of a thousand lookups.
[[gnu::noinline]] bool decodes_to(std::string_view escaped, std::string_view word) {
  return unescape(escaped) == word;
}

[[gnu::noinline]] bool decodes_and_folds_to(std::string_view escaped, std::string_view name) {
  return is_same_folded(unescape(escaped), name);
}

}  // namespace

// Most strings differ from the word in their size or their first byte.
bool spells(std::string_view escaped, std::string_view word) {
  if (escaped.size() < word.size()) return false;
  if (word.empty()) return escaped.empty();
  if (escaped[0] != word[0] && escaped[0] != '\\') return false;
  if (escaped.size() == word.size()) return escaped == word;
  for (size_t at = 0; at < word.size(); ++at) {
    if (escaped[at] == '\\') return decodes_to(escaped, word);
    if (escaped[at] != word[at]) break;
  }
  return false;
}

bool folds_to(Json key, std::string_view name) {
  const std::string_view spelt = key.escaped();
  if (spelt.size() < name.size() || spelt.size() > 6 * name.size()) return false;
  for (size_t at = 0; at < name.size(); ++at) {
    const char c = spelt[at];
    if (c == '\\' || static_cast<uint8_t>(c) >= 0x80) return decodes_and_folds_to(spelt, name);
    if (c != name[at] && lower(c) != lower(name[at])) return false;
  }
  return spelt.size() == name.size();
}

Json JsonIndex::root() const { return nodes_.empty() ? Json() : Json(this, 0); }

std::string JsonIndex::problem() const {
  return std::string(problem_) + " (at byte " + std::to_string(problem_offset_) + ")";
}

std::string Json::text() const { return unescape(escaped()); }

bool Json::operator==(std::string_view other) const { return is_string() && spells(inside_quotes(), other); }

std::optional<double> Json::number() const {
  if (kind() != '-' && !is_digit(kind())) return std::nullopt;
  const std::string_view digits = raw();
  double value = 0;
  if (std::from_chars(digits.data(), digits.data() + digits.size(), value).ec != std::errc())
    return std::nullopt;
  return value;
}

std::optional<uint64_t> Json::count() const {
  constexpr double kLargestExact = 9007199254740992.0;
  constexpr size_t kAlwaysExactDigits = 15;
  if (const std::string_view digits = raw(); is_digit(kind()) && digits.size() <= kAlwaysExactDigits) {
    uint64_t whole = 0;
    const char* const end = digits.data() + digits.size();
    if (std::from_chars(&digits.front(), end, whole).ptr == end) return whole;
  }
  const std::optional<double> value = number();
  if (!value || *value < 0 || *value > kLargestExact || *value != std::floor(*value)) return std::nullopt;
  return static_cast<uint64_t>(*value);
}

Json Json::operator[](std::string_view name) const {
  Json found;
  if (!is_object()) return found;
  for (const Json member : *this) {
    if (spells(member.key().inside_quotes(), name)) found = member;
  }
  return found;
}

bool Json::is_ambiguous(std::string_view name) const {
  if (!is_object()) return false;
  bool is_seen = false;
  for (const Json value : *this) {
    if (folds_to(value.key(), name) && (value.key() != name || std::exchange(is_seen, true))) return true;
  }
  return false;
}

Json Json::first() const { return empty() ? Json() : *begin(); }

}  // namespace kith
