// The gateway's rows that releases treat differently, for `kith upgrade check` and for going back.
#pragma once

#include "admin/extension.h"

namespace kith::modes::llm {

std::span<const admin::RowChange> rows_changed_by_releases();  // Extension::changed_rows
std::span<const admin::RowChange> rows_added_by_releases();    // Extension::newer_rows

}  // namespace kith::modes::llm
