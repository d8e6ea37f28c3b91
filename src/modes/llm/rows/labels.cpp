#include "modes/llm/rows/labels.h"

#include <algorithm>
#include <utility>

#include "base/text.h"
#include "base/utf8.h"

namespace kith::modes::llm {
namespace {

// SQLite ends a text of JSON at a NUL.
std::string label_of(std::string_view text, size_t max_bytes) {
  std::string label(utf8_prefix(trim(text), max_bytes));
  std::ranges::replace_if(
      label, [](char c) { return static_cast<uint8_t>(c) < ' '; }, ' ');
  return label;
}

}  // namespace

void CallLabels::name_end_user(std::string_view name) {
  if (end_user.empty()) end_user = label_of(name, kMaxEndUserBytes);
}

std::string end_user_key(std::string_view name) {
  return lower(label_of(name, CallLabels::kMaxEndUserBytes));
}

void CallLabels::add_end_user_header(std::string_view value) {
  std::string key = end_user_key(value);
  if (key.empty()) return;
  name_end_user(value);
  if (!std::exchange(has_end_user_header, true)) {
    budgeted_user = std::move(key);
  } else if (key != budgeted_user) {
    budgeted_user.clear();
  }
}

void CallLabels::add_tag(std::string_view tag) {
  if (names_app && trim(tag).starts_with(kAppTagPrefix)) return;
  if (tags.size() == kMaxTags) return;
  std::string label = label_of(tag, kMaxTagBytes);
  if (!label.empty() && std::ranges::find(tags, label) == tags.end()) tags.push_back(std::move(label));
}

}  // namespace kith::modes::llm
