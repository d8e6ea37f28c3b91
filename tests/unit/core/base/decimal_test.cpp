#include "base/decimal.h"

#include <gtest/gtest.h>

namespace kith {
namespace {

TEST(Digits, HoldTheLongestNumbers) {
  EXPECT_EQ(Digits(0).text(), "0");
  EXPECT_EQ(Digits(UINT64_MAX).text(), "18446744073709551615");
  EXPECT_EQ(Digits(INT64_MIN).text(), "-9223372036854775808");
}

TEST(Decimal, WritesAllPlacesOrOnlyThoseThatCount) {
  EXPECT_EQ(Decimal<6>(0).text(), "0.000000");
  EXPECT_EQ(Decimal<6>(12'000'340).text(), "12.000340");
  EXPECT_EQ(Decimal<9>(UINT64_MAX).text(), "18446744073.709551615");
  EXPECT_EQ(Decimal<9>(0).shortest(), "0");
  EXPECT_EQ(Decimal<9>(67'500).shortest(), "0.0000675");
  EXPECT_EQ(Decimal<9>(100'000'000'000).shortest(), "100");
}

}  // namespace
}  // namespace kith
