// Cookies as any client sends them, and as an application sets them. None of ours reaches an application or
// is set by one; the others pass in order and as they were.
#include <algorithm>

#include "base/check.h"
#include "base/text.h"
#include "gateway/upstream/headers.h"

namespace {

using namespace kith;
using namespace kith::gateway;

// As an application reads them, more simply than we do.
std::vector<std::string_view> pairs_of(const http::Headers& headers) {
  std::vector<std::string_view> pairs;
  for (const http::Header& header : headers) {
    if (!header.is("cookie")) continue;
    for (std::string_view pair : split(header.value, ';'))
      if (!trim(pair).empty()) pairs.emplace_back(trim(pair));
  }
  return pairs;
}

std::string_view name_of(std::string_view pair) { return trim(pair.substr(0, pair.find('='))); }

void check_request(const http::RequestHead& request, const CookieJar& jar, size_t which) {
  static const ClientFacts client;
  const auto sent = upstream_headers(request, {}, jar, {.client = client});
  std::vector<std::string_view> theirs = pairs_of(request.headers);
  std::erase_if(theirs, [&](std::string_view pair) { return jar.is_ours(name_of(pair)); });
  KITH_CHECK(pairs_of(sent) == theirs);

  // One name a run: to look for each among all would be nearly all of its time.
  const std::vector<std::string> names = cookie_names(request.headers);
  if (names.empty()) return;
  const std::string& name = names[which % names.size()];
  const http::CookieLookup found = http::find_cookie(request.headers, name);
  KITH_CHECK(found.value.has_value() != found.duplicate);
  const auto holds = [&](const http::Header& header) {
    return header.value.find(*found.value) != std::string_view::npos;
  };
  if (found.value) KITH_CHECK(std::any_of(request.headers.begin(), request.headers.end(), holds));
  if (jar.is_ours(name)) KITH_CHECK(!http::find_cookie(sent, name).value);
}

// What a browser then sends back (RFC 6265 section 5.4), with or without a name.
void check_answer(const http::Headers& answer, const CookieJar& jar) {
  static const ClientFacts client;
  static const Server server(*http::parse_url("http://10.0.0.5/base"));
  for (const http::Header& header : client_headers(answer, jar, {"/shop", server, client})) {
    if (!header.is("set-cookie")) continue;
    const std::string_view pair = trim(header.value.substr(0, header.value.find(';')));
    KITH_CHECK(!jar.is_ours(name_of(pair)));
    if (pair.starts_with('=')) KITH_CHECK(!jar.is_ours(name_of(pair.substr(1))));
  }
}

}  // namespace

// Each line is a header of its own; the first byte chooses the names of our cookies, and the direction.
extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  static const CookieJar jars[] = {CookieJar({}), CookieJar({.name = "sid", .disable_secure = true})};
  if (size < 1) return 0;
  const CookieJar& jar = jars[data[0] & 1];
  const bool is_answer = (data[0] & 2) != 0;
  http::RequestHead head;
  for (std::string_view line : split(as_text(ByteView(data + 1, size - 1)), '\n'))
    head.headers.add(is_answer ? "Set-Cookie" : "Cookie", line);
  is_answer ? check_answer(head.headers, jar) : check_request(head, jar, data[0] >> 2);
  return 0;
}
