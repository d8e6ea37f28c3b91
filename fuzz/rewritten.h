// What was taken of a client or of an application can be written as HTTP/1.1, and reads as the same.
#pragma once

#include <algorithm>

#include "base/check.h"
#include "http/http1/codec.h"

namespace kith::http {

// Of what is taken, which may grow when it is written.
inline const HeadLimits kLimits{.max_head_bytes = 4096,
                                .max_headers = 20,
                                .max_target_bytes = 1024,
                                .ambiguous_paths = AmbiguousPaths::taken};
inline const HeadLimits kWide{.max_head_bytes = 64 << 10,
                              .max_headers = 210,
                              .max_target_bytes = 8 << 10,
                              .ambiguous_paths = AmbiguousPaths::taken};

// None of its readings leaves the place that another one names.
inline void check_readings(const Target& target) {
  const std::vector<std::string> readings = path_readings(target.path);
  KITH_CHECK(!readings.empty() && readings.front() == target.path);
  KITH_CHECK(target.is_ambiguous || readings.size() == 1);
  for (const std::string& path : readings) {
    const std::string closed = path + "/";
    KITH_CHECK(closed.find("/../") == std::string::npos && closed.find("/./") == std::string::npos);
  }
  KITH_CHECK(parse_target(target.received(), AmbiguousPaths::taken)->text() == target.text());
}

inline void check_rewritten(const RequestHead& head) {
  check_readings(head.target);
  const auto target = parse_target(head.target.text(), AmbiguousPaths::taken);
  KITH_CHECK(target && target->text() == head.target.text());
  if (head.host.empty()) return;  // HTTP/1.0 without Host is not sent on
  std::string text;
  KITH_CHECK(encode_request(text, head, head.target, head.host).has_value());
  RequestParser parser(kWide);
  KITH_CHECK(parser.parse(text) == HeadState::complete && parser.size() == text.size());
  const RequestHead again = parser.head();
  KITH_CHECK(again.method == head.method && again.target.text() == head.target.text() &&
             again.host == head.host);
  KITH_CHECK(again.chunked == head.chunked && again.content_length == head.content_length);
  KITH_CHECK(again.upgrade == head.upgrade && !(again.chunked && again.content_length));
}

// In answer to that method.
inline void check_rewritten(const ResponseHead& head, std::string_view method = "GET") {
  const Framing framing = response_framing(head, method);
  std::string text;
  KITH_CHECK(encode_response(text, head, {.framing = framing, .date = "now"}).has_value());
  ResponseParser parser(kWide);
  KITH_CHECK(parser.parse(text) == HeadState::complete && parser.size() == text.size());
  const ResponseHead again = parser.take();
  KITH_CHECK(again.status == head.status && again.chunked == (framing == Framing::chunked));
  if (head.status >= 200 && head.status != 204) KITH_CHECK(again.content_length == head.content_length);
}

}  // namespace kith::http
