// What a balancer says before a connection: any bytes are refused, need more, or are a header within them.

#include "net/proxy_header.h"
#include "base/check.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const kith::ByteView bytes(data, size);
  auto parsed = kith::net::parse_proxy_header(bytes);
  if (!parsed || !*parsed) return 0;
  KITH_CHECK((*parsed)->size <= size && (*parsed)->source.has_value() == (*parsed)->destination.has_value());
  // It needs no more than it says.
  auto again = kith::net::parse_proxy_header(bytes.first((*parsed)->size));
  KITH_CHECK(again && *again && (*again)->source == (*parsed)->source);
  return 0;
}
