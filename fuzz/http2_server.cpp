// What a client may say to a server that speaks HTTP/2, from the frame after its first SETTINGS on. Each
// request that is taken means the same in HTTP/1.1.
#include "rewritten.h"
#include "served.h"

using namespace kith;
using namespace kith::http;
using namespace kith::http::test;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using std::string_view_literals::operator""sv;
  constexpr std::string_view kOpening =
      "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"
      "\0\0\0\4\0\0\0\0\0"     // its settings
      "\0\0\0\4\1\0\0\0\0"sv;  // ours are acknowledged
  if (size < 1) return 0;
  serve(data[0], kOpening, as_text(ByteView(data + 1, size - 1)),
        [](const RequestHead& head) { check_rewritten(head); });
  return 0;
}
