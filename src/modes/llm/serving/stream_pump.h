// Moves a provider's event stream to the client. While it waits it holds no buffer, so an open stream costs
// little more than its two connections.
#pragma once

#include "modes/llm/dialects/stream.h"
#include "modes/llm/serving/visit.h"

namespace kith::modes::llm {

// The references outlive it.
class StreamPump {
 public:
  // max_kept_bytes: how much of the stream kept() may hold; 0 for none.
  StreamPump(Visit& visit, http::ClientResponse& response, dialects::StreamRelay& relay,
             size_t max_kept_bytes)
      : visit_(visit), response_(response), relay_(relay), max_kept_bytes_(max_kept_bytes) {}

  // Sends the head and all but the last events, so that the caller can record the response before the client
  // sees its end. Returns early when the call is cancelled: then the relay has not ended.
  runtime::Task<void> run(http::ResponseHead head);
  runtime::Task<void> finish();

  // All of the stream as the client gets it; empty when it was too long.
  std::string& kept() { return kept_; }

 private:
  Result<void> feed_what_is_here();
  runtime::Task<Result<size_t>> read_and_feed();
  void keep();
  runtime::Task<void> release_connection();

  Visit& visit_;
  http::ClientResponse& response_;
  dialects::StreamRelay& relay_;
  size_t max_kept_bytes_;
  std::string out_, kept_;
};

}  // namespace kith::modes::llm
