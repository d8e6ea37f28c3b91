#include "identity/url_defaults.h"

#include <algorithm>
#include <initializer_list>

#include "base/text.h"
#include "config/tree_edit.h"
#include "identity/factors/settings.h"

namespace kith::identity {
namespace {

bool has_one_of_keys(config::Node& map, std::initializer_list<std::string_view> keys) {
  return std::ranges::any_of(keys,
                             [&map](std::string_view key) { return config::node_at(map, key) != nullptr; });
}

// key: of the nearest map above the node.
bool is_among_idps(const config::Node& node, std::string_view key, const std::string& name) {
  const auto in_item = [&](const config::Node& item) { return is_among_idps(item, key, name); };
  const auto in_entry = [&](const config::Entry& entry) {
    return is_among_idps(entry.value, entry.key, name);
  };
  return (key == "idps" && node.text == name) || std::ranges::any_of(node.items, in_item) ||
         std::ranges::any_of(node.entries, in_entry);
}

// Such a connector has no logins as long as it has no callback. One that refreshes logins, as every short
// connector does, is meant to have them.
bool only_provides_attributes(config::Node& root, config::Node& connector) {
  const std::string name = config::text_at(connector, "name");
  return has_one_of_keys(connector, {"graphURL", "apiToken"}) && !is_among_idps(root, "", name) &&
         config::text_at(root, "admin.connector") != name &&
         !iequals(config::text_at(connector, "offlineAccess.enabled"), "true");
}

// A connector with a callback of its own is registered at its provider, which would refuse a logout with an
// address that it does not know. So the logout's address follows only where the login's does.
void derive_oauth_callbacks(config::Node& connector, const std::string& type, const std::string& url) {
  const auto list_of = [&url](std::string_view path) {
    return config::list_node(config::scalar_node(url + std::string(path)));
  };
  if (has_one_of_keys(connector, {"oauthRedirectURL"}) ||
      !config::set_default(connector, "oauthLoginRedirect.urls", list_of(kDefaultCallbackPath)))
    return;
  const bool has_logout = type != "github" && type != "oauth2" && type != "google" &&
                          !iequals(config::text_at(connector, "disableProviderLogout"), "true");
  if (has_logout && !has_one_of_keys(connector, {"oidcLogoutCallbackURL", "logoutCallbackURL",
                                                 "oauthLogoutExtraParams.logout_uri"}))
    config::set_default(connector, "oauthLogoutRedirect.urls", list_of(kDefaultLoggedOutPath));
}

// Each connector has its own paths, since a message that Kith did not ask for names no connector. Most
// providers refuse logout messages that are not signed.
void derive_saml_addresses(config::Node& connector, const std::string& url) {
  const std::string base = url + "/.kith/saml/" + config::text_at(connector, "name");
  config::set_default(connector, "samlEntityID", config::scalar_node(base + "/metadata"));
  if (config::set_default(connector, "samlConsumerServiceURL", config::scalar_node(base + "/acs")) &&
      has_one_of_keys(connector, {"samlSPKeyPath", "samlSPKey"}))
    config::set_default(connector, "samlLogoutCallbackURL", config::scalar_node(base + "/logout"));
}

}  // namespace

void derive_connectors_from_url(config::Node& root, const std::string& url) {
  for (config::Node& connector : config::items_at(root, "connectors")) {
    const std::string type = lower(config::text_at(connector, "type"));
    if (type == "saml" || iequals(config::text_at(connector, "authType"), "saml")) {
      derive_saml_addresses(connector, url);
    } else if (type == "github" || type == "oauth2" ||
               (has_one_of_keys(connector, {"oauthClientID"}) &&
                !only_provides_attributes(root, connector))) {
      derive_oauth_callbacks(connector, type, url);
    }
    if (config::Node* users = config::block_at(connector, "ownUsers"))
      config::set_default(*users, "origin", config::scalar_node(url));
    // Where browsers refuse passkeys, users have codes alone.
    config::Node* factor = config::block_at(connector, "secondFactor");
    if (factor != nullptr && parse_login_origin(url))
      config::set_default(*factor, "origin", config::scalar_node(url));
  }
}

}  // namespace kith::identity
