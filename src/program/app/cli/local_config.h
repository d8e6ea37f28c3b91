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

// True when choose_config() finds no file, and this one is trusted. Where variables configure a node,
// releases before 0.5 ran without it. There it counts only if it names a level that those releases refuse.
bool uses_local_config(const SourceOptions& options, const config::Surroundings& around);

// The line that tells of a file that is not used because variables configure the node. Otherwise "".
std::string unread_local_config_note(const SourceOptions& options, const config::Surroundings& around);

}  // namespace kith::app
