// The first bytes of a stranger at a port with TLS. What is decided stays so when more of them come.
#include "net/tls_greeting.h"

#include "base/check.h"

using namespace kith;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const net::Greeting early = net::scan_greeting({data, size / 2}), late = net::scan_greeting({data, size});
  KITH_CHECK(early == net::Greeting::incomplete || early == late);
  KITH_CHECK(late != net::Greeting::incomplete || size < net::kMaxGreeting);
  return 0;
}
