#include "modes/mcp/session/outbox.h"

namespace kith::modes::mcp {
namespace {

constexpr size_t kMaxWaitingBytes = 256 << 10;  // and one event more
constexpr Duration kFullOutboxPoll = 10ms;

}  // namespace

Outbox::Pushed Outbox::push(std::string& frame) {
  {
    const std::lock_guard lock(mutex_);
    if (is_closed_) return Pushed::closed;
    if (waiting_.size() >= kMaxWaitingBytes) return Pushed::full;
    if (!waiting_.empty()) {
      waiting_ += frame;
      return Pushed::yes;
    }
    waiting_.swap(frame);
  }
  wake();
  return Pushed::yes;
}

runtime::Task<bool> Outbox::send(runtime::Loop& here, std::string frame, std::stop_token stop) {
  for (;;) {
    const Pushed pushed = push(frame);
    if (pushed != Pushed::full) co_return pushed == Pushed::yes;
    const bool has_slept = co_await runtime::sleep(here, kFullOutboxPoll, stop);
    if (!has_slept) co_return false;
  }
}

void Outbox::close() {
  {
    const std::lock_guard lock(mutex_);
    if (std::exchange(is_closed_, true)) return;
  }
  wake();
}

bool Outbox::is_closed() const {
  const std::lock_guard lock(mutex_);
  return is_closed_;
}

void Outbox::wake() {
  owner_.post([self = shared_from_this()] { self->changed_.notify_all(); });
}

std::string Outbox::take() {
  const std::lock_guard lock(mutex_);
  std::string taken;
  taken.swap(waiting_);
  return taken;
}

}  // namespace kith::modes::mcp
