// The counter of passwords and second factors that the login's pages have refused. Such a login has not
// failed yet, since the page lets the user try again.
#pragma once

#include "metrics/cells.h"

namespace kith::gateway {

enum class LoginStep : uint8_t { password, second_factor };

inline metrics::Counter& refusal_counter(metrics::Cells& cells, LoginStep step) {
  return cells.counter("auth_attempts_refused_total", "Passwords and second factors refused at the login.",
                       {{"step", step == LoginStep::password ? "password" : "second_factor"}});
}

}  // namespace kith::gateway
