#include "modes/llm/serving/translating_exchange.h"

#include "base/in_words.h"

namespace kith::modes::llm {

runtime::Task<Result<void>> TranslatingExchange::start(http::ResponseHead head) {
  head.content_length.reset();
  if (const std::string names = joined(dropped_); !names.empty()) head.headers.add("X-Kith-Dropped", names);
  if (!head.headers.get("Content-Type").starts_with("text/event-stream")) {
    held_head_ = std::move(head);
    co_return Result<void>();
  }
  head.headers.set("Content-Type", stream_type_);
  auto starting = inner_.start(std::move(head));
  co_return co_await std::move(starting);
}

runtime::Task<Result<void>> TranslatingExchange::write(ByteView data) {
  if (held_head_) whole_.append(as_text(data));
  const std::string events = held_head_ || data.empty() ? "" : convert_events(as_text(data));
  if (events.empty()) co_return Result<void>();
  co_return co_await inner_.write(as_bytes(events));
}

runtime::Task<Result<void>> TranslatingExchange::finish() {
  if (held_head_) {
    convert_whole(*held_head_, whole_);
    auto responding = inner_.respond(std::move(*held_head_), std::move(whole_));
    co_return co_await std::move(responding);
  }
  const std::string events = last_events();
  Result<void> sent;
  if (!events.empty()) sent = co_await inner_.write(as_bytes(events));
  if (sent) sent = co_await inner_.finish();
  co_return sent;
}

}  // namespace kith::modes::llm
