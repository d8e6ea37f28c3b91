#include "identity/outbound.h"

#include <algorithm>

#include "http/read_body.h"

namespace kith::identity {
namespace {

class TextBody final : public http::BodyReader {
 public:
  explicit TextBody(std::string_view text) : rest_(as_bytes(text)) {}
  runtime::Task<Result<size_t>> read(MutableByteView buffer) override {
    size_t size = std::min(buffer.size(), rest_.size());
    std::copy_n(rest_.begin(), size, buffer.begin());
    rest_ = rest_.subspan(size);
    co_return size;
  }

 private:
  ByteView rest_;
};

http::ClientRequest make_request(const Call& call, Duration timeout) {
  http::ClientRequest request;
  request.url = call.url;
  request.head.headers.add("Accept", "application/json");
  request.head.headers.add("User-Agent", "kith");
  if (!call.authorization.empty()) request.head.headers.add("Authorization", call.authorization);
  if (!call.form.empty()) {
    request.head.method = call.method;
    request.head.headers.add("Content-Type", call.content_type);
    request.head.content_length = call.form.size();
  }
  request.tls = call.tls;
  request.head_timeout = timeout;
  request.use_proxy = true;
  return request;
}

// The call outlives the task.
runtime::Task<Result<std::unique_ptr<http::ClientResponse>>> send_call(runtime::Loop& loop,
                                                                       http::Client& client, const Call& call,
                                                                       MonoTime deadline) {
  for (bool is_last = call.new_connection;; is_last = true) {
    TextBody form(call.form);
    http::Progress progress;
    const Duration left = std::max<Duration>(deadline - loop.now(), 1ms);
    http::ClientRequest request = make_request(call, left);
    if (!call.form.empty()) request.body = &form;
    if (is_last) request.keep_alive = 0s;
    request.total_timeout = left + 1s;  // the caller's timer ends a slow body, with better words
    request.progress = &progress;
    Result<std::unique_ptr<http::ClientResponse>> sent = co_await client.send(request);
    const bool was_cut = !sent && progress.sent && !progress.answered && sent.error().code() != Code::timeout;
    if (is_last || call.form.empty() || !was_cut) co_return sent;
  }
}

}  // namespace

runtime::Task<Result<Answer>> exchange(runtime::Loop& loop, http::Client& client, Call call,
                                       Duration timeout) {
  MonoTime deadline = loop.now() + timeout;
  Result<std::unique_ptr<http::ClientResponse>> sent = co_await send_call(loop, client, call, deadline);
  if (!sent) co_return std::move(sent).error().within(call.url.origin());
  http::ClientResponse* response = sent->get();

  bool late = false;
  runtime::Timer timer = loop.call_at(deadline, [&late, response] {
    late = true;
    response->abort();
  });
  Result<std::string> body = co_await http::read_body((*response).body(), call.max_bytes, Side::upstream);
  timer.reset();
  if (!body) {
    response->abort();
    if (late)
      co_return Error(Code::timeout, call.url.origin() + ": the answer takes too long", Side::upstream);
    co_return std::move(body).error().within(call.url.origin());
  }
  Answer answer;
  answer.status = response->head().status;
  answer.content_type = std::string(response->head().headers.get("Content-Type"));
  answer.location = response->head().headers.get("Location");
  answer.cache_control = response->head().headers.get("Cache-Control");
  answer.body = std::move(*body);
  co_return answer;
}

}  // namespace kith::identity
