// The keys and checks of `assertions:` and `apps[].assertion`.
#pragma once

#include "gateway/keys.h"

namespace kith::gateway {

config::Keys<AssertionsConfig> assertions_keys();
config::Key<AppConfig> assertion_key();
void check_assertions(const Checks& checks);

}  // namespace kith::gateway
