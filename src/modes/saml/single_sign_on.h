// The single sign-on service (OASIS saml-profiles-2.0-os section 4.1).
#pragma once

#include "modes/saml/participations.h"

namespace kith::modes::saml {

// initiated: the app at whose idpInitiatedLogin.loginURL the request is, or null at the service itself.
Task<void> serve_login(Services& services, Participations& participations, RequestContext& context,
                       const App* initiated);

}  // namespace kith::modes::saml
