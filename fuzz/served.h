// One connection to a server, in the world of the unit tests: the client says something in pieces, with time
// passing between them. Whatever it is, the server goes on, and no request or connection stays behind.
#pragma once

#include <algorithm>
#include <functional>

#include "test_handler.h"

namespace kith::http::test {

using Look = std::function<void(const RequestHead&)>;

// The application of the unit tests, with a look at each request before it.
struct Watched final : Handler {
  Watched(FakeLoop& loop, Look at_each) : application(loop), look(std::move(at_each)) {
    application.large = 70'000;  // more than a client takes before it says so (RFC 9113 section 6.9.2)
  }
  runtime::Task<void> handle(Exchange& exchange) override {
    look(exchange.request());
    return application.handle(exchange);
  }
  TestHandler application;
  const Look look;
};

// how: its bits choose the size of the pieces, whether the client reads, whether there is room for more than
// an answer or two, and how connections end.
inline void serve(uint8_t how, std::string_view opening, std::string_view text, Look look) {
  constexpr size_t kSteps[] = {1, 9, 100, 20'000};
  const size_t step = kSteps[how & 3];
  const bool reads = (how & 4) == 0, shuts = (how & 16) != 0;
  World world;
  world.network.options.prompt_close = (how & 8) != 0;
  if ((how & 32) != 0) world.network.options.capacity = 256;
  Watched handler(world.loop, std::move(look));
  auto server = make_server(world.ports, {}, handler, nullptr, Log());
  runtime::Scope scope;
  scope.spawn(server->serve(*world.network.listen(at(80), {})));
  {
    auto client = world.network.dial(at(80));
    client->send(opening);
    for (size_t pieces = 0; !text.empty() && !client->at_end(); ++pieces) {
      const size_t n = std::min(text.size(), step);
      client->send(text.substr(0, n));
      text.remove_prefix(n);
      world.loop.run();
      if (reads) client->take();
      if (pieces % 8 == 7) world.loop.advance(1s);
    }
    if (shuts) client->shut();
    world.loop.advance(2s);
  }
  scope.spawn(server->drain(world.loop.now() + 1s));
  world.loop.advance(60s);
  KITH_CHECK(server->connections() == 0 && server->requests_in_flight() == 0 && scope.running() == 0);
}

}  // namespace kith::http::test
