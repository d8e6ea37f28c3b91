// An application's Location, which may repeat what a client has asked. What we make of it never leads to
// another host than it did or than ours; and what is taken for a URL reads the same when it is written again.
#include "base/bytes.h"
#include "base/check.h"
#include "browser.h"
#include "gateway/upstream/paths.h"
#include "http/chars.h"

using namespace kith;
using namespace kith::gateway;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  static const Server servers[] = {Server(*http::parse_url("http://b:81")),
                                   Server(*http::parse_url("http://b/in"))};
  static const ClientFacts client{.scheme = "https", .authority = "a"};
  static const std::string origin = client.origin();
  if (size < 1) return 0;
  const std::string_view location = as_text(ByteView(data + 1, size - 1));
  if (const auto url = http::parse_url(location)) {
    const auto again = http::parse_url(url->text());
    KITH_CHECK(again && again->host == url->host && again->port == url->port &&
               again->target.text() == url->target.text());
  }
  if (!http::chars::all_value(location)) return 0;  // the parser lets no other in

  const Mount mount{(data[0] & 1) != 0 ? "/out" : "", servers[data[0] >> 1 & 1], client};
  const std::string outer = mount.outer_location(location);
  const bool is_ours = outer.starts_with(origin) && outer.find('/', origin.size()) == origin.size();
  KITH_CHECK(outer == location || is_ours || (stays_here(outer) && stays_here(location)));
  return 0;
}
