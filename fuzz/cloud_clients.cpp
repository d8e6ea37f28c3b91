// What the clouds' own clients send and get, and the transcript of a call: all that is made of it is JSON.
// The input is a path, a line break and a body.
#include "modes/llm/dialects/clouds/cloud_clients.h"
#include <algorithm>

#include "base/bytes.h"
#include "base/check.h"
#include "modes/llm/dialects/clouds/aws_event_stream.h"
#include "modes/llm/dialects/clouds/bedrock_clients.h"
#include "modes/llm/dialects/transcript.h"

using namespace kith;
using namespace kith::modes::llm::dialects;

namespace {

constexpr size_t kMaxBytes = 64 << 10, kKeptBytes = 256;

void check_frames(bool is_converse, std::string_view events) {
  std::string frames;
  BedrockFrames(is_converse).feed(events, 0, frames);
  AwsEventParser parser;
  parser.feed(frames);
  while (const std::optional<AwsEvent> event = parser.next().value_or(std::nullopt))
    KITH_CHECK(is_json(event->payload));
  KITH_CHECK(!parser.has_partial_frame());
}

void check_transcript(const Transcript& transcript) {
  KITH_CHECK(transcript.messages.empty() || is_json(transcript.messages));
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view text = as_text(ByteView(data, size));
  const size_t end = text.find('\n');
  // A translation adds a few levels, which must not be what reaches the limit on depth.
  const auto opened = static_cast<size_t>(std::ranges::count(text, '[') + std::ranges::count(text, '{'));
  if (size > kMaxBytes || end == std::string_view::npos || opened > kMaxJsonDepth - 16) return 0;
  const std::string_view body = text.substr(end + 1);
  CloudRequest request;
  if (const auto route = find_cloud_route(text.substr(0, end));
      route && !read_cloud_request(*route, body, request)) {
    KITH_CHECK(is_json(request.body));
    KITH_CHECK(is_json(trim_json(write_cloud_answer(request.answer, body, 0))));
  }
  check_frames(true, body);
  check_frames(false, body);
  check_transcript(transcribe_prompt(body, kKeptBytes));
  for (const Dialect dialect : {Dialect::chat, Dialect::responses, Dialect::messages}) {
    AnswerTranscriber answer(dialect, kKeptBytes);
    answer.add_events(body);
    answer.add_response(body);
    check_transcript(answer.finish());
  }
  return 0;
}
