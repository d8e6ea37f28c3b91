// JSON (RFC 8259) read in place. One pass validates a text and notes where its values are; nothing is decoded
// until somebody asks. A DOM would respell numbers and escapes and refuse lone surrogates, and here a schema
// or a signature has to reach the provider as the client wrote it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/json_text.h"

namespace kith {

// Of the values that are noted, at 12 bytes each. A conversation of 10 MB has a tenth of this.
inline constexpr size_t kMaxJsonValues = 2'000'000;

class Json;

class JsonIndex {
 public:
  // Validates all of the text, and notes the values of its first `levels` levels below the root. Deeper
  // containers look empty, but have their raw text. The text has to outlive the values.
  [[nodiscard]] bool parse(std::string_view text, size_t levels = kMaxJsonDepth);
  // Absent after a failed parse.
  Json root() const;
  // Why the parse failed: "is not valid JSON (at byte 17)".
  std::string problem() const;
  // The size of long base64 strings, such as images, which cost far fewer tokens than text of that size.
  size_t media_bytes() const { return media_bytes_; }

 private:
  friend class Json;
  friend class JsonScanner;

  struct Node {
    uint32_t offset = 0;
    uint32_t size = 0;
    uint32_t next = 0;  // the node after this one and its children; a member is a key's node and a value's
  };

  std::string_view text_;
  std::vector<Node> nodes_;
  const char* problem_ = "";
  size_t problem_offset_ = 0;
  size_t media_bytes_ = 0;
  bool has_all_levels_ = false;
};

// A value in an index, or an absent one. Asking a value for what it is not gives an empty result, so a path
// such as chunk["choices"].first()["delta"] needs no checks on the way.
class Json {
 public:
  Json() = default;

  // Present and not null.
  explicit operator bool() const { return kind() != 'n'; }
  bool is_string() const { return kind() == '"'; }
  bool is_object() const { return kind() == '{'; }
  bool is_array() const { return kind() == '['; }
  bool is_true() const { return kind() == 't'; }
  bool is_false() const { return kind() == 'f'; }

  std::string_view raw() const {
    if (index_ == nullptr) return "";
    const JsonIndex::Node& node = index_->nodes_[at_];
    return {index_->text_.data() + node.offset, node.size};
  }
  size_t offset() const { return index_ == nullptr ? 0 : index_->nodes_[at_].offset; }
  // A string between its quotes. Such pieces can be joined and written out again as they are.
  std::string_view escaped() const { return is_string() ? inside_quotes() : ""; }
  // A string in UTF-8, with U+FFFD for a lone surrogate.
  std::string text() const;
  bool operator==(std::string_view other) const;
  std::optional<double> number() const;
  // A whole number from 0 to 2^53.
  std::optional<uint64_t> count() const;

  // The last member of this name, which is the one that most parsers keep.
  Json operator[](std::string_view name) const;
  // Whether another parser might read another member of this name: it occurs twice, or in another case.
  bool is_ambiguous(std::string_view name) const;
  // Iteration gives the items of an array, or the values of an object, which have a key().
  Json first() const;
  Json key() const { return {index_, at_ - 1}; }
  // Whether the test holds for a key or a string at any depth, as it stands between its quotes. Also true
  // when the index cannot tell, since it lacks this value or some levels. It spares a search of long texts.
  template <class Test>
  bool may_have_string(Test test) const {
    if (index_ == nullptr || !index_->has_all_levels_) return true;
    for (uint32_t at = at_, end = index_->nodes_[at_].next; at < end; ++at)
      if (const Json value(index_, at); value.is_string() && test(value.inside_quotes())) return true;
    return false;
  }

  class Iterator {
   public:
    Iterator(const JsonIndex* index, uint32_t at, uint32_t key_nodes)
        : index_(index), at_(at), key_nodes_(key_nodes) {}
    Json operator*() const { return {index_, at_ + key_nodes_}; }
    void operator++() { at_ = index_->nodes_[at_ + key_nodes_].next; }
    bool operator==(const Iterator& other) const { return at_ == other.at_; }

   private:
    const JsonIndex* index_;
    uint32_t at_;
    uint32_t key_nodes_;
  };
  Iterator begin() const { return {index_, index_ == nullptr ? 0 : at_ + 1, is_object() ? 1U : 0U}; }
  Iterator end() const { return {index_, index_ == nullptr ? 0 : index_->nodes_[at_].next, 0}; }
  bool empty() const { return begin() == end(); }

 private:
  friend class JsonIndex;
  Json(const JsonIndex* index, uint32_t at) : index_(index), at_(at) {}
  char kind() const { return index_ == nullptr ? 'n' : index_->text_[offset()]; }
  std::string_view inside_quotes() const {
    const JsonIndex::Node& node = index_->nodes_[at_];
    return {index_->text_.data() + node.offset + 1, node.size - 2};
  }

  const JsonIndex* index_ = nullptr;
  uint32_t at_ = 0;
};

// Whether the inside of a string decodes to the word, which has no backslash.
bool spells(std::string_view escaped, std::string_view word);

// Whether a parser that ignores case, as Go's does, takes this key for the name, which is ASCII.
bool folds_to(Json key, std::string_view name);

}  // namespace kith
