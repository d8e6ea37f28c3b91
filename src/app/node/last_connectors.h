// The connectors with which a node has last run, so that a start can tell a rename as a reload does
// (users/renamed_connectors.h). These calls block.
#pragma once

#include <string>

#include "app/configuration/config.h"
#include "users/renamed_connectors.h"

namespace kith::app {

inline constexpr std::string_view kConnectorsNote = "connectors";  // the file in the state folder

// path: of the note; "" without a state folder. A note that is missing or damaged names no connector.
users::ConnectorTypes read_last_connectors(const std::string& path);
void note_connectors(const std::string& path, const Config& running);

}  // namespace kith::app
