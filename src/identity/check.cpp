// Checks between the keys of `connectors:`.

#include <algorithm>
#include <map>
#include <set>

#include "config/checks.h"
#include "http/keys.h"
#include "identity/connectors.h"
#include "identity/keys.h"

namespace kith::identity {

using namespace config;

namespace {

class ConnectorChecker {
 public:
  ConnectorChecker(config::Reader& reader, const std::vector<ConnectorConfig>& connectors,
                   const std::vector<http::TlsProfileConfig>& profiles)
      : reader_(reader), connectors_(connectors), profiles_(profiles) {}

  void check_connectors() {
    check_unique(reader_, "connectors", connectors_, connector_name);
    std::map<std::string, size_t> login_paths;
    for (size_t i = 0; i < connectors_.size(); ++i) {
      std::string path = item("connectors", i);
      if (const auto* oidc = std::get_if<OidcConnectorConfig>(&connectors_[i])) {
        check_oidc(path, *oidc);
      } else {
        check_local(path, std::get<LocalConnectorConfig>(connectors_[i]), i, login_paths);
      }
      // What the room itself refuses, unless it was told already.
      if (reader_.failed(path)) continue;
      auto usable = check_connector(connectors_[i]);
      if (!usable) reader_.error_at(path, usable.error().message());
    }
  }

  void check_oidc(const std::string& path, const OidcConnectorConfig& oidc) {
    if (!has_good_type(reader_, path)) return;
    http::check_tls_reference(reader_, profiles_, path + ".tls", oidc.tls);
    if (oidc.offline_access)
      reader_.warn_at(path + ".offlineAccess.enabled", "has no effect: nothing uses refresh tokens yet");
    check_twice(reader_, path + ".oauthLoginRedirect", path + ".oauthRedirectURL");
    check_twice(reader_, path + ".oauthLogoutRedirect", path + ".oidcLogoutCallbackURL");
    if (oidc.login_redirect_urls.empty() && !reader_.failed(path + ".oauthLoginRedirect") &&
        !reader_.has(path + ".oauthRedirectURL")) {
      reader_.error_at(path + ".oauthLoginRedirect.urls", "expected at least one URL, found none");
    }
  }

  void check_local(const std::string& path, const LocalConnectorConfig& local, size_t index,
                   std::map<std::string, size_t>& login_paths) {
    if (!local.enabled && !reader_.failed(path + ".enabled")) {
      reader_.error_at(path + ".enabled",
                       "a connector of the type local has to be switched on: enabled: true");
    }
    std::set<std::string> users;
    for (size_t i = 0; i < local.users.size(); ++i) {
      const std::string& user = local.users[i].username;
      if (!user.empty() && !users.insert(user).second) {
        reader_.error_at(item(path + ".users", i) + ".username",
                         "the user \"" + printable(user, 80) + "\" is given twice");
      }
    }
    auto [first, fresh] = login_paths.emplace(local.login_path, index);
    if (!fresh) {
      reader_.error_at(path + ".loginPath",
                       "the path " + local.login_path + " is taken by " + item("connectors", first->second));
    }
  }

 private:
  config::Reader& reader_;
  const std::vector<ConnectorConfig>& connectors_;
  const std::vector<http::TlsProfileConfig>& profiles_;
};

}  // namespace

void check(config::Reader& reader, const std::vector<ConnectorConfig>& connectors,
           const std::vector<http::TlsProfileConfig>& profiles) {
  ConnectorChecker(reader, connectors, profiles).check_connectors();
}

void check_reference(config::Reader& reader, const std::vector<ConnectorConfig>& connectors,
                     const std::string& path, const std::string& name) {
  const auto names = names_of(connectors, connector_name);
  if (std::find(names.begin(), names.end(), name) != names.end()) return;
  // Of a connector that could not be read the name is not known, so a name that nobody has may be its.
  const bool all_known = names.size() == connectors.size() && !(names.empty() && reader.failed("connectors"));
  if (all_known) unknown_name(reader, path, "connector", name, names);
}

}  // namespace kith::identity
