#include "base/search.h"

#include <algorithm>

#include "base/byte_block.h"

namespace kith {

size_t find_literal(std::string_view text, std::string_view word, size_t from) {
  constexpr size_t kBlock = sizeof(ByteBlock), kStep = 4 * kBlock;
  if (word.size() < 4 || text.size() < word.size() + kStep) return text.find(word, from);
  // The outer bytes of a word are often quotes, so the ones next to them are looked for.
  const size_t last = word.size() - 2;
  const auto left = static_cast<int8_t>(word[1]), right = static_cast<int8_t>(word[last]);
  const size_t end = text.size() - word.size() + 1;  // of the places where the word can begin
  while (from < end) {
    const size_t begin = std::min(from, end - kStep);  // the last step overlaps the one before it
    const char* const at = text.data() + begin;
    const auto may_start = [&](size_t i) {
      return (load_block(at + i + 1) == left) & (load_block(at + i + last) == right);
    };
    const auto a = may_start(0), b = may_start(kBlock), c = may_start(2 * kBlock), d = may_start(3 * kBlock);
    if (bits_of(a | b | c | d) != 0) {
      uint64_t starts =
          bits_of(a) | bits_of(b) << kBlock | bits_of(c) << 2 * kBlock | bits_of(d) << 3 * kBlock;
      for (starts &= UINT64_MAX << (from - begin); starts != 0; starts &= starts - 1) {
        const auto start = static_cast<size_t>(std::countr_zero(starts));
        if (std::memcmp(at + start, word.data(), word.size()) == 0) return begin + start;
      }
    }
    from = begin + kStep;
  }
  return std::string_view::npos;
}

}  // namespace kith
