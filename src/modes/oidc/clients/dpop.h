// DPoP proofs at the provider's endpoints. The provider does not issue nonces.
#pragma once

#include "identity/oidc/dpop.h"
#include "modes/oidc/services.h"

namespace kith::modes::oidc {

using identity::oidc::DpopProof;

// Of the request's DPoP header if it has one: everything but the replay check. invalid_dpop_proof.
Result<DpopProof> read_dpop_proof(const Services& services, const RequestContext& context, Endpoint endpoint,
                                  std::string_view access_token = {});
// The replay check. It writes to the store, so it comes after the request has shown a valid credential.
Task<Result<void>> spend_dpop_proof(Services& services, const DpopProof& proof);

}  // namespace kith::modes::oidc
