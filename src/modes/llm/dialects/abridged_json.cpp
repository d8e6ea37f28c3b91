#include "modes/llm/dialects/abridged_json.h"

#include <utility>

#include "base/json_text.h"

namespace kith::modes::llm::dialects {
namespace {

constexpr size_t kLongestKeptString = 1024;  // names of models and ids are far shorter

}  // namespace

void AbridgedJson::feed(std::string_view piece) {
  if (!is_abridged_ && text_.size() + piece.size() <= max_whole_bytes_) {
    text_ += piece;
    return;
  }
  if (!std::exchange(is_abridged_, true)) {
    const std::string beginning = std::exchange(text_, {});
    for (const char byte : beginning) add(byte);
  }
  for (const char byte : piece) add(byte);
}

void AbridgedJson::add(char byte) {
  if (has_given_up_) return;
  if (is_in_string_) return add_to_string(byte);
  const bool opens = byte == '{' || byte == '[', closes = byte == '}' || byte == ']';
  is_in_string_ = byte == '"';
  drops_string_ = dropped_depth_ > 0;
  if (dropped_depth_ > 0) {
    dropped_depth_ = dropped_depth_ + (opens ? 1 : 0) - (closes ? 1 : 0);
    return;
  }
  if (opens) open_.push_back(text_.size());
  if (closes && !open_.empty()) open_.pop_back();
  if (byte == ',' && open_.size() == 1 && text_[open_.front()] == '[') {
    text_.resize(open_.front() + 1);
    text_ += "{}";
  }
  text_ += byte;
  string_at_ = text_.size();
  if (text_.size() > kMaxBytes || open_.size() > kMaxJsonDepth) drop_large_value();
}

void AbridgedJson::add_to_string(char byte) {
  is_in_string_ = is_escaped_ || byte != '"';
  is_escaped_ = !is_escaped_ && byte == '\\';
  if (drops_string_) return;
  text_ += byte;
  if (!is_in_string_ || text_.size() - string_at_ <= kLongestKeptString) return;
  text_.resize(string_at_);
  text_ += "-\"";
  drops_string_ = true;
}

// The innermost that has most of the text, so that what stands beside it stays.
void AbridgedJson::drop_large_value() {
  size_t depth = open_.size();
  while (depth > 1 && text_.size() - open_[depth - 1] < text_.size() / 4) --depth;
  if (depth <= 1) {
    // The counts may follow a value that has ended just within the limit.
    has_given_up_ = text_.size() > 2 * kMaxBytes || open_.size() > kMaxJsonDepth;
    if (has_given_up_) text_.clear();
    return;
  }
  text_.resize(open_[depth - 1]);
  text_ += "null";
  dropped_depth_ = open_.size() - (depth - 1);
  drops_string_ = true;
  open_.resize(depth - 1);
}

}  // namespace kith::modes::llm::dialects
