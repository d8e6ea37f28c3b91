#include "identity/connectors/oidc/tenants.h"

#include <algorithm>

#include "base/text.h"
#include "identity/connectors/oidc/provider.h"

namespace kith::identity {

bool has_tenants(const ConnectorSettings& connector) {
  const auto* config = dynamic_cast<const OidcConnectorConfig*>(&connector);
  return config != nullptr && !config->tenants.empty();
}

bool is_outside_tenants(const ConnectorSettings& connector, const Identity& user, bool is_of_token) {
  const auto* config = dynamic_cast<const OidcConnectorConfig*>(&connector);
  if (config == nullptr || config->tenants.empty() || !user.claims.contains("iss")) return false;
  // The tenants of a connector for browsers alone take no token of the MCP gateway away.
  if (is_of_token && !config->bearer_tokens.enabled) return false;
  const auto claim = user.claims.find(oidc::habits_of(*config).tenant_claim);
  const bool is_claimed = claim != user.claims.end() && !claim->second.values.empty();
  // An issuer with a placeholder has the tenant in its name, so its tokens need not have the claim.
  const std::string issuer = lower(user.issuer.empty() ? find_string(tenancy_of(user), "iss") : user.issuer);
  return std::ranges::none_of(config->tenants, [&](const std::string& tenant) {
    return is_claimed ? iequals(claim->second.values.front(), tenant)
                      : issuer.find(lower(tenant)) != std::string::npos;
  });
}

json::object tenancy_of(const Identity& user) {
  json::object tenancy;
  for (const std::string_view name : {"iss", "tid", "hd"})
    if (const auto claim = user.claims.find(name);
        claim != user.claims.end() && !claim->second.values.empty())
      tenancy[name] = claim->second.values.front();
  return tenancy;
}

void add_tenancy(const json::object& tenancy, Identity& user) {
  for (const auto& [name, value] : tenancy)
    if (value.is_string()) user.claims[std::string(name)].values.assign(1, std::string(value.get_string()));
}

}  // namespace kith::identity
