// The routes below /v1/configuration, for the control socket and the admin API.
#pragma once

#include "app/access/access_routes.h"
#include "app/versions/reloading_versions.h"
#include "versions/agreement.h"

namespace kith::app {

// Both outlive the table's last request. Null: the node takes no versions, and each route says so.
void serve_version_routes(admin::RouteTable& table, ReloadingVersions* versions,
                          versions::Agreement* agreement, const AccessParts& access);

}  // namespace kith::app
