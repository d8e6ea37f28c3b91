// The way from a request's loop to the control plane. A node that keeps rows has one as a service.
#pragma once

#include "admin/route_table.h"
#include "part/part.h"
#include "rows/row.h"
#include "state/stores.h"

namespace kith::admin {
class ControlPlane;
}

namespace kith::modes::mcp {

class PlaneLink final : public part::Part {
 public:
  // For admin::Extension::attach.
  static Result<void> attach(admin::RouteTable& table, admin::ControlPlane& plane);
  explicit PlaneLink(admin::ControlPlane& plane) : plane_(plane) {}

  struct Change {
    admin::Caller actor;
    std::string action, target;  // for the audit log
    rows::Kind kind{};
    std::map<std::string, std::string> new_rows;  // bodies by id. A row that exists stays as it is
  };
  // From any loop. Fails as ControlPlane::write. The change outlives the task.
  runtime::Task<Result<json::object>> write(runtime::Loop& here, const Change& change);

  // From any loop. Null when the node keeps no rows, or has lost some of this kind.
  static const state::Rows* whole_rows(const state::Stores& stores, rows::Kind kind);

  void reload(const gateway::Routes& routes) override;
  void add_warnings(metrics::Warnings& out) const override;

 private:
  runtime::Task<Result<json::object>> write_here(const Change& change);

  admin::ControlPlane& plane_;
  std::vector<std::string> pinned_apps_;
};

}  // namespace kith::modes::mcp
