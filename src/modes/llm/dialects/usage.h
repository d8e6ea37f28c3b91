// What a call consumed, counted the same way whichever dialect reported it.
#pragma once

#include <cstdint>
#include <optional>

namespace kith::modes::llm::dialects {

// A provider's count is cut off here, so that sums and products with prices cannot overflow.
inline constexpr uint64_t kMaxTokenCount = 1'000'000'000;

struct Usage {
  uint64_t input_tokens = 0;           // all of the input, including cache reads, cache writes and audio
  uint64_t cache_read_tokens = 0;      // part of input_tokens
  uint64_t cache_write_tokens = 0;     // part of input_tokens
  uint64_t cache_write_1h_tokens = 0;  // part of cache_write_tokens
  uint64_t input_audio_tokens = 0;     // part of input_tokens
  uint64_t output_tokens = 0;          // all of the output, including reasoning and audio
  uint64_t reasoning_tokens = 0;       // part of output_tokens
  uint64_t output_audio_tokens = 0;    // part of output_tokens
  std::optional<double> cost_usd;      // where the provider states it: OpenRouter, xAI
  bool estimated = false;              // the provider's final counts never came

  uint64_t total_tokens() const { return input_tokens + output_tokens; }
  bool operator==(const Usage&) const = default;
};

// The usual rule of thumb: four bytes make a token.
constexpr uint64_t estimate_tokens(uint64_t bytes) { return (bytes + 3) / 4; }

}  // namespace kith::modes::llm::dialects
