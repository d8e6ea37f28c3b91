// After a wait for a person, the present configuration decides.
//
// Problem: a call keeps the configuration with which it began, and a reload may come while it waits for an
// approval or an account. Besides the policies, that may change its guardrails, pins, limits and credential.
// Idea: nothing of the call has run or been spent yet, so it begins anew at the present endpoint.
#pragma once

#include "gateway/open_streams.h"
#include "modes/mcp/reply.h"

namespace kith::modes::mcp {

// Made before the wait, for a call that has its HTTP request. The references outlive it.
class Handover {
 public:
  Handover(Call& call, Reply& reply);

  bool is_due() const { return find_endpoint() != &call_.services; }
  // Responds to the call.
  Task<void> carry_out();

 private:
  Services* find_endpoint() const;  // null: it is gone
  Task<void> serve_at(Services& present);
  Task<void> refuse(std::string_view reason, const Refusal& refused);

  Call& call_;
  Reply& reply_;
  bool has_lost_route_ = false;  // a configuration without MCP has no services that could tell
  std::optional<gateway::OpenStreams::Entry> on_reload_;
};

}  // namespace kith::modes::mcp
