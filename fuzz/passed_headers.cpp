// A client's headers, a line each, on their way to an application. In no spelling does one arrive that we
// set, nor one that Connection names.
#include <algorithm>
#include <cctype>

#include "base/check.h"
#include "base/text.h"
#include "gateway/upstream/headers.h"

namespace {

using namespace kith;
using namespace kith::gateway;

// Whether a server that makes variables of names could take them for one (RFC 3875 section 4.1.18).
bool is_same_variable(std::string_view one, std::string_view other) {
  const auto letter = [](unsigned char c) { return std::isalnum(c) != 0 ? std::toupper(c) : '_'; };
  return std::ranges::equal(one, other, {}, letter, letter);
}

bool is_ours(std::string_view name) {
  for (std::string_view whole : {"X-User", "Forwarded", "X-Real-IP", "X-Request-Id", "Transfer-Encoding"})
    if (is_same_variable(name, whole)) return true;
  for (std::string_view prefix : {"X-Forwarded-", "X-Kith-"})
    if (is_same_variable(name.substr(0, prefix.size()), prefix)) return true;
  return false;
}

bool is_named_by_connection(const http::Headers& headers, std::string_view name) {
  return !iequals(name, "close") && headers.has_token("Connection", name);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  static const http::NameSet injected = {"x-user"};
  static const CookieJar jar({});
  static const ClientFacts client;
  http::RequestHead request;
  for (std::string_view line : split(as_text(ByteView(data, size)), '\n')) {
    const size_t colon = line.find(':');
    if (colon != 0 && colon != line.npos) request.headers.add(line.substr(0, colon), line.substr(colon + 1));
  }
  const http::Headers sent = upstream_headers(request, injected, jar, {.client = client});

  // Ours come last, and are as many whatever the client has sent.
  static const size_t ours = upstream_headers({}, injected, jar, {.client = client}).size();
  KITH_CHECK(sent.size() >= ours);
  std::for_each(sent.begin(), sent.end() - static_cast<ptrdiff_t>(ours), [&](const http::Header& theirs) {
    KITH_CHECK(!is_ours(theirs.name) && !is_named_by_connection(request.headers, theirs.name));
  });
  return 0;
}
