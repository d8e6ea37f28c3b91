// Cookies as any client sends them, and as an application sets them. None of ours reaches an application or
// is set by one; the others pass in order and as they were.
#include <algorithm>

#include "base/check.h"
#include "base/text.h"
#include "gateway/headers.h"

namespace {

using namespace kith;
using namespace kith::gateway;

// As an application reads them, more simply than we do.
std::vector<std::string> pairs_of(const http::Headers& headers) {
  std::vector<std::string> pairs;
  for (const http::Header& header : headers) {
    if (!header.is("cookie")) continue;
    for (std::string_view pair : split(header.value, ';'))
      if (!trim(pair).empty()) pairs.emplace_back(trim(pair));
  }
  return pairs;
}

std::string name_of(std::string_view pair) { return std::string(trim(pair.substr(0, pair.find('=')))); }

}  // namespace

// Each line is a header of its own.
extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  static const CookieJar jars[] = {CookieJar({}), CookieJar({.name = "sid", .disable_secure = true})};
  if (size < 1) return 0;
  const CookieJar& jar = jars[data[0] % 2];
  const std::string text(as_text(ByteView(data + 1, size - 1)));
  http::RequestHead request;
  http::Headers answer;
  for (std::string_view line : split(text, '\n')) {
    request.headers.add("Cookie", line);
    answer.add("Set-Cookie", line);
  }

  const ClientFacts client;
  static const Server server(*http::parse_url("http://10.0.0.5/base"));
  const auto sent = upstream_headers(request, {}, jar, {.client = client, .request_id = "", .node_name = ""});
  std::vector<std::string> theirs = pairs_of(request.headers);
  std::erase_if(theirs, [&](const std::string& pair) { return jar.is_ours(name_of(pair)); });
  KITH_CHECK(pairs_of(sent) == theirs);

  // One name a run: to look for each among all would be nearly all of its time.
  if (const std::vector<std::string> names = cookie_names(request.headers); !names.empty()) {
    const std::string& name = names[data[0] / 2 % names.size()];
    const http::CookieLookup found = http::find_cookie(request.headers, name);
    KITH_CHECK(found.value.has_value() != found.duplicate);
    if (found.value) KITH_CHECK(text.find(*found.value) != std::string::npos);
    if (jar.is_ours(name)) KITH_CHECK(!http::find_cookie(sent, name).value);
  }

  // What a browser then sends back (RFC 6265 section 5.4), with or without a name.
  for (const http::Header& header : client_headers(answer, jar, {"/shop", server, client})) {
    if (!header.is("set-cookie")) continue;
    const std::string_view pair = header.value.substr(0, header.value.find(';'));
    KITH_CHECK(!jar.is_ours(name_of(pair)));
    if (trim(pair).starts_with('=')) KITH_CHECK(!jar.is_ours(name_of(trim(pair).substr(1))));
  }
  return 0;
}
