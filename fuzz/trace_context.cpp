// A client's traceparent is taken exactly when it has the form of W3C Trace Context, section 3.2.2.
#include "gateway/trace_context.h"

#include <algorithm>

#include "base/check.h"

namespace {

using namespace kith;
using namespace kith::gateway;

bool is_valid(std::string_view text) {
  constexpr std::string_view kForm = "xx-xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx-xxxxxxxxxxxxxxxx-xx";
  const auto fits = [](char form, char c) {
    return form == 'x' ? (c >= '0' && c <= '9') || (c >= 'a' && c <= 'f') : c == form;
  };
  if (!std::ranges::equal(kForm, text.substr(0, kForm.size()), fits) || text.starts_with("ff")) return false;
  const auto is_zero = [](std::string_view id) { return id.find_first_not_of('0') == id.npos; };
  if (is_zero(text.substr(3, 32)) || is_zero(text.substr(36, 16))) return false;
  return text.size() == kForm.size() || (!text.starts_with("00") && text[kForm.size()] == '-');
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view text = as_text(ByteView(data, size));
  KITH_CHECK(TraceContext::id_of(text) == (is_valid(text) ? text.substr(3, 32) : ""));
  return 0;
}
