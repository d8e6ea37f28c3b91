// Users belong to the name of their connector. Under a new name the same people are new users, whom no
// disable keeps out, and who have no second factor.
#pragma once

#include <vector>

#include "identity/config.h"
#include "rows/table.h"

namespace kith::users {

// Fails if a connector with disabled users or second factors goes while a new one of its type comes.
Result<void> check_renames(const rows::Table& users, const std::vector<identity::ConnectorConfig>& running,
                           const std::vector<identity::ConnectorConfig>& next);

}  // namespace kith::users
