// What the history adds to a row of the table of access, so that a review finds access that nobody uses.
#pragma once

#include "admin/control_plane.h"
#include "admin/history/last_uses.h"
#include "app/access/table.h"

namespace kith::app {

inline constexpr std::array<std::string_view, 2> kUseFields = {"last_used", "unused_since"};

// A default one knows of no row. Immutable, so any thread may read it.
class UseColumns {
 public:
  // Reads this node's history. plane: may be null, and outlives the task. has_regions: other regions keep
  // their own histories, so nothing is called unused.
  static runtime::Task<Result<UseColumns>> read(const admin::ControlPlane* plane, bool has_regions);

  // Returns the times for kUseFields. At most one is set, and none where the history does not tell.
  std::array<std::string, kUseFields.size()> of(const AccessRow& row) const;

 private:
  admin::LastUses uses_;
  std::shared_ptr<const gateway::Routes> routes_;
  std::set<std::string, std::less<>> recorded_apps_;
  bool has_regions_ = false;
};

}  // namespace kith::app
