#include "admin/api/csv.h"

#include <algorithm>
#include <cstdint>

namespace kith::admin {
namespace {

// A spreadsheet takes a cell that begins like a formula for one, quoted or not, unless an apostrophe comes
// first.
bool looks_like_formula(std::string_view text) {
  if (text.empty() || static_cast<uint8_t>(text.front()) < ' ') return !text.empty();
  text.remove_prefix(std::min(text.find_first_not_of(' '), text.size()));
  for (const std::string_view sign : {"=", "+", "-", "@", "＝", "＋", "－", "＠"})
    if (text.starts_with(sign)) return true;
  return !text.empty() && static_cast<uint8_t>(text.front()) < ' ';
}

}  // namespace

void append_csv_text(std::string& out, std::string_view text) {
  out += looks_like_formula(text) ? "\"'" : "\"";
  for (const char c : text) {
    if (c == '"') out += c;
    out += c == '\0' ? ' ' : c;
  }
  out += '"';
}

}  // namespace kith::admin
