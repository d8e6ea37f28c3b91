// The keys of `type: continuity`.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "identity/config.h"
#include "identity/identity.h"

namespace kith::identity {

struct ContinuityAttribute {  // attributes[]
  std::string name;
  std::map<std::string, std::string> mapping;  // a claim's name, by connector
  std::optional<std::string> fallback;         // default
};

struct ContinuityConfig final : ConnectorSettings {
  std::vector<std::string> idps;  // failover.idps, in the order of preference
  std::vector<ContinuityAttribute> attributes;
  bool has_passkey_fallback = false;  // passkeyFallback.enabled
  Duration fallback_max_age = 72h;

  // Makes an identity of that member one of this connector, with the mapped attributes.
  void adopt(Identity& identity, const std::string& member) const;

  void check_keys(const ConnectorChecks& checks, const std::string& path) const override;
  Result<void> check() const override;
  Result<std::unique_ptr<Connector>> make(const ConnectorServices& services) const override;
};

}  // namespace kith::identity
