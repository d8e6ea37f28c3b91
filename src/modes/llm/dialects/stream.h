// A provider's event stream on its way to the client: passed on or translated event by event, with its usage
// read on the side. The client gets whole events only, so a stream that breaks can end with an error event.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "modes/llm/dialects/response.h"

namespace kith::modes::llm::dialects {

// An event can hold an image or, at the end of a Responses stream, the whole response.
inline constexpr size_t kMaxEventBytes = 32 << 20;

class StreamRelay {
 public:
  // The credential is removed from the provider's error events. Its bytes have to outlive the relay.
  StreamRelay(Bridge bridge, std::string_view credential);
  StreamRelay(StreamRelay&&) noexcept;
  StreamRelay& operator=(StreamRelay&&) noexcept;
  ~StreamRelay();

  // Takes the next bytes of the provider's body, cut anywhere, and appends what the client is to get.
  void feed(std::string_view bytes, std::string& out);
  // Call it once when the provider's body has ended, for whatever reason. The reason is empty for an
  // orderly end. Unless the response is whole it appends an error event with it, or with a general one.
  void finish(std::string& out, std::string_view reason = {});

  // The terminal event or an error event is in `out`, and further events are ignored.
  bool ended() const;
  // The provider itself has sent an error event, so outcome().error is not just a missing end.
  bool has_error_event() const;
  bool began_with_error() const;  // no event with JSON came before it
  bool is_too_large() const;      // it has ended for that, so outcome() lacks the rest
  // Valid at any time. Before the provider's final counts, as when the client hangs up, usage is an estimate.
  Outcome outcome() const;
  // For a Responses client after the terminal event: the whole response object, to store. Else empty.
  std::string_view final_response() const;

 private:
  class Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace kith::modes::llm::dialects
