// The store of the nodes that share administrative rows, for state that belongs beside them. Where the rows
// are one node's alone, it is where the sessions are.
#pragma once

#include "state/stores.h"

namespace kith::state {

inline constexpr std::string_view kRowsStore("\0rows", 5);  // no cache that is configured has such a name

inline const Store& rows_store(const Stores& stores) {
  const Result<const Store*> found = stores.find(kRowsStore);
  return found ? **found : stores.main();
}

}  // namespace kith::state
