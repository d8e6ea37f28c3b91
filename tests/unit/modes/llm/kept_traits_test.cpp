// A thread keeps what the built-in rules say of a model. A changed provider or rule comes as a new table.
#include <gtest/gtest.h>

#include "modes/llm/traits/traits.h"

namespace kith::modes::llm {
namespace {

uint64_t longest_answer_at(std::string_view type, std::string_view model,
                           const std::vector<traits::Rule>& rules = {}) {
  const traits::Table table({"p", type, "models.test", "chat"}, rules);
  const uint64_t first = table.find(model).max_output_tokens;
  EXPECT_EQ(table.find(model).max_output_tokens, first);
  return first;
}

TEST(KeptTraits, AreOfOneModelAtOneTypeOfProvider) {
  EXPECT_EQ(longest_answer_at("openai", "gpt-4o"), 16'384U);
  EXPECT_EQ(longest_answer_at("openai", "gpt-4.1"), 32'768U);
  EXPECT_EQ(longest_answer_at("vllm", "gpt-4o"), 0U);
}

TEST(KeptTraits, FollowAnOperatorsRuleThatIsAddedChangedAndRemoved) {
  EXPECT_EQ(longest_answer_at("openai", "gpt-4o"), 16'384U);
  traits::Rule rule;
  rule.like = "gpt-4.1";
  EXPECT_EQ(longest_answer_at("openai", "gpt-4o", {rule}), 32'768U);
  rule.like.clear();
  rule.max_output_tokens = 100;
  EXPECT_EQ(longest_answer_at("openai", "gpt-4o", {rule}), 100U);
  EXPECT_EQ(longest_answer_at("openai", "gpt-4o"), 16'384U);
}

}  // namespace
}  // namespace kith::modes::llm
