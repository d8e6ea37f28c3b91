// Where what is known of signals from outside is kept. A signal arrives at any node of any region, so that is
// the events cluster where there is one, and otherwise where the sessions are.
#pragma once

#include "state/stores.h"

namespace kith::state {

inline constexpr std::string_view kEventsStore("\0events", 7);  // no cache that is configured has such a name

inline const Store& events_store(const Stores& stores) {
  const Result<const Store*> found = stores.find(kEventsStore);
  return found ? **found : stores.main();
}

}  // namespace kith::state
