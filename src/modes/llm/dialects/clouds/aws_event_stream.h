// AWS's binary event streams (application/vnd.amazon.eventstream), read in pieces of any size. A frame is its
// size, the size of its headers and a CRC-32 of these two, then the headers, the payload and a CRC-32 of all
// before it. Numbers are big-endian.
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"

namespace kith::modes::llm::dialects {

// The views last until the parser's next feed() or next().
struct AwsEvent {
  bool is_error = false;  // its :message-type is exception or error
  std::string_view type;  // :event-type, :exception-type or :error-code
  std::string_view error_message;
  std::string_view payload;
};

// Appends a frame with JSON. type: of the event, or of the exception.
void append_aws_event(std::string& out, std::string_view type, std::string_view payload,
                      bool is_error = false);

class AwsEventParser {
 public:
  // The limits of the format: 24 MB of payload, and 128 KB of headers.
  static constexpr size_t kMaxFrameBytes = (24 << 20) + (128 << 10) + 16;

  // Copies the bytes.
  void feed(std::string_view bytes);
  // The next whole frame, or nothing yet. After an error (protocol) it gives only that error.
  Result<std::optional<AwsEvent>> next();
  bool has_partial_frame() const { return start_ < buffer_.size(); }

 private:
  std::string buffer_;
  size_t start_ = 0;  // of the next frame
};

}  // namespace kith::modes::llm::dialects
