// The end of an application's chunked answer. What is passed on of it is the end of a body and no more, has
// no field that may not come late, and reads the same.
#include <algorithm>

#include "base/check.h"
#include "http/http1/body_codec.h"
#include "http/trailers.h"

using namespace kith;
using namespace kith::http;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const ByteView bytes(data, std::min<size_t>(size, 128));  // a few fields; more of them only take time
  BodyDecoder ours(Framing::chunked);
  const auto used = ours.parse(bytes);
  if (!used || !ours.done()) return 0;
  const Headers trailers = trailers_in(as_text(bytes.first(*used)));
  for (const Header& field : trailers) KITH_CHECK(may_come_late(field.name));

  const std::string passed = last_chunk_with(trailers);
  BodyDecoder clients(Framing::chunked);
  KITH_CHECK(clients.parse(as_bytes(passed)).value_or(0U) == passed.size() && clients.done());
  KITH_CHECK(last_chunk_with(trailers_in(passed)) == passed);
  return 0;
}
