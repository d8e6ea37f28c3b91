#include "modes/mcp/protocol/canonical.h"

#include <algorithm>
#include <array>
#include <bit>
#include <map>

#include "base/bytes.h"
#include "base/json_text.h"

namespace kith::modes::mcp {
namespace {

constexpr std::string_view kReplacementCharacter = "\xEF\xBF\xBD";
constexpr size_t kMaxIndent = 32;
// Controls, and what Unicode calls default ignorable: fillers, marks of direction, selectors and tags.
constexpr std::pair<uint32_t, uint32_t> kInvisible[] = {
    {0x7F, 0x9F},       {0xAD, 0xAD},       {0x34F, 0x34F},    {0x61C, 0x61C},   {0x115F, 0x1160},
    {0x17B4, 0x17B5},   {0x180B, 0x180F},   {0x200B, 0x200F},  {0x2028, 0x202E}, {0x2060, 0x206F},
    {0x3164, 0x3164},   {0xFE00, 0xFE0F},   {0xFEFF, 0xFEFF},  {0xFFA0, 0xFFA0}, {0xFFF0, 0xFFFB},
    {0x1BCA0, 0x1BCA3}, {0x1D173, 0x1D17A}, {0xE0000, 0xE0FFF}};

bool append_canonical(std::string& out, std::string_view value) {
  if (!is_object(value) && !is_array(value)) {
    // Decoding makes all lone surrogates alike.
    const std::string text = text_of(value);
    const bool is_plain_text = is_string(value) && text.find(kReplacementCharacter) == std::string::npos;
    out += is_plain_text ? quote(text) : std::string(value);
    return true;
  }
  std::multimap<std::string, std::string_view> sorted;  // items have no name, and so keep their order
  for (Elements each(value); each.next();) {
    const std::string name = is_object(value) ? quote(each.name()).append(":") : "";
    if (!name.empty() && sorted.contains(name)) return false;
    sorted.emplace(name, each.value());
  }
  out += value.front();
  const size_t begin = out.size();
  for (const auto& [name, inner] : sorted)
    if (!append_canonical(out.append(out.size() > begin ? "," : "").append(name), inner)) return false;
  out += value.back();
  return true;
}

void append_escape(std::string& out, uint32_t unit) {
  out.append("\\u").append(hex(std::array{static_cast<uint8_t>(unit >> 8), static_cast<uint8_t>(unit)}));
}

void append_visible(std::string& out, std::string_view text) {
  while (!text.empty()) {
    const auto lead = static_cast<uint8_t>(text.front());
    const std::string_view bytes = text.substr(0, static_cast<size_t>(std::max(std::countl_one(lead), 1)));
    text.remove_prefix(bytes.size());
    uint32_t code = lead & (0xFFU >> bytes.size());
    for (const char next : bytes.substr(1)) code = code << 6 | (static_cast<uint8_t>(next) & 0x3FU);
    if (std::ranges::none_of(
            kInvisible, [code](const auto& range) { return range.first <= code && code <= range.second; })) {
      out += bytes;
      continue;
    }
    if (code > 0xFFFF) append_escape(out, 0xD800 + ((code - 0x10000) >> 10));
    append_escape(out, code > 0xFFFF ? 0xDC00 + (code & 0x3FF) : code);
  }
}

void append_readable(std::string& out, std::string_view value, size_t indent) {
  if (!is_object(value) && !is_array(value)) return append_visible(out, value);
  const size_t inner = std::min(indent + 2, kMaxIndent);
  out += value.front();
  bool has_any = false;
  for (Elements each(value); each.next(); has_any = true) {
    out.append(has_any ? ",\n" : "\n").append(inner, ' ');
    if (is_object(value)) append_visible(out, quote(each.name()).append(": "));
    append_readable(out, each.value(), inner);
  }
  if (has_any) out.append("\n").append(indent, ' ');
  out += value.back();
}

}  // namespace

std::optional<std::string> canonical_json(std::string_view value) {
  std::string text;
  if (!append_canonical(text, value)) return std::nullopt;
  return text;
}

std::string readable_json(std::string_view value) {
  std::string text;
  append_readable(text, value, 0);
  return text;
}

}  // namespace kith::modes::mcp
