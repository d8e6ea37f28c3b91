#include "modes/mcp/bridge/names.h"

#include <algorithm>

#include "base/bytes.h"
#include "base/text.h"
#include "crypto/hash.h"

namespace kith::modes::mcp {
namespace {

bool fits_tool_name(char c) { return is_letter_or_digit(c) || c == '-' || c == '_'; }
bool fits_argument_name(char c) { return fits_tool_name(c) || c == '.'; }

// One _ stands for each run of what does not fit, but at the ends.
std::string squeezed(std::string_view text, bool (*fits)(char)) {
  std::string name;
  bool has_gap = false;
  for (const char c : text) {
    if (fits(c)) name.append(has_gap && !name.empty() ? "_" : "").append(1, c);
    has_gap = !fits(c);
  }
  return name;
}

}  // namespace

std::string tool_name_of(std::string_view text) {
  std::string name(text);
  std::ranges::replace_if(
      name, [](char c) { return !fits_tool_name(c); }, '_');
  return name;
}

std::string tool_name_of(std::string_view method, std::string_view path) {
  return squeezed(lower(method).append(" ").append(path), fits_tool_name);
}

std::string argument_name_of(std::string_view text) {
  std::string name = squeezed(text, fits_argument_name);
  return name.empty() ? "argument" : shortened_name(std::move(name));
}

std::string shortened_name(std::string name) {
  constexpr size_t kHashDigits = 8;
  if (name.size() <= kMaxNameBytes) return name;
  const std::string hash = hex(crypto::sha256(as_bytes(name))).substr(0, kHashDigits);
  name.resize(kMaxNameBytes - kHashDigits - 1);
  return name.append("_").append(hash);
}

}  // namespace kith::modes::mcp
