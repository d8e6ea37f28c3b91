// What a caller says a call is for. Spending is reported by it, and only a budget for each end user goes by
// it.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace kith::modes::llm {

inline constexpr std::string_view kAppTagPrefix = "app:";

struct CallLabels {
  // Each is a row in the sums. What goes beyond is cut off, since no call should fail for its labels.
  static constexpr size_t kMaxEndUserBytes = 256, kMaxTagBytes = 128, kMaxTags = 16;

  void name_end_user(std::string_view name);  // unless it has one
  void add_end_user_header(std::string_view value);
  void add_tag(std::string_view tag);
  bool empty() const { return end_user.empty() && tags.empty(); }

  std::string end_user;
  std::vector<std::string> tags;
  // As end_user_key() has it. Empty also when two headers disagree, since one may be the end user's own.
  std::string budgeted_user{};
  bool has_end_user_header = false;
  bool names_app = false;  // by a tag, so that the application can add none of another's
};

// What budgets tell end users apart by.
std::string end_user_key(std::string_view name);

}  // namespace kith::modes::llm
