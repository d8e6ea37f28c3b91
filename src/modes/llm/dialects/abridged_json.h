// The counts of a response that is passed on in pieces stand beside images or log probabilities of any size.
// This keeps a small response whole, and of a large one what is left without its long strings and lists.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace kith::modes::llm::dialects {

class AbridgedJson {
 public:
  static constexpr size_t kMaxBytes = 1 << 20;

  // A text of up to so many bytes is not abridged.
  explicit AbridgedJson(size_t max_whole_bytes = kMaxBytes) : max_whole_bytes_(max_whole_bytes) {}

  void feed(std::string_view piece);
  bool is_abridged() const { return is_abridged_; }
  // Valid JSON if the pieces were, or else empty. Where it is abridged, a long string is "-", a large value
  // is null, and of a list at the top only the last item is left, after an empty one if there were others.
  std::string take() { return std::move(text_); }

 private:
  void add(char byte);
  void add_to_string(char byte);
  void drop_large_value();

  size_t max_whole_bytes_;
  std::string text_;
  std::vector<size_t> open_;  // where in text_ the objects and lists begin that have not ended
  size_t dropped_depth_ = 0;  // of those that have not ended within a dropped value, itself included
  size_t string_at_ = 0;
  bool is_abridged_ = false, has_given_up_ = false;
  bool is_in_string_ = false, is_escaped_ = false, drops_string_ = false;
};

}  // namespace kith::modes::llm::dialects
