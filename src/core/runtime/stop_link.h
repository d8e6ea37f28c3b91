// Passes a request to stop from one piece of work on to another.
#pragma once

#include <stop_token>
#include <utility>

namespace kith::runtime {

// While it lives, a stop of `from` stops `to`, on the thread that has requested it.
class StopLink {
 public:
  StopLink(const std::stop_token& from, std::stop_source to) : on_stop_(from, Request{std::move(to)}) {}

 private:
  struct Request {
    std::stop_source source;
    // With a copy, since the work that is stopped may destroy the link.
    void operator()() const { std::stop_source(source).request_stop(); }
  };
  std::stop_callback<Request> on_stop_;
};

}  // namespace kith::runtime
