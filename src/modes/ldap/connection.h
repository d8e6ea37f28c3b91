// One LDAP client. Its requests are served one after the other, so there is never one to abandon.
#pragma once

#include "base/input_buffer.h"
#include "crypto/tls.h"
#include "modes/ldap/service.h"
#include "net/stream_server.h"
#include "net/tls_stream.h"

namespace kith::modes::ldap {

// One address. It lives as long as the node.
struct Port {
  std::shared_ptr<Registry> registry;
  std::shared_ptr<const crypto::TlsSlot> tls;  // null: there is no certificate
  bool is_ldaps = false;
};

std::unique_ptr<net::StreamHandler> make_stream_handler(Port port);

class Connection final : public net::StreamConnection {
 public:
  Connection(const Port& port, runtime::Loop& loop, std::shared_ptr<net::HandshakeQueue> handshakes,
             std::unique_ptr<runtime::Stream> stream);

  runtime::Task<void> run() override;
  bool authenticated() const override { return who_.kind != Principal::Kind::anonymous; }
  void drain() override;
  void abort() override;

 private:
  using Request = protocol::Request;
  using Response = protocol::Response;

  runtime::Task<void> serve_requests();
  runtime::Task<void> read_more(size_t max_bytes);
  runtime::Task<void> serve(Request request);
  runtime::Task<void> secure();
  runtime::Task<void> flush();
  void disconnect(protocol::ResultCode code, std::string message);

  // operations.cpp. They fill in the response that ends the operation.
  runtime::Task<void> perform(Service& service, const Request& request, Response& response);
  void extend(const Request& request, Response& response);
  runtime::Task<void> search(Service& service, const Request& request, Response& response);
  runtime::Task<void> search_by_hook(Service& service, const Request& request, Response& response);
  runtime::Task<protocol::Outcome> compare(Service& service, const protocol::CompareRequest& request);
  void send_entry(const Request& request, protocol::SearchEntry entry);

  const Port& port_;
  runtime::Loop& loop_;
  const Registry::Slot& slot_;
  net::HandshakeTurn handshake_;
  std::unique_ptr<runtime::Stream> stream_;  // null during a handshake, and after one that failed
  Peer peer_;
  Principal who_;
  MonoTime unbound_since_;
  InputBuffer input_;
  Bytes output_;
  const net::TlsStream* tls_ = nullptr;  // stream_, if it is one
  bool wants_tls_ = false;               // the next bytes are a handshake
  bool is_reading_ = false;
  bool is_draining_ = false;
  bool has_ended_ = false;  // no further request is read
  bool is_broken_ = false;  // ... and nothing is written
};

}  // namespace kith::modes::ldap
