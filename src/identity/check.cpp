// Checks between the keys of `connectors:`.

#include <algorithm>

#include "config/checks.h"
#include "http/keys.h"
#include "identity/connector_type.h"
#include "identity/connectors.h"
#include "identity/keys.h"

namespace kith::identity {

using namespace config;

void check(config::Reader& reader, const std::vector<ConnectorConfig>& connectors,
           const std::vector<http::TlsProfileConfig>& profiles) {
  check_unique(reader, "connectors", connectors, connector_name);
  for (size_t i = 0; i < connectors.size(); ++i) {
    if (!connectors[i]) continue;
    const std::string path = item("connectors", i);
    connectors[i]->check_keys({reader, connectors, profiles}, path);
    if (const auto& health = connectors[i]->health_check)
      http::check_tls_reference(reader, profiles, path + ".healthCheck.customEndpoint.tls", health->tls);
    // What the room itself refuses, unless it was reported already.
    if (reader.failed(path)) continue;
    auto usable = check_connector(*connectors[i]);
    if (!usable) reader.error_at(path, usable.error().message());
  }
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
