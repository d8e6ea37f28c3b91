// The headers of a forward auth request, one on each line. What is taken from them names the target that each
// of them names, so no header that a client adds can change it.
#include "modes/forward_auth/original_request.h"

#include "base/bytes.h"
#include "base/check.h"
#include "base/text.h"

using namespace kith;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  http::RequestHead request;
  request.host = "app.test";
  for (const std::string_view line : split(as_text(ByteView(data, size)), '\n')) {
    const size_t colon = line.find(": ");
    if (colon != std::string_view::npos) request.headers.add(line.substr(0, colon), line.substr(colon + 2));
  }
  const auto original = modes::forward_auth::original_from_headers(request, {"app.test"});
  if (!original) return 0;
  KITH_CHECK(original->host == "app.test" || original->host.starts_with("app.test:"));
  for (const http::Header& header : request.headers) {
    if (header.is("x-forwarded-uri") || header.is("x-original-uri"))
      KITH_CHECK(header.value == original->target.received());
    if (header.is("x-forwarded-method") || header.is("x-original-method"))
      KITH_CHECK(header.value == original->method);
  }
  return 0;
}
