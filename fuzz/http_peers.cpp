// Two parsers that others use, llhttp (Node.js) and Boost.Beast, beside ours. Where we take bytes for a
// message, either refuses them or sees the same message end at the same byte: what two readers of one
// connection disagree about is how requests are smuggled. And what we write of a message that we took, to an
// application or to a client, either reads as that message and nothing else.
#include <llhttp/llhttp.h>

#include <boost/beast/http.hpp>
#include <optional>

#include "http/http1/body_codec.h"

namespace {

using namespace kith;
using namespace kith::http;
namespace beast = boost::beast::http;

const HeadLimits kLimits{.max_head_bytes = 4096, .max_headers = 20, .max_target_bytes = 1024};

// What a reader makes of the bytes before it.
struct Reading {
  enum class Kind : uint8_t { refused, partial, whole } kind = Kind::refused;
  size_t size = 0;  // of the message, when it is whole
  std::string body;
  bool operator==(const Reading&) const = default;
};
using Kind = Reading::Kind;

Reading read_as_llhttp(std::string_view text, llhttp_type_t type) {
  Reading reading;
  llhttp_settings_t settings;
  llhttp_settings_init(&settings);
  settings.on_body = [](llhttp_t* parser, const char* data, size_t size) {
    static_cast<Reading*>(parser->data)->body.append(data, size);
    return 0;
  };
  // It leaves it to the caller, as does Node.js, that a length in 304 is that of another body (RFC 9110
  // section 8.6).
  settings.on_headers_complete = [](llhttp_t* parser) { return parser->status_code == 304 ? 1 : 0; };
  settings.on_message_complete = [](llhttp_t*) { return int{HPE_PAUSED}; };
  llhttp_t parser;
  llhttp_init(&parser, type, &settings);
  parser.data = &reading;
  const llhttp_errno_t end = llhttp_execute(&parser, text.data(), text.size());
  if (end == HPE_OK) reading.kind = Kind::partial;
  if (end != HPE_PAUSED && end != HPE_PAUSED_UPGRADE) return reading;
  reading.kind = Kind::whole;
  reading.size = static_cast<size_t>(llhttp_get_error_pos(&parser) - text.data());
  return reading;
}

template <bool kRequest>
Reading read_as_beast(std::string_view text) {
  beast::parser<kRequest, beast::string_body> parser;
  parser.eager(true);
  parser.header_limit(64 << 10);
  parser.body_limit(64 << 10);  // of a larger one it would take the memory at once
  Reading reading;
  while (!parser.is_done()) {
    boost::system::error_code why;
    const std::string_view rest = text.substr(reading.size);
    const size_t used = parser.put(boost::asio::buffer(rest.data(), rest.size()), why);
    reading.size += used;
    if (why && why != beast::error::need_more) return {};
    if (why || used == 0) return {.kind = Kind::partial};
  }
  reading.kind = Kind::whole;
  reading.body = parser.get().body();
  return reading;
}

// The body that follows a head, and whether it is whole. size: what it takes of the text.
Reading read_body(BodyDecoder decoder, std::string_view text) {
  Reading reading{.kind = Kind::partial};
  while (!decoder.done()) {
    const std::string_view rest = text.substr(reading.size);
    if (rest.empty()) return reading;
    if (const size_t due = std::min<uint64_t>(decoder.due(), rest.size()); due > 0) {
      reading.body += rest.substr(0, due);
      reading.size += due;
      decoder.advance(due);
      continue;
    }
    auto parsed = decoder.parse(as_bytes(rest));
    if (!parsed) return {};
    reading.size += *parsed;
  }
  reading.kind = Kind::whole;
  return reading;
}

void append_body(std::string& text, Framing framing, std::string_view body) {
  if (framing != Framing::chunked) {
    text += body;
    return;
  }
  if (!body.empty()) text.append(as_text(ChunkLine(body.size()).view())).append(body).append(kChunkEnd);
  text += kLastChunk;
}

void check_same(const Reading& peer, const Reading& ours) {
  if (peer.kind == Kind::refused) return;
  KITH_CHECK(peer.kind == ours.kind);
  KITH_CHECK(peer.kind == Kind::partial || peer == ours);
}

bool is_known_to_llhttp(std::string_view method) {
#define METHOD(number, name, text) \
  if (method == #text) return true;
  HTTP_METHOD_MAP(METHOD)
#undef METHOD
  return false;
}

void check_rewritten(const RequestHead& head, const std::string& body) {
  if (head.host.empty()) return;  // HTTP/1.0 without Host is not sent on
  std::string text;
  KITH_CHECK(encode_request(text, head, head.target, head.host).has_value());
  append_body(text, request_framing(head), body);
  const Reading all{Kind::whole, text.size(), body};
  KITH_CHECK(read_as_beast<true>(text) == all);
  if (is_known_to_llhttp(head.method)) KITH_CHECK(read_as_llhttp(text, HTTP_REQUEST) == all);
}

// The requests of one connection.
void run_requests(std::string_view text) {
  while (!text.empty()) {
    if (text.starts_with("\r\n")) text.remove_prefix(2);  // we pass over it, as RFC 9112 section 2.2 wants
    RequestParser parser(kLimits);
    if (parser.parse(text) != HeadState::complete) return;
    const RequestHead& head = parser.head();
    Reading ours = read_body(BodyDecoder(request_framing(head), head.content_length.value_or(0)),
                             text.substr(parser.size()));
    if (ours.kind == Kind::refused) return;
    ours.size += parser.size();
    check_same(read_as_llhttp(text, HTTP_REQUEST), ours);
    check_same(read_as_beast<true>(text), ours);
    if (ours.kind == Kind::partial) return;
    check_rewritten(head, ours.body);
    if (!head.upgrade.empty()) return;
    text.remove_prefix(ours.size);
  }
}

// An application's response, as we write it to a client that asked with GET.
void run_response(std::string_view text) {
  ResponseParser parser(kLimits);
  if (parser.parse(text) != HeadState::complete) return;
  const ResponseHead head = parser.take();
  const Framing framing = response_framing(head, "GET");
  if (head.status == 101 || framing == Framing::until_close) return;
  const Reading body =
      read_body(BodyDecoder(framing, head.content_length.value_or(0)), text.substr(parser.size()));
  if (body.kind != Kind::whole) return;
  std::string out;
  KITH_CHECK(encode_response(out, head, {.framing = framing, .date = "now"}).has_value());
  append_body(out, framing, body.body);
  const Reading all{Kind::whole, out.size(), body.body};
  KITH_CHECK(read_as_llhttp(out, HTTP_RESPONSE) == all);
  KITH_CHECK(read_as_beast<false>(out) == all);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view text = as_text(ByteView(data, size));
  text.starts_with("HTTP/") ? run_response(text) : run_requests(text);
  return 0;
}
