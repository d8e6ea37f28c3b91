// A DNS server's response. No input is signed with a key that it cannot know.
#include "acme/dns_message.h"
#include "base/check.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace kith;
  using namespace kith::acme;
  const ByteView message(data, size);
  const Result<DnsResponse> response = decode_response(message);
  if (!response) return 0;
  const http::DnsUpdateConfig key{.key_name = "update", .key = crypto::Secret(Bytes(32, 1))};
  KITH_CHECK(!is_authentic(message, *response, key, Bytes(32, 2)));
  KITH_CHECK(!describe_refusal(*response).empty());
  KITH_CHECK(!response->zone || response->zone->size() < 255);
  return 0;
}
