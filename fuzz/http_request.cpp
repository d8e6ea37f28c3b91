// Bytes of a client into the request parser and body decoder: split anywhere they mean the same, and
// what is accepted survives being written again (so nothing hides between us and an upstream).
#include "bodies.h"
#include "rewritten.h"

using namespace kith;
using namespace kith::http;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  if (size < 1) return 0;
  size_t step = data[0] % 16 + 1;
  std::string_view text = as_text(ByteView(data + 1, size - 1));
  for (int requests = 0; requests < 8 && !text.empty(); ++requests) {
    RequestParser whole(kLimits);
    HeadState state = whole.parse(text);
    RequestParser split(kLimits);
    HeadState split_state = HeadState::incomplete;
    for (size_t n = step; split_state == HeadState::incomplete; n += step) {
      split_state = split.parse(text.substr(0, n));
      if (n >= text.size()) break;
    }
    KITH_CHECK(state == split_state);
    if (state == HeadState::refused) {
      KITH_CHECK(whole.refusal().status >= 400 && !whole.refusal().why.empty());
      return 0;
    }
    if (state == HeadState::incomplete) return 0;
    KITH_CHECK(whole.size() == split.size() && whole.size() <= text.size());
    text.remove_prefix(whole.size());
    const RequestHead& head = whole.head();
    check_rewritten(head);
    std::string_view rest = skip_body(head, text, text.size());
    KITH_CHECK(rest == skip_body(head, text, step));
    text = rest;
  }
  return 0;
}
