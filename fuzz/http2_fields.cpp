// Fields as nghttp2 hands them over, a line each, into the heads of a request and of a response with its
// trailers. What is taken means the same in HTTP/1.1.
#include "base/bytes.h"
#include "base/text.h"
#include "http/http2/http2_head.h"
#include "rewritten.h"

namespace {

using namespace kith;
using namespace kith::http;

using Fields = std::vector<std::pair<std::string_view, std::string_view>>;

// nghttp2 takes none in capitals, none of a connection, and each pseudo-header field once (RFC 9113
// section 8.2).
Fields fields_of(std::string_view text) {
  constexpr std::string_view kOfConnection[] = {"connection", "keep-alive", "proxy-connection",
                                                "transfer-encoding", "upgrade"};
  Fields fields;
  for (std::string_view line : split(text, '\n')) {
    const size_t equals = std::min(line.find('='), line.size());
    const std::string_view name = line.substr(0, equals);
    const bool is_there =
        std::any_of(fields.begin(), fields.end(), [&](auto& one) { return one.first == name; });
    if (name.empty() || name != lower(name) || std::ranges::count(kOfConnection, name) > 0) continue;
    if (name.starts_with(':') && is_there) continue;
    fields.emplace_back(name, line.substr(std::min(equals + 1, line.size())));
  }
  return fields;
}

void run_request(const Fields& fields, bool ended) {
  Http2RequestFields parser(kLimits);
  for (const auto& [name, value] : fields) parser.add(name, value);
  RequestHead head;
  if (const auto refusal = parser.take(head, ended)) {
    KITH_CHECK(refusal->status >= 400 && !refusal->why.empty());
    return;
  }
  KITH_CHECK(!head.host.empty());
  check_rewritten(head);
}

void run_response(const Fields& fields, bool ended) {
  for (std::string_view method : {"GET", "HEAD"}) {
    Http2ResponseFields parser(kLimits);
    parser.begin();
    for (const auto& [name, value] : fields) parser.add(name, value);
    if (!parser.finish(method, ended)) return;
    check_rewritten(parser.take_head(), method);
    parser.begin();
    for (const auto& [name, value] : fields) parser.add(name, value);
    KITH_CHECK(!parser.finish(method, true));
    for (const Header& trailer : parser.take_trailers()) KITH_CHECK(!trailer.is("set-cookie"));
  }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  if (size < 1) return 0;
  const Fields fields = fields_of(as_text(ByteView(data + 1, size - 1)));
  const bool ended = (data[0] & 1) != 0;
  (data[0] & 2) != 0 ? run_request(fields, ended) : run_response(fields, ended);
  return 0;
}
