// The demo's application (demo/application.h) as a program of its own, for trying configurations and for
// tests.
//
//   kith-demo-app PORT

#include <csignal>
#include <cstdio>
#include <string>

#include "base/text.h"
#include "demo/application.h"
#include "http/server/server.h"
#include "platform/runtime.h"
#include "runtime/scope.h"

namespace kith::demo {
namespace {

int run(uint16_t port) {
  platform::Runtime runtime(0);
  runtime::Ports& ports = runtime.control_ports();
  auto listener = ports.network.listen(Endpoint{IpAddress::v4(127, 0, 0, 1), port});
  if (!listener) {
    std::fprintf(stderr, "kith-demo-app: %s\n", listener.error().message().c_str());
    return 1;
  }
  Application app;
  auto server = http::make_server(ports, http::ServerOptions{}, app, nullptr, Log());
  runtime::Scope scope;
  scope.spawn(server->serve(std::move(*listener)));
  struct Shutdown {
    static runtime::Task<void> run(http::Server& server, runtime::Loop& loop, platform::Runtime& runtime) {
      co_await server.drain(loop.now() + 2s);
      runtime.stop();
    }
  };
  bool stopping = false;
  runtime.control().on_signal({SIGTERM, SIGINT}, [&](int) {
    if (!std::exchange(stopping, true)) scope.spawn(Shutdown::run(*server, ports.loop, runtime));
  });
  runtime.control().run();
  return 0;
}

}  // namespace
}  // namespace kith::demo

int main(int argc, char** argv) {
  const auto port = argc == 2 ? kith::parse_u64(argv[1]) : std::nullopt;
  if (!port || *port == 0 || *port > 65535) {
    std::fprintf(stderr, "usage: kith-demo-app PORT\n");
    return 2;
  }
  return kith::demo::run(static_cast<uint16_t>(*port));
}
