// `kith demo`: three nodes as child processes, a load balancer and an application, all on loopback, and a
// series of checks that shows what they do. It needs nothing but this program and a temporary folder.
#pragma once

#include <cstdint>
#include <ostream>

namespace kith::demo {

struct ModelsTour;

struct Options {
  bool once = false;                   // exit after the checks; otherwise serve until SIGINT or SIGTERM
  uint16_t port = 8080;                // of the load balancer; another one is taken if it is in use
  const ModelsTour* models = nullptr;  // if the program has the LLM gateway
};

// Returns the exit status: 0 when every check has passed, otherwise 1, with the ends of the nodes' logs in
// `err`. No process and no file is left behind.
int run(const Options& options, std::ostream& out, std::ostream& err);

}  // namespace kith::demo
