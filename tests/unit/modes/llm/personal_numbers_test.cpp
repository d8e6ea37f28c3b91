#include "modes/llm/routing/personal_numbers.h"

#include <gtest/gtest.h>

#include <string>

namespace kith::modes::llm {
namespace {

// A sign that is missed lets a person's data through, so each is tried on both sides of every block's edge.
TEST(SignsOfPersonalData, AreFoundAtEveryOffset) {
  struct Case {
    std::string word;
    bool at_sign, number;
  };
  for (const Case& one : {Case{"@", true, false}, Case{"0959", false, true}, Case{"+4", false, true},
                          Case{"123 456", false, false}, Case{"+ 1", false, false},
                          Case{"/123:", false, false}, Case{"\xB1\xB2\xB3\xB4", false, false}}) {
    for (size_t before = 0; before < 200; ++before) {
      for (const size_t after : {0U, 1U, 2U, 3U, 70U}) {
        const Signs signs = signs_in(std::string(before, 'x') + one.word + std::string(after, 'x'));
        ASSERT_EQ(signs.at_sign, one.at_sign) << one.word << " after " << before;
        ASSERT_EQ(signs.number, one.number) << one.word << " after " << before;
      }
    }
  }
  EXPECT_FALSE(signs_in("").number);
}

}  // namespace
}  // namespace kith::modes::llm
