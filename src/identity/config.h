// `connectors:` of the configuration: what all types of connector have in common. A type is a folder in
// connectors/ and a line in keys.cpp; see connector_type.h.
#pragma once

#include <memory>
#include <string>

#include "base/result.h"
#include "base/time.h"

namespace kith::identity {

class Connector;
struct ConnectorChecks;
struct ConnectorServices;

struct ConnectorSettings {
  virtual ~ConnectorSettings() = default;

  // Reports, at the key that is wrong, what the table of keys cannot. path: of the connector.
  virtual void check_keys(const ConnectorChecks& checks, const std::string& path) const = 0;
  // Whether a connector can be made of this, without any IO. Code::invalid, side config.
  virtual Result<void> check() const = 0;
  // For one worker loop, after check().
  virtual Result<std::unique_ptr<Connector>> make(const ConnectorServices& services) const = 0;
  // For how long after its issue a bearer token is accepted at most, which a revocation has to outlast.
  // Zero: the connector accepts none.
  virtual Duration bearer_max_age() const { return Duration(0); }

  std::string name;
  std::string type;        // in lower case
  std::string error_page;  // errorPage: where a browser goes when a login fails; "" = as the app says
};

// Null for an item whose type could not be read, which no valid configuration has.
using ConnectorConfig = std::shared_ptr<const ConnectorSettings>;

}  // namespace kith::identity
