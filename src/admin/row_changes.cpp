#include "admin/row_changes.h"

#include <algorithm>

#include "admin/control_plane.h"

namespace kith::admin {
namespace {

bool is_switched_off(const rows::Row& row) {
  return !find_bool(state::fields_of(row), "enabled").value_or(true);
}

}  // namespace

bool takes_access_away(const ControlPlane& plane, const std::vector<rows::RowPtr>& written,
                       std::string_view action) {
  const auto ends = [](const rows::RowPtr& row) { return row->state != rows::State::live; };
  // A directory sends a leaver's other attributes along, and a group's new members with those who go.
  // Personal keys have no RowKind, and a rotation brings the new key.
  if (action.starts_with("scim_") || action.ends_with("_key.deleted") || action.ends_with("_key.rotated"))
    return std::ranges::any_of(written, ends);
  return !written.empty() && std::ranges::all_of(written, [&](const rows::RowPtr& row) {
    const rows::RowPtr former = plane.store().find(row->kind, row->id);
    const RowKind* kind = plane.kinds().find(row->kind);
    if (!former || kind == nullptr || !kind->gives_access) return false;
    return ends(row) || (is_switched_off(*row) && !is_switched_off(*former));
  });
}

}  // namespace kith::admin
