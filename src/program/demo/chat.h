// The demo's application, and beside it a chat that calls a model and a tool as its user, with no key.
//
// GET /chat/model, /chat/limits and /chat/tool respond with what Kith has responded to the application.
// GET /chat/listen makes it open a stream at the MCP gateway.
#pragma once

#include "demo/application.h"
#include "demo/story.h"

namespace kith::demo {

class ChatApplication final : public http::Handler {
 public:
  // Both outlive it.
  ChatApplication(http::Client& client, const Site& site) : client_(client), site_(site) {}

  runtime::Task<void> handle(http::Exchange& exchange) override;
  // The last one that it has opened, or null.
  std::unique_ptr<http::ClientResponse> take_stream() { return std::move(stream_); }

 private:
  runtime::Task<Result<Response>> call_as_user(const http::RequestHead& asked);
  runtime::Task<Result<Response>> listen(const Request& in_session);

  http::Client& client_;
  const Site& site_;
  Application pages_;
  std::unique_ptr<http::ClientResponse> stream_;
};

}  // namespace kith::demo
