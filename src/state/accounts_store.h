// Where users' accounts at other servers are kept. An agent and its user's browser may reach different
// regions, so that is the events cluster where the configuration shares them, and otherwise the main store.
#pragma once

#include "state/stores.h"

namespace kith::state {

inline constexpr std::string_view kAccountsStore("\0accounts", 9);  // no configured cache has such a name

inline const Store& accounts_store(const Stores& stores) {
  return *stores.find(kAccountsStore).value_or(&stores.main());
}

}  // namespace kith::state
