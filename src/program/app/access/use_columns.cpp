#include "app/access/use_columns.h"

#include "admin/history/history.h"
#include "admin/history/query.h"
#include "gateway/routes.h"

namespace kith::app {

runtime::Task<Result<UseColumns>> UseColumns::read(const admin::ControlPlane* plane, bool has_regions) {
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
  columns.has_regions_ = has_regions;
  columns.routes_ = plane->routes();
  // Kith's own pages leave no such entry, and a bind by LDAP need not name its application.
  const gateway::GatewayConfig& config = columns.routes_->config;
  for (const gateway::AppConfig& app : config.apps)
    if (!config.blocks.contains(app.name)) columns.recorded_apps_.insert(app.name);
  co_return columns;
}

std::array<std::string, kUseFields.size()> UseColumns::of(const AccessRow& row) const {
  const auto& [who, connector, subject, user, email, kind, name, part, access, note, until] = row;
  if (who != "user" || (kind != "app" && kind != "client") || !recorded_apps_.contains(name)) return {};
  int64_t last_ms = 0;
  for (std::string& recorded :
       admin::history_names_of(*routes_, std::string(connector), std::string(subject)))
    if (const auto found = uses_.times_ms.find({std::move(recorded), std::string(name)});
        found != uses_.times_ms.end())
      last_ms = std::max(last_ms, found->second);
  if (last_ms > 0) return {format_rfc3339(from_unix_ms(last_ms)), ""};
  if (has_regions_) return {};
  // The application may be younger than the history, or have had another name.
  const auto first = uses_.first_ms.find(name);
  return {"", format_rfc3339(from_unix_ms(first != uses_.first_ms.end() ? first->second : uses_.oldest_ms))};
}

}  // namespace kith::app
