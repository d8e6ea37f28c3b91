// Entra ID names tenants, groups and secrets by GUIDs, which its console shows beside the names and values
// that people mean. These tell the two apart.
#pragma once

#include <string_view>

#include "identity/config.h"

namespace kith::identity::oidc {

// RFC 9562, section 4, in either case.
bool is_guid(std::string_view text);

// Whether rules get the connector's groups as Entra ID sends them: as object IDs in lower case, unless the
// registration's groups claim is set to names. connector: may be null.
bool has_groups_of_entra(const ConnectorSettings* connector);

}  // namespace kith::identity::oidc
