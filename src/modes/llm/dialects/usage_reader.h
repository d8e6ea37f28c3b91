// Reads the units that a provider bills out of its responses and events. The fields are those that the
// extractors of pydantic/genai-prices read, and those that only the providers' SDKs describe: iterations,
// hosted tools, tiers and stated costs. For each count the last value present wins.
#pragma once

#include <memory>

#include "base/json_index.h"
#include "modes/llm/dialects/usage.h"

namespace kith::modes::llm::dialects {

class UsageReader {
 public:
  // A response or chunk of chat, Responses, embeddings, images or audio.
  void read_openai(Json response);
  // The calls of hosted tools in a Responses object, or in one item of a stream.
  void read_output_items(Json response);
  void read_output_item(Json item);
  void read_anthropic(Json counts);
  void read_message_stop(Json event);
  void read_gemini(Json chunk);
  // A whole response without choices: images, a transcription, OCR, a reranking, Bedrock's Converse. True
  // when it has counts outside `usage` that are final.
  bool read_other_api(Json response);

  Usage usage() const;
  bool has_used_tools() const {
    return usage_.web_searches + usage_.storage_searches + usage_.code_executions + tool_images_ > 0;
  }

 private:
  void read_iterations(std::string_view list);
  Usage& image_tool();

  Usage usage_;
  uint64_t uncached_input_tokens_ = 0;                   // Anthropic's input_tokens
  uint64_t prompt_tokens_ = 0, tool_prompt_tokens_ = 0;  // Gemini's
  uint64_t tool_images_ = 0;                             // that the image tool of Responses has made
  std::unique_ptr<Usage> image_tool_;  // its counts, where they are reported. Few calls have any
};

// What OpenAI's image tool is priced as, and the tokens of its dearest image of a usual size.
inline constexpr std::string_view kImageToolModel = "gpt-image-1";
inline constexpr uint64_t kLargeImageTokens = 6240;

// The counts in a response or an event of Gemini's Interactions API, if it has any.
Json interaction_usage(Json response);

// A tier's name as the price lists have it; empty for the usual one, however the provider calls that.
std::string tier_name(std::string_view said);

}  // namespace kith::modes::llm::dialects
