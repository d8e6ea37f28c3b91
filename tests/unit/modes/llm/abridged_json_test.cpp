#include "modes/llm/dialects/abridged_json.h"

#include <gtest/gtest.h>

namespace kith::modes::llm::dialects {
namespace {

std::string abridged_in_pieces(std::string_view text) {
  AbridgedJson json;
  for (size_t at = 0; at < text.size(); at += 4099) json.feed(text.substr(at, 4099));
  return json.take();
}

std::string long_list_of(std::string_view item) {
  std::string list = "[";
  while (list.size() <= AbridgedJson::kMaxBytes) list.append(item).append(",");
  return list + "0]";
}

}  // namespace

TEST(AbridgedJson, ASmallTextStaysWhole) {
  const std::string text = R"([1,{"text":")" + std::string(5000, 'x') + R"("}])";
  EXPECT_EQ(abridged_in_pieces(text), text);
}

TEST(AbridgedJson, WhatStandsBesideLongStringsAndListsIsKept) {
  const std::string image = R"({"image":")" + std::string(AbridgedJson::kMaxBytes, '\\') + R"(\"}"})";
  EXPECT_EQ(abridged_in_pieces(R"({"data":[)" + image + "," + image + R"(],"usage":{"n":2}})"),
            R"({"data":[{"image":"-"},{"image":"-"}],"usage":{"n":2}})");
  const std::string list = long_list_of(R"({"token":"]\"}"})");
  EXPECT_EQ(abridged_in_pieces(R"({"choices":[{"logprobs":)" + list + R"(,"end":"stop"}],"usage":{"n":2}})"),
            R"({"choices":[{"logprobs":null,"end":"stop"}],"usage":{"n":2}})");
}

TEST(AbridgedJson, OfAListAtTheTopTheLastItemIsKept) {
  EXPECT_EQ(abridged_in_pieces(long_list_of(R"({"a":[1,2]})")), "[{},0]");
}

TEST(AbridgedJson, ATextThatCannotBeAbridgedIsNotKept) {
  EXPECT_EQ(abridged_in_pieces(std::string(3 * AbridgedJson::kMaxBytes, ' ')), "");
}

}  // namespace kith::modes::llm::dialects
