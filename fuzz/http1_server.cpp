// What a client may say to a server that speaks HTTP/1.1. Whether bodies are read, dropped or waited for, the
// handler sees the requests that the codec alone finds, in their order: none is made of another's body.
#include "bodies.h"
#include "served.h"

using namespace kith;
using namespace kith::http;
using namespace kith::http::test;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  if (size < 1) return 0;
  const std::string_view text = as_text(ByteView(data + 1, size - 1));
  std::string_view rest = text;  // from the next request on
  serve(data[0], "", text, [&](const RequestHead& seen) {
    if (seen.http2) return;
    RequestParser parser(ServerOptions().head_limits());
    KITH_CHECK(parser.parse(rest) == HeadState::complete);
    const RequestHead& head = parser.head();
    KITH_CHECK(seen.method == head.method && seen.target.text() == head.target.text());
    rest = head.keep_alive ? skip_body(head, rest.substr(parser.size()), rest.size()) : "";
  });
  return 0;
}
