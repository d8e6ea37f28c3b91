// Takes a response in one of the gateway's dialects, and sends the client that of its own API.
#pragma once

#include "http/exchange.h"
#include "modes/llm/config.h"

namespace kith::modes::llm {

// The client's exchange outlives it.
class TranslatingExchange : public http::Exchange {
 public:
  // dropped: what the translation of the request has left out. stream_type: a constant.
  TranslatingExchange(http::Exchange& inner, Strings dropped, std::string_view stream_type)
      : inner_(inner), dropped_(std::move(dropped)), stream_type_(stream_type) {}

  runtime::Task<Result<void>> start(http::ResponseHead head) override;
  runtime::Task<Result<void>> write(ByteView data) override;
  runtime::Task<Result<void>> finish() override;

  const http::RequestHead& request() const override { return inner_.request(); }
  const http::Origin& origin() const override { return inner_.origin(); }
  http::BodyReader& body() override { return inner_.body(); }
  runtime::Task<Result<std::unique_ptr<runtime::Stream>>> upgrade(http::ResponseHead head) override {
    return inner_.upgrade(std::move(head));
  }
  bool started() const override { return held_head_ || inner_.started(); }
  uint64_t bytes_in() const override { return inner_.bytes_in(); }
  uint64_t bytes_out() const override { return inner_.bytes_out(); }
  void abort() override { inner_.abort(); }

 private:
  virtual void convert_whole(http::ResponseHead& head, std::string& whole) = 0;
  virtual std::string convert_events(std::string_view events) = 0;
  virtual std::string last_events() { return {}; }

  http::Exchange& inner_;
  Strings dropped_;
  std::string_view stream_type_;
  std::optional<http::ResponseHead> held_head_;  // of a response that is no stream
  std::string whole_;
};

}  // namespace kith::modes::llm
