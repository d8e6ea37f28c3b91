// Where a request ends, by the codec alone.
#pragma once

#include <algorithm>

#include "http/http1/body_codec.h"
#include "http/http1/codec.h"

namespace kith::http {

// Consumes the body of that request, step bytes at a time; returns what is left behind it, or nothing when it
// is refused or not whole.
inline std::string_view skip_body(const RequestHead& head, std::string_view text, size_t step) {
  BodyDecoder decoder(request_framing(head), head.content_length.value_or(0));
  while (!decoder.done()) {
    if (text.empty()) return {};
    std::string_view piece = text.substr(0, step);
    size_t used = std::min<uint64_t>(decoder.due(), piece.size());
    if (used > 0) {
      decoder.advance(used);
    } else {
      auto parsed = decoder.parse(as_bytes(piece));
      if (!parsed) return {};
      used = *parsed;
    }
    text.remove_prefix(used);
  }
  return text;
}

}  // namespace kith::http
