// What an application may answer by HTTP/1.1 to two requests, of which the second takes the connection of the
// first if that is kept.
#include "asked.h"

namespace {

using namespace kith;
using namespace kith::http::test;

runtime::Task<void> ask_twice(http::Client& client, size_t first, size_t second) {
  co_await ask(client, first, false);
  co_await ask(client, second, false);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  if (size < 1) return 0;
  Asked asked(data[0], "");
  const size_t which = data[0] >> 5;  // the second is a GET, which may be sent again, or a POST
  asked.spawn(ask_twice(asked.client(), which % kKinds, which / kKinds * 2));
  asked.answer(as_text(ByteView(data + 1, size - 1)));
  return 0;
}
