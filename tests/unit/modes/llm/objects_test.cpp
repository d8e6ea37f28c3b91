// The rows of files and batches, and what the requests and results of a batch add up to.
#include "modes/llm/ledger/batch_lines.h"
#include "modes/llm/objects/stored_object.h"
#include "modes/llm/rows/refunds.h"
#include "vectors/recorded.h"

namespace kith::modes::llm {
namespace {

struct ObjectVectors : RecordedBytes {
  ObjectVectors() : RecordedBytes("llm-objects.v1.txt") {}
};

TEST_F(ObjectVectors, OfABatch) {
  dialects::Usage most;
  most.tier.service_tier = "batch";
  most.iterations.push_back({.input_tokens = 300, .output_tokens = 200, .prompt_tokens = 150});
  const std::string window = window_name({1'700'000'060'000, filled<metering::LimitId>(7)});
  const StoredObject batch{
      .id = "batch_1",
      .owner = "api_key:k",
      .provider = "openai",
      .shown = R"({"id":"batch_1"})",
      .terms = BatchTerms{"/chat/completions", "fast", "", "gpt-5", "", most},
      .charge = BatchCharge{"k", "default", "/team", true, 5000, {window}, false, "ann", {"a"}}};
  is("batch", body_of(batch));
  EXPECT_EQ(object_of({.kind = kObjectKind, .id = "batch_1", .body = text("batch")}), batch);
}

TEST(BatchSums, OneLongPromptDoesNotMakeTheOthersDear) {
  const auto line = [](int input_tokens) {
    return R"({"custom_id":"a","result":{"message":{"id":"m","usage":{"output_tokens":1,"input_tokens":)" +
           std::to_string(input_tokens) + "}}}}\n";
  };
  BatchResults results(*find_batch_route("/v1/messages"));
  for (const char byte : line(150'000) + line(250'000) + line(160'000)) results.feed({&byte, 1});
  const dialects::Usage sum = results.finish().value_or(dialects::Usage());
  ASSERT_EQ(sum.iterations.size(), 2U);
  EXPECT_EQ(sum.iterations[0].input_tokens, 310'000U);
  EXPECT_EQ(sum.iterations[0].prompt_tokens, 160'000U);
  EXPECT_EQ(sum.iterations[1].prompt_tokens, 250'000U);
}

TEST(BatchSums, ResultsThatCannotBeReadAreNotTakenForFree) {
  for (const char* text : {"<html>", "{}", R"({"custom_id":"a","response":{"body":{"id":"c"}}})"}) {
    BatchResults results(*find_batch_route("/v1/chat/completions"));
    results.feed(text);
    EXPECT_FALSE(results.finish().has_value()) << text;
  }
}

TEST(FileIds, AreFoundHoweverTheyAreEscapedAndNotInText) {
  const auto ids =
      file_ids_in(R"({"text":"file-a","x":[{"File\u005fid":"file\u002db"}],"file_ids":["file-c"]})");
  EXPECT_EQ(ids, (std::vector<std::string>{"file-b", "file-c"}));
}

}  // namespace
}  // namespace kith::modes::llm
