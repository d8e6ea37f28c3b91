// Prompts and answers of any dialect as the messages of OpenTelemetry's GenAI conventions. Media and
// signatures are left out.
#pragma once

#include "http/event_stream.h"
#include "modes/llm/dialects/meter.h"
#include "modes/llm/dialects/stream.h"
#include "modes/llm/dialects/translate/reply.h"

namespace kith::modes::llm::dialects {

struct Transcript {
  std::string messages;  // a JSON array, or empty if there are none
  bool is_cut = false;
};

// The newest messages that fit about max_bytes.
Transcript transcribe_prompt(std::string_view body, size_t max_bytes);

// Takes an answer as its client gets it.
class AnswerTranscriber {
 public:
  AnswerTranscriber(Dialect dialect, size_t max_bytes)
      : max_bytes_(max_bytes), meter_(dialect), reader_(make_reply_reader(dialect)) {}
  AnswerTranscriber(const AnswerTranscriber&) = delete;
  AnswerTranscriber& operator=(const AnswerTranscriber&) = delete;

  void add_events(std::string_view bytes);
  void add_response(std::string_view body);
  Transcript finish();

 private:
  size_t max_bytes_, stream_bytes_ = 0;
  Meter meter_;
  std::unique_ptr<ReplyReader> reader_;
  Bridge bridge_;
  ReplyBuilder builder_{bridge_, false};
  http::EventStreamParser parser_{kMaxEventBytes};
};

}  // namespace kith::modes::llm::dialects
