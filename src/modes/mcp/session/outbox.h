// The events that wait for one long-lived stream to a client. Several servers feed it, and on the SSE
// transport so do requests that came in on other loops; the stream's own task alone writes to the client.
#pragma once

#include <memory>
#include <mutex>
#include <string>

#include "runtime/sync.h"

namespace kith::modes::mcp {

class Outbox : public std::enable_shared_from_this<Outbox> {
 public:
  explicit Outbox(runtime::Loop& owner) : owner_(owner) {}

  // From any loop. Waits while the client is behind. False when the stream has ended or stop was requested.
  runtime::Task<bool> send(runtime::Loop& here, std::string frame, std::stop_token stop);
  // What is waiting may still be taken.
  void close();
  bool is_closed() const;
  // Wakes who waits, without an event.
  void wake();

  // On the owner's loop.
  std::string take();
  runtime::Task<bool> wait_until(MonoTime deadline, std::stop_token stop) {
    return changed_.wait_until(owner_, deadline, std::move(stop));
  }

 private:
  enum class Pushed : uint8_t { closed, full, yes };
  Pushed push(std::string& frame);

  runtime::Loop& owner_;
  runtime::Event changed_;
  mutable std::mutex mutex_;
  std::string waiting_;
  bool is_closed_ = false;
};

}  // namespace kith::modes::mcp
