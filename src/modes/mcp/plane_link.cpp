#include "modes/mcp/plane_link.h"

#include "admin/control_plane.h"

namespace kith::modes::mcp {

Result<void> PlaneLink::attach(admin::RouteTable& /*table*/, admin::ControlPlane& plane) {
  plane.keep(std::make_unique<PlaneLink>(plane));
  return {};
}

runtime::Task<Result<json::object>> PlaneLink::write(runtime::Loop& here, const Change& change) {
  return runtime::run_on<Result<json::object>>(here, plane_.ports().loop,
                                               [this, &change] { return write_here(change); });
}

runtime::Task<Result<json::object>> PlaneLink::write_here(const Change& change) {
  std::vector<rows::RowPtr> made;
  for (const auto& [id, body] : change.new_rows) {
    const rows::RowPtr former = plane_.store().table().find(change.kind, id).row;
    if (former && former->state != rows::State::deleted) continue;
    rows::Row row = rows::next_version(former.get(), change.kind, id, rows::State::live, body, plane_.now());
    row.stamp = 1;  // so that it loses to a decision which this node has not heard of, or which a backup has
    made.push_back(std::make_shared<const rows::Row>(std::move(row)));
  }
  if (made.empty() && !change.new_rows.empty()) co_return json::object();
  auto writing = plane_.write(std::move(made), change.actor, change.action, change.target);
  co_return co_await std::move(writing);
}

}  // namespace kith::modes::mcp
