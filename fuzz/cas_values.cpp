// A code and a single flight as they lie in Redis. What is read can be written again, and is a prefix of the
// input.
#include "state/cas_values.h"

#include <algorithm>

#include "base/check.h"

namespace {

template <class Value>
void check_round_trip(kith::ByteView input) {
  const auto value = Value::decode(input);
  if (!value) return;
  const kith::Bytes again = value->encode();
  KITH_CHECK(again.size() <= input.size() && std::equal(again.begin(), again.end(), input.begin()));
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  check_round_trip<kith::state::CodeValue>({data, size});
  check_round_trip<kith::state::FlightValue>({data, size});
  return 0;
}
