#include "base/copy_text.h"

#include <gtest/gtest.h>

namespace kith {
namespace {

TEST(CopyText, CopiesATextOfAnyLengthAndTouchesNothingBesideIt) {
  for (std::string text; text.size() < 70; text += static_cast<char>('0' + text.size())) {
    std::string room(text.size() + 2, '-');
    EXPECT_EQ(copy_text(&room[1], text), &room.back());
    EXPECT_EQ(room, "-" + text + "-");
  }
}

TEST(CopyText, JoinsTextsInPlaceOfALongerOrAShorterOne) {
  std::string out = "what stood here before, and is longer";
  assign_texts(out, "a", std::string(), std::string_view("bc"));
  EXPECT_EQ(out, "abc");
  assign_texts(out, std::string(40, 'x'), "y");
  EXPECT_EQ(out, std::string(40, 'x') + "y");
}

}  // namespace
}  // namespace kith
