// Reads what accounting needs from a provider's response or from the events of its stream: usage, ids, how it
// ended. For each count the last value present wins; counts are never added up.
#pragma once

#include <string>

#include "base/json_index.h"
#include "modes/llm/dialects/response.h"
#include "modes/llm/dialects/usage_reader.h"

namespace kith::modes::llm::dialects {

// The levels of a response or an event that hold all that a meter reads.
inline constexpr size_t kMeteredLevels = 7;

class Meter {
 public:
  explicit Meter(Dialect provider) : provider_(provider) {}

  enum class Event : uint8_t {
    content,
    usage_only,  // the chunk that include_usage adds to a chat stream
    terminal,
    error,
  };
  Event read_event(Json event);
  void read_response(Json response);

  // Without final counts, what is missing is estimated from the request and from the text so far.
  Outcome outcome(uint64_t estimated_input_tokens) const;
  const std::string& id() const { return id_; }
  const std::string& model() const { return model_; }
  const std::string& finish_reason() const { return finish_reason_; }

 private:
  Event read_any(Json event);
  Event read_chat(Json chunk);
  Event read_messages(Json event);
  Event read_responses(Json event);
  void read_gemini(Json chunk);
  void read_names(Json id, Json model);
  void read_finish_reason(Json reason);

  Dialect provider_;
  std::string id_, model_, finish_reason_;
  UsageReader counts_;
  uint64_t output_bytes_ = 0;
  bool final_counts_ = false, has_error_ = false;
};

// The message in an error body or an error event of any dialect; empty if there is none.
std::string error_message_of(Json error);

// Such as the cached tokens within the input.
void keep_parts_within_wholes(Usage& usage);

}  // namespace kith::modes::llm::dialects
