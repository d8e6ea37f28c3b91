// Cells of CSV (RFC 4180) for spreadsheets.
#pragma once

#include <string>
#include <string_view>

namespace kith::admin {

// In quotes, and so that a spreadsheet takes it for text whatever it begins with.
void append_csv_text(std::string& out, std::string_view text);

}  // namespace kith::admin
