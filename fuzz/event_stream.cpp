// Server-sent events: cut anywhere a stream means the same, its events' raw bytes are the stream, and what
// was understood is written and understood again.
#include "http/event_stream.h"

#include <vector>

#include "base/bytes.h"
#include "base/check.h"

using namespace kith;

namespace {

constexpr size_t kMaxBytes = 1 << 20;

struct Event {
  std::string type, data, id;
  bool operator==(const Event&) const = default;
};

std::vector<Event> parse(std::string_view stream, size_t step) {
  http::EventStreamParser parser(kMaxBytes);
  std::vector<Event> events;
  std::string raw;
  for (size_t at = 0; at < stream.size(); at += step) {
    parser.feed(stream.substr(at, step));
    while (parser.next()) {
      const http::ServerSentEvent& event = parser.event();
      raw.append(event.raw);
      if (!event.has_data) continue;
      events.push_back(
          {std::string(event.type), std::string(event.data), std::string(event.id.value_or(""))});
    }
  }
  KITH_CHECK(stream.starts_with(raw) && parser.has_partial_event() == (raw.size() < stream.size()));
  return events;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  if (size == 0 || size > kMaxBytes / 8) return 0;
  const std::string_view stream = as_text(ByteView(data + 1, size - 1));
  const std::vector<Event> events = parse(stream, size);
  KITH_CHECK(parse(stream, data[0] % 16 + 1) == events);
  std::string written;
  for (const Event& event : events) http::append_event(written, event.type, event.data, event.id);
  KITH_CHECK(parse(written, size) == events);
  return 0;
}
