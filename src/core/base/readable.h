// A sentence for people, which may quote text from outside.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>

#include "base/text.h"
#include "base/utf8.h"

namespace kith {

// On one line, cut at max bytes, and with nothing that steers a terminal. Unlike printable(), which is for a
// value, it keeps quotes and backslashes. So a message can pass through it any number of times.
inline std::string readable(std::string_view text, size_t max) {
  std::string out;
  std::string_view rest = utf8_prefix(text, max);
  while (!rest.empty()) {
    if (rest.front() == '\n' || rest.front() == '\r') {
      rest.remove_prefix(std::min(rest.find_first_not_of("\r\n\t "), rest.size()));
      if (out.empty() || rest.empty()) continue;
      out += std::string_view(".,:; ").find(out.back()) == std::string_view::npos ? "; " : " ";
      continue;
    }
    const size_t size = std::max<size_t>(steering_size(rest), 1);
    if (rest.front() == '"' || rest.front() == '\\') {
      out += rest.front();
    } else {
      out += rest.front() == '\t' ? " " : printable(rest.substr(0, size));
    }
    rest.remove_prefix(size);
  }
  return text.size() > max ? out + "..." : out;
}

}  // namespace kith
