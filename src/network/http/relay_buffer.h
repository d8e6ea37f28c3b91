// Memory for the pieces of a body that passes through: large for the few that are long and quick, and none
// while there is nothing to hold.
#pragma once

#include "base/recycle.h"
#include "http/exchange.h"

namespace kith::http {

class RelayBuffer {
 public:
  RelayBuffer() = default;
  explicit RelayBuffer(uint64_t expected_bytes) : size_(expected_bytes > kFirst ? kLarge : kFirst) {}

  // The next piece of what a BodyReader or a Stream gives, which is waited for without memory. Empty at the
  // end; fails as the source does. Valid until the next call.
  template <class Source, class... Deadline>
  runtime::Task<Result<ByteView>> fill(Source& from, Deadline... deadline) {
    memory_ = {};
    KITH_CO_TRY_VOID(co_await from.until_readable(deadline...));
    memory_ = recycle::Bytes(blocked < kMostBlocked ? size_ : kScarce);
    KITH_CO_TRY(const size_t n,
                co_await from.read(MutableByteView(memory_.data(), memory_.size()), deadline...));
    if (n == memory_.size()) size_ = kLarge;
    co_return ByteView(memory_.data(), n);
  }
  bool is_for_much() const { return size_ == kLarge; }  // whoever takes it may need to be waited for

  // Lives while a piece is written to a client, who may take long. When many do, and the system is too short
  // of memory to take the pieces from us, others get small ones.
  class Passing {
   public:
    explicit Passing(const RelayBuffer& buffer) : counts_(buffer.memory_.size() > kScarce) {
      blocked += counts_;
    }
    ~Passing() { blocked -= counts_; }
    Passing(const Passing&) = delete;
    Passing& operator=(const Passing&) = delete;

   private:
    const size_t counts_;
  };

 private:
  static constexpr size_t kFirst = 16 << 10, kLarge = 64 << 10, kScarce = 2 << 10;
  static constexpr size_t kMostBlocked = 128;  // per thread
  inline static thread_local size_t blocked = 0;

  size_t size_ = kFirst;  // of the next
  recycle::Bytes memory_;
};

}  // namespace kith::http
