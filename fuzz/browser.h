// Where a browser goes for a Location, as far as these targets ask (WHATWG URL, section 4.4).
#pragma once

#include <string_view>

namespace kith {

// Whether it is a path on the host that the browser is at. It leaves out tabs and line ends, and takes '\'
// for '/'.
inline bool stays_here(std::string_view location) {
  const auto is_slash = [&](size_t at) {
    return at != location.npos && (location[at] == '/' || location[at] == '\\');
  };
  const size_t first = location.find_first_not_of("\t\r\n");
  return is_slash(first) && !is_slash(location.find_first_not_of("\t\r\n", first + 1));
}

}  // namespace kith
