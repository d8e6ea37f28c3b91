// The provider on one loop: from a request to its endpoint, with methods, CORS and the form of errors.
#pragma once

#include "modes/oidc/services.h"

namespace kith::modes::oidc {

// The provider and the state outlive the mode.
std::unique_ptr<gateway::Mode> make_endpoints(const gateway::ModeServices& services, const Provider& provider,
                                              NodeState& state,
                                              std::shared_ptr<const state::CookieKeys> secrets);

}  // namespace kith::modes::oidc
