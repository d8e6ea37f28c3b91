// What Bedrock's own clients send and read. Converse travels as Messages, whose blocks and events match its
// own one to one.
#pragma once

#include "http/event_stream.h"
#include "modes/llm/dialects/stream.h"
#include "modes/llm/dialects/translate/translation.h"

namespace kith::modes::llm::dialects {

// The Messages body that InvokeModel would carry for this Converse request.
std::string converse_to_messages(Json body, Translation& translation);

// Takes a whole Messages response.
std::string converse_from_messages(Json response, uint64_t latency_ms);

// As the header x-amzn-ErrorType has it.
std::string_view bedrock_exception_of(int status);

// A Messages stream as the frames of ConverseStream, or of InvokeModelWithResponseStream.
class BedrockFrames {
 public:
  explicit BedrockFrames(bool is_converse) : is_converse_(is_converse) {}

  // Takes the next bytes, cut anywhere. latency_ms: since the call began.
  void feed(std::string_view bytes, uint64_t latency_ms, std::string& out);

 private:
  void add_converse(Json event, uint64_t latency_ms, std::string& out);

  bool is_converse_;
  http::EventStreamParser parser_{kMaxEventBytes};
  std::string usage_ = "{}";  // the last value of each count
};

}  // namespace kith::modes::llm::dialects
