// kith.yaml in the current folder is the configuration when nothing else names one.
//
// A configuration can name programs to run and a socket to ask. So, like a repository for git
// (safe.directory), a file that another user could have put there counts only when -c names it.
#pragma once

#include "app/configuration/sources.h"

namespace kith::app {

inline constexpr const char* kLocalConfig = "kith.yaml";

// Whether the file is of this user, of root, or of the user who ran sudo, and not everybody may write it.
bool is_trusted_file(const std::string& path, const config::Surroundings& around);

// True when choose_config() finds nothing, and the file is trusted.
bool uses_local_config(const SourceOptions& options, const config::Surroundings& around);

}  // namespace kith::app
