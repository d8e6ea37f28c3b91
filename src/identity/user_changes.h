// How release 0.4.0 treats a connector's users differently, for `kith upgrade check`.
#pragma once

#include "config/reader.h"
#include "identity/config.h"

namespace kith::identity {

// path: of the connector.
void note_user_changes(config::Reader& reader, const ConnectorSettings& connector, const std::string& path);

}  // namespace kith::identity
