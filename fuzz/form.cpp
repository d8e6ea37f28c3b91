// A query or a posted form, as anybody may send it to a login or a logout. What is taken reads the same when
// it is written again, and none of its values sends a browser to another host.
#include "base/bytes.h"
#include "base/check.h"
#include "browser.h"
#include "gateway/login/return_target.h"
#include "http/chars.h"
#include "http/message.h"

using namespace kith;
using namespace kith::http;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  constexpr size_t kMaxPairs = 8;
  const auto pairs = parse_form(as_text(ByteView(data, size)), kMaxPairs);
  if (!pairs) return 0;
  KITH_CHECK(pairs->size() <= kMaxPairs);
  std::string written;
  for (const auto& [name, value] : *pairs) {
    KITH_CHECK(name.find('\0') == name.npos && value.find('\0') == value.npos);
    written.append(encode_component(name)).append("=").append(encode_component(value)).append("&");
    const std::string target = gateway::safe_return_target(value);
    KITH_CHECK(stays_here(target) && chars::all(target, chars::kVisible));
  }
  const auto again = parse_form(written, kMaxPairs);
  KITH_CHECK(again && *again == *pairs);
  return 0;
}
