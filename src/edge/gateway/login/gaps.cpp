#include "gateway/login/gaps.h"

#include <algorithm>
#include <set>

#include "base/text.h"
#include "config/checks.h"
#include "identity/connector_type.h"
#include "identity/connectors/continuity/config.h"
#include "identity/connectors/oidc/config.h"
#include "identity/connectors/oidc/entra.h"
#include "identity/connectors/oidc/provider.h"

namespace kith::gateway {
namespace {

// The connectors at which users of this one log in.
std::vector<std::string> members_of(const GatewayConfig& gateway, const std::string& name) {
  const auto* continuity = identity::find_settings<identity::ContinuityConfig>(gateway.connectors, name);
  return continuity != nullptr ? continuity->idps : std::vector{name};
}

std::set<std::string> all_members(const GatewayConfig& gateway, const std::vector<std::string>& names) {
  std::set<std::string> all;
  for (const std::string& name : names)
    for (std::string& member : members_of(gateway, name)) all.insert(std::move(member));
  return all;
}

// Those that singleLogout.logoutURL or a logoutPath logs out of.
std::set<std::string> with_own_logout(const GatewayConfig& gateway) {
  std::vector<std::string> names;
  for (const identity::ConnectorConfig& connector : gateway.connectors)
    if (connector && !gateway.single_logout.logout_url.empty()) names.push_back(connector->name);
  for (const AppConfig& app : gateway.apps) {
    if (app.logout_path.empty()) continue;
    for (const PolicyConfig& policy : app.policies)
      names.insert(names.end(), policy.idps.begin(), policy.idps.end());
  }
  return all_members(gateway, names);
}

void warn_at_connectors(const Checks& checks, const std::set<std::string>& names) {
  for (size_t i = 0; i < checks.gateway.connectors.size(); ++i) {
    const identity::ConnectorConfig& connector = checks.gateway.connectors[i];
    const std::string path = config::item("connectors", i);
    if (!connector || !names.contains(connector->name) || checks.reader.failed(path)) continue;
    if (std::string why = connector->why_no_logout(); !why.empty())
      checks.reader.warn_at(path, std::move(why));
  }
}

}  // namespace

void warn_of_missing_groups(const Checks& checks, const std::string& path, const std::string& connector,
                            bool is_needed) {
  const GatewayConfig& gateway = checks.gateway;
  const auto* continuity = identity::find_settings<identity::ContinuityConfig>(gateway.connectors, connector);
  if (continuity != nullptr &&
      std::ranges::count(continuity->attributes, "groups", &identity::ContinuityAttribute::name) > 0)
    return;
  const std::vector<std::string> members = members_of(gateway, connector);
  const identity::ConnectorChecks around{checks.reader, gateway.connectors, gateway.tls};
  for (size_t i = 0; i < gateway.connectors.size(); ++i) {
    const identity::ConnectorConfig& one = gateway.connectors[i];
    const std::string here = config::item("connectors", i);
    if (!one || one->scim || std::ranges::count(members, one->name) == 0 || checks.reader.failed(here))
      continue;
    const std::string why = one->why_no_groups(around, here, is_needed);
    if (!why.empty())
      checks.reader.warn_at(path, "users of \"" + one->name + "\" may have no `groups`: " + why);
  }
}

// A name is no slip, since no key says that a registration sends names. The status goes by what logins bring.
void warn_of_entra_group(const Checks& checks, const std::string& path, std::string_view claim,
                         std::string_view group) {
  const std::string_view connector = claim.substr(0, claim.find('.'));
  if (claim.substr(connector.size()) != ".groups" ||
      !identity::oidc::has_groups_of_entra(identity::find_settings(checks.gateway.connectors, connector)))
    return;
  if (!identity::oidc::is_guid(group)) {
    checks.reader.warn_at(path,
                          "Entra ID sends the object IDs of groups, unless its groups claim is set to "
                          "names: list the object ID of \"" +
                              printable(group, 80) + "\"");
  } else if (lower(group) != group) {
    checks.reader.slip_at(path, "Entra ID sends object IDs in lower case: write " + lower(group));
  }
}

void warn_of_strangers(const Checks& checks, const std::string& path,
                       const std::vector<std::string>& connectors) {
  for (const std::string& name : all_members(checks.gateway, connectors)) {
    const auto* oidc =
        identity::find_settings<identity::OidcConnectorConfig>(checks.gateway.connectors, name);
    if (oidc != nullptr && oidc->tenants.empty() && identity::oidc::habits_of(*oidc).type == "google")
      checks.reader.slip_at(path, "admits every Google account in the world: give the connector \"" + name +
                                      "\" `tenants` with your domain, or write rules that say who may");
  }
}

void warn_of_broken_logouts(const Checks& checks) {
  warn_at_connectors(checks, with_own_logout(checks.gateway));
}

void warn_of_broken_client_logouts(const Checks& checks, const std::vector<std::string>& connectors) {
  std::set<std::string> names = all_members(checks.gateway, connectors);
  for (const std::string& told : with_own_logout(checks.gateway)) names.erase(told);
  warn_at_connectors(checks, names);
}

}  // namespace kith::gateway
