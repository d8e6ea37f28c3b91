#include "identity/connectors/oidc/entra.h"

#include <algorithm>

#include "base/text.h"
#include "identity/connectors/oidc/provider.h"

namespace kith::identity::oidc {

bool is_guid(std::string_view text) {
  constexpr std::string_view kShape = "xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx";
  return std::ranges::equal(text, kShape, [](char c, char shape) {
    return shape == '-' ? c == '-' : is_digit(c) || (lower(c) >= 'a' && lower(c) <= 'f');
  });
}

bool has_groups_of_entra(const ConnectorSettings* connector) {
  const auto* config = dynamic_cast<const OidcConnectorConfig*>(connector);
  return config != nullptr && habits_of(*config).is_entra && !config->scim && !config->group_mapping &&
         !config->wants_group_names;
}

}  // namespace kith::identity::oidc
