// The rows that hold the versions of a cluster's configuration (src/versions). They have routes of their
// own, since a write needs the consent of the members.
#pragma once

#include "rows/row.h"

namespace kith::admin {

inline constexpr rows::Kind kConfigurationVersions{27};

}  // namespace kith::admin
