#include "modes/llm/ledger/model_series.h"

#include <gtest/gtest.h>

namespace kith::modes::llm {

TEST(ModelSeries, AnUnlistedModelEndsAfterALongSilenceAndReturnsWithACall) {
  using Standing = ModelSeries::Standing;
  ModelSeries series;
  const auto is_shown = [&series](Standing standing, int cost, int64_t day) {
    metrics::Samples samples;
    samples.counter("cost", "", {{"gen_ai_request_model", "old"}, {"provider", "lab"}}, cost);
    const auto find_standing = [standing](const std::string&, const std::string&) { return standing; };
    series.end_unused(samples, find_standing, from_unix_ms(day * 86'400'000));
    return !samples.families().empty();
  };
  EXPECT_TRUE(is_shown(Standing::unlisted, 1, 100));
  EXPECT_TRUE(is_shown(Standing::unlisted, 1, 106));
  EXPECT_FALSE(is_shown(Standing::unlisted, 1, 107));
  EXPECT_TRUE(is_shown(Standing::listed, 1, 108));
  EXPECT_TRUE(is_shown(Standing::unlisted, 2, 109));
  EXPECT_FALSE(is_shown(Standing::removed, 3, 109));
}

TEST(ModelSeries, FiveHundredModelsAreNamed) {
  ModelSeries series;
  for (int i = 0; i < 500; ++i) EXPECT_TRUE(series.admit("lab", std::to_string(i)));
  EXPECT_FALSE(series.admit("lab", "another"));
  EXPECT_TRUE(series.admit("lab", "7"));
}

}  // namespace kith::modes::llm
