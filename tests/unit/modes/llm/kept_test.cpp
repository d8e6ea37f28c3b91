// What a worker keeps from one model call to the next, and the shortcuts that an index gives.
#include <gtest/gtest.h>

#include "modes/llm/conversation/history.h"
#include "modes/llm/ledger/exposure.h"
#include "modes/llm/routing/key_digests.h"
#include "modes/llm/rows/refunds.h"

namespace kith::modes::llm {
namespace {

TEST(KeyDigests, AKeptDigestIsGivenForItsOwnKeyAlone) {
  const std::string key = "sk_kith_0123456789abcdefghijklmnopqrstuvwxyz";
  KeyDigests digests([](std::string_view) { return size_t{0}; });
  EXPECT_EQ(digests.of(key), hash_auth_key(key));
  const crypto::Digest marked{1};
  digests.keep(key, marked);
  EXPECT_EQ(digests.of(key), marked);
  for (const std::string& other : {key + "x", key.substr(1), key.substr(0, key.size() - 1) + "Z"})
    EXPECT_EQ(digests.of(other), hash_auth_key(other));
}

TEST(WindowNames, FollowAnotherPeriodAnotherBudgetAndAnotherNumberOfBudgets) {
  const auto money = [](int64_t ends_ms, std::string_view budget) {
    return metering::Share{.window = {ends_ms, metering::limit_id(budget)}, .unit = metering::Unit::money};
  };
  const metering::Share requests{.window = {1000, metering::limit_id("rate")}};
  const std::vector<std::vector<metering::Share>> calls = {
      {money(1000, "a")}, {requests, money(1000, "a"), money(1000, "b")},
      {money(1000, "a")}, {money(2000, "a"), money(1000, "b")},
      {money(1000, "b")}, {requests}};
  WindowNames kept;
  for (const std::vector<metering::Share>& shares : calls) {
    std::vector<std::string> expected;
    for (const metering::Share& share : shares)
      if (share.unit == metering::Unit::money) expected.push_back(window_name(share.window));
    const std::span<const std::string> names = kept.of_budgets(shares);
    EXPECT_EQ(std::vector(names.begin(), names.end()), expected);
  }
}

TEST(IndexedBody, GivesTheSameExposureAndHistoryAsItsText) {
  size_t with_units = 0, with_history = 0;
  for (const std::string_view block :
       {R"({"type":"text","text":"a \"file\" at a url"})", R"({"cache_control":{"ttl":"1h"}})",
        R"({"type":"image_url","image_url":{"url":"https://example.test/a.png"}})", R"({"file_id":"f"})",
        R"({"fileData":{"fileUri":"f"}})", R"({"cachedContent":"c"})", R"({"data":"data:application/pdf;"})",
        R"({"file_url":"f"})", R"({"file_uri":"f"})", R"({"cached_content":"c"})", R"({"type":"tool_use"})",
        R"({"signature":"s"})"}) {
    const std::string body = R"({"model":"m","messages":[{"content":[)" + std::string(block) + "]}]}";
    JsonIndex index;
    ASSERT_TRUE(index.parse(body)) << body;
    const ledger::Exposure by_text = ledger::exposure_of(body, "", "", 4096);
    const ledger::Exposure by_index = ledger::exposure_of(body, "", "", 4096, index.root());
    EXPECT_EQ(by_index.most, by_text.most) << body;
    EXPECT_EQ(by_index.file_tokens, by_text.file_tokens) << body;
    EXPECT_EQ(by_index.writes_long_cache, by_text.writes_long_cache) << body;
    EXPECT_EQ(History::may_need_repair(body, index.root()), History::may_need_repair(body)) << body;
    with_units += by_index.most.input_tokens > 0 || by_index.writes_long_cache ? 1 : 0;
    with_history += History::may_need_repair(body, index.root()) ? 1 : 0;
  }
  EXPECT_EQ(with_units, 9U);
  EXPECT_EQ(with_history, 2U);
}

}  // namespace
}  // namespace kith::modes::llm
