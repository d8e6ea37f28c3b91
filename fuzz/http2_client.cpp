// What an application may answer when it is asked by HTTP/2, from the frame after its first SETTINGS on.
#include "asked.h"

using namespace kith;
using namespace kith::http::test;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using std::string_view_literals::operator""sv;
  constexpr std::string_view kOpening =
      "\0\0\0\4\0\0\0\0\0"     // its settings
      "\0\0\0\4\1\0\0\0\0"sv;  // ours are acknowledged
  if (size < 1) return 0;
  Asked asked(data[0], kOpening);
  const size_t which = data[0] >> 5;  // 0: a request of each kind at once; else one alone
  for (size_t kind = 0; kind < kKinds; ++kind)
    if (which == 0 || (which - 1) % kKinds == kind) asked.spawn(ask(asked.client(), kind, true));
  asked.answer(as_text(ByteView(data + 1, size - 1)));
  return 0;
}
