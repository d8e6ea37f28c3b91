#include "gateway/observed_exchange.h"

namespace kith::gateway {

void ObservedExchange::observe(http::ResponseHead& head) {
  if (!cookie_.empty() && !another_answers_) head.headers.add("Set-Cookie", cookie_);
  if (adapt_) adapt_(head);
  status_ = head.status;
  if (another_answers_) return;
  for (const http::Header& header : ours_) {
    head.headers.remove(header.name);
    head.headers.add(header);
  }
  if (cookie_.empty()) return;
  head.headers.set("Cache-Control", "no-store");
}

runtime::Task<Result<void>> ObservedExchange::start(http::ResponseHead head) {
  observe(head);
  return inner_.start(std::move(head));
}

runtime::Task<Result<std::unique_ptr<runtime::Stream>>> ObservedExchange::upgrade(http::ResponseHead head) {
  observe(head);
  return inner_.upgrade(std::move(head));
}

void ObservedExchange::adapt_response(std::function<void(http::ResponseHead&)> adapt) {
  if (adapt_) {
    adapt = [earlier = std::move(adapt_), later = std::move(adapt)](http::ResponseHead& head) {
      earlier(head);
      later(head);
    };
  }
  adapt_ = std::move(adapt);
}

}  // namespace kith::gateway
