// Lets a command see files and variables as a running service does, which the operator's shell does not.
#pragma once

#include <sys/types.h>

#include <optional>
#include <string>

namespace kith::platform {

// Makes this process like the one that serves the local socket. It gets those of the server's variables that
// it lacks. As root it first becomes the server's user for good, since a variable can name a program to run.
// Returns whether anything has changed. Call it while the process has one thread.
bool become_like_server(const std::string& socket);

struct ServerIds {
  pid_t process = 0;  // 0 if it is in another PID namespace
  bool is_own_user = false;
};
// Of the process that serves the local socket, if one does.
std::optional<ServerIds> ids_of_server(const std::string& socket);

// Whether a running process of this program's name has started this one, as a node does before a restart.
bool is_started_by_own_program();

}  // namespace kith::platform
