// The keys of an OpenID Connect connector.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "crypto/secret.h"
#include "identity/config.h"

namespace kith::identity {

struct OidcConnectorConfig final : ConnectorSettings {  // type: oidc
  std::string well_known_url;                           // oidcWellKnownURL
  std::string client_id;                                // oauthClientID
  crypto::Secret client_secret;                         // oauthClientSecret; empty = public client
  std::vector<std::string> login_redirect_urls;         // oauthLoginRedirect.urls[] (or oauthRedirectURL)
  std::vector<std::string> logout_redirect_urls;  // oauthLogoutRedirect.urls[] (or oidcLogoutCallbackURL)
  std::string scopes = "openid profile email";
  bool disable_pkce = false;                        // disablePKCE
  bool offline_access = false;                      // offlineAccess.enabled
  std::map<std::string, std::string> extra_params;  // oauthExtraParams
  std::string tls;                                  // client profile name, "" = system authorities
  // idTokenSigningAlgs: what ID tokens may be signed with; empty = RS, PS, ES 256/384/512 and EdDSA
  std::vector<std::string> signing_algorithms;

  void check_keys(const ConnectorChecks& checks, const std::string& path) const override;
  Result<void> check() const override;
  Result<std::unique_ptr<Connector>> make(const ConnectorServices& services) const override;
};

}  // namespace kith::identity
