// What is checked when a budget is written or imported.
#pragma once

#include "admin/api/kinds.h"

namespace kith::modes::llm {

// For admin::RowKind.
admin::FieldCheck check_budget(const admin::ApiSpec& spec, const std::string& id, json::object& fields);
runtime::Task<Result<void>> check_members_for_budgets(admin::ControlPlane& plane,
                                                      std::vector<rows::RowPtr> written, bool is_transfer);

}  // namespace kith::modes::llm
