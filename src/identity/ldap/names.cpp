#include "identity/ldap/names.h"

#include <algorithm>
#include <clocale>
#include <cwctype>

#include "base/bytes.h"
#include "base/text.h"

namespace kith::identity::ldap {
namespace {

constexpr size_t kMaxDnBytes = 8 << 10;  // as slapd

// Takes one character of two to four bytes from the front. nullopt, and nothing is taken, if there is none.
std::optional<char32_t> take_multibyte(std::string_view& text) {
  const auto first = static_cast<uint8_t>(text.front());
  const size_t size = first >= 0xf0 ? 4 : first >= 0xe0 ? 3 : 2;
  if (first < 0xc2 || first > 0xf4 || text.size() < size) return std::nullopt;
  char32_t point = first & (0x7fU >> size);
  for (const char next : text.substr(1, size - 1)) {
    if ((static_cast<uint8_t>(next) & 0xc0) != 0x80) return std::nullopt;
    point = (point << 6) | (static_cast<uint8_t>(next) & 0x3f);
  }
  constexpr char32_t kSmallest[] = {0, 0, 0x80, 0x800, 0x10000};
  if (point < kSmallest[size] || point > 0x10ffff || (point >= 0xd800 && point < 0xe000)) return std::nullopt;
  text.remove_prefix(size);
  return point;
}

void append_code_point(std::string& text, char32_t point) {
  const int more = point < 0x80 ? 0 : point < 0x800 ? 1 : point < 0x10000 ? 2 : 3;
  constexpr char32_t kLead[] = {0, 0xc0, 0xe0, 0xf0};
  text += static_cast<char>(kLead[more] | (point >> (6 * more)));
  for (int i = more - 1; i >= 0; --i) text += static_cast<char>(0x80 | ((point >> (6 * i)) & 0x3f));
}

// The C library has C.UTF-8 built in, whatever the locale of the process is.
char32_t lower_code_point(char32_t point) {
  static const locale_t unicode = newlocale(LC_CTYPE_MASK, "C.UTF-8", nullptr);
  return unicode != nullptr ? static_cast<char32_t>(towlower_l(point, unicode)) : point;
}

// Up to the next separator.
std::optional<std::string> take_dn_value(std::string_view& text) {
  while (text.starts_with(' ')) text.remove_prefix(1);
  if (text.starts_with('#')) return std::nullopt;  // BER in hex, which no directory uses for names
  std::string value;
  size_t significant = 0;
  while (!text.empty() && text.front() != ',' && text.front() != '+') {
    const char c = text.front();
    text.remove_prefix(1);
    if (c == '"' || c == ';' || c == '<' || c == '>' || c == '\0') return std::nullopt;
    if (c != '\\') {
      value += c;
    } else if (const auto octet = unhex(text.substr(0, 2)); octet && !octet->empty()) {
      value += static_cast<char>(octet->front());
      text.remove_prefix(2);
    } else if (!text.empty() &&
               std::string_view("\\\"+,;<>=# ").find(text.front()) != std::string_view::npos) {
      value += text.front();
      text.remove_prefix(1);
    } else {
      return std::nullopt;
    }
    if (c != ' ') significant = value.size();
  }
  value.resize(significant);
  if (value.empty() || !is_utf8(value)) return std::nullopt;
  return value;
}

void append_normalized_rdn(std::string& out, const std::vector<Dn::Part>& rdn) {
  std::vector<std::string> parts;
  parts.reserve(rdn.size());
  for (const Dn::Part& part : rdn)
    parts.push_back(lower(part.type).append("=").append(escape_dn_value(fold_case(part.value))));
  std::ranges::sort(parts);
  for (const std::string& part : parts) {
    if (!out.empty()) out += &part == &parts.front() ? ',' : '+';
    out += part;
  }
}

}  // namespace

bool is_utf8(std::string_view text) {
  while (!text.empty()) {
    if (static_cast<uint8_t>(text.front()) < 0x80) {
      text.remove_prefix(1);
    } else if (!take_multibyte(text)) {
      return false;
    }
  }
  return true;
}

std::string squeeze_spaces(std::string_view text, KeptSpaces kept) {
  std::string out;
  out.reserve(text.size());
  for (const char c : text) {
    if (c != ' ' || (out.empty() ? kept.leading : out.back() != ' ')) out += c;
  }
  if (!kept.trailing && out.ends_with(' ')) out.pop_back();
  if (out.empty() && !text.empty()) out = " ";
  return out;
}

std::string fold_case(std::string_view text, KeptSpaces kept) {
  std::string folded;
  folded.reserve(text.size());
  while (!text.empty()) {
    const bool is_ascii = static_cast<uint8_t>(text.front()) < 0x80;
    if (const auto point = is_ascii ? std::nullopt : take_multibyte(text)) {
      append_code_point(folded, lower_code_point(*point));
    } else {
      folded += lower(text.front());
      text.remove_prefix(1);
    }
  }
  return folded.find(' ') == std::string::npos ? folded : squeeze_spaces(folded, kept);
}

bool is_attribute_name(std::string_view text) {
  const auto is_letter = [](char c) { return lower(c) >= 'a' && lower(c) <= 'z'; };
  if (text.empty() || text.size() > 128) return false;
  if (is_digit(text.front()))
    return std::ranges::all_of(text, [](char c) { return is_digit(c) || c == '.'; });
  return is_letter(text.front()) &&
         std::ranges::all_of(text, [&](char c) { return is_letter(c) || is_digit(c) || c == '-'; });
}

std::string escape_dn_value(std::string_view value) {
  std::string out;
  out.reserve(value.size());
  for (size_t i = 0; i < value.size(); ++i) {
    const char c = value[i];
    const auto octet = static_cast<uint8_t>(c);
    const bool is_special = octet < 0x20 ||
                            std::string_view("\\\"+,;<>=").find(c) != std::string_view::npos ||
                            (c == '#' && i == 0) || (c == ' ' && (i == 0 || i + 1 == value.size()));
    if (is_special) {
      constexpr std::string_view kDigits = "0123456789ABCDEF";
      out += {'\\', kDigits[octet >> 4], kDigits[octet & 15]};
    } else {
      out += c;
    }
  }
  return out;
}

std::optional<Dn> parse_dn(std::string_view text) {
  if (text.size() > kMaxDnBytes) return std::nullopt;
  Dn dn;
  if (trim(text).empty()) return dn;
  dn.normalized.reserve(text.size());
  for (char separator = ',';;) {
    const size_t equals = text.find('=');
    const std::string_view type = trim(text.substr(0, equals));
    if (equals == std::string_view::npos || !is_attribute_name(type)) return std::nullopt;
    text.remove_prefix(equals + 1);
    std::optional<std::string> value = take_dn_value(text);
    if (!value) return std::nullopt;
    if (separator == ',') dn.rdns.emplace_back();
    dn.rdns.back().push_back({std::string(type), std::move(*value)});
    if (text.empty()) break;
    separator = text.front();
    text.remove_prefix(1);
  }
  for (const auto& rdn : dn.rdns) append_normalized_rdn(dn.normalized, rdn);
  return dn;
}

std::string_view parent_dn(std::string_view normalized) {
  const size_t comma = normalized.find(',');
  return comma == std::string_view::npos ? std::string_view() : normalized.substr(comma + 1);
}

}  // namespace kith::identity::ldap
