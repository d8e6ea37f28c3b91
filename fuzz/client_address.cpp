// What headers say of who asked: each line is one, and its first byte tells which. A stranger is believed
// nothing; a trusted proxy's own word stands whatever its client has put before it; and what we tell the
// application of it reads as we meant it.
#include "gateway/client_address.h"

#include <algorithm>

#include "base/check.h"
#include "base/text.h"
#include "gateway/forwarded.h"
#include "http/chars.h"

namespace {

using namespace kith;
using namespace kith::gateway;

constexpr std::string_view kNames[] = {"Forwarded", "X-Forwarded-For", "X-Forwarded-Proto",
                                       "X-Forwarded-Host", "X-Forwarded-Port"};
const IpAddress kProxy = IpAddress::v4(10, 0, 0, 1), kStranger = IpAddress::v4(203, 0, 113, 7);

TrustedProxies proxies(bool name_the_host) {
  TrustedProxies trusted;
  KITH_CHECK(trusted.add("10.0.0.0/8") && trusted.add("fc00::/7"));
  trusted.name_the_host = name_the_host;
  return trusted;
}

http::RequestHead request_of(std::string_view text) {
  http::RequestHead request;
  request.host = "a.test";
  for (std::string_view line : split(text, '\n')) {
    if (line.empty() || !http::chars::all_value(line.substr(1))) continue;  // the parser lets no other in
    request.headers.add(kNames[static_cast<uint8_t>(line[0]) % std::size(kNames)], trim(line.substr(1)));
  }
  return request;
}

// As the last proxy does. One that writes Forwarded has to remove the others (docs/guides/load-balancers.md).
void add_stranger(http::Headers& headers, bool as_forwarded) {
  if (!as_forwarded) return headers.add("X-Forwarded-For", "203.0.113.7");
  for (std::string_view name : std::span(kNames).subspan(1)) headers.remove(name);
  headers.add("Forwarded", "for=203.0.113.7");
}

void check_told(const ClientFacts& facts) {
  KITH_CHECK(facts.scheme == "http" || facts.scheme == "https");
  KITH_CHECK(parse_u64(facts.port).value_or(65536) < 65536);
  const Text told = format_forwarded(facts);
  const std::vector<ForwardedHop> hops = parse_forwarded(told, 100);
  KITH_CHECK(!hops.empty() && hops.front().client == kProxy);
  KITH_CHECK(hops.back().host == facts.authority && hops.back().proto == facts.scheme);
  KITH_CHECK(std::ranges::find(hops, facts.address, &ForwardedHop::client) != hops.end());
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  static const TrustedProxies lists[] = {proxies(false), proxies(true)};
  if (size < 1) return 0;
  const TrustedProxies& trusted = lists[data[0] & 1];
  const bool from_proxy = (data[0] & 2) != 0, names_stranger = (data[0] & 4) != 0;
  http::RequestHead request = request_of(as_text(ByteView(data + 1, size - 1)));
  if (names_stranger) add_stranger(request.headers, (data[0] & 8) != 0);
  http::Origin origin;
  origin.peer.address = from_proxy ? kProxy : kStranger;

  const ClientFacts facts = client_facts(request, origin, trusted);
  if (!from_proxy || names_stranger) KITH_CHECK(facts.address == kStranger);
  if (!from_proxy || !trusted.name_the_host) KITH_CHECK(facts.authority == request.host);
  if (from_proxy) {
    check_told(facts);
  } else {
    KITH_CHECK(facts.scheme == "http" && facts.port == "80" && facts.forwarded_for == "203.0.113.7");
  }
  return 0;
}
