// Between the installation of a release and the restart, a node refuses what only the new command knows.
#pragma once

#include <string>

#include "app/cli/cli.h"
#include "app/version.h"
#include "base/text.h"

namespace kith::app {

// What to append to a node's refusal: a newline and the advice, or "" if the node has this version or does
// not say.
inline std::string other_version_note(const Shell& shell, const std::string& socket) {
  const Result<ControlAnswer> health = shell.ask_node(socket, "GET", "/v1/health", 1s);
  const std::string_view running = health ? find_string(health->body, "version") : "";
  if (running.empty() || running == version()) return "";
  return "\nkith: the node runs " + printable(running, 40) + ", this command is " + std::string(version()) +
         ": run `kith restart`";
}

}  // namespace kith::app
