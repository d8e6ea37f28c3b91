// The bridge as an MCP server over HTTP (MCP 2025-11-25, Transports, "Streamable HTTP"), at /NAME for each of
// its servers. It offers only revisions with sessions, since a session is what tells conversations apart.
#pragma once

#include "modes/mcp/stdio/conversations.h"
#include "modes/mcp/stdio/live_file.h"

namespace kith::modes::mcp::stdio {

class Front final : public http::Handler {
 public:
  Front(runtime::Loop& loop, LiveFile& file, Conversations& conversations, Log log)
      : loop_(loop), file_(file), conversations_(conversations), log_(std::move(log)) {}

  Task<void> handle(http::Exchange& exchange) override;

 private:
  // Each gives the refusal to respond with, unless it has responded itself.
  std::optional<Refusal> admit(const http::Exchange& exchange, Launch& launch);
  Task<std::optional<Refusal>> serve(http::Exchange& exchange);

  runtime::Loop& loop_;
  LiveFile& file_;
  Conversations& conversations_;
  const Log log_;
  MonoTime next_refusal_logged_{};
  bool has_seen_caller_ = false;
};

}  // namespace kith::modes::mcp::stdio
