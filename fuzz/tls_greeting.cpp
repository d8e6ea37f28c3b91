// The first bytes of a stranger at a port with TLS. What is decided stays so when more of them come.
#include "http/tls_greeting.h"

#include "base/check.h"

using namespace kith;
using namespace kith::http;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const Greeting early = scan_greeting({data, size / 2}), late = scan_greeting({data, size});
  KITH_CHECK(early == Greeting::incomplete || early == late);
  KITH_CHECK(late != Greeting::incomplete || size < kMaxGreeting);
  return 0;
}
