// The body of a session record, as it comes from another member. What is read can be written again, and
// reads the same.
#include "gateway/session/session_body.h"

#include "base/check.h"
#include "base/codec.h"
#include "base/compression.h"
#include "gateway/session/packed_claims.h"

using namespace kith;
using namespace kith::gateway;

// zlib's checksum would keep every mutation from the fields within.
static void read_as_packed_claims(ByteView fields) {
  Bytes value;
  Writer writer(value);
  writer.varint(fields.size());
  writer.raw(deflate_bytes(Bytes(fields.begin(), fields.end())));
  identity::ClaimMap claims = {{std::string(kPackedClaim), {.values = {to_string(value)}}}};
  unpack_claims(claims, kMaxClaims);
  KITH_CHECK(claims.size() <= kMaxClaims && !claims.contains(kPackedClaim));
}

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  if (size > 0 && data[0] == 'P') read_as_packed_claims(ByteView(data + 1, size - 1));
  auto body = decode_session_body(ByteView(data, size));
  if (!body) return 0;
  auto once = encode_session_body(*body);
  KITH_CHECK(once.has_value() && once->size() <= kMaxSessionBody);
  auto again = decode_session_body(*once);
  KITH_CHECK(again.has_value());
  auto twice = encode_session_body(*again);
  KITH_CHECK(twice.has_value() && *twice == *once);
  return 0;
}
