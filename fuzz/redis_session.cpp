// A session as it lies in Redis. What is read can be written again, and reads the same.
#include "redis/client/redis_session.h"

#include "base/check.h"

using namespace kith;
using namespace kith::redis;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const ByteView input(data, size);
  const auto session = decode_session(input);
  if (!session) return 0;
  const Bytes again = encode_session(*session);
  KITH_CHECK(std::equal(again.begin(), again.end(), input.begin(), input.end()));
  return 0;
}
