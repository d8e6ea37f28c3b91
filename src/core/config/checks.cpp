#include "config/checks.h"

#include "base/in_words.h"

namespace kith::config {

std::string item(const std::string& list, size_t index) { return list + "[" + std::to_string(index) + "]"; }

bool is_good(const Reader& reader, const std::string& path) {
  return reader.has(path) && !reader.failed(path);
}

bool has_good_type(const Reader& reader, const std::string& path) { return is_good(reader, path + ".type"); }

void check_twice(Reader& reader, const std::string& now, const std::string& before) {
  if (reader.has(now) && reader.has(before)) {
    reader.error_at(before, "is the old spelling of " + now + ", and both are given");
  }
}

void unknown_name(Reader& reader, const std::string& path, const std::string& what, const std::string& found,
                  const std::vector<std::string_view>& known) {
  std::string message = "there is no " + what + " named \"" + printable(found, 80) + "\"";
  if (known.empty()) message += " (none is defined)";
  auto near = nearest(found, known);
  if (!near && !known.empty()) message += ", known here: " + in_words({known.begin(), known.end()});
  reader.error_at(path, std::move(message), near ? std::string(*near) : "");
}

}  // namespace kith::config
