// What a member asks a home about a single flight, and the entry that every node holds: the first byte says
// which. What is understood comes back as it was.
#include <cstdlib>

#include "cluster/services/single_flight.h"

using namespace kith;
using namespace kith::cluster;

template <class Value>
void check(ByteView bytes) {
  auto value = Value::decode(bytes);
  if (value && Value::decode(value->encode()) != value) std::abort();
}

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  if (size == 0) return 0;
  const ByteView bytes(data + 1, size - 1);
  if (data[0] % 2 == 0) {
    check<Flight>(bytes);
  } else {
    check<FlightQuestion>(bytes);
  }
  return 0;
}
