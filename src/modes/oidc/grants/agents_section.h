// The section of the account page in which a user changes the servers of each agent.
#pragma once

#include "gateway/account_section.h"
#include "gateway/session/sealer.h"
#include "gateway/token_issuer.h"
#include "modes/oidc/provider.h"

namespace kith::modes::oidc {

// As AccountSection's methods. sealer: the provider's. References outlive the tasks.
Task<Result<gateway::AccountSection::Content>> describe_agents(const Provider& provider,
                                                               gateway::TokenIssuer& issuer,
                                                               const gateway::Sealer& sealer,
                                                               gateway::AccountUser user);
Task<Result<void>> change_agent(const Provider& provider, gateway::AccountUser user, std::string action,
                                std::string subject);

}  // namespace kith::modes::oidc
