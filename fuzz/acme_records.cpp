// A certificate, an order and a request, as a cache or a disk may hold them. What is read is written and read
// again the same, and any challenge that is read can be answered.
#include "acme/records.h"
#include "base/check.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace kith;
  using namespace kith::acme;
  const ByteView bytes(data, size);
  KITH_CHECK(!unseal({crypto::Secret(Bytes(32, 1))}, "name", bytes));
  if (const std::optional<Issued> issued = decode_issued(as_text(bytes))) {
    const crypto::Secret text = encode(*issued);
    const std::optional<Issued> again = decode_issued(text.reveal_text());
    KITH_CHECK(again && encode(*again) == text && !again->is_newer_than(*issued));
  }
  if (const std::optional<Order> order = decode_order(as_text(bytes))) {
    const crypto::Secret text = encode(*order);
    const std::optional<Order> again = decode_order(text.reveal_text());
    KITH_CHECK(again && encode(*again) == text);
    if (!order->challenges.empty())
      (void)crypto::make_self_signed(std::span(&order->challenges.front().domain, 1), order->begun);
  }
  if (const std::optional<Request> request = decode_request(as_text(bytes))) {
    const crypto::Secret text = encode(*request);
    const std::optional<Request> again = decode_request(text.reveal_text());
    KITH_CHECK(again && encode(*again) == text);
  }
  return 0;
}
