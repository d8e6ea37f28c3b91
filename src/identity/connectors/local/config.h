// The keys of a connector whose users are in the configuration.
#pragma once

#include <string>
#include <vector>

#include "identity/claim.h"
#include "identity/config.h"

namespace kith::identity {

struct LocalUser {
  std::string username;
  std::string password_hash;  // crypto/password.h form
  ClaimMap claims;            // further attributes: email, name, groups ...
};

struct LocalConnectorConfig final : ConnectorSettings {  // type: local, built in, for demos and emergencies
  bool enabled = false;                     // off by default: must be switched on by `enabled: true`
  std::string login_path = "/.kith/login";  // loginPath
  std::vector<LocalUser> users;

  void check_keys(const ConnectorChecks& checks, const std::string& path) const override;
  Result<void> check() const override;
  Result<std::unique_ptr<Connector>> make(const ConnectorServices& services) const override;
};

}  // namespace kith::identity
