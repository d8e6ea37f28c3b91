// A client wants a page exactly when its Accept names text/html itself (RFC 9110 section 12.5.1).
#include "base/check.h"
#include "base/text.h"
#include "gateway/answers.h"

namespace {

using namespace kith;

// From the name outwards, where we go from the list inwards.
bool names_html(std::string_view text) {
  constexpr std::string_view kHtml = "text/html", kBlanks = " \t";
  for (size_t at = 0; at < text.size(); ++at) {
    if (!iequals(text.substr(at, kHtml.size()), kHtml)) continue;
    const size_t before = text.substr(0, at).find_last_not_of(kBlanks);
    const size_t after = text.find_first_not_of(kBlanks, at + kHtml.size());
    if ((before == text.npos || text[before] == ',') &&
        (after == text.npos || text[after] == ',' || text[after] == ';'))
      return true;
  }
  return false;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view text = as_text(ByteView(data, size));
  http::RequestHead request;
  request.headers.add("Accept", text);
  KITH_CHECK(gateway::wants_html(request) == names_html(text));
  return 0;
}
