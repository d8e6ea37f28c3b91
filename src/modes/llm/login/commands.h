// `kith login`, `kith token` and `kith logout`: a user's own access to the LLM gateway, without a key
// (docs/guides/command-line-login.md).
#pragma once

#include "admin/command.h"

namespace kith::modes::llm {

std::vector<admin::Command> login_commands();

}  // namespace kith::modes::llm
