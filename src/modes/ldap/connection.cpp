#include "modes/ldap/connection.h"

#include "net/tls_stream.h"

namespace kith::modes::ldap {
namespace {

constexpr size_t kMaxRequestBytes = 256 << 10;
constexpr size_t kMaxUnboundRequestBytes = 4 << 10;  // a DN and a password, or a search of the root DSE
constexpr Duration kHandshakeTimeout = 10s;
constexpr Duration kUnboundTimeout = 60s;  // in all, so that strangers cannot hold connections
constexpr Duration kWriteTimeout = 30s;
constexpr size_t kRequestsPerTurn = 64;  // of a client that sends without waiting

class Handler final : public net::StreamHandler {
 public:
  explicit Handler(Port port) : port_(std::move(port)) {}

  std::unique_ptr<net::StreamConnection> open(runtime::Loop& loop,
                                              std::shared_ptr<net::HandshakeQueue> handshakes,
                                              std::unique_ptr<runtime::Stream> stream) override {
    return std::make_unique<Connection>(port_, loop, std::move(handshakes), std::move(stream));
  }
  // Clients try their next server when the connection closes.
  runtime::Task<void> refuse(runtime::Loop& /*loop*/, std::unique_ptr<runtime::Stream> /*stream*/) override {
    co_return;
  }

 private:
  const Port port_;
};

}  // namespace

std::unique_ptr<net::StreamHandler> make_stream_handler(Port port) {
  return std::make_unique<Handler>(std::move(port));
}

Connection::Connection(const Port& port, runtime::Loop& loop, std::shared_ptr<net::HandshakeQueue> handshakes,
                       std::unique_ptr<runtime::Stream> stream)
    : port_(port),
      loop_(loop),
      slot_(port.registry->slot_of(loop)),
      handshake_(std::move(handshakes)),
      stream_(std::move(stream)),
      peer_{stream_->remote_endpoint().address, false},
      unbound_since_(loop.now()),
      wants_tls_(port.is_ldaps) {}

runtime::Task<void> Connection::run() {
  if (slot_.service == nullptr) co_return;
  const std::shared_ptr<metrics::Gauge> open = slot_.service->open_connections();
  open->add(1);
  co_await serve_requests();
  co_await flush();
  if (!is_broken_) (void)co_await stream_->shutdown();
  open->add(-1);
}

runtime::Task<void> Connection::serve_requests() {
  for (size_t served = 0; !has_ended_ && !is_draining_;) {
    if (wants_tls_) {
      co_await secure();
      continue;
    }
    const size_t max_bytes = authenticated() ? kMaxRequestBytes : kMaxUnboundRequestBytes;
    const Result<size_t> size = protocol::message_size(input_.view(), max_bytes);
    if (size && (*size == 0 || *size > input_.size())) {
      co_await read_more(max_bytes);
      continue;
    }
    Result<Request> request = size ? protocol::decode_request(input_.view().first(*size)) : size.error();
    if (!request) {
      disconnect(protocol::ResultCode::protocol_error, request.error().message());
      co_return;
    }
    if (request->operation == protocol::Operation::bind) crypto::wipe(input_.bytes().first(*size));
    input_.consume(*size);
    co_await serve(std::move(*request));
    co_await flush();
    if (++served % kRequestsPerTurn == 0) (void)co_await runtime::sleep(loop_, Duration::zero());
  }
}

runtime::Task<void> Connection::read_more(size_t max_bytes) {
  if (slot_.service == nullptr) {
    has_ended_ = true;
    co_return;
  }
  const MonoTime deadline =
      authenticated() ? loop_.now() + slot_.service->config().idle_timeout : unbound_since_ + kUnboundTimeout;
  input_.shrink();
  is_reading_ = true;
  const Result<size_t> count = co_await stream_->read(input_.space(max_bytes), deadline);
  is_reading_ = false;
  if (count && *count > 0) {
    input_.commit(*count);
  } else {
    has_ended_ = is_broken_ = true;
  }
}

runtime::Task<void> Connection::serve(Request request) {
  if (request.operation == protocol::Operation::abandon) co_return;
  if (request.operation == protocol::Operation::unbind) {
    has_ended_ = is_broken_ = true;
    co_return;
  }
  if (slot_.service == nullptr) {
    disconnect(protocol::ResultCode::unavailable, "the node is stopping");
    co_return;
  }
  if (tls_ != nullptr && !tls_->is_still_admitted(*port_.tls, "")) {
    disconnect(protocol::ResultCode::unavailable, "the client certificate is no longer accepted");
    co_return;
  }
  Service& service = *slot_.service;
  if (!service.has_current_policies()) {
    disconnect(protocol::ResultCode::unavailable, "the node lacks the cluster's configuration");
    co_return;
  }
  const Service::Lease lease(service);
  Response response;
  response.id = request.id;
  response.operation = protocol::response_to(request.operation);
  const bool was_bound = authenticated();
  co_await perform(service, request, response);
  // An application's connection, on which a user has just mistyped, gets the full time again.
  if (was_bound || service.config().allow_anonymous) unbound_since_ = loop_.now();
  service.count(request.operation, response.outcome.code);
  protocol::encode_response(response, output_);
}

runtime::Task<void> Connection::secure() {
  wants_tls_ = false;
  auto handshake =
      net::tls_accept(std::move(stream_), port_.tls->get(), loop_.now() + kHandshakeTimeout, handshake_);
  auto secured = co_await std::move(handshake);
  if (secured) {
    tls_ = secured->get();
    stream_ = std::move(*secured);
    peer_.has_tls = true;
    co_return;
  }
  has_ended_ = is_broken_ = true;
  if (slot_.service != nullptr) {
    slot_.service->log().debug("TLS handshake failed",
                               {{"client_ip", peer_.address.text()}, {"error", secured.error().message()}});
  }
}

runtime::Task<void> Connection::flush() {
  constexpr size_t kKeptBytes = 64 << 10;
  if (!output_.empty() && !is_broken_) {
    const Result<void> written = co_await stream_->write_all(output_, loop_.now() + kWriteTimeout);
    if (!written) has_ended_ = is_broken_ = true;
  }
  output_.clear();
  if (output_.capacity() > kKeptBytes) output_.shrink_to_fit();
}

// A Notice of Disconnection (RFC 4511 section 4.4.1).
void Connection::disconnect(protocol::ResultCode code, std::string message) {
  if (slot_.service != nullptr)
    slot_.service->log().info("client disconnected",
                              {{"client_ip", peer_.address.text()}, {"error", message}});
  Response notice;
  notice.outcome = {code, std::move(message)};
  notice.extension = protocol::kDisconnectionOid;
  protocol::encode_response(notice, output_);
  has_ended_ = true;
}

void Connection::drain() {
  is_draining_ = true;
  if (is_reading_ || handshake_.is_under_way()) abort();
}

// Either call may end the connection's task, and destroy this.
void Connection::abort() {
  has_ended_ = is_broken_ = true;
  if (handshake_.is_under_way()) return handshake_.give_up();
  if (stream_) stream_->close();
}

}  // namespace kith::modes::ldap
