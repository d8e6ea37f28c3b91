// The page on which a person approves or refuses a call. Its link passes through the agent, so it grants
// nothing: the page shows the call only to who has logged in and may decide.
#pragma once

#include "modes/mcp/approvals/approval.h"

namespace kith::modes::mcp {

inline constexpr std::string_view kApprovalPath = "/.kith/mcp/approve";

std::string approval_link(const Services& services, const Approval& approval);
// By this, one person is recognized at two connectors. Empty when the user has none.
std::string_view email_for_approvals(const identity::Identity& user);
Task<void> serve_approval_page(Services& services, gateway::RequestContext& context);

}  // namespace kith::modes::mcp
