// A client and the application that it asks, in the world of the unit tests: the answers come in pieces, with
// time passing between them. Whatever they are, each request ends in time, what is taken for a response can
// be told to a client of HTTP/1.1, and no connection stays behind.
#pragma once

#include <algorithm>

#include "fake_world.h"
#include "http/client/client.h"
#include "rewritten.h"

namespace kith::http::test {

inline constexpr size_t kUpload = 1000;

class Upload final : public BodyReader {
 public:
  runtime::Task<Result<size_t>> read(MutableByteView buffer) override {
    const size_t n = std::min({buffer.size(), left_, size_t{400}});
    std::fill_n(buffer.begin(), n, 'a');
    left_ -= n;
    co_return n;
  }

 private:
  size_t left_ = kUpload;
};

inline runtime::Task<void> check(ClientResponse& response, std::string_view method) {
  const ResponseHead head = response.head();
  const Framing framing = response_framing(head, method);
  check_rewritten(head, method);

  size_t size = 0;
  Bytes buffer(300);
  for (;;) {
    auto n = co_await response.body().read(buffer);
    if (!n) co_return;
    if (*n == 0) break;
    size += *n;
  }
  KITH_CHECK(framing != Framing::none || size == 0);
  KITH_CHECK(framing != Framing::length || size == head.content_length);
}

// kind: GET, HEAD, a POST of known length, or one of unknown length that with HTTP/2 goes on meanwhile.
inline constexpr size_t kKinds = 4;
inline runtime::Task<void> ask(Client& client, size_t kind, bool http2) {
  static const Url url = *parse_url("http://127.0.0.1/");
  const std::string_view method = kind == 0 ? "GET" : kind == 1 ? "HEAD" : "POST";
  const bool meanwhile = kind == 3;
  Upload upload;
  runtime::Scope uploads;
  ClientRequest request;
  request.url = url;
  request.http2 = http2;
  request.head.method = method;
  request.head_timeout = request.body_timeout = 5s;
  request.total_timeout = 20s;
  if (method == "POST") {
    request.body = &upload;
    request.head.chunked = meanwhile;
    if (meanwhile && http2) request.uploads = &uploads;
    if (!meanwhile) request.head.content_length = kUpload;
  }
  {
    auto response = co_await client.send(request);
    if (response) co_await check(**response, method);
  }
  co_await uploads.close();
}

class Asked {
 public:
  // how: its low five bits choose the size of the pieces, whether the application reads, and how connections
  // end. opening: what the application says first on each connection.
  Asked(uint8_t how, std::string_view opening) : how_(how) {
    world_.network.options.prompt_close = (how & 8) != 0;
    accepting_.spawn(accept(opening));
  }

  Client& client() { return *client_; }
  void spawn(runtime::Task<void> requests) { asking_.spawn(std::move(requests)); }

  // The application says this, and the world comes to its end.
  void answer(std::string_view text) {
    constexpr size_t kSteps[] = {1, 9, 100, 20'000};
    const bool reads = (how_ & 4) == 0, ends = (how_ & 16) != 0;
    world_.loop.run();
    for (size_t pieces = 0; !text.empty() && asking_.running() > 0; ++pieces) {
      FakeStream& server = *taken_.back();  // a request may come again, or the next one, on another
      const size_t n = std::min(text.size(), kSteps[how_ & 3]);
      server.send(text.substr(0, n));
      text.remove_prefix(n);
      world_.loop.run();
      if (reads) server.take();
      if (pieces % 8 == 7) world_.loop.advance(1s);
    }
    if (ends) taken_.clear();
    finish();
  }

 private:
  runtime::Task<void> accept(std::string_view opening) {
    for (;;) {
      auto stream = co_await listener_->accept();
      if (!stream) co_return;
      taken_.emplace_back(static_cast<FakeStream*>(stream->release()));
      taken_.back()->send(opening);
    }
  }

  void finish() {
    world_.loop.advance(60s);
    KITH_CHECK(asking_.running() == 0);
    asking_.spawn(client_->close());
    listener_->close();
    world_.loop.advance(100s);  // what waits in the pool has expired
    KITH_CHECK(asking_.running() == 0 && accepting_.running() == 0);
    for (auto& server : taken_) {
      server->take();
      KITH_CHECK(server->at_end());
    }
  }

  const uint8_t how_;
  World world_;
  const std::unique_ptr<runtime::Listener> listener_ = *world_.network.listen(at(80), {});
  std::vector<std::unique_ptr<FakeStream>> taken_;
  const std::unique_ptr<Client> client_ = make_client(world_.ports, {});
  runtime::Scope accepting_, asking_;
};

}  // namespace kith::http::test
