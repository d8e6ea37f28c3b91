// Numbers as text, without the cost of a string or the rounding of a double.
#pragma once

#include <array>
#include <charconv>
#include <concepts>
#include <cstdint>
#include <string_view>

namespace kith {

class Digits {
 public:
  template <std::integral Number>
  explicit Digits(Number number) {
    size_ = static_cast<size_t>(std::to_chars(digits_.begin(), digits_.end(), number).ptr - digits_.begin());
  }

  std::string_view text() const { return {digits_.data(), size_}; }  // refers to this object

 private:
  std::array<char, 20> digits_{};
  size_t size_ = 0;
};

// A count of millionths or billionths as a decimal fraction.
template <int Places>
class Decimal {
 public:
  static_assert(Places > 0 && Places < 20);

  explicit Decimal(uint64_t units) {
    size_t at = digits_.size();
    for (int place = 0; place <= Places || units > 0; ++place, units /= 10) {
      if (place == Places) digits_[--at] = '.';
      digits_[--at] = static_cast<char>('0' + units % 10);
    }
    begin_ = at;
  }

  // Both refer to this object. The first has all places, as "1.500000", and the second is "1.5".
  std::string_view text() const { return {digits_.data() + begin_, digits_.size() - begin_}; }
  std::string_view shortest() const {
    const std::string_view all = text();
    const size_t last = all.find_last_not_of('0');
    return all.substr(0, all[last] == '.' ? last : last + 1);
  }

 private:
  std::array<char, 21> digits_{};
  size_t begin_ = 0;
};

}  // namespace kith
