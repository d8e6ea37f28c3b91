#include "app/access/use_columns.h"

#include "admin/history/history.h"
#include "gateway/routes.h"

namespace kith::app {

runtime::Task<Result<UseColumns>> UseColumns::read(const admin::ControlPlane* plane) {
  UseColumns columns;
  admin::History* history = plane != nullptr ? admin::find_history(*plane) : nullptr;
  if (history == nullptr || !history->is_enabled()) co_return columns;
  storage::SideFile::Work work = [&columns](sqlite3* connection) -> Result<void> {
    KITH_TRY(columns.uses_, admin::read_last_uses(connection));
    return {};
  };
  runtime::Task<Result<void>> reading = history->read(std::move(work));
  KITH_CO_TRY_VOID(co_await std::move(reading));
  if (columns.uses_.oldest_ms == 0) co_return columns;
  // Kith's own pages leave no such entry, and a bind by LDAP need not name its application.
  const gateway::GatewayConfig& config = plane->routes()->config;
  for (const gateway::AppConfig& app : config.apps)
    if (!config.blocks.contains(app.name)) columns.recorded_apps_.insert(app.name);
  co_return columns;
}

std::array<std::string, kUseFields.size()> UseColumns::of(const AccessRow& row) const {
  const auto& [who, connector, subject, user, email, kind, name, part, access, note, until] = row;
  if (who != "user" || (kind != "app" && kind != "client") || !recorded_apps_.contains(name)) return {};
  const auto found =
      uses_.times_ms.find({std::string(connector).append(":").append(subject), std::string(name)});
  if (found == uses_.times_ms.end()) return {"", format_rfc3339(from_unix_ms(uses_.oldest_ms))};
  return {format_rfc3339(from_unix_ms(found->second)), ""};
}

}  // namespace kith::app
