#include "identity/ldap/names.h"

#include <algorithm>
#include <clocale>
#include <cwctype>

#include "base/bytes.h"
#include "base/text.h"
#include "base/utf8.h"

namespace kith::identity::ldap {
namespace {

constexpr size_t kMaxDnBytes = 8 << 10;  // as slapd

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
    if (const size_t size = utf8_size(text); size > 1) {
      append_utf8(folded, lower_code_point(utf8_code_point(text.substr(0, size))));
      text.remove_prefix(size);
    } else {
      folded += lower(text.front());
      text.remove_prefix(1);
    }
  }
  return folded.find(' ') == std::string::npos ? folded : squeeze_spaces(folded, kept);
}

bool is_attribute_name(std::string_view text) {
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

std::optional<std::string> first_rdn_value(std::string_view text) {
  std::optional<Dn> dn = text.find(',') == std::string_view::npos ? std::nullopt : parse_dn(text);
  if (!dn || dn->rdns.size() < 2) return std::nullopt;
  return std::move(dn->rdns.front().front().value);
}

std::string domain_of(std::string_view dn) {
  const std::string whole = parse_dn(dn).value_or(Dn()).normalized;
  std::string_view domain = whole;
  for (std::string_view rest = whole; !rest.empty(); rest = parent_dn(rest))
    if (!rest.starts_with("dc=")) domain = parent_dn(rest);
  return std::string(domain);
}

std::string domain_named(std::string_view dns_name) {
  std::string domain;
  for (const std::string_view label : split(dns_name, '.'))
    domain.append(domain.empty() ? "dc=" : ",dc=").append(escape_dn_value(fold_case(label)));
  return domain;
}

std::string_view parent_dn(std::string_view normalized) {
  const size_t comma = normalized.find(',');
  return comma == std::string_view::npos ? std::string_view() : normalized.substr(comma + 1);
}

}  // namespace kith::identity::ldap
