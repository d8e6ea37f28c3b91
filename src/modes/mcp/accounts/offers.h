// The servers that the consent page and the account page list for an agent.
#pragma once

#include "gateway/agent_servers.h"
#include "modes/mcp/accounts/accounts.h"

namespace kith::modes::mcp {

// As AgentServers::offer_servers. References outlive the task.
runtime::Task<Result<std::vector<gateway::OfferedServer>>> list_offers(AccountStore& store,
                                                                       const Provider& whole,
                                                                       const gateway::AgentGrant& grant);

}  // namespace kith::modes::mcp
