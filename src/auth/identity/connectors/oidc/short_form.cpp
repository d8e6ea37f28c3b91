#include "identity/connectors/oidc/short_form.h"

#include <algorithm>

#include "base/text.h"
#include "config/checks.h"
#include "config/tree_edit.h"
#include "identity/connectors/oidc/config.h"
#include "identity/connectors/oidc/entra.h"
#include "identity/oidc/metadata.h"

namespace kith::identity::oidc {
namespace {

bool is_short_connector(config::Node& connector, std::string_view type) {
  if (iequals(config::text_at(connector, "authType"), "saml")) return false;
  if (type != "google" && type != "okta") return type == "entra";
  const auto has = [&connector](std::string_view key) { return connector.find(key) != nullptr; };
  // With apiToken and no callback, a connector only provides attributes.
  return !has("name") || !(has("oauthLoginRedirect") || has("oauthRedirectURL") || has("apiToken"));
}

std::string written_provider_url(config::Node& connector) {
  const std::string url = config::text_at(connector, "oidcWellKnownURL");
  return lower(url.empty() ? config::text_at(connector, "issuer") : url);
}

// Why the connector would admit strangers, or "".
std::string_view why_tenants_are_needed(config::Node& connector, std::string_view type) {
  const config::Node* tenants = config::node_at(connector, "tenants");
  if (tenants != nullptr && (tenants->kind != config::Node::Kind::list || !tenants->items.empty())) return "";
  if (type == "google")
    return "anybody can get a Google account: list your Workspace domains, as in tenants: [example.com]";
  const std::string url = written_provider_url(connector);
  const auto is_at = [&url](std::string_view segment) { return url.find(segment) != std::string::npos; };
  if (type == "entra" &&
      (url.empty() || is_at("/common/") || is_at("/organizations/") || is_at("/consumers/")))
    return "anybody can get a Microsoft account: list your directory's ID, as in tenants: [TENANT-ID]";
  return "";
}

}  // namespace

void expand_short_connectors(config::Node& root, config::Problems& problems) {
  size_t index = 0;
  for (config::Node& connector : config::items_at(root, "connectors")) {
    const std::string path = config::item("connectors", index++);
    const std::string type = lower(config::text_at(connector, "type"));
    if (!is_short_connector(connector, type)) continue;
    if (const std::string_view why = why_tenants_are_needed(connector, type); !why.empty())
      problems.push_back(
          {config::Severity::error, "", connector.place, path + ".tenants", std::string(why), "", "", ""});
    config::set_default(connector, "name", config::scalar_node(type));
    config::set_default(connector, "offlineAccess.enabled", config::scalar_node("true"));
    // Okta's custom authorization servers refuse the scope groups unless somebody has defined it.
    if (type == "okta" && written_provider_url(connector).find("/oauth2/") == std::string::npos)
      config::set_default(connector, "scopes", config::scalar_node("openid profile email groups"));
  }
}

void derive_discovery_url(config::Reader& reader, const config::Node& node, OidcConnectorConfig& connector) {
  if (node.find("oidcWellKnownURL") != nullptr || node.find("issuer") != nullptr) return;
  if (connector.type == "okta" && !connector.domain.empty() && connector.api_token.empty()) {
    if (connector.domain.find('/') != std::string::npos) {
      const config::Entry& domain = *node.find("domain");
      const auto inside = reader.enter(domain);
      reader.mismatch(domain.value, "a host name such as example.okta.com");
    }
    connector.well_known_url = "https://" + connector.domain + std::string(kWellKnownSuffix);
  }
  if (connector.type != "entra") return;
  // Tokens name their tenant by its ID alone, so with a domain nobody could log in.
  if (!std::ranges::all_of(connector.tenants, is_guid)) {
    const config::Entry& tenants = *node.find("tenants");
    const auto inside = reader.enter(tenants);
    reader.mismatch(tenants.value, "the 36 characters of each Directory (tenant) ID");
  }
  const std::string tenant = connector.tenants.size() == 1 ? connector.tenants.front() : "organizations";
  connector.well_known_url =
      "https://login.microsoftonline.com/" + tenant + "/v2.0" + std::string(kWellKnownSuffix);
}

}  // namespace kith::identity::oidc
